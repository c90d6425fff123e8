/**
 * Incremental, order-independent digests of rows: the sum modulo 2^256 of the SHA-256 of each row's canonical
 * text (AdHash; Bellare and Micciancio, 1997). An attacker who chooses rows can find collisions at this
 * width. That is acceptable, because all writers are trusted and the digest only detects bugs and corruption.
 */

import { hash, timingSafeEqual } from 'node:crypto'
import type { Digest } from './ids.ts'

/** The digest of zero rows. */
export const emptyDigest = '0'.repeat(64) as Digest

const modulusMask = (1n << 256n) - 1n

function hashRow(text: string): bigint {
  return BigInt(`0x${hash('sha256', text, 'hex')}`)
}

/** A digest to which rows can be added and from which they can be removed, in any order. */
export class RunningDigest {
  #sum: bigint

  constructor(start: Digest = emptyDigest) {
    this.#sum = BigInt(`0x${start}`)
  }

  add(text: string): void {
    this.#sum = (this.#sum + hashRow(text)) & modulusMask
  }

  remove(text: string): void {
    this.#sum = (this.#sum - hashRow(text)) & modulusMask
  }

  toDigest(): Digest {
    return this.#sum.toString(16).padStart(64, '0') as Digest
  }
}

/** Compares two secrets in a time that tells neither their lengths nor where they differ. */
export function isSameSecret(one: string, other: string): boolean {
  return timingSafeEqual(hash('sha256', one, 'buffer'), hash('sha256', other, 'buffer'))
}
