// @module-tag deadlines

/** Bounds the per-message overhead between two nodes, which dominates the log's network cost. */

import crypto from 'node:crypto'
import { Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { YamuxStream } from '@libp2p/yamux/stream'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { MessageOf } from '../../../../node/core/network/messages.ts'
import { systemClock } from '../../../../node/process/runtime/system.ts'
import type { revocationsTopic } from '../../../../node/shop/accounts/messages.ts'
import type { Clock } from '../../../../node/util/clock.ts'
import { yieldToEventLoop } from '../../../../node/util/timing.ts'
import { Libp2pFixture, freePort } from './libp2p-fixture.ts'
import { RawPeer, type RawLane } from './raw-peer.ts'
import { largeGossip, mesh, type TestNode } from './transport-fixture.ts'

// The package does not export the class. A module mock would have Vite load the product, which is slow.
const muxerUrl = new URL('muxer.js', import.meta.resolve('@libp2p/yamux'))
const { YamuxMuxer } = (await import(muxerUrl.href)) as {
  YamuxMuxer: { prototype: { ping(): Promise<number> } }
}

/** Yamux's initial receive window. */
const windowSizeBytes = 256 * 1024

let fixture: Libp2pFixture
let peer: RawPeer | null = null
beforeEach(() => {
  fixture = new Libp2pFixture()
})
afterEach(async () => {
  vi.restoreAllMocks()
  await peer?.stop()
  peer = null
  await fixture.close()
})

/** Returns a raw peer that records the yamux window updates on its main lane. */
async function connectRecordingPeer(): Promise<{ node: TestNode; lane: RawLane; updates: number[] }> {
  const node = await fixture.node()
  node.handlers.respond = async () => ({ bytes: 'AAAA' })
  peer = await RawPeer.start(`127.0.0.1:${await freePort()}`, fixture.secretText)
  const { main: lane } = await peer.greet(node)
  await fixture.until(() => node.transport.connected().length === 1, 'greeted')
  const { stream } = lane
  if (!(stream instanceof YamuxStream)) throw new Error('the lane must be a stream of yamux')
  const updates: number[] = []
  const take = stream.handleWindowUpdate.bind(stream)
  stream.handleWindowUpdate = (frame) => {
    updates.push(frame.header.length)
    take(frame)
  }
  return { node, lane, updates }
}

/** Sends `count` requests of the given size, sequentially. */
async function sendRequests(lane: RawLane, count: number, sizeBytes: number): Promise<void> {
  const countResponses = (): number => lane.frames.filter(({ kind }) => kind === 'response').length
  for (let id = 0; id < count; id += 1) {
    const expectedResponses = countResponses() + 1
    const padding = 'p'.repeat(sizeBytes)
    const request = { kind: 'snapshot-read', snapshot: 's', offset: id, sizeBytesMax: 10, padding } as const
    lane.send({ kind: 'request', id, request })
    await fixture.until(() => countResponses() >= expectedResponses, 'the response arrives')
  }
}

test('a window update is sent when half of the window is used, not after each message', async () => {
  const { lane, updates } = await connectRecordingPeer()
  await sendRequests(lane, 50, 1_000)
  expect(updates.length).toBeLessThan(2)
  // Four windows of data get through, so the peer never stalls.
  await sendRequests(lane, 16, windowSizeBytes / 4)
  expect(updates.reduce((sum, length) => sum + length, 0)).toBeGreaterThan(windowSizeBytes * 3)
  expect(updates.length).toBeLessThan(12)
})

test('a message larger than the window gets through', async () => {
  const { node, lane } = await connectRecordingPeer()
  await sendRequests(lane, 3, windowSizeBytes * 5)
  expect(node.handlers.requests.length).toBe(3)
})

test('a message is sent in a single write', async () => {
  const [one, other] = await mesh(fixture, 2)
  if (one === undefined || other === undefined) throw new Error('two nodes')
  other.handlers.respond = async () => ({ index: 1 })
  const writes = vi.spyOn(Socket.prototype, 'write')
  const requests = 100
  for (let count = 0; count < requests; count += 1)
    await one.transport.request(other.id, { kind: 'read-index' }, { timeoutMs: 5_000 })
  // One request and one response each, plus possible pings.
  expect(writes.mock.calls.length).toBeGreaterThanOrEqual(2 * requests)
  expect(writes.mock.calls.length).toBeLessThan(2 * requests * 1.2)
})

test('messages of successive event loop iterations share a write', async () => {
  const clock = { ...systemClock(), monotonicMs: () => 0 }
  const one = await fixture.node({ clock })
  const other = await fixture.node({ clock })
  one.transport.setPeers([{ id: other.id, p2p: other.p2p }])
  await fixture.until(
    () => [one, other].every(({ transport }) => transport.connected().length === 1),
    'connected',
  )
  other.handlers.respond = async () => ({ index: 1 })
  const writes = vi.spyOn(Socket.prototype, 'write')
  const responses: Promise<unknown>[] = []
  for (let count = 0; count < 100; count += 1) {
    responses.push(one.transport.request(other.id, { kind: 'read-index' }, { timeoutMs: 5_000 }))
    await yieldToEventLoop(clock)
  }
  await Promise.all(responses)
  // A write per iteration would make 200.
  expect(writes.mock.calls.length).toBeLessThan(80)
})

describe('a ping', () => {
  const minuteMs = 60_000

  /** Returns a clock whose timers of several seconds fire only in `passSeconds`. */
  function createManualClock(): Clock & { passSeconds(): void } {
    const clock = systemClock()
    const waiting = new Set<{ readonly fire: () => void }>()
    return {
      ...clock,
      timer(delayMs, fire) {
        if (delayMs < 4_000) return clock.timer(delayMs, fire)
        const timer = { fire }
        waiting.add(timer)
        return () => void waiting.delete(timer)
      },
      passSeconds() {
        for (const timer of Array.from(waiting)) if (waiting.delete(timer)) timer.fire()
      },
    }
  }

  async function two(clock: Clock): Promise<[TestNode, TestNode]> {
    const nodes = [await fixture.node({ clock }), await fixture.node({ clock: createManualClock() })] as const
    const [one, other] = nodes
    one.transport.setPeers([{ id: other.id, p2p: other.p2p }])
    await fixture.until(() => nodes.every(({ transport }) => transport.connected().length === 1), 'connected')
    for (const { handlers } of nodes) handlers.respond = async () => ({ index: 1 })
    return [one, other]
  }

  test('is sent only to an idle peer', async () => {
    const clock = createManualClock()
    const [one, other] = await two(clock)
    const pings = vi.spyOn(YamuxMuxer.prototype, 'ping')
    for (let round = 0; round < 5; round += 1) {
      await one.transport.request(other.id, { kind: 'read-index' }, { timeoutMs: minuteMs })
      clock.passSeconds()
    }
    expect(pings).not.toHaveBeenCalled()
    for (let count = 1; count <= 3; count += 1) {
      await fixture.until(() => {
        if (pings.mock.calls.length < count) clock.passSeconds()
        return pings.mock.calls.length === count
      }, 'the silent peer is pinged')
      await pings.mock.results.at(-1)?.value
      await nextTurn()
    }
    expect(one.handlers.disconnectedFrom).toEqual([])
  })

  test('that times out closes the connection', async () => {
    const clock = createManualClock()
    const [one, other] = await two(clock)
    await one.transport.request(other.id, { kind: 'read-index' }, { timeoutMs: minuteMs })
    vi.spyOn(Socket.prototype, 'write').mockImplementation(() => true)
    await fixture.until(() => {
      clock.passSeconds()
      return one.transport.connected().length === 0
    }, 'the peer is gone')
    expect(one.transport.connected()).toEqual([])
  })
})

describe('gossip', () => {
  const words = 40
  let said = 0

  function say(author: TestNode): number {
    said += 1
    author.transport.publish('revocations', largeGossip(author.name, said))
    return said
  }

  const hasReceived = (node: TestNode, word: number): boolean =>
    node.handlers.gossiped.some(
      ({ message }) => (message as MessageOf<typeof revocationsTopic>).tokens[0]?.expiresAtMs === word,
    )

  /** Publishes from each node in turn, waiting until the previous message has reached all nodes. */
  async function gossip(nodes: readonly TestNode[]): Promise<void> {
    for (let count = 0; count < words; count += 1) {
      const author = nodes[count % nodes.length] as TestNode
      const word = say(author)
      const isDelivered = (): boolean => nodes.every((node) => node === author || hasReceived(node, word))
      await fixture.until(isDelivered, `word ${word} is delivered`)
    }
  }

  /** Starts nodes and waits until their subscriptions have propagated. */
  async function listening(count: number): Promise<TestNode[]> {
    const nodes = await mesh(fixture, count)
    let round = 0
    await fixture.until(() => {
      round += 1
      if (round % 50 === 1) for (const node of nodes) say(node)
      const receivedFrom = (node: TestNode): number =>
        new Set(node.handlers.gossiped.map(({ from }) => from)).size
      return nodes.every((node) => receivedFrom(node) === count - 1)
    }, 'everybody hears everybody')
    return nodes
  }

  test('also sends a window update only when half of the window is used', async () => {
    const nodes = await listening(2)
    const updates = vi.spyOn(YamuxStream.prototype, 'handleWindowUpdate')
    await gossip(nodes)
    expect(updates.mock.calls.length).toBeLessThan(words / 2)
  })

  test('on the lanes is counted', async () => {
    const [one, other] = (await mesh(fixture, 2)) as [TestNode, TestNode]
    const message = { tokens: Array.from({ length: 20 }, (_, at) => ({ id: `token-${at}`, expiresAtMs: 1 })) }
    for (let count = 0; count < words; count += 1) one.transport.publish('revocations', message)
    await fixture.until(() => other.handlers.gossiped.length === words, 'all messages are delivered')
    const sizeBytes = words * JSON.stringify(message).length
    expect(one.transport.gossipTraffic().sentBytes).toBeGreaterThan(sizeBytes)
    expect(other.transport.gossipTraffic().receivedBytes).toBeGreaterThan(sizeBytes)
  })

  test('is verified once, however many duplicates arrive', async () => {
    const nodes = await listening(4)
    const verified = vi.spyOn(crypto, 'verify')
    await gossip(nodes)
    const needed = words * (nodes.length - 1)
    expect(verified.mock.calls.length).toBeGreaterThanOrEqual(needed)
    // Two duplicates may arrive in one tick. Without deduplication there were 2.8 times as many
    // verifications.
    expect(verified.mock.calls.length).toBeLessThan(needed * 1.5)
  })
})
