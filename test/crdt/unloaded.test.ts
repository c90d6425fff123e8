/** A replica stores a new cart without loading it, if `computeHashAfterEdit` vouches for its full state. */

import { expect, test } from 'vitest'
import { CartDocument, computeHashAfterEdit } from '#crdt/cart.ts'
import { decodeFrame, encodeFrame } from '#crdt/encoding.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { isSoukError } from '#util/errors.ts'
import type { UserId, VariantId } from '#util/ids.ts'
import { generator, mutate, sampleCart } from './malformed.ts'

function createCart() {
  const document = CartDocument.create({ clientId: 1, documentId: 'document-0001' })
  const deltas = ['A', 'B', 'C'].map((variant) => {
    const edit = { kind: 'add', variant: variant as VariantId, quantity: 1 } as const
    return document.edit(edit, 'writer-00001').update as Uint8Array
  })
  return { document, deltas }
}

test('an empty cart knows its encoded size', () => {
  const document = CartDocument.create({ clientId: 1, documentId: 'document-0001' })
  expect(document.sizeBytes()).toBe(document.encode().byteLength)
})

test('a new cart’s hash is computed without loading it only from a full state that has no gaps and no order', () => {
  const { document, deltas } = createCart()
  expect(computeHashAfterEdit(null, document.encode())).toBe(document.contentHash())
  const [first, second] = deltas as [Uint8Array, Uint8Array]
  const withGap = encodeFrame({ ...decodeFrame(second), kind: 'full' })
  const withIntent = sampleCart(`a${'2'.repeat(32)}` as UserId).doc.encode()
  for (const bytes of [first, withGap, withIntent]) expect(computeHashAfterEdit(null, bytes)).toBeNull()
})

test('if a hash can be computed for a corrupted cart without loading it, then the cart loads and has that hash', () => {
  const frame = decodeFrame(createCart().document.encode())
  const draw = generator(seed)
  const hashed = Array.from({ length: cases(10_000) }, () => mutate(frame, draw)).flatMap((bytes) => {
    try {
      const hash = computeHashAfterEdit(null, bytes)
      return hash === null ? [] : [{ bytes, hash }]
    } catch (error) {
      if (!isSoukError(error)) throw error
      return []
    }
  })
  expect(hashed.length).toBeGreaterThan(0)
  for (const { bytes, hash } of hashed)
    expect(CartDocument.load(bytes, { clientId: 2 }).contentHash()).toBe(hash)
})
