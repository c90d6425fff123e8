/** Example-based tests of the cart document. */

import { strict as assert } from 'node:assert'
import { describe, test } from 'vitest'
import { CartDocument, requestKey, writerId } from '#crdt/cart.ts'
import { decodeFrame, encodeFrame } from '#crdt/encoding.ts'
import type { CartEdit, OrderIntent } from '#crdt/types.ts'
import { checkUpdate } from '#crdt/updates.ts'
import { isSoukError, type ErrorCode } from '#util/errors.ts'
import type { OrderId, VariantId, Tag, UserId } from '#util/ids.ts'

const user = `a${'4'.repeat(32)}` as UserId
const guest = `g1-${'4'.repeat(24)}` as UserId
const id = `o${'4'.repeat(32)}` as OrderId
const variant = 'tea' as VariantId
const writer = writerId(user, 'one', 0)
const otherWriter = writerId(user, 'other', 0)
const teas = (quantity: number) => ({ variant, quantity })
const add = (quantity: number, of = variant): CartEdit => ({ kind: 'add', variant: of, quantity })
const keyed = (key: string, edit: CartEdit) => requestKey(user, key, edit)
const create = (documentId = 'document-1', clientId = 1) => CartDocument.create({ clientId, documentId })
const copy = (doc: CartDocument, clientId: number): CartDocument =>
  CartDocument.load(doc.encode(), { clientId })
const hasCode = (code: ErrorCode) => (error: unknown) => isSoukError(error) && error.code === code

function quantities(doc: CartDocument): Record<string, number> {
  return Object.fromEntries(doc.contents().lines.map((line) => [line.variant, line.quantity]))
}

function createIntent(doc: CartDocument, changes: Partial<OrderIntent> = {}): OrderIntent {
  const { lines, ...entries } = doc.checkout()
  return {
    id,
    user,
    bodyHash: 'b',
    cartHash: 'c',
    currency: 'USD',
    lines: lines.map((line) => ({ ...line, sku: null, title: '', unitPrice: 5 })),
    ...entries,
    catalogVersion: 1,
    verdict: 'agreed',
    terms: { availabilityIndex: 0 },
    createdAtMs: 1,
    ...changes,
  }
}

describe('isUpToDate', () => {
  test('a replica is up to date only if both its content hash and its document id match the incoming document', () => {
    const doc = create()
    const before = doc.contentHash()
    const delta = doc.edit(add(2), writer).update as Uint8Array
    const other = copy(doc, 2)
    for (const bytes of [doc.encode(), delta]) assert.equal(other.isUpToDate(doc.contentHash(), bytes), true)
    assert.equal(other.isUpToDate(before, doc.encode()), false)
    // The same operations under another document id must still be merged, so that both replicas adopt one document id.
    const twin = create('document-2', 3)
    twin.edit(add(2), writer)
    assert.equal(twin.contentHash(), doc.contentHash())
    assert.equal(twin.isUpToDate(doc.contentHash(), doc.encode()), false)
    for (const bytes of [new Uint8Array(0), new Uint8Array(12), doc.encode().slice(0, 15)])
      assert.equal(other.isUpToDate(doc.contentHash(), bytes), false)
  })
})

describe('edits', () => {
  test('retrying an edit with the same idempotency key changes nothing, even if the item has since been ordered or removed', () => {
    const doc = create()
    const key = keyed('K', add(2))
    assert.ok(doc.edit(add(2), writer, key).update)
    assert.equal(doc.edit(add(2), writer, key).update, null)
    doc.addIntent(createIntent(doc))
    assert.equal(doc.edit(add(2), writer, key).update, null)
    doc.edit({ kind: 'clear' }, writer)
    assert.equal(doc.edit(add(2), writer, key).update, null)
    assert.deepEqual(quantities(doc), {})
  })

  test('reusing a key for another edit throws key-reused and changes nothing', () => {
    const doc = create()
    doc.edit(add(2), writer, keyed('K', add(2)))
    const hash = doc.contentHash()
    for (const edit of [
      add(3),
      add(2, 'milk' as VariantId),
      { kind: 'clear' } as const,
      { kind: 'remove', variant } as const,
    ]) {
      assert.throws(() => doc.edit(edit, writer, keyed('K', edit)), hasCode('key-reused'))
    }
    assert.equal(doc.contentHash(), hash)
    const rebased = doc.compact({ clientId: 2, documentId: 'document-2', hour: 1 })
    assert.throws(() => rebased.edit(add(3), writer, keyed('K', add(3))), hasCode('key-reused'))
  })

  test('rejects quantities outside 1–999, except 0 for set', () => {
    const doc = create()
    for (const quantity of [0, -1, 1.5, 1_000, Number.NaN]) {
      assert.throws(() => doc.edit(add(quantity), writer), hasCode('invalid-request'))
    }
    assert.throws(() => doc.edit({ kind: 'set', variant, quantity: -1 }, writer), hasCode('invalid-request'))
    assert.equal(doc.edit({ kind: 'set', variant, quantity: 0 }, writer).update, null)
    assert.equal(doc.edit({ kind: 'remove', variant }, writer).update, null)
  })

  test('sorts lines by variant id, and accepts ids named like Object properties', () => {
    const doc = create()
    for (const name of ['zoo', '__proto__', 'constructor', 'äpfel'])
      doc.edit(add(1, name as VariantId), writer)
    assert.deepEqual(
      copy(doc, 5)
        .contents()
        .lines.map((line) => line.variant as string),
      ['__proto__', 'constructor', 'zoo', 'äpfel'],
    )
  })
})

describe('merge', () => {
  test('a delta is not applied, and the full state is requested, if an earlier delta is missing or the document id differs', () => {
    const doc = create()
    doc.edit(add(1), writer)
    const peer = copy(doc, 2)
    const lost = peer.edit(add(1), otherWriter).update
    const late = peer.edit(add(1), otherWriter).update
    assert.ok(lost && late)
    assert.deepEqual(doc.merge(late), { kind: 'need-full' })
    assert.deepEqual(quantities(doc), { tea: 1 })
    assert.deepEqual(create('document-9').merge(lost), { kind: 'need-full' })
    doc.merge(lost)
    doc.merge(late)
    assert.equal(doc.contentHash(), peer.contentHash())
  })

  test('a merge reports the quantity added per variant, and merging the same update again changes nothing', () => {
    const doc = create()
    doc.edit(add(1), writer)
    const peer = copy(doc, 2)
    const update = peer.edit(add(4, 'milk' as VariantId), otherWriter).update
    assert.ok(update)
    const additions = [{ variant: 'milk', quantity: 4 }]
    assert.deepEqual(doc.merge(update), {
      kind: 'merged',
      changed: true,
      documentIdChanged: false,
      additions,
    })
    const nothing = { kind: 'merged', changed: false, documentIdChanged: false, additions: [] }
    assert.deepEqual(doc.merge(update), nothing)
    assert.deepEqual(doc.merge(peer.encode()), nothing)
  })

  test('an empty cart adopts the document id of a non-empty cart that it merges', () => {
    const doc = create('document-1')
    doc.edit(add(1), writer)
    const fresh = create('document-9', 3)
    assert.deepEqual(doc.merge(fresh.encode()), {
      kind: 'merged',
      changed: false,
      documentIdChanged: false,
      additions: [],
    })
    assert.equal(fresh.merge(doc.encode()).kind, 'merged')
    assert.equal(fresh.documentId, 'document-1')
    assert.equal(fresh.contentHash(), doc.contentHash())
  })

  test('a loaded cart does not write under a Yjs client id that its stored state already contains', () => {
    const doc = create('document-1', 7)
    doc.edit(add(1), writer)
    const one = copy(doc, 7)
    const other = copy(doc, 8)
    const update = one.edit(add(1), otherWriter).update
    assert.ok(update)
    other.merge(doc.edit(add(1), writer).update as Uint8Array)
    assert.equal(other.merge(update).kind, 'merged')
    assert.deepEqual(quantities(other), { tea: 3 })
  })

  test('a delta cannot be loaded as a full state', () => {
    const update = create().edit(add(1), writer).update
    assert.ok(update)
    assert.throws(() => CartDocument.load(update, { clientId: 2 }), hasCode('invalid-request'))
  })

  test('a frame with the cart’s document id but another compaction count is rejected', () => {
    const doc = create()
    doc.edit(add(1), writer)
    const frame = decodeFrame(doc.encode())
    assert.throws(() => doc.merge(encodeFrame({ ...frame, compactionCount: 3 })), hasCode('invalid-request'))
  })

  test('an update in the Yjs v2 encoding is rejected', () => {
    const doc = create()
    doc.edit(add(1), writer)
    const frame = decodeFrame(doc.encode())
    const v2 = new Uint8Array([0, 0, 3, 1, 1, 1, 0, 0])
    assert.throws(() => doc.merge(encodeFrame({ ...frame, update: v2 })), hasCode('invalid-request'))
  })
})

describe('orders', () => {
  test('if two replicas record different checkouts under one order id, only the entries that the placed order lists are sold', () => {
    const doc = create()
    doc.edit(add(1), writer)
    const peer = copy(doc, 2)
    doc.addIntent(createIntent(doc))
    peer.edit(add(2, 'milk' as VariantId), otherWriter)
    const sold = createIntent(peer)
    peer.addIntent(sold)
    doc.merge(peer.encode())
    assert.equal(doc.pendingIntents().length, 2)
    assert.deepEqual(quantities(doc), {})
    const narrow = copy(doc, 3)
    doc.recordOutcome(id, { status: 'placed', tags: sold.tags })
    assert.deepEqual(quantities(doc), {})
    narrow.recordOutcome(id, { status: 'placed', tags: sold.tags.slice(0, 1) })
    assert.equal(narrow.checkout().tags.length, 1)
    assert.equal(doc.recordOutcome(id, { status: 'placed', tags: sold.tags }), null)
  })

  test('a checkout reserves no items if the cart had changed since the shopper saw it', () => {
    const doc = create()
    doc.edit(add(1), writer)
    doc.addIntent(createIntent(doc, { verdict: 'cart-changed' }))
    assert.deepEqual(doc.contents(), { lines: [teas(1)], ordering: [] })
    assert.equal(doc.pendingIntents().length, 1)
  })

  test('the items of a pending order are listed separately, and return to the cart when the order is canceled', () => {
    const doc = create()
    doc.edit(add(3), writer)
    const intent = createIntent(doc, { note: 'please', contact: { name: 'Ada' } })
    assert.ok(doc.addIntent(intent))
    assert.equal(doc.addIntent(intent), null)
    assert.deepEqual(doc.contents(), { lines: [], ordering: [{ order: id, lines: [teas(3)] }] })
    assert.deepEqual(copy(doc, 2).intents(), [intent])
    doc.recordOutcome(id, { status: 'cancelled' })
    assert.deepEqual(quantities(doc), { tea: 3 })
  })

  test('replicas that record an outcome independently converge and accept each other’s deltas', () => {
    for (const isFrozen of [false, true]) {
      const doc = create()
      doc.edit(add(1), writer)
      doc.edit(add(2, 'milk' as VariantId), writer)
      const { tags } = doc.checkout()
      if (isFrozen) doc.addIntent(createIntent(doc))
      const other = copy(doc, 2)
      for (const one of [doc, other])
        if (isFrozen) one.recordOutcome(id, { status: 'placed', tags })
        else one.markSold(id, tags)
      assert.equal(other.contentHash(), doc.contentHash())
      const { update } = doc.edit(add(3), writer)
      assert.ok(update)
      const continued = CartDocument.load(other.encode(), { clientId: 5, edits: [update] })
      assert.deepEqual(quantities(continued), { tea: 3 })
      assert.equal(continued.contentHash(), doc.contentHash())
    }
  })

  test('a cart can list the entries that an order bought until the cart is compacted', () => {
    const doc = create()
    doc.edit({ kind: 'set', variant, quantity: 4 }, writer)
    doc.edit(add(1), writer)
    const checkout = doc.checkout()
    doc.markSold(id, checkout.tags)
    doc.edit(add(2), writer)
    assert.deepEqual(doc.ordered(), [checkout])
    assert.deepEqual(doc.compact({ clientId: 3, documentId: 'document-2', hour: 1 }).ordered(), [])
  })

  test('a sold entry stays out of the cart even if the sale arrives before the entry, or again after compaction', () => {
    const doc = create()
    const peer = copy(doc, 2)
    const update = peer.edit(add(1), otherWriter).update
    const { tags } = peer.checkout()
    assert.ok(update)
    doc.markSold(id, tags)
    doc.merge(update)
    assert.deepEqual(quantities(doc), {})
    const rebased = doc.compact({ clientId: 3, documentId: 'document-2', hour: 1 })
    assert.equal(rebased.markSold(id, tags), null)
    rebased.merge(peer.encode())
    assert.deepEqual(quantities(rebased), {})
  })
})

describe('compaction, and merging different documents', () => {
  test('a writer does not reuse the id of an entry that a merge dropped because another replica had removed its retry', () => {
    const doc = create('document-1', 1)
    const other = create('document-2', 2)
    doc.edit(add(1), writer, keyed('K', add(1)))
    other.edit(add(1), otherWriter, keyed('K', add(1)))
    other.edit({ kind: 'clear' }, otherWriter)
    doc.merge(other.encode())
    doc.edit(add(1), writer)
    assert.deepEqual(doc.checkout().dots, [`${writer}.2`])
  })

  test('compaction remembers the idempotency key of a removed entry for 24 full hours', () => {
    const key = keyed('K', add(1))
    let doc = create()
    doc.edit(add(1), writer, key)
    doc.edit({ kind: 'clear' }, writer)
    // It may have been removed at the end of hour 100, so hour 124 is less than 24 hours later.
    doc = doc.compact({ clientId: 2, documentId: 'document-2', hour: 100 })
    doc = doc.compact({ clientId: 3, documentId: 'document-3', hour: 124 })
    assert.equal(doc.edit(add(1), writer, key).update, null)
    doc = doc.compact({ clientId: 4, documentId: 'document-4', hour: 125 })
    assert.ok(doc.edit(add(1), writer, key).update)
  })

  test('compaction remembers the idempotency keys of the last 200 removed entries, even within one hour and across reloads', () => {
    let doc = create()
    const requests: { edit: CartEdit; key: ReturnType<typeof keyed> }[] = []
    for (let count = 0; count < 1_000; count += 1) {
      const edit: CartEdit = count % 2 === 0 ? add(1 + (count % 9)) : { kind: 'clear' }
      const key = keyed(`K${count}`, edit)
      requests.push({ edit, key })
      doc.edit(edit, writer, key)
      // Unordered client ids, because Yjs sorts by them.
      if (count % 7 === 0) doc = copy(doc, 1 + ((count * 48_271) % 65_537))
      if (doc.needsCompaction())
        doc = doc.compact({ clientId: count + 2, documentId: `document-${count}`, hour: 100 })
    }
    doc = doc.compact({ clientId: 7, documentId: 'document-last', hour: 123 })
    const before = doc.contents()
    for (const { edit, key } of requests.slice(-200)) assert.equal(doc.edit(edit, writer, key).update, null)
    assert.deepEqual(doc.contents(), before)
    const remembered = requests.filter(({ edit, key }) => doc.edit(edit, writer, key).update === null)
    assert.ok(remembered.length < 450, `bounded: ${remembered.length}`)
  })

  test('an entry that arrives after compaction is accepted, even if a later entry of the same writer arrived before it', () => {
    const doc = create()
    const first = copy(doc, 2)
    const gap = first.edit(add(1), otherWriter).update
    const second = CartDocument.load(first.encode(), { clientId: 3 })
    const later = second.edit(add(2, 'milk' as VariantId), otherWriter).update
    assert.ok(gap && later)
    doc.merge(later)
    const rebased = doc.compact({ clientId: 4, documentId: 'document-2', hour: 1 })
    assert.deepEqual(quantities(rebased), { milk: 2 })
    rebased.merge(first.encode())
    assert.deepEqual(quantities(rebased), { milk: 2, tea: 1 })
  })

  test('merging a guest’s cart into an account again brings in new additions, but not items that the account has removed', () => {
    const cart = create('guest-cart', 1)
    const account = create('account-cart', 2)
    const guestWriter = writerId(guest, 'one', 0)
    cart.edit(add(1), guestWriter)
    account.edit(add(2, 'milk' as VariantId), writer)
    assert.ok(account.mergeGuest(cart))
    assert.equal(account.mergeGuest(cart), null)
    assert.ok(cart.setForwardedTo(user))
    assert.equal(account.forwardedTo, null)
    assert.deepEqual(account.checkout().tags.includes(`${guestWriter}.1` as Tag), true)
    account.edit({ kind: 'remove', variant }, writer)
    const rebased = account.compact({ clientId: 3, documentId: 'account-2', hour: 1 })
    cart.edit(add(5), guestWriter)
    rebased.mergeGuest(cart)
    assert.deepEqual(quantities(rebased), { milk: 2, tea: 5 })
  })

  test('if concurrent logins merge a guest’s cart into two accounts, all replicas agree on which account it now belongs to', () => {
    const cart = create()
    const twin = copy(cart, 2)
    const lower = `a${'0'.repeat(32)}` as UserId
    cart.setForwardedTo(user)
    twin.setForwardedTo(lower)
    const fromCart = cart.encode()
    const fromTwin = twin.encode()
    cart.merge(fromTwin)
    twin.merge(fromCart)
    assert.deepEqual([cart.forwardedTo, twin.forwardedTo], [lower, lower])
    assert.equal(cart.compact({ clientId: 9, documentId: 'document-2', hour: 1 }).forwardedTo, lower)
  })
})

describe('derived values', () => {
  test('a cart caches its visible entries and content hash, and recomputes them after each change', () => {
    const doc = create()
    doc.edit(add(1), otherWriter)
    const checkout = doc.checkout()
    const hash = doc.contentHash()
    assert.equal(doc.markSold(id, []), null)
    assert.equal(doc.checkout(), checkout)
    assert.equal(doc.contents().lines, checkout.lines)
    // The tenth dot sorts before the second.
    for (let count = 0; count < 11; count += 1) {
      doc.edit(add(1), count === 5 ? otherWriter : writer)
      assert.deepEqual(doc.checkout(), copy(doc, 2).checkout())
    }
    assert.notEqual(doc.contentHash(), hash)
    doc.addIntent(createIntent(doc))
    assert.deepEqual(doc.checkout().tags, [])
  })

  test('mayHaveOrders is true once an entry was reserved or sold, and stays true after compaction', () => {
    const doc = create()
    doc.edit(add(1), writer)
    doc.edit({ kind: 'clear' }, writer)
    doc.edit(add(1), writer)
    assert.equal(doc.mayHaveOrders(), false)
    const reserved = copy(doc, 2)
    reserved.addIntent(createIntent(reserved))
    doc.markSold(id, doc.checkout().tags)
    const compacted = doc.compact({ clientId: 3, documentId: 'document-2', hour: 1 })
    for (const one of [reserved, doc, compacted]) assert.equal(one.mayHaveOrders(), true)
  })
})

test('a truncated update is rejected, even if the rest of its bytes follow it in the underlying buffer', () => {
  const frame = decodeFrame(create().edit(add(1), writer).update as Uint8Array)
  for (let length = 0; length < frame.update.length; length += 1)
    assert.throws(() => checkUpdate(frame.update.subarray(0, length)), hasCode('invalid-request'))
})
