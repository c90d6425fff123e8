// @module-tag deadlines

/** Bounds the per-message overhead between two nodes, which dominates the log's network cost. */

import crypto from 'node:crypto'
import { Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Stream, StreamMuxer } from '@libp2p/interface'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { MessageOf } from '#node/core/network/messages.ts'
import type { revocationsTopic } from '#node/shop/accounts/messages.ts'
import { systemClock } from '#server/runtime/system.ts'
import type { Clock } from '#util/clock.ts'
import { yieldToEventLoop } from '#util/timing.ts'
import { Libp2pFixture, freePort } from './libp2p-fixture.ts'
import { RawPeer, type RawLane } from './raw-peer.ts'
import { largeGossip, mesh, type TestNode } from './transport-fixture.ts'

// The package does not export the class. A module mock would have Vite load the product, which is slow.
const muxerUrl = new URL('muxer.js', import.meta.resolve('@libp2p/yamux'))
const { YamuxMuxer } = (await import(muxerUrl.href)) as { YamuxMuxer: { prototype: StreamMuxer } }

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

/** Returns a node, and the main lane of a raw peer that has greeted it. */
async function connectPeer(): Promise<{ node: TestNode; lane: RawLane }> {
  const node = await fixture.node()
  node.handlers.respond = async () => ({ bytes: 'AAAA' })
  peer = await RawPeer.start(`127.0.0.1:${await freePort()}`, fixture.secretText)
  const { main: lane } = await peer.greet(node)
  await fixture.until(() => node.transport.connected().length === 1, 'greeted')
  return { node, lane }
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

test('a message that is larger than the stream’s flow control window is delivered', async () => {
  const { node, lane } = await connectPeer()
  await sendRequests(lane, 3, windowSizeBytes * 5)
  expect(node.handlers.requests.length).toBe(3)
})

test('messages sent in successive event loop iterations share one write to the stream', async () => {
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
  // A batch per iteration would make 200 writes, and two writes per batch would also exceed the limit.
  expect(writes.mock.calls.length).toBeLessThan(80)
})

test('small messages in one direction keep flowing after they have filled the window many times', async () => {
  const { node, lane } = await connectPeer()
  const sizeBytes = windowSizeBytes / 16
  for (let count = 0; count < 100; count += 1) {
    // The node ignores a response to an unknown request, so it sends nothing but window updates.
    lane.send({ kind: 'response', id: count, value: { padding: 'p'.repeat(sizeBytes) } })
    await nextTurn()
  }
  await sendRequests(lane, 1, 1)
  expect(node.handlers.requests.length).toBe(1)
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
    const streams = vi.spyOn(YamuxMuxer.prototype, 'createStream')
    const countPings = (): number =>
      streams.mock.calls.filter(([options]) => options?.protocol === '/souk/ping/1').length
    for (let round = 0; round < 5; round += 1) {
      await one.transport.request(other.id, { kind: 'read-index' }, { timeoutMs: minuteMs })
      clock.passSeconds()
    }
    expect(countPings()).toBe(0)
    for (let count = 1; count <= 3; count += 1) {
      await fixture.until(() => {
        if (countPings() < count) clock.passSeconds()
        return countPings() === count
      }, 'the silent peer is pinged')
      const stream = (await streams.mock.results.at(-1)?.value) as Stream
      await fixture.until(() => stream.status !== 'open', 'the peer has responded')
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

  test('that is sent on the direct streams is counted in the traffic metrics', async () => {
    const [one, other] = (await mesh(fixture, 2)) as [TestNode, TestNode]
    const message = { tokens: Array.from({ length: 20 }, (_, at) => ({ id: `token-${at}`, expiresAtMs: 1 })) }
    for (let count = 0; count < words; count += 1) one.transport.publish('revocations', message)
    await fixture.until(() => other.handlers.gossiped.length === words, 'all messages are delivered')
    const sizeBytes = words * JSON.stringify(message).length
    expect(one.transport.gossipTraffic().sentBytes).toBeGreaterThan(sizeBytes)
    expect(other.transport.gossipTraffic().receivedBytes).toBeGreaterThan(sizeBytes)
  })

  test('has its signature verified once, however many duplicates arrive', async () => {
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
