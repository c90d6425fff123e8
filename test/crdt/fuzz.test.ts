/** Malformed updates change nothing and never crash (guarantee P9). */

import { strict as assert } from 'node:assert'
import { test } from 'vitest'
import * as Y from 'yjs'
import { CartDocument, cartDocumentSizeBytesMax } from '#crdt/cart.ts'
import { decodeFrame, encodeFrame, type Frame } from '#crdt/encoding.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { isSoukError } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'
import { decodeFrames, generator, mutate, sampleCart } from './malformed.ts'

const updates = cases(100_000)
const user = `a${'2'.repeat(32)}` as UserId

test(`${updates} randomly corrupted updates never crash a cart or change the operations that it has recorded`, () => {
  const draw = generator(seed)
  const { doc, next } = sampleCart(user)
  const state = Buffer.from(doc.encode())
  const hash = doc.contentHash()
  const frames = decodeFrames(next)
  const counts = { refused: 0, needFull: 0, unchanged: 0, taken: 0 }
  // Reuse the document while updates leave it unchanged, so that hidden corruption shows up later.
  let trial = CartDocument.load(state, { clientId: 8 })
  for (let round = 0; round < updates; round += 1) {
    const where = `round ${round}`
    const bytes = mutate(frames[draw(frames.length)] as Frame, draw)
    try {
      const result = trial.merge(bytes)
      if (result.kind === 'merged' && result.changed) {
        counts.taken += 1
        // An update that stayed valid (a flipped bit in a new quantity) may add operations, but never remove
        // any.
        const back = CartDocument.load(trial.encode(), { clientId: 9 })
        assert.equal(back.contentHash(), trial.contentHash(), `poisoned, ${where}`)
        assert.deepEqual(trial.intents()[0]?.tags, doc.intents()[0]?.tags, `intent, ${where}`)
        const again = trial.merge(bytes)
        assert.equal(again.kind === 'merged' && again.changed, false, `replayed and changed, ${where}`)
        trial = CartDocument.load(state, { clientId: 8 })
        continue
      }
      if (result.kind === 'need-full') counts.needFull += 1
      else counts.unchanged += 1
    } catch (error) {
      assert.ok(isSoukError(error), `${String(error)}, ${where}`)
      assert.ok(error.code === 'invalid-request' || error.code === 'too-large', where)
      counts.refused += 1
    }
    assert.equal(trial.contentHash(), hash, `changed, ${where}`)
    // Corruption of the encoding alone would persist, so checking every tenth round is enough.
    if (round % 10 === 0) assert.ok(state.equals(trial.encode()), `the bytes changed, before ${where}`)
  }
  assert.ok(counts.refused > updates * 0.6, `most are refused: ${JSON.stringify(counts)}`)
  for (const [kind, count] of Object.entries(counts))
    assert.ok(count > updates / 200, `${kind} is reached: ${JSON.stringify(counts)}`)
})

test('a cart rejects an eight-byte update that claims 33 million Yjs structs, without allocating them', () => {
  const { doc } = sampleCart(user)
  const update = new Uint8Array([1, 0xff, 0xff, 0xff, 0x0f, 1, 0, 8])
  const frame = encodeFrame({
    kind: 'delta',
    compactionCount: 0,
    documentId: doc.documentId,
    restSizeBytes: 0,
    update,
  })
  const before = process.memoryUsage().heapUsed
  assert.throws(() => doc.merge(frame), isSoukError)
  assert.ok(process.memoryUsage().heapUsed - before < 64_000_000)
})

test('rejects an oversized update before decoding it', () => {
  const { doc } = sampleCart(user)
  assert.throws(
    () => doc.merge(new Uint8Array(cartDocumentSizeBytesMax + 1)),
    (error) => isSoukError(error) && error.code === 'too-large',
  )
})

test('a cart rejects a peer’s update that deletes or overwrites a recorded operation', () => {
  const { doc } = sampleCart(user)
  const frame = decodeFrame(doc.encode())
  for (const act of [
    (map: Y.Map<unknown>, key: string) => map.delete(key),
    (map: Y.Map<unknown>, key: string) => void map.set(key, '["a","a",9]'),
  ]) {
    const hostile = new Y.Doc({ gc: false })
    Y.applyUpdate(hostile, frame.update)
    const map = hostile.getMap('e')
    act(map, [...map.keys()][0] as string)
    const update = Y.encodeStateAsUpdate(hostile)
    for (const kind of ['full', 'delta'] as const) {
      assert.throws(() => doc.merge(encodeFrame({ ...frame, kind, update })), isSoukError)
    }
    assert.throws(() => CartDocument.load(encodeFrame({ ...frame, update }), { clientId: 3 }), isSoukError)
  }
})
