// @module-tag gate

/** Compaction keeps the document of a busy cart small. */

import { strict as assert } from 'node:assert'
import { test } from 'vitest'
import { CartDocument, cartEntriesMax, requestKey, writerId } from '#crdt/cart.ts'
import type { CartEdit } from '#crdt/types.ts'
import { cases } from '#test/harness/settings.ts'
import { isSoukError } from '#util/errors.ts'
import type { OrderId, VariantId, UserId } from '#util/ids.ts'

const user = `a${'3'.repeat(32)}` as UserId
const atRestSizeBytesMax = 32_000

/** The worst case: every edit has a key, and every reload has a new client id and writer id. */
function simulateEdits(
  edits: number,
  openings: number,
  orders: number,
): { doc: CartDocument; rebases: number; peakSizeBytes: number } {
  let doc = CartDocument.create({ clientId: 1, documentId: 'document-0000' })
  let rebases = 0
  let peakSizeBytes = 0
  let clientId = 1
  for (let opening = 0; opening < openings; opening += 1) {
    doc = CartDocument.load(doc.encode(), { clientId: (clientId += 1) })
    const writer = writerId(user, `life ${opening}`, 0)
    for (let count = 0; count < edits / openings; count += 1) {
      const variant = `SKU-${(opening * 7 + count) % 12}` as VariantId
      const edit: CartEdit =
        count % 10 === 9
          ? { kind: 'clear' }
          : count % 3 === 2
            ? { kind: 'remove', variant }
            : { kind: 'add', variant, quantity: 1 }
      doc.edit(edit, writer, requestKey(user, `${opening} ${count}`, edit))
    }
    if (opening % (openings / orders) === 0) {
      const edit: CartEdit = { kind: 'add', variant: 'SKU-1' as VariantId, quantity: 2 }
      doc.edit(edit, writer, requestKey(user, `order ${opening}`, edit))
      order(doc, `o${opening.toString(16).padStart(32, '0')}` as OrderId)
    }
    peakSizeBytes = Math.max(peakSizeBytes, doc.encode().byteLength)
    if (!doc.needsCompaction()) continue
    const before = doc.contents()
    doc = doc.compact({
      clientId: (clientId += 1),
      documentId: `document-${opening}`,
      hour: Math.floor(opening / 10),
    })
    rebases += 1
    assert.deepEqual(doc.contents(), before)
  }
  return { doc, rebases, peakSizeBytes }
}

function order(doc: CartDocument, id: OrderId): void {
  const { lines, tags, dots } = doc.checkout()
  doc.addIntent({
    id,
    user,
    bodyHash: 'b'.repeat(64),
    cartHash: 'c'.repeat(64),
    currency: 'USD',
    lines: lines.map((line) => ({
      variant: line.variant,
      sku: null,
      quantity: line.quantity,
      unitPrice: 1_999,
      title: 'A thing with a name',
    })),
    tags,
    dots,
    contact: { name: 'Ada', email: 'ada@example.org', address: '1 Main Street' },
    catalogVersion: 1,
    verdict: 'agreed',
    terms: { availabilityIndex: 0 },
    createdAtMs: 1_700_000_000_000,
  })
  doc.recordOutcome(id, { status: 'placed', tags })
}

const reloads = cases(1_000, 300)

test(`after ${10 * reloads} edits, ${reloads} reloads and 100 orders, a compacted cart is smaller than 32 kB`, () => {
  const { doc, rebases, peakSizeBytes } = simulateEdits(10 * reloads, reloads, 100)
  const rested = doc.compact({ clientId: 1, documentId: 'at-rest-0000', hour: 100 })
  const figures = `at rest ${rested.sizeBytes()}, peak ${peakSizeBytes}, rebases ${rebases}`
  assert.ok(rested.sizeBytes() < atRestSizeBytesMax, figures)
  assert.ok(peakSizeBytes < 4 * atRestSizeBytesMax, figures)
  assert.ok(rebases > 10 && rebases < 400, figures)
})

test('a large cart accepts edits indefinitely, and is not full once emptied', () => {
  const writer = writerId(user, 'life', 0)
  let doc = CartDocument.create({ clientId: 1, documentId: 'document-0000' })
  let edits = 0
  const change = (edit: CartEdit): void => {
    edits += 1
    doc.edit(edit, writer, requestKey(user, `${edits}`, edit))
    if (doc.needsCompaction())
      doc = doc.compact({ clientId: edits, documentId: `document-${edits}`, hour: 1 })
  }
  const variants = Array.from(
    { length: cartEntriesMax - 1 },
    (_, index) => `${index}`.padEnd(64, '-x') as VariantId,
  )
  for (const variant of variants) change({ kind: 'add', variant, quantity: 1 })
  for (const quantity of [2, 3]) for (const variant of variants) change({ kind: 'set', variant, quantity })
  assert.equal(doc.contents().lines.length, variants.length)
  change({ kind: 'clear' })
  for (const variant of variants) change({ kind: 'add', variant, quantity: 1 })
})

test('replicas that merge the home server’s compacted cart stay small, even if they are a few edits behind', () => {
  const writer = writerId(user, 'home', 0)
  let home = CartDocument.create({ clientId: 1, documentId: 'home-document' })
  const replicas = [2, 3].map((clientId) => CartDocument.load(home.encode(), { clientId }))
  let earlier: string[] = [home.contentHash()]
  let rebases: number = 0
  let peakSizeBytes: number = 0
  for (let count = 0; count < 1_200; count += 1) {
    const edit: CartEdit = {
      kind: 'set',
      variant: `SKU-${count % 12}` as VariantId,
      quantity: 1 + (count % 7),
    }
    home.edit(edit, writer, requestKey(user, String(count), edit))
    if (home.needsCompaction()) {
      rebases += 1
      home = home.compact({ clientId: 10 + rebases, documentId: `home-document-${count}`, hour: 1, earlier })
    }
    earlier = [home.contentHash(), ...earlier].slice(0, 8)
    // Full states, as after a gap: one replica gets every third, the other every seventh.
    for (const replica of replicas.filter((_, index) => count % [3, 7][index]! === 0)) {
      replica.merge(home.encode())
      assert.equal(replica.contentHash(), home.contentHash())
      peakSizeBytes = Math.max(peakSizeBytes, replica.encode().byteLength)
    }
  }
  const figures = `peak ${peakSizeBytes}, rebases ${rebases}`
  assert.ok(peakSizeBytes < 2 * atRestSizeBytesMax, figures)
  assert.ok(rebases > 2 && rebases < 40, figures)
})

test('the estimated size is never below the encoded one, and is exact after encoding', () => {
  const doc = CartDocument.create({ clientId: 1, documentId: 'estimates' })
  const writer = writerId(user, 'm', 0)
  for (let count = 0; count < 200; count += 1) {
    doc.edit({ kind: 'set', variant: 'x' as VariantId, quantity: 3 }, writer)
    const estimate = doc.sizeBytes()
    if (count % 20 > 0) continue
    assert.ok(estimate >= doc.encode().byteLength)
    assert.equal(doc.sizeBytes(), doc.encode().byteLength)
  }
})

test('a cart limits its entries, and still allows removals at the limit', () => {
  const doc = CartDocument.create({ clientId: 1, documentId: 'full-cart' })
  const writer = writerId(user, 'm', 0)
  const add: CartEdit = { kind: 'add', variant: 'x' as VariantId, quantity: 1 }
  for (let count = 0; count < cartEntriesMax; count += 1) doc.edit(add, writer)
  const hash = doc.contentHash()
  assert.throws(
    () => doc.edit(add, writer),
    (error) => isSoukError(error) && error.code === 'too-large',
  )
  assert.equal(doc.contentHash(), hash)
  doc.edit({ kind: 'clear' }, writer)
  assert.deepEqual(doc.contents().lines, [])
  assert.ok(doc.edit(add, writer).update)
})
