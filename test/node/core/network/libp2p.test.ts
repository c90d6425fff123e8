// @module-tag deadlines

/**
 * Cases that need the real transport: secrets, malicious input, slow readers, killed processes, many nodes.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { Stream } from '@libp2p/interface'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { systemClock } from '#server/runtime/system.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import type { Clock } from '#util/clock.ts'
import { Libp2pFixture, freePort, secret } from './libp2p-fixture.ts'
import { RawPeer, type RawLane } from './raw-peer.ts'
import { clusterA, introduce, type TestNode } from './transport-fixture.ts'

let fixture: Libp2pFixture
let raw: RawPeer | null = null
beforeEach(() => {
  fixture = new Libp2pFixture()
})
afterEach(async () => {
  await raw?.stop()
  raw = null
  await fixture.close()
})

async function rawPeer(): Promise<RawPeer> {
  raw = await RawPeer.start(`127.0.0.1:${await freePort()}`, fixture.secretText)
  return raw
}

/** Returns whether the node still serves an honest peer. */
async function isAlive(node: TestNode): Promise<boolean> {
  node.handlers.respond = async () => ({ index: 1 })
  const honest = await fixture.node()
  await honest.transport.dial(node.p2p, 5_000)
  await fixture.until(() => honest.transport.connected().length > 0, 'an honest peer gets in')
  const response = await honest.transport.request(node.id, { kind: 'read-index' }, { timeoutMs: 5_000 })
  return (response as { index: number }).index === 1
}

test('a node whose peer port is in use fails to start with a one-line error', async () => {
  const node = await fixture.node()
  const other = fixture.node({ like: node })
  await expect(other).rejects.toMatchObject({
    message: `can't listen for peers at ${node.p2p}: EADDRINUSE: address already in use ${node.p2p}`,
  })
})

test('a message sent right after connecting arrives, even if the connection’s other stream is still in its handshake', async () => {
  const nodes = [await fixture.node(), await fixture.node(), await fixture.node(), await fixture.node()]
  for (const { handlers, transport } of nodes)
    handlers.greet = (peer) => {
      transport.send(peer, { kind: 'heartbeat', term: 3, commitIndex: 7, round: 1 })
      transport.publish('revocations', { tokens: [{ id: 'first-word', expiresAtMs: 1 }] }, peer)
    }
  introduce(nodes)
  const received = (): number[] =>
    nodes.flatMap(({ handlers }) => [handlers.raftMessages.length, handlers.gossiped.length])
  await fixture.until(
    () => received().every((count) => count >= 3),
    'every node has received from the three others',
  )
  expect(new Set(received())).toEqual(new Set([3]))
})

/**
 * Returns a clock whose timers of half a second or more never fire, so nothing that a test sees is due to
 * one.
 */
function clockWithoutTimeouts(): Clock {
  const clock = systemClock()
  return {
    ...clock,
    timer: (delayMs, then) => (delayMs < 500 ? clock.timer(delayMs, then) : () => undefined),
  }
}

describe('secrets', () => {
  test('a node with a different secret is rejected, and each side logs one line about it', async () => {
    const member = await fixture.node({ clock: clockWithoutTimeouts() })
    const nonMember = await fixture.node({ secret: secret(), cluster: null, clock: clockWithoutTimeouts() })
    const lines = (node: TestNode): number =>
      node.log.filter(
        ({ level, data }) => level === 'warn' && String(data['reason']).includes("this cluster's secret"),
      ).length
    for (let attempt = 0; attempt < 4; attempt += 1)
      await expect(nonMember.transport.dial(member.p2p, 5_000)).rejects.toMatchObject({ code: 'forbidden' })
    await fixture.until(() => lines(member) === 1 && lines(nonMember) === 1, 'one line each')
    expect(member.handlers.connectedTo).toEqual([])
    expect(await isAlive(member)).toBe(true)
  })

  test('nodes with one key in common connect, whatever its position in the file', async () => {
    const old = secret()
    const next = secret()
    const before = await fixture.node({ secret: old })
    const first = await fixture.node({ secret: `${next}\n${old}` })
    const last = await fixture.node({ secret: `${old}\n${next}` })
    const after = await fixture.node({ secret: next })
    introduce([before, first, last, after])
    const names = (node: TestNode): string[] => node.transport.connected().map(({ hello }) => hello.node)
    const both = [first.name, last.name]
    const know = (node: TestNode, count: number): boolean => names(node).length >= count
    await fixture.until(() => know(first, 3) && know(last, 3) && know(before, 2) && know(after, 2), 'peers')
    expect(names(before).sort()).toEqual(both)
    expect(names(after).sort()).toEqual(both)
  })
})

describe('malicious input', () => {
  test('a request that is sent before the proof of the cluster secret is refused', async () => {
    const member = await fixture.node()
    const peer = await rawPeer()
    const lane = await peer.open(member, 'main')
    lane.send({ kind: 'request', id: 1, request: { kind: 'members' } })
    await fixture.until(() => lane.frames.some(({ kind }) => kind === 'refused'), 'refused')
    await fixture.until(() => peer.connection?.status !== 'open', 'closed')
    expect(member.handlers.requests).toEqual([])
    expect(await isAlive(member)).toBe(true)
  })

  test('an unauthenticated peer can’t make a node buffer a large frame', async () => {
    const member = await fixture.node()
    const peer = await rawPeer()
    const lane = await peer.open(member, 'main')
    lane.stream.send(Buffer.from([0, 0x10, 0, 0, 0x7b]))
    await fixture.until(() => peer.connection?.status !== 'open', 'closed')
    expect(await isAlive(member)).toBe(true)
  })

  test('malformed frames are dropped, malformed requests get an error, and the link survives', async () => {
    const member = await fixture.node()
    member.handlers.respond = async () => ({ index: 5 })
    const peer = await rawPeer()
    const { main } = await peer.greet(member)
    await fixture.until(() => member.transport.connected().length === 1, 'the raw peer is in')
    main.sendText('{')
    main.sendText('null')
    main.sendText('{"kind":"toString"}')
    main.sendText('{"kind":"raft","message":{"kind":"vote","term":-1}}')
    main.sendText('{"kind":"request","id":1,"request":{"kind":"__proto__"}}')
    main.sendText('{"kind":"request","id":2,"request":{"kind":"snapshot-read","offset":-1}}')
    main.sendText('{"kind":"response","id":77,"value":{}}')
    main.send({ kind: 'request', id: 3, request: { kind: 'read-index' } })
    await fixture.until(
      () => main.frames.some((frame) => frame.kind === 'response' && frame.id === 3),
      'the response arrives',
    )
    const errorFrames = main.frames.filter((frame) => frame.kind === 'error')
    expect(errorFrames.map(({ id, error }) => [id, error.code])).toEqual([
      [1, 'invalid-request'],
      [2, 'invalid-request'],
    ])
    expect(member.handlers.raftMessages).toEqual([])
    expect(member.log.filter(({ message }) => message.includes('malformed frame'))).toHaveLength(1)
  })

  test('2,000 randomly corrupted frames neither crash the node nor reach its handlers unvalidated', async () => {
    const seed = 4711
    const random = seededRandom(seed)
    const member = await fixture.node()
    const peer = await rawPeer()
    const { main } = await peer.greet(member)
    await fixture.until(() => member.transport.connected().length === 1, 'the raw peer is in')
    const texts = [
      '{"kind":"raft","message":{"kind":"heartbeat","term":1,"commitIndex":2,"round":3}}',
      '{"kind":"request","id":9,"request":{"kind":"read-index"}}',
      '{"kind":"error","id":9,"error":{"code":"internal","message":"m","data":{}}}',
    ]
    for (let round = 0; round < 2_000; round += 1) main.sendText(mutate(random.pick(texts), random))
    main.send({ kind: 'raft', message: { kind: 'timeout-now', term: 4 } })
    await fixture.until(
      () => member.handlers.raftMessages.some(({ message }) => message.kind === 'timeout-now'),
      `the last frame arrived (seed ${seed})`,
    )
    for (const { message } of member.handlers.raftMessages) expect(Number.isInteger(message.term)).toBe(true)
  })

  test('random bytes on a stream close that connection, and affect nothing else', async () => {
    const random = seededRandom(4712)
    const member = await fixture.node()
    const peer = await rawPeer()
    const { main } = await peer.greet(member)
    await fixture.until(() => member.transport.connected().length === 1, 'the raw peer is in')
    for (let round = 0; round < 50 && main.stream.status === 'open'; round += 1)
      sendNoise(main, random.bytes(5_000))
    await fixture.until(() => member.transport.connected().length === 0, 'closed')
    expect(await isAlive(member)).toBe(true)
  })
})

function sendNoise(lane: RawLane, bytes: Uint8Array): void {
  try {
    lane.stream.send(Uint8Array.from([0xff, ...bytes]))
  } catch (error) {
    // The member has closed the stream, which is what the test waits for.
    if (!/clos/.test(String(error))) throw error
  }
}

function mutate(text: string, random: ReturnType<typeof seededRandom>): string {
  const at = random.below(text.length)
  const junk = random.pick(['', '0', '-1', '"', '{}', '[]', 'null', '1e999', '\\u0000', '}', '\ud800'])
  return text.slice(0, at) + junk + text.slice(at + random.below(4))
}

describe('slow peers', () => {
  test('backpressure drops Raft messages and rejects requests, and the link survives', async () => {
    const member = await fixture.node()
    const peer = await rawPeer()
    const { main } = await peer.greet(member)
    await fixture.until(() => member.transport.connected().length === 1, 'the raw peer is in')
    main.stream.pause()
    const data = 'x'.repeat(1_000_000)
    const rssBefore = process.memoryUsage().rss
    for (let index = 1; index <= 200; index += 1) {
      const entries = [{ index, term: 1, kind: 'command' as const, data }]
      member.transport.send(peer.id, {
        kind: 'append',
        term: 1,
        previousIndex: index - 1,
        previousTerm: 1,
        entries,
        commitIndex: 0,
        round: index,
      })
      await new Promise((resolve) => setImmediate(resolve))
    }
    expect(process.memoryUsage().rss - rssBefore).toBeLessThan(150 * 1024 * 1024)
    expect(member.log.some(({ message }) => message.includes('dropping Raft messages'))).toBe(true)
    main.stream.resume()
    await fixture.until(
      () => main.frames.filter(({ kind }) => kind === 'raft').length >= 10,
      'what was queued comes',
    )
    member.transport.send(peer.id, { kind: 'timeout-now', term: 9 })
    await fixture.until(
      () => main.frames.some((frame) => frame.kind === 'raft' && frame.message.kind === 'timeout-now'),
      'the link goes on',
    )
    expect(main.frames.filter(({ kind }) => kind === 'raft').length).toBeLessThan(100)
  })
})

test('a broken gossip stream is reopened', async () => {
  const member = await fixture.node()
  const peer = await rawPeer()
  await peer.greet(member)
  const gossip = (): Stream | undefined =>
    peer.connection?.streams.find(({ protocol }) => protocol.startsWith('/meshsub/'))
  await fixture.until(() => gossip() !== undefined, 'gossip has begun')
  const broken = gossip()
  broken?.abort(new Error('only this one'))
  await fixture.until(() => gossip() !== undefined && gossip() !== broken, 'it goes on')
  expect(member.handlers.disconnectedFrom).toEqual([])
})

describe('processes', () => {
  test('a killed process is noticed without a timeout or a ping', async () => {
    const member = await fixture.node({ clock: clockWithoutTimeouts() })
    const p2p = `127.0.0.1:${await freePort()}`
    const script = fileURLToPath(new URL('./transport-child.ts', import.meta.url))
    const child = spawn(process.execPath, [script, p2p, fixture.secretText, member.id, member.p2p], {
      stdio: 'inherit',
    })
    const exit = once(child, 'exit')
    onTestFinished(() => void child.kill('SIGKILL'))
    await fixture.until(() => member.transport.connected().length === 1, 'the child connects')
    child.kill('SIGKILL')
    await fixture.until(() => member.handlers.disconnectedFrom.length === 1, 'noticed')
    expect(await exit).toEqual([null, 'SIGKILL'])
    expect(await member.transport.probe(p2p)).toBe('refused')
  })

  test('starting a node on a port that is taken fails with an error that names the address', async () => {
    const member = await fixture.node()
    await expect(
      fixture.node({ like: { ...member, privateKey: member.privateKey } as never }),
    ).rejects.toThrow(`can't listen for peers at ${member.p2p}`)
  })

  test('a TCP probe distinguishes an open port, a refused connection and no response', async () => {
    const member = await fixture.node()
    expect(await member.transport.probe(member.p2p)).toBe('open')
    expect(await member.transport.probe(`127.0.0.1:${await freePort()}`)).toBe('refused')
    expect(await member.transport.probe('no-such-host.invalid:9')).toBe('unknown')
  })
})

describe('many nodes on one host', () => {
  // Exceeds libp2p's default limits per host: 10 pending connections, 5 per second.
  test('12 nodes connect to each other and receive each other’s gossip', async () => {
    const nodes: TestNode[] = []
    while (nodes.length < 12) nodes.push(await fixture.node())
    introduce(nodes)
    await fixture.until(() => nodes.every((node) => node.transport.connected().length === 11), 'all connect')
    let round = 0
    await fixture.until(() => {
      round += 1
      if (round % 50 === 1)
        for (const node of nodes)
          node.transport.publish('revocations', { tokens: [{ id: node.name, expiresAtMs: round }] })
      return nodes.every(
        (node) => new Set(node.handlers.gossiped.map(({ from }) => from)).size === nodes.length - 1,
      )
    }, 'every node has received from every other')
    const warnings = nodes.flatMap((node) =>
      node.log.filter(({ level }) => level === 'warn' || level === 'error'),
    )
    expect(warnings.map(({ message, data }) => `${message} ${JSON.stringify(data)}`)).toEqual([])
    expect(nodes.every((node) => node.handlers.disconnectedFrom.length === 0)).toBe(true)
    expect(nodes[0]?.transport.connected()[0]?.hello.clusterId).toBe(clusterA)
  })
})
