import { finalizeUpgrade, membersChanged } from '#node/core/cluster/commands.ts'
import { isDamaged } from '#node/core/log/checksums.ts'
import type { AppliedEntry, StateMachine } from '#node/core/log/commands.ts'
import { findLevelRefusal } from '#node/core/log/feature-level.ts'
import type { AppliedState } from '#node/core/log/rows.ts'
import type { LogStore } from '#node/core/log/store.ts'
import type { LogEntry, RaftConfig } from '#node/core/raft/types.ts'
import { Emitter } from '#util/emitter.ts'
import type { Environment } from '#util/environment.ts'
import { InvariantError, isStorageFailure } from '#util/errors.ts'
import { extendGenerations } from '#util/generations.ts'
import type { LogIndex } from '#util/ids.ts'
import { decodeEntry, extendChecksum, isLargeEntry, readChangeset, type EntryData } from './entry.ts'
import type { ShopDatabase } from './shop.ts'

/** Most log entries applied in one transaction, to avoid blocking the event loop. */
const applyEntriesMax = 256
/** Most bytes of log entries applied in one transaction: about 12 ms of work. */
const applySizeBytesMax = 256 * 1024

/** A log entry and its data, which is null for config and no-op entries. */
type ParsedEntry = { readonly entry: LogEntry; readonly data: EntryData | null }

type ApplierOptions = Pick<Environment, 'logger' | 'metrics'> & {
  log: Pick<LogStore, 'damageFound' | 'damagedIndex' | 'snapshotIndex' | 'lastIndex' | 'entries'>
  shop: ShopDatabase
}

/**
 * Applies committed log entries to `shop.db`, in order and exactly once. An entry contains the rows that its
 * command wrote on the primary, so applying it only stores those rows and runs no business logic.
 */
export class Applier implements StateMachine {
  /** Emitted when applying has halted at an entry that can't be stored. */
  readonly failed = new Emitter<[reason: string]>()
  readonly #options: ApplierOptions
  /** The applied index, term and Raft configuration, as stored in `shop.db`. */
  #applied: AppliedState
  /** Why applying has stopped until a snapshot or a restart, or null. */
  #halted: string | null = null

  constructor(options: ApplierOptions) {
    this.#options = options
    this.#applied = options.shop.applied()
    this.#halted = options.shop.diverged()
    options.log.damageFound.on((index) => {
      const remedy =
        index > this.#applied.index
          ? 'this node waits for a snapshot from the primary'
          : 'the entry was already applied, so it is dropped from the log'
      options.logger.error({ index }, `a log entry fails its checksum, so the disk may be failing; ${remedy}`)
    })
  }

  get applied(): AppliedState {
    return this.#applied
  }

  get halted(): string | null {
    const { log, shop } = this.#options
    const index = log.damagedIndex()
    // A damaged entry blocks only a node that applies the log. A non-voter applies no entries, and starts
    // from a snapshot if it is promoted.
    const isBlocked = index > this.#applied.index && shop.replicationMode() === 'log'
    return (
      this.#halted ??
      findLevelRefusal(shop.application.commands.featureLevel, shop.clusterLevel()) ??
      (isBlocked ? `log entry ${index} is damaged, and another voter must supply it` : null)
    )
  }

  /** Stops applying until the next `reload`. */
  halt(reason: string): void {
    this.#halted ??= reason
  }

  /** Rereads the applied state after a snapshot install, which may also clear a halt. */
  reload(): void {
    this.#applied = this.#options.shop.applied()
    this.#halted = this.#options.shop.diverged()
  }

  /**
   * Applies the next batch of entries up to `commitIndex`, and returns them. Returns an empty list if there
   * is nothing to do, or if applying has halted.
   *
   * @throws A failure of the storage, after rolling back the whole batch.
   */
  applyNext(commitIndex: LogIndex): AppliedEntry[] {
    const { log, metrics } = this.#options
    const from = this.#applied.index + 1
    const through = Math.min(commitIndex, log.lastIndex(), from + applyEntriesMax - 1)
    // Compacted entries can't be applied. Installing a snapshot moves `applied` past them.
    if (this.halted !== null || from > through || from <= log.snapshotIndex()) return []
    const entries = log.entries(from, through, applySizeBytesMax)
    if (entries.length === 0 || entries.some(isDamaged)) return []
    try {
      const applied = this.#storeAll(parseBatch(entries))
      metrics.add('commands_applied_total', applied.length)
      return applied
    } catch (error) {
      if (isStorageFailure(error)) throw error
      // Retry with the first half of the batch. Repeating this applies all entries before the failing entry,
      // and then isolates it.
      if (entries.length > 1) return this.applyNext(from + Math.floor(entries.length / 2) - 1)
      this.#halted = `log entry ${from} can't be stored (${(error as Error).message})`
      this.failed.emit(this.#halted)
      return []
    }
  }

  /**
   * Applies all entries through `index` synchronously, for a restore or a recovery. Stops early if applying
   * halts.
   */
  replay(index: LogIndex): void {
    while (this.applyNext(index).length > 0) continue
  }

  /**
   * Stores a batch in one transaction. Only a batch that changes the members is fsynced, because a restarting
   * node needs them to find its peers. After a crash, other batches are stored again from the log.
   */
  #storeAll(parsed: readonly ParsedEntry[]): AppliedEntry[] {
    const { shop } = this.#options
    const storeAll = (): AppliedEntry[] => {
      const { version } = shop.versions.current()
      shop.changesets.store(...parsed.map(({ data }) => (data === null ? [] : readChangeset(data))))
      let checksum = shop.logChecksum()
      const done = parsed.map(({ entry, data }) => {
        const { index, term } = entry
        if (data === null) return { index, term }
        if (data.previousChecksum !== checksum)
          throw new InvariantError('its rows were computed on another history')
        checksum = extendChecksum(checksum, entry.data)
        return { index, term, effect: data.effect }
      })
      if (shop.versions.current().version !== version) shop.versions.dropOldest()
      shop.setLogChecksum(checksum)
      const entries = parsed.map(({ entry }) => entry)
      shop.setGenerations(extendGenerations(shop.generations(), entries))
      shop.setApplied(parsed.reduce(advanceApplied, this.#applied))
      const change = parsed.findLast(({ data }) => data !== null && !data.isHousekeeping)?.data
      if (change) shop.setLastChange(change.index, change.atMs)
      return done
    }
    const applied = shop.transaction(storeAll, { isFlushed: parsed.some(({ data }) => changesMembers(data)) })
    this.#applied = shop.applied()
    return applied
  }
}

/**
 * Parses entries up to and including the first that is large or finalizes an upgrade. A large entry is enough
 * work for one batch, and after an upgrade this node may have to halt because its release lacks the new
 * feature level.
 */
function parseBatch(entries: readonly LogEntry[]): ParsedEntry[] {
  const parsed: ParsedEntry[] = []
  for (const entry of entries) {
    const data = entry.kind === 'command' ? decodeEntry(entry) : null
    parsed.push({ entry, data })
    if (data !== null && (isLargeEntry(data) || data.kind === finalizeUpgrade.kind)) break
  }
  return parsed
}

function advanceApplied(before: AppliedState, { entry }: ParsedEntry): AppliedState {
  const config = entry.kind === 'config' ? (JSON.parse(entry.data) as RaftConfig) : before.config
  return { index: entry.index, term: entry.term, config }
}

function changesMembers(data: EntryData | null): boolean {
  return data?.effect?.type === membersChanged.type
}
