/** Limits on the cost of a message between two nodes: it is most of what the log spends on the network. */
import crypto from 'node:crypto'
import { Socket } from 'node:net'
import { YamuxStream } from '@libp2p/yamux/stream'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { Clock } from '../../../node/kit/clock.ts'
import type { GossipMessage } from '../../../node/network/messages.ts'
import { ping } from '../../../node/network/repairs/thrifty-yamux.ts'
import { systemClock } from '../../../node/process/system.ts'
import { RealWorld, freePort } from './real-world.ts'
import { RawPeer } from './raw-peer.ts'
import type { RawLane } from './raw-peer.ts'
import { largeGossip, mesh } from './transport-world.ts'
import type { TestNode } from './transport-world.ts'

vi.mock(import('../../../node/network/repairs/thrifty-yamux.ts'), { spy: true })

/** yamux's initial window, which the node grows only while its peer is near. */
const windowSizeBytes = 256 * 1024

let world: RealWorld
let peer: RawPeer | null = null
beforeEach(() => {
  world = new RealWorld()
})
afterEach(async () => {
  vi.unstubAllGlobals()
  vi.restoreAllMocks()
  await peer?.stop()
  peer = null
  await world.close()
})

/** A peer that sees what yamux sends it on the main lane. */
async function watched(): Promise<{ node: TestNode; lane: RawLane; updates: number[] }> {
  const node = await world.node()
  node.handlers.answer = async () => ({ bytes: 'AAAA' })
  peer = await RawPeer.start(`127.0.0.1:${await freePort()}`, world.secretText)
  const { main: lane } = await peer.greet(node)
  await world.until(() => node.transport.connected().length === 1, 'greeted')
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

/** Sends requests of some size, each when the one before was answered. */
async function ask(lane: RawLane, count: number, sizeBytes: number): Promise<void> {
  const answers = (): number => lane.frames.filter(({ kind }) => kind === 'answer').length
  for (let id = 0; id < count; id += 1) {
    const answered = answers() + 1
    const padding = 'p'.repeat(sizeBytes)
    const request = { kind: 'snapshot-read', snapshot: 's', offset: id, sizeBytesMax: 10, padding } as const
    lane.send({ kind: 'request', id, request })
    await world.until(() => answers() >= answered, 'answered')
  }
}

test('the node opens its window again when half of it is used, not after each message', async () => {
  const { lane, updates } = await watched()
  await ask(lane, 50, 1_000)
  expect(updates.length).toBeLessThan(2)
  // Four windows' worth gets through: the peer never waits for a window that stays shut.
  await ask(lane, 16, windowSizeBytes / 4)
  expect(updates.reduce((sum, length) => sum + length, 0)).toBeGreaterThan(windowSizeBytes * 3)
  expect(updates.length).toBeLessThan(12)
})

test('a message larger than the window gets through', async () => {
  const { node, lane } = await watched()
  await ask(lane, 3, windowSizeBytes * 5)
  expect(node.handlers.asked.length).toBe(3)
})

test('a message leaves in one write, so that the peer wakes up once', async () => {
  const [one, other] = await mesh(world, 2)
  if (one === undefined || other === undefined) throw new Error('two nodes')
  other.handlers.answer = async () => ({ index: 1 })
  const writes = vi.spyOn(Socket.prototype, 'write')
  const requests = 100
  for (let count = 0; count < requests; count += 1)
    await one.transport.request(other.id, { kind: 'read-index' }, { timeoutMs: 5_000 })
  // A question and an answer each; a ping may come between.
  expect(writes.mock.calls.length).toBeGreaterThanOrEqual(2 * requests)
  expect(writes.mock.calls.length).toBeLessThan(2 * requests * 1.2)
})

test('no error is made to learn that no further message is here', async () => {
  const [one, other] = await mesh(world, 2)
  if (one === undefined || other === undefined) throw new Error('two nodes')
  other.handlers.answer = async () => ({ index: 1 })
  let errors = 0
  const Original = RangeError
  vi.stubGlobal(
    'RangeError',
    class extends Original {
      static override [Symbol.hasInstance](value: unknown): boolean {
        return value instanceof Original
      }

      constructor(message?: string) {
        super(message)
        errors += 1
      }
    },
  )
  for (let count = 0; count < 100; count += 1)
    await one.transport.request(other.id, { kind: 'read-index' }, { timeoutMs: 5_000 })
  expect(errors).toBeLessThan(10)
})

describe('a ping', () => {
  const minuteMs = 60_000
  /** Waits of seconds take a twentieth: still longer than a busy machine stands still. */
  function hastyClock(): Clock {
    const clock = systemClock()
    return {
      ...clock,
      timer: (delayMs, then) => clock.timer(delayMs < 4_000 ? delayMs : delayMs / 20, then),
    }
  }

  async function two(): Promise<[TestNode, TestNode]> {
    const nodes = [
      await world.node({ clock: hastyClock() }),
      await world.node({ clock: hastyClock() }),
    ] as const
    const [one, other] = nodes
    one.transport.setPeers([{ id: other.id, p2p: other.p2p }])
    await world.until(() => nodes.every(({ transport }) => transport.connected().length === 1), 'connected')
    for (const { handlers } of nodes) handlers.answer = async () => ({ index: 1 })
    return [one, other]
  }

  test('is only for a peer that says nothing', async () => {
    const [one, other] = await two()
    const pings = vi.mocked(ping)
    const asked = async (): Promise<unknown> =>
      await one.transport.request(other.id, { kind: 'read-index' }, { timeoutMs: minuteMs })
    pings.mockClear()
    await world.until(() => pings.mock.calls.length > 4, 'silent peers are pinged')
    expect(one.handlers.disconnectedFrom).toEqual([])
    await asked()
    pings.mockClear()
    const beganMs = performance.now()
    while (performance.now() - beganMs < 1_000) await asked()
    expect(pings.mock.calls.length).toBeLessThan(3)
    expect(one.transport.connected().length).toBe(1)
  })

  test('that nobody answers ends the connection', async () => {
    const [one] = await two()
    vi.spyOn(Socket.prototype, 'write').mockImplementation(() => true)
    await world.until(() => one.transport.connected().length === 0, 'the peer is gone')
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

  const hasHeard = (node: TestNode, word: number): boolean =>
    node.handlers.gossiped.some(
      ({ message }) => (message as GossipMessage<'revocations'>).tokens[0]?.expiresAtMs === word,
    )

  /** One after the other says something, each when the word before has reached everybody. */
  async function gossip(nodes: readonly TestNode[]): Promise<void> {
    for (let count = 0; count < words; count += 1) {
      const author = nodes[count % nodes.length] as TestNode
      const word = say(author)
      const heard = (): boolean => nodes.every((node) => node === author || hasHeard(node, word))
      await world.until(heard, `word ${word} is heard`)
    }
  }

  /** Until it is known who listens, what is said is lost. */
  async function listening(count: number): Promise<TestNode[]> {
    const nodes = await mesh(world, count)
    let round = 0
    await world.until(() => {
      round += 1
      if (round % 50 === 1) for (const node of nodes) say(node)
      const heardFrom = (node: TestNode): number =>
        new Set(node.handlers.gossiped.map(({ from }) => from)).size
      return nodes.every((node) => heardFrom(node) === count - 1)
    }, 'everybody hears everybody')
    return nodes
  }

  test('opens its window again when half of it is used, too', async () => {
    const nodes = await listening(2)
    const updates = vi.spyOn(YamuxStream.prototype, 'handleWindowUpdate')
    await gossip(nodes)
    expect(updates.mock.calls.length).toBeLessThan(words / 2)
  })

  test('on the lanes is counted', async () => {
    const [one, other] = (await mesh(world, 2)) as [TestNode, TestNode]
    const message = { tokens: Array.from({ length: 20 }, (_, at) => ({ id: `token-${at}`, expiresAtMs: 1 })) }
    for (let count = 0; count < words; count += 1) one.transport.publish('revocations', message)
    await world.until(() => other.handlers.gossiped.length === words, 'all is heard')
    const sizeBytes = words * JSON.stringify(message).length
    expect(one.transport.gossipTraffic().sentBytes).toBeGreaterThan(sizeBytes)
    expect(other.transport.gossipTraffic().receivedBytes).toBeGreaterThan(sizeBytes)
  })

  test('is verified once, however many copies of a message come', async () => {
    const nodes = await listening(4)
    const verified = vi.spyOn(crypto, 'verify')
    await gossip(nodes)
    const needed = words * (nodes.length - 1)
    expect(verified.mock.calls.length).toBeGreaterThanOrEqual(needed)
    // Two copies may come in one turn. Verifying each took 2.8 times as many.
    expect(verified.mock.calls.length).toBeLessThan(needed * 1.5)
  })
})
