/** Brings the carts of a full backup up to date with a differential backup. */

import {
  CartChunker,
  cartListItemSchema,
  type CartChunk,
  type CartListItem,
} from '#node/ops/backup/bucket/cart-chunks.ts'
import type { StoredTimeline } from '#node/ops/backup/bucket/keys.ts'
import { decodeObject } from '#node/ops/backup/bucket/objects.ts'
import type { BucketReader } from '#node/ops/backup/bucket/reader.ts'
import type { Backup } from '#node/ops/backup/file.ts'
import type { CartCopy } from '#node/ops/backup/messages.ts'
import { batches } from '#util/batches.ts'
import type { LogIndex } from '#util/ids.ts'

/** A restore stores each batch in one transaction. */
const chunksPerBatch = { countMax: 64, sizeBytesMax: Infinity }

/** A backup, with a log index that dates its carts. They were read after entry `cartsIndex` was applied. */
type DatedBackup = { readonly backup: Backup; readonly cartsIndex: LogIndex }

type Replayed = {
  /**
   * The reader that downloaded the full backup. The backup is identified by the oldest manifest that this
   * reader has downloaded, so the reader must not have downloaded an older backup.
   */
  readonly reader: BucketReader
  readonly timeline: StoredTimeline
  /** The last log entry that the restore has. */
  readonly index: LogIndex
  /**
   * Called if a differential backup is damaged. It may throw to abort the restore. If it returns, the restore
   * continues with older carts.
   */
  readonly onDamage: (damage: string) => void
}

function* readChunks(full: Backup): Generator<CartChunk> {
  const chunker = new CartChunker()
  for (const batch of full.carts()) yield* chunker.add(batch)
  yield* chunker.flush()
}

function* mergeChunks(full: Backup, items: readonly CartListItem[]): Generator<CartCopy[]> {
  const unchanged = new Set(items.filter((item) => typeof item === 'string'))
  for (const { digest, copies } of readChunks(full)) if (unchanged.has(digest)) yield copies
  yield* items.filter((item) => Array.isArray(item))
}

/**
 * Returns the full backup with its carts updated from a differential backup. It uses the newest differential
 * backup whose checkouts are all in the restored log. With a later one, an item that was ordered after the
 * restored state would be in neither a cart nor an order.
 */
export async function applyDifferential(
  full: DatedBackup,
  { reader, timeline, index, onDamage }: Replayed,
): Promise<DatedBackup> {
  const manifest = timeline.full.find(({ key }) => reader.checked.has(key))
  const lists = timeline.carts.filter(
    ({ upload, number, changedIndex }) => upload === manifest?.upload && number > 0 && changedIndex <= index,
  )
  for (const copies of Map.groupBy(lists.toReversed(), (list) => `${list.index}-${list.atMs}`).values()) {
    const bytes = await reader.read(copies)
    if (typeof bytes === 'string') {
      onDamage(bytes)
      continue
    }
    const items = [...decodeObject(bytes, cartListItemSchema)]
    const counts = items.find((item) => typeof item === 'object' && 'unreached' in item)
    const { atMs, index: cartsIndex } = copies[0]!
    const summary = { ...full.backup.summary, ...counts, atMs }
    const carts = function* (): Generator<CartCopy[]> {
      for (const chunks of batches(mergeChunks(full.backup, items), chunksPerBatch, () => 0))
        yield chunks.flat()
    }
    return { backup: { ...full.backup, summary, carts }, cartsIndex }
  }
  return full
}
