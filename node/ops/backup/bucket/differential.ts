/**
 * Differential backups. Each is a cart list, which holds only the carts that have changed since a full
 * backup. All other changes are in the uploaded log.
 */

import { getTrustedMs } from '#node/core/log/calendar.ts'
import { CartExport } from '#node/ops/backup/cart-export.ts'
import type { CartCopy } from '#node/ops/backup/messages.ts'
import { TimeSlice } from '#util/timing.ts'
import { CartChunker, cartListItemSchema, type CartChunk, type CartListItem } from './cart-chunks.ts'
import { getTimelineId, upload, visitItems, type BucketContext } from './context.ts'
import { formatStem, type Stored } from './keys.ts'
import { encodeBlock, encodeObject } from './objects.ts'

/** The size limit of a cart list. A list is one object, and is hashed in one turn of the event loop. */
const listSizeBytesMax = 8 * 1024 * 1024
const blockSizeBytes = 64 * 1024
const itemsPerTurn = 2_000

/** Encodes a cart list in blocks, while the carts are read. */
export class CartListEncoder {
  readonly #isInFull: (digest: string) => boolean
  readonly #chunker = new CartChunker()
  readonly #blocks: Buffer[] = []
  readonly #items: CartListItem[] = []
  #pendingBytes = 0
  /** The size of the blocks so far. */
  sizeBytes = 0

  constructor(isInFull: (digest: string) => boolean) {
    this.#isInFull = isInFull
  }

  /** Adds a batch of `CartExport`. */
  add(batch: readonly CartCopy[]): void {
    for (const chunk of this.#chunker.add(batch)) this.#addChunk(chunk)
  }

  /** Appends the items `last`, and returns the bytes of the complete cart list. */
  finish(...last: CartListItem[]): Buffer {
    for (const chunk of this.#chunker.flush()) this.#addChunk(chunk)
    return encodeObject([...this.#blocks, encodeBlock([...this.#items, ...last])])
  }

  #addChunk({ digest, copies, sizeBytes }: CartChunk): void {
    const isInFull = this.#isInFull(digest)
    this.#items.push(isInFull ? digest : copies)
    this.#pendingBytes += isInFull ? digest.length : sizeBytes
    if (this.#pendingBytes < blockSizeBytes) return
    const block = encodeBlock(this.#items.splice(0))
    this.#blocks.push(block)
    this.sizeBytes += block.byteLength
    this.#pendingBytes = 0
  }
}

/**
 * Returns whether this node lacks an image that is in use. If so, a full backup is needed, because its
 * manifest lists the images that the shop has. From that list, a restore can tell that the image was already
 * missing, and doesn't report the backup as damaged.
 */
async function lacksImage({ clock, imageInventory, imageMaintenance }: BucketContext): Promise<boolean> {
  await imageInventory.load()
  const slice = new TimeSlice(clock, itemsPerTurn)
  for (const name of await imageMaintenance.listReferenced()) {
    if (!imageInventory.has(name)) return true
    await slice.step()
  }
  return false
}

/**
 * Uploads a differential backup: a new list of all carts, which refers to the unchanged carts of the full
 * backup by their digests. `previous` is the list that was uploaded last. Returns false if a full backup is
 * needed instead, because `previous` is damaged, an image is missing, or too many carts have changed.
 * @throws `storage-failed`, `no-primary`
 */
export async function uploadDifferential(
  context: BucketContext,
  previous: Stored<'carts'>,
): Promise<boolean> {
  const { backups, clusterTime, logger, metrics, raftDriver, shop } = context
  const start = { index: raftDriver.appliedIndex, atMs: getTrustedMs(clusterTime) }
  const digests = new Set<string>()
  const isRead = await visitItems(context, previous.key, cartListItemSchema, (item) => {
    if (typeof item === 'string') digests.add(item)
  })
  if (!isRead || (await lacksImage(context))) return false
  const list = new CartListEncoder((digest) => digests.has(digest))
  const cartExport = new CartExport(context)
  for await (const batch of cartExport.pages()) {
    list.add(batch)
    if (list.sizeBytes > listSizeBytesMax) return false
  }
  // Catch up with the log only after reading the carts. A checkout may already have removed items from those
  // carts, and `changedIndex` must include the order that now has the items.
  await backups.catchUp()
  const changedIndex = shop.lastChange().index
  const fields = { ...start, upload: previous.upload, number: previous.number + 1, changedIndex }
  const unreached = cartExport.unreached()
  const bytes = list.finish({ carts: cartExport.users, unreached })
  await upload(context, formatStem(getTimelineId(context), 'carts', fields), bytes)
  if (unreached.length > 0) {
    metrics.add('backups_incomplete_total')
    logger.warn({ unreached }, 'a backup lacks the carts that only unreachable members have')
  }
  metrics.add('backups_taken_total')
  logger.info({ sizeBytes: bytes.byteLength }, 'took a differential backup')
  return true
}
