/** Seeded generator of malformed, hostile and foreign cart updates, derived from a valid cart. */

import { strict as assert } from 'node:assert'
import * as Y from 'yjs'
import { CartDocument, cartDocumentSizeBytesMax, requestKey, writerId } from '#crdt/cart.ts'
import { decodeFrame, encodeFrame, type Frame } from '#crdt/encoding.ts'
import type { CartEdit } from '#crdt/types.ts'
import type { OrderId, VariantId, UserId } from '#util/ids.ts'

const order = `o${'c'.repeat(32)}` as OrderId

/** Returns a seeded Mulberry32 generator of integers below a bound. */
export function generator(start: number): (below: number) => number {
  let state = start >>> 0
  return (below) => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below
  }
}

/** Returns a sample cart, valid updates for it, and an update (`gap`) whose predecessor is missing. */
export function sampleCart(user: UserId): { doc: CartDocument; next: Uint8Array[]; gap: Uint8Array } {
  const doc = CartDocument.create({ clientId: 41, documentId: 'fuzz-document' })
  const writer = writerId(user, 'm', 0)
  const edit = (each: CartEdit, key?: string): void =>
    void doc.edit(each, writer, key === undefined ? undefined : requestKey(user, key, each))
  edit({ kind: 'add', variant: 'a' as VariantId, quantity: 2 })
  edit({ kind: 'add', variant: 'b' as VariantId, quantity: 1 }, 'k1')
  edit({ kind: 'set', variant: 'a' as VariantId, quantity: 4 }, 'k2')
  const { lines, tags, dots } = doc.checkout()
  doc.addIntent({
    id: order,
    user,
    bodyHash: 'b',
    cartHash: 'c',
    currency: 'EUR',
    lines: lines.map((line) => ({ ...line, sku: null, title: '', unitPrice: 1 })),
    tags,
    dots,
    note: 'Grüße ✓',
    catalogVersion: 3,
    verdict: 'agreed',
    terms: { availabilityIndex: 0 },
    createdAtMs: 1,
  })
  edit({ kind: 'add', variant: 'c' as VariantId, quantity: 9 })
  const peer = CartDocument.load(doc.encode(), { clientId: 42 })
  const peerWriter = writerId(user, 'n', 0)
  const delta = peer.edit({ kind: 'add', variant: 'd' as VariantId, quantity: 3 }, peerWriter).update
  const sold = peer.recordOutcome(order, { status: 'placed', tags })
  const early = peer.edit({ kind: 'add', variant: 'e' as VariantId, quantity: 1 }, peerWriter).update
  const gap = peer.edit({ kind: 'add', variant: 'f' as VariantId, quantity: 1 }, peerWriter).update
  assert.ok(delta && sold && early && gap)
  const rebased = peer.compact({ clientId: 43, documentId: 'greater-one', hour: 5 })
  return { doc, next: [delta, sold, peer.encode(), rebased.encode(), doc.encode(), gap], gap }
}

type Draw = (below: number) => number

function flip(bytes: Uint8Array, draw: Draw): Uint8Array {
  const copy = bytes.slice()
  for (let times = 1 + draw(4); times > 0; times -= 1) {
    const at = draw(Math.max(1, copy.length))
    copy[at] = (copy[at] ?? 0) ^ (1 << draw(8))
  }
  return copy
}

const insertBytes = (bytes: Uint8Array, at: number, extra: readonly number[]): Uint8Array =>
  new Uint8Array([...bytes.subarray(0, at), ...extra, ...bytes.subarray(at)])

/** Forges an update by making arbitrary writes to a copy of the document. */
function forge(update: Uint8Array, draw: Draw): Uint8Array {
  const doc = new Y.Doc({ gc: draw(2) === 0 })
  Y.applyUpdate(doc, update)
  // A new client id, or another replica's, which yields the same struct id with different content.
  doc.clientID = [77, 41, 42][draw(3)] as number
  const name = ['e', 'x', 's', 'i', 'd', 'b', 'f', 'other'][draw(8)] as string
  const map = doc.getMap(name)
  const keys = [...map.keys()]
  const key = keys[draw(Math.max(1, keys.length))] ?? 'new'
  const values = [
    1,
    2,
    '',
    'x',
    null,
    true,
    {},
    [1],
    new Uint8Array(3),
    '["a","q",1]',
    '{"__proto__":1}',
    '[]',
    -1,
  ]
  const acts: (() => void)[] = [
    () => map.delete(key),
    () => map.set(key, values[draw(values.length)]),
    () => map.set(`key ${draw(99)}`, values[draw(values.length)]),
    () => map.set(`abcdefghijkl.${draw(9)}`, values[draw(values.length)]),
    () => map.set('__proto__', 1),
    () => map.set(key, new Y.Map()),
    () => doc.getArray('list').push([1]),
    () => doc.getText('text').insert(0, 'hello'),
    () => keys.forEach((each) => map.delete(each)),
  ]
  acts[draw(acts.length)]?.()
  return Y.encodeStateAsUpdate(doc)
}

/** Padding that makes any document oversized. Allocated once, because it is large. */
const tooMuch = new Uint8Array(cartDocumentSizeBytesMax)

/** Returns a randomly corrupted or forged encoding of the frame. */
export function mutate(frame: Frame, draw: Draw): Uint8Array {
  const { update } = frame
  const sealed = (inside: Uint8Array): Uint8Array => encodeFrame({ ...frame, update: inside })
  const whole = encodeFrame(frame)
  switch (draw(14)) {
    case 0:
      return whole.subarray(0, draw(whole.length))
    case 1:
      return flip(whole, draw)
    case 2:
      return sealed(update.subarray(0, draw(update.length)))
    case 3:
    case 4:
      return sealed(flip(update, draw))
    case 5:
      return sealed(Y.convertUpdateFormatV1ToV2(update))
    case 6: // a count of 33 million structs, or of any other huge number
      return sealed(new Uint8Array([1, 0xff, 0xff, 0xff, 0x0f, ...update.subarray(1 + draw(3))]))
    case 7:
      return sealed(insertBytes(update, draw(update.length), [0xff, 0xff, 0xff, 0xff, draw(256)]))
    case 8: // deletions of ranges that exist
      return sealed(new Uint8Array([...update.subarray(0, -1), 1, 41, 1, draw(4), 1 + draw(9)]))
    case 9:
      return update
    case 10: // unchanged: replayed, stale, or labeled as the other kind
      return draw(2) === 0 ? whole : encodeFrame({ ...frame, kind: frame.kind === 'full' ? 'delta' : 'full' })
    case 11: // of another document id or compaction count
      return encodeFrame({
        ...frame,
        ...(draw(2) === 0 ? { documentId: `document-${draw(9)}` } : { compactionCount: draw(3) }),
      })
    case 12: // oversized, now and then
      return draw(50) > 0 ? flip(whole, draw) : sealed(tooMuch)
    default:
      return sealed(frame.kind === 'full' ? forge(update, draw) : flip(update, draw))
  }
}

/** Decodes each update's frame. */
export function decodeFrames(next: readonly Uint8Array[]): Frame[] {
  return next.map(decodeFrame)
}
