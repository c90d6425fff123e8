import type { Core } from '../../../core/wiring.ts'
import type { CartService } from '../../../shop/carts/carts.ts'
import { mapConcurrently } from '../../../util/concurrency.ts'
import { isSoukError } from '../../../util/errors.ts'
import { findCartList } from '../bucket/backup-plan.ts'
import { cartListItemSchema } from '../bucket/cart-chunks.ts'
import { decodeObject } from '../bucket/objects.ts'
import type { Bucket } from '../bucket/port.ts'
import { BucketReader } from '../bucket/reader.ts'
import { listCompleteBackups } from '../bucket/retention.ts'
import { decodeCartsPart, streamParts } from '../file.ts'
import type { CartCopy } from '../messages.ts'
import { readBackup, type CatchUpPlan } from './catch-up.ts'

/** So many carts share an fsync. */
const mergesAtOnceMax = 256

type CartContext = Core & { readonly bucket: Bucket; readonly carts: Pick<CartService, 'mergeCopy'> }

/**
 * Merges the carts of the newest backup into those of a shop's only host, if it has missed that backup. A
 * host with peers gets newer ones from them. A failure is logged, and does not keep the shop closed.
 */
export async function catchUpCarts(
  context: CartContext,
  { history, sharedIndex }: CatchUpPlan,
): Promise<void> {
  const { bucket, carts, logger, stores } = context
  const full = listCompleteBackups(history).at(-1)
  if (full === undefined || stores.shop.members.all().length > 1) return
  const reader = new BucketReader(bucket)
  const decode = (text: string): Uint8Array => Buffer.from(text, 'base64')
  let failure: string | null = null
  const noteFailure = (error: unknown): void => {
    if (!isSoukError(error)) throw error
    failure = error.message
  }
  const merge = (copies: readonly CartCopy[]) =>
    mapConcurrently(copies, mergesAtOnceMax, ({ user, hash, state, edits }) =>
      carts.mergeCopy(user, { hash, state: decode(state), edits: edits.map(decode) }).catch(noteFailure),
    )
  try {
    if (full.index > sharedIndex)
      for await (const part of streamParts(readBackup(reader, history, full))) {
        if (part.kind !== 'carts') break
        await merge(decodeCartsPart(part))
      }
    const list = findCartList(history, full)
    const bytes = list !== undefined && list.index >= sharedIndex ? await reader.read([list]) : null
    if (typeof bytes === 'string') failure = bytes
    else if (bytes !== null)
      for (const item of decodeObject(bytes, cartListItemSchema)) if (Array.isArray(item)) await merge(item)
  } catch (error) {
    noteFailure(error)
  }
  if (failure !== null) logger.warn({ reason: failure }, 'some carts stay as old as this disk')
}
