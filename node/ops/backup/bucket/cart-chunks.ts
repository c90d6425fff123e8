/**
 * Content-defined chunking of carts, as in LBFS (Muthitacharoen et al., 2001). The user ids decide where a
 * chunk ends, so a cart that is added, changed or deleted leaves the other chunks as they were.
 */

import { hash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { summarySchema } from '#node/ops/backup/file.ts'
import { cartCopySchema, type CartCopy } from '#node/ops/backup/messages.ts'
import { text } from '#util/id-schemas.ts'

/**
 * The average number of users whose carts form one chunk. Larger chunks need fewer digests, but a change to
 * one cart uploads its whole chunk again.
 */
const usersPerChunkMean = 16
const chunkSizeBytesMax = 128 * 1024
/** The length of a chunk's digest in Base64 characters, which is 72 bits. */
const digestLength = 12

/**
 * Validates an item of a cart list, the object that describes all carts relative to one full backup. An item
 * is the digest of an unchanged chunk of the full backup, the carts of a changed chunk, or the summary at the
 * end.
 */
export const cartListItemSchema = z.union([
  text(),
  z.array(cartCopySchema),
  summarySchema.pick({ carts: true, unreached: true }),
])
/** An item of a cart list. */
export type CartListItem = z.infer<typeof cartListItemSchema>

/** The carts of consecutive users, with all their replicas. */
export type CartChunk = { readonly digest: string; readonly copies: CartCopy[]; readonly sizeBytes: number }

/** Cuts a stream of carts into chunks. */
export class CartChunker {
  #copies: CartCopy[] = []
  #sizeBytes = 0

  /** Adds a batch of `CartExport`, and returns the chunks that it completes. */
  add(batch: readonly CartCopy[]): CartChunk[] {
    const chunks: CartChunk[] = []
    for (const [user, replicas] of Map.groupBy(batch, (copy) => copy.user)) {
      this.#copies.push(...replicas)
      for (const { state, edits } of replicas)
        this.#sizeBytes += state.length + sumBy(edits, (edit) => edit.length)
      if (crc32(user) % usersPerChunkMean === 0 || this.#sizeBytes >= chunkSizeBytesMax)
        chunks.push(...this.flush())
    }
    return chunks
  }

  /** Ends the current chunk, and returns it unless it is empty. */
  flush(): CartChunk[] {
    const copies = this.#copies
    const sizeBytes = this.#sizeBytes
    if (copies.length === 0) return []
    this.#copies = []
    this.#sizeBytes = 0
    // Compute the digest from the carts' content hashes instead of their bytes, because equal replicas may be
    // encoded differently.
    const lines = copies.map((copy) => `${copy.user} ${copy.hash} ${copy.isUnfinished}`).toSorted()
    return [{ digest: hash('sha256', lines.join('\n'), 'base64').slice(0, digestLength), copies, sizeBytes }]
  }
}
