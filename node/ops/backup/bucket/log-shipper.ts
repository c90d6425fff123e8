/**
 * Uploads the committed log in segments. It reads them from `log.db`, so nothing queues up while the bucket
 * is down.
 */

import { isDamaged } from '#node/core/log/checksums.ts'
import type { LogEntry } from '#node/core/raft/types.ts'
import { SoukError } from '#util/errors.ts'
import type { LogIndex } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import { yieldToEventLoop } from '#util/timing.ts'
import { findEndIndex, getTimelineId, upload, type BucketContext } from './context.ts'
import { formatStem } from './keys.ts'
import { segmentEntriesMax } from './listing.ts'
import { computeEntryCrc, encodeBlock, encodeObject, readErasures } from './objects.ts'

/** The log data that one turn of the event loop reads and compresses. */
const blockSizeBytes = 128 * 1024
const blocksPerSegmentMax = 32

/** Returns the time of a log entry, or null if it holds no command. */
export function readEntryTimeMs({ kind, data }: LogEntry): number | null {
  const { atMs } = ((kind === 'command' ? tryParseJson(data) : null) ?? {}) as { atMs?: unknown }
  return typeof atMs === 'number' ? Math.floor(atMs) : null
}

/**
 * Returns whether there are changes to upload that can't continue the bucket's log: either nothing was
 * uploaded yet, or the entries after the last segment have been compacted away.
 */
export function isLogDetached({ progress, stores }: BucketContext): boolean {
  const { shippedIndex } = progress
  return (
    shippedIndex < findEndIndex(stores) && (shippedIndex === 0 || shippedIndex < stores.log.snapshotIndex())
  )
}

/**
 * Gives up on the log entries that were compacted away before they were uploaded, and continues uploading
 * at the applied index. The bucket's log then has a gap, so later segments can be restored only on top of a
 * new full backup.
 */
export async function skipToLogEnd(context: BucketContext): Promise<void> {
  const { progress, raftDriver } = context
  const through = raftDriver.appliedIndex
  await uploadErasures(context, progress.shippedIndex, through)
  progress.advance(through, null)
}

/** Uploads the changes that are committed now. */
export async function shipLog(context: BucketContext): Promise<void> {
  const { progress, stores, tasks } = context
  const end = findEndIndex(stores)
  // Upload the log in two steps, so that a segment ends exactly at the latest erasure of personal data.
  // Retention can delete a segment only as a whole. If the segment also had later entries, the erased data
  // would stay in the bucket for as long as those entries are needed.
  for (const through of [Math.min(stores.shop.erasedIndex(), end), end])
    while (progress.shippedIndex < Math.min(through, findEndIndex(stores)) && !isLogDetached(context)) {
      using _timing = tasks.timeUpload('log')
      await uploadSegment(
        context,
        progress.shippedIndex + 1,
        Math.min(through, progress.shippedIndex + segmentEntriesMax),
      )
    }
}

async function uploadSegment(context: BucketContext, from: LogIndex, throughMax: LogIndex): Promise<void> {
  const { progress, stores, clock } = context
  const blocks: Buffer[] = []
  const fields = { from, through: from - 1, atMs: stores.shop.lastChange().atMs, lastCrc: 0 }
  // Stop early if log compaction removes the next entries while this loop yields.
  while (
    fields.through < throughMax &&
    fields.through >= stores.log.snapshotIndex() &&
    blocks.length < blocksPerSegmentMax
  ) {
    const entries = stores.log.entries(fields.through + 1, throughMax, blockSizeBytes)
    const last = entries.at(-1)
    if (last === undefined || entries.some(isDamaged))
      throw new SoukError('storage-failed', `the log after entry ${fields.through} is damaged on this node`)
    blocks.push(encodeBlock(entries))
    fields.through = last.index
    fields.atMs = readEntryTimeMs(entries.findLast(({ kind }) => kind === 'command') ?? last) ?? fields.atMs
    fields.lastCrc = computeEntryCrc(last)
    await yieldToEventLoop(clock)
  }
  await uploadErasures(context, from - 1, fields.through)
  await upload(context, formatStem(getTimelineId(context), 'log', fields), encodeObject(blocks))
  progress.addSegment(from - 1, { index: fields.through, atMs: fields.atMs })
}

/**
 * Uploads the erasures in a range of the log as separate objects, so that a restore to an earlier time can
 * still repeat them.
 */
async function uploadErasures(context: BucketContext, after: LogIndex, through: LogIndex): Promise<void> {
  for (const page of readErasures(context.shop, after)) {
    const erasures = page.filter(({ index, ids }) => index <= through && ids.length > 0)
    if (erasures.length > 0) {
      const fields = { from: erasures[0]!.index, through: erasures.at(-1)!.index }
      await upload(
        context,
        formatStem(getTimelineId(context), 'erased', fields),
        encodeObject([encodeBlock(erasures)]),
      )
    }
    if (page.at(-1)!.index >= through) return
    await yieldToEventLoop(context.clock)
  }
}
