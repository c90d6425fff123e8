/** Brings a node that is starting up to the end of its bucket. See "Catching up" in README.md. */

import { isDamaged } from '../../../core/log/checksums.ts'
import type { LogStore } from '../../../core/log/store.ts'
import type { LogEntry } from '../../../core/raft/types.ts'
import { extendChecksum, type EntryData } from '../../../core/state/entry.ts'
import type { Core } from '../../../core/wiring.ts'
import { SoukError } from '../../../util/errors.ts'
import { extendGenerations, findForkIndex, type Generations } from '../../../util/generations.ts'
import type { LogIndex } from '../../../util/ids.ts'
import { tryParseJson } from '../../../util/json.ts'
import { filterObjects, isSigned, type Stored } from '../bucket/keys.ts'
import type { Bucket } from '../bucket/port.ts'
import { BucketReader, readSegments } from '../bucket/reader.ts'
import { findLastChange, findReach, listCompleteBackups } from '../bucket/retention.ts'
import { streamParts } from '../file.ts'
import { belongsTo, chooseHistory, listDistinct, stops, type History } from './histories.ts'

const readSizeBytes = 1024 * 1024

/** How a node gets the changes that only the bucket has. */
export type CatchUpPlan = {
  /** The signed objects of the history to follow. */
  readonly history: History
  /** The last entry that the node shares with it. */
  readonly sharedIndex: LogIndex
  /** The full backup to install first, or null if the segments continue the node's log. */
  readonly base: Stored<'full'> | null
  readonly endIndex: LogIndex
}

/** Yields the entries of the log that are not applied yet, through an index. */
function* readUnapplied({ log, shop }: Core['stores'], through: LogIndex): Generator<LogEntry> {
  for (let index = Math.max(shop.applied().index, log.snapshotIndex()); index < through;) {
    const entries = log.entries(index + 1, through, readSizeBytes)
    index = entries.at(-1)?.index ?? through
    yield* entries
  }
}

function readHeader({ data }: LogEntry): Partial<EntryData> {
  return tryParseJson(data) ?? {}
}

/** Describes the whole log. After a power failure, entries that are not applied may well be committed. */
function describeLog(stores: Core['stores']): { generations: Generations; changedIndex: LogIndex } {
  let generations = stores.shop.generations()
  let changedIndex = stores.shop.lastChange().index
  for (const entry of readUnapplied(stores, stores.log.lastIndex())) {
    generations = extendGenerations(generations, [entry])
    if (entry.kind === 'command' && readHeader(entry).isHousekeeping !== true) changedIndex = entry.index
  }
  return { generations, changedIndex }
}

/** Returns how to catch up, or null if the bucket has nothing that the node can add without a loss. */
export function planCatchUp({ stores, signer }: Core, histories: readonly History[]): CatchUpPlan | null {
  const { log, shop } = stores
  // Such a node gets a snapshot from the primary, and can't lead before.
  if (shop.replicationMode() !== 'log' || shop.diverged() !== null) return null
  if (shop.applied().index < log.snapshotIndex()) return null
  const { generations, changedIndex } = describeLog(stores)
  const signed = histories.filter(({ record }) => record !== null && isSigned(record.key, signer))
  const chosen = chooseHistory(
    listDistinct(signed).filter(
      (one) =>
        changedIndex <= findForkIndex(generations, one.generations) &&
        !signed.some((other) => stops(other, one)),
    ),
  )
  if (chosen === null) return null
  const sharedIndex = Math.min(log.lastIndex(), findForkIndex(generations, chosen.generations))
  if (findLastChange(chosen) <= sharedIndex) return null
  const history = {
    ...chosen,
    ...filterObjects(
      chosen,
      ({ key, stamp }) => belongsTo(chosen.generations, stamp) && isSigned(key, signer),
    ),
  }
  const base = listCompleteBackups(history).at(-1) ?? null
  const canContinue = shop.applied().index <= sharedIndex
  const byLog = canContinue ? findReach(history, { index: sharedIndex, atMs: 0 }).index : 0
  const byBase = base === null ? 0 : findReach(history, base).index
  if (Math.max(byLog, byBase) <= sharedIndex) return null
  return byLog > sharedIndex && byLog >= Math.min(byBase, findLastChange(history))
    ? { history, sharedIndex, base: null, endIndex: byLog }
    : { history, sharedIndex, base, endIndex: byBase }
}

/** Stores committed entries as a follower does: they replace any that conflict (Raft, section 5.3). */
export function appendCommitted(log: LogStore, entries: readonly LogEntry[]): void {
  // Two histories can have the same term at the same index.
  const first = entries.findIndex(({ index, term, data }) => {
    const [own] = log.entries(index, index, 0)
    return own?.term !== term || (own.data !== data && !isDamaged(own))
  })
  if (first < 0) return
  const append = entries.slice(first)
  const { index } = append[0]!
  const { term } = append.at(-1)!
  log.persist({
    hardState: term > log.hardState().term ? { term, vote: null } : null,
    truncateFrom: index <= log.lastIndex() ? index : null,
    append,
  })
}

/** Yields the checked pieces of a full backup. */
export async function* readBackup(
  reader: BucketReader,
  { part }: History,
  { upload, parts }: Stored<'full'>,
) {
  for (let number = 0; number < parts; number += 1) {
    const bytes = await reader.read(part.filter((one) => one.upload === upload && one.number === number))
    if (typeof bytes === 'string') throw new SoukError('conflict', bytes)
    yield bytes
  }
}

async function installBase({ stores }: Core, reader: BucketReader, plan: CatchUpPlan): Promise<void> {
  const { log, shop } = stores
  const isRewind = shop.applied().index > plan.sharedIndex
  const sink = shop.receive('full', isRewind)
  try {
    for await (const { kind, bytes } of streamParts(readBackup(reader, plan.history, plan.base!)))
      if (kind === 'shop') await sink.write(bytes)
    await sink.install(() => {
      const { index, term, config } = shop.applied()
      shop.flush()
      try {
        if (isRewind) log.rewindTo(index, term, config)
        else log.resetTo(index, term, config)
      } finally {
        shop.replaced.emit('full')
      }
    })
  } finally {
    await sink.abandon()
  }
}

/** Reads the segments after an index, and yields their entries once each. */
async function* readEntries(reader: BucketReader, { history, endIndex }: CatchUpPlan, afterIndex: LogIndex) {
  let index = afterIndex
  let damage = 'the bucket has changed'
  const needed = history.log.filter(({ from, through }) => through > index && from <= endIndex)
  for await (const { from, through, entries } of readSegments(reader, needed)) {
    if (typeof entries === 'string') damage = entries
    else if (from <= index + 1 && through > index) {
      yield entries.slice(index + 1 - from)
      index = through
    }
  }
  if (index < endIndex) throw new SoukError('conflict', damage)
}

/**
 * Adds the bucket's changes to the stores, while Raft does not run. `onProgress` gets the last index of the
 * log, which is committed. After an error, a new plan continues from there.
 * @throws `storage-failed`, `disk-full`, or `conflict` if an object is damaged or does not continue the log.
 */
export async function catchUp(
  core: Core,
  bucket: Bucket,
  plan: CatchUpPlan,
  onProgress: (index: LogIndex) => void,
): Promise<void> {
  const { stores } = core
  const reader = new BucketReader(bucket)
  const afterIndex = plan.base?.index ?? plan.sharedIndex
  if (plan.base !== null) {
    // The base may be older than this node's rows, so it must not replace them unless the rest is intact.
    if (afterIndex < plan.sharedIndex) for await (const _entries of readEntries(reader, plan, afterIndex));
    await installBase(core, reader, plan)
    onProgress(afterIndex)
  }
  let checksum = stores.shop.logChecksum()
  for (const { kind, data } of readUnapplied(stores, afterIndex))
    if (kind === 'command') checksum = extendChecksum(checksum, data)
  for await (const entries of readEntries(reader, plan, afterIndex)) {
    for (const entry of entries.filter(({ kind }) => kind === 'command')) {
      if (readHeader(entry).previousChecksum !== checksum)
        throw new SoukError(
          'conflict',
          `entry ${entry.index} in the bucket does not continue this node’s log`,
        )
      checksum = extendChecksum(checksum, entry.data)
    }
    appendCommitted(stores.log, entries)
    onProgress(entries.at(-1)!.index)
  }
}
