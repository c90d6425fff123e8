// @module-tag deadlines

/** The contract of every Transport: the same tests on loopback and on the simulated network. */

import { afterEach, describe, expect, test } from 'vitest'
import { SoukError, isSoukError, type ErrorCode } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { Libp2pFixture } from './libp2p-fixture.ts'
import { SimulatedFixture } from './simulated-fixture.ts'
import {
  clusterA,
  clusterB,
  buildHello,
  introduce,
  largeGossip,
  mesh,
  type TestNode,
  type TransportFixture,
} from './transport-fixture.ts'

const heartbeat = { kind: 'heartbeat', term: 3, commitIndex: 7, round: 1 } as const
const joinRequest = {
  kind: 'join',
  member: {
    node: 'n9',
    url: 'http://127.0.0.1:1',
    p2p: '127.0.0.1:1',
    eligible: true,
    capacity: 1,
    level: 1,
    release: '1.0.0',
  },
}

/** Sends the simplest RPC. */
function readIndex(from: TestNode, to: TestNode, timeoutMs = 5_000): Promise<unknown> {
  return from.transport.request(to.id, { kind: 'read-index' }, { timeoutMs })
}

async function catchError(fixture: TransportFixture, promise: Promise<unknown>): Promise<SoukError> {
  const error: unknown = await fixture.settle(
    promise.then(
      () => new Error('the request succeeded'),
      (reason: unknown) => reason,
    ),
  )
  if (!isSoukError(error)) throw error
  return error
}

async function catchErrorCode(fixture: TransportFixture, promise: Promise<unknown>): Promise<ErrorCode> {
  return (await catchError(fixture, promise)).code
}

const fixtures: { name: string; make: () => TransportFixture }[] = [
  { name: 'libp2p on loopback', make: () => new Libp2pFixture() },
  { name: 'the simulated network', make: () => new SimulatedFixture(20_260_101) },
]

describe.each(fixtures)('transport over $name', ({ make }) => {
  let fixture: TransportFixture = make()
  const fresh = (): TransportFixture => {
    fixture = make()
    return fixture
  }
  const pair = async (): Promise<[TestNode, TestNode]> => {
    const [one, other] = await mesh(fresh(), 2)
    return [one as TestNode, other as TestNode]
  }
  afterEach(() => fixture.close())

  test('members connect, and each receives the other’s description of itself', async () => {
    const [one, other] = await pair()
    expect(one.handlers.connectedTo.map((peer) => peer.id)).toEqual([other.id])
    expect(one.transport.connected()[0]?.hello).toMatchObject({
      clusterId: clusterA,
      node: other.name,
      starts: 1,
    })
    expect(other.handlers.connectedTo.map((peer) => peer.id)).toEqual([one.id])
  })

  test('Raft messages arrive unchanged', async () => {
    const [one, other] = await pair()
    const append = {
      kind: 'append',
      term: 2,
      previousIndex: 4,
      previousTerm: 1,
      entries: [{ index: 5, term: 2, kind: 'command', data: '{"ä":1}' }],
      commitIndex: 4,
      round: 9,
    } as const
    one.transport.send(other.id, append)
    one.transport.send(other.id, heartbeat)
    await fixture.until(() => other.handlers.raftMessages.length === 2, 'both messages')
    expect(other.handlers.raftMessages).toEqual([
      { from: one.id, message: append },
      { from: one.id, message: heartbeat },
    ])
  })

  test('flushing preserves order, and sending to a disconnected peer does not throw', async () => {
    const [one, other] = await pair()
    const heartbeats = [1, 2, 3].map(
      (round) => ({ kind: 'heartbeat', term: 3, commitIndex: 6, round }) as const,
    )
    for (const heartbeat of heartbeats) {
      one.transport.send(other.id, heartbeat)
      one.transport.flush(other.id)
    }
    await fixture.until(() => other.handlers.raftMessages.length === 3, 'all three')
    expect(other.handlers.raftMessages.map(({ message }) => message)).toEqual(heartbeats)
    one.transport.flush(one.id)
  })

  test('requests work on both streams (main and bulk) and in both directions', async () => {
    const [one, other] = await pair()
    other.handlers.respond = async (_from, request) => ({ index: request.kind === 'read-index' ? 42 : 0 })
    one.handlers.respond = async () => ({ bytes: 'AAAA' })
    const pending = readIndex(one, other)
    expect(await fixture.settle(pending)).toEqual({ index: 42 })
    const chunk = { kind: 'snapshot-read', snapshot: 's', offset: 0, sizeBytesMax: 10 } as const
    const read = other.transport.request(one.id, chunk, { timeoutMs: 5_000, lane: 'bulk' })
    expect(await fixture.settle(read)).toEqual({ bytes: 'AAAA' })
    expect(one.handlers.requests).toEqual([{ from: other.id, request: chunk }])
  })

  test('concurrent requests each get their own response', async () => {
    const [one, other] = await pair()
    other.handlers.respond = async (_from, request) => ({
      bytes: request.kind === 'snapshot-read' ? request.snapshot : '',
    })
    const pending = Array.from({ length: 500 }, (_, number) =>
      one.transport.request(
        other.id,
        { kind: 'snapshot-read', snapshot: `${number}`, offset: 0, sizeBytesMax: 1 },
        { timeoutMs: 10_000 },
      ),
    )
    const responses = await fixture.settle(Promise.all(pending))
    expect(responses).toEqual(pending.map((_, number) => ({ bytes: `${number}` })))
  })

  test('a SoukError reaches the requester intact; other errors become internal', async () => {
    const [one, other] = await pair()
    other.handlers.respond = async () => {
      throw new SoukError('no-primary', 'ask n3', { primary: 'n3' }, { retryAfterSeconds: 2 })
    }
    const error = await catchError(fixture, readIndex(one, other))
    expect(error).toMatchObject({
      code: 'no-primary',
      message: 'ask n3',
      data: { primary: 'n3' },
      retryAfterSeconds: 2,
    })
    other.handlers.respond = () => {
      throw new TypeError('secret insides')
    }
    const bug = await catchError(fixture, readIndex(one, other))
    expect(bug.code).toBe('internal')
    expect(bug.message).not.toContain('secret insides')
    expect(other.log.some((line) => line.level === 'error')).toBe(true)
  })

  test('a timeout or a malformed response gives outcome-unknown', async () => {
    const [one, other] = await pair()
    other.handlers.respond = () => new Promise(() => undefined)
    const send = (): Promise<unknown> => readIndex(one, other, 50)
    expect(await catchErrorCode(fixture, send())).toBe('outcome-unknown')
    other.handlers.respond = async () => ({ index: 'many' })
    expect(await catchErrorCode(fixture, send())).toBe('outcome-unknown')
  })

  test('an invalid request is rejected, and unknown fields are stripped', async () => {
    const [one, other] = await pair()
    other.handlers.respond = async () => ({ index: 1 })
    const send = (request: object): Promise<unknown> =>
      one.transport.request(other.id, request as never, { timeoutMs: 5_000 })
    const unknown = await catchError(fixture, send({ kind: 'constructor' }))
    expect(unknown.code).toBe('invalid-request')
    expect(unknown.message).toEqual(expect.stringContaining('know'))
    const wrong = await catchError(fixture, send({ kind: 'snapshot-read', snapshot: 's', offset: 'x' }))
    expect(wrong.code).toBe('invalid-request')
    expect(wrong.message).toEqual(expect.stringContaining('offset'))
    expect(other.handlers.requests).toEqual([])
    await fixture.settle(send({ kind: 'read-index', extra: 1 }))
    expect(other.handlers.requests).toEqual([{ from: one.id, request: { kind: 'read-index' } }])
  })

  test('a request to a disconnected peer fails as not sent', async () => {
    const [one] = await pair()
    const unconnected = await fixture.node()
    const error = await catchError(fixture, readIndex(one, unconnected))
    expect(error).toMatchObject({ code: 'internal', data: { notSent: true } })
  })

  test('when a peer is killed, it is reported as disconnected, its pending requests fail, and its port refuses connections', async () => {
    const [one, other] = await pair()
    other.handlers.respond = () => new Promise(() => undefined)
    const pending = catchErrorCode(fixture, readIndex(one, other, 50_000))
    await fixture.until(() => other.handlers.requests.length === 1, 'the request arrived')
    expect(await fixture.settle(one.transport.probe(other.p2p))).toBe('open')
    expect(await fixture.settle(one.transport.resolve(other.p2p))).toEqual([other.p2p])
    await fixture.kill(other)
    expect(await pending).toBe('outcome-unknown')
    await fixture.until(() => one.handlers.disconnectedFrom.length === 1, 'the end was noticed')
    expect(one.transport.connected()).toEqual([])
    expect(await fixture.settle(one.transport.probe(other.p2p))).toBe('refused')
  })

  test('a restarted peer reconnects, and reports the id of its new process run', async () => {
    const [one, other] = await pair()
    await fixture.kill(other)
    await fixture.until(() => one.handlers.disconnectedFrom.length === 1, 'the end was noticed')
    const again = await fixture.node({ like: other, starts: 2 })
    introduce([one, again])
    await fixture.until(() => one.handlers.connectedTo.length === 2, 'connected again')
    expect(one.handlers.connectedTo[1]).toMatchObject({ id: other.id, hello: { starts: 2 } })
    again.handlers.respond = async () => ({ index: 1 })
    const pending = readIndex(one, again)
    expect(await fixture.settle(pending)).toEqual({ index: 1 })
  })

  test('gossip reaches all members and names its author', async () => {
    const nodes = await mesh(fresh(), 4)
    const [author, ...others] = nodes as [TestNode, ...TestNode[]]
    const small = { tokens: [{ id: 'small', expiresAtMs: 1 }] }
    author.transport.publish('revocations', small)
    await fixture.until(
      () => others.every((node) => node.handlers.gossiped.length > 0),
      'small gossip everywhere',
    )
    for (const { handlers } of others)
      expect(handlers.gossiped.splice(0)).toEqual([{ topic: 'revocations', message: small, from: author.id }])
    const large = largeGossip('t', 1)
    let round = 0
    // Messages published before the subscriptions have propagated are lost.
    await fixture.until(() => {
      round += 1
      if (round % 20 === 1) author.transport.publish('revocations', large)
      return others.every((node) => node.handlers.gossiped.length > 0)
    }, 'gossip everywhere')
    for (const node of others) {
      expect(node.handlers.gossiped[0]).toEqual({
        topic: 'revocations',
        message: large,
        from: author.id,
      })
    }
    expect(author.handlers.gossiped).toEqual([])
    expect(author.transport.gossipTraffic().sentBytes).toBeGreaterThan(0)
    for (const { transport } of others) expect(transport.gossipTraffic().receivedBytes).toBeGreaterThan(0)
  })

  test('a node of another cluster is rejected, and both nodes log the reason once', async () => {
    fresh()
    const one = await fixture.node({ cluster: clusterA })
    const other = await fixture.node({ cluster: clusterB })
    introduce([one, other])
    const line = (node: TestNode): number =>
      node.log.filter(({ level, data }) => level === 'warn' && String(data['reason']).includes(clusterB))
        .length
    await fixture.until(() => line(one) === 1 && line(other) === 1, 'both say why')
    expect(one.handlers.connectedTo).toEqual([])
    expect(other.handlers.connectedTo).toEqual([])
  })

  test('a peer that `admit` rejects receives the reason', async () => {
    fresh()
    const one = await fixture.node()
    const other = await fixture.node()
    one.handlers.refuse = () => new SoukError('forbidden', 'went back in time')
    const error = await catchError(fixture, other.transport.dial(one.p2p, 5_000))
    expect(error.message).toContain('went back in time')
    expect(one.handlers.connectedTo).toEqual([])
    // The dialer remembers the rejection until a handshake succeeds.
    expect(other.transport.refusals().get(one.id)?.message).toContain('went back in time')
    expect(one.transport.refusals().size).toBe(0)
    one.handlers.refuse = () => null
    await fixture.settle(other.transport.dial(one.p2p, 5_000))
    expect(other.transport.refusals().size).toBe(0)
  })

  test('a handshake that fails because the peer is shutting down is not recorded as a rejection', async () => {
    fresh()
    const one = await fixture.node()
    const other = await fixture.node()
    one.handlers.refuse = () => new SoukError('no-primary', 'stopping')
    await catchError(fixture, other.transport.dial(one.p2p, 5_000))
    expect(other.transport.refusals().size).toBe(0)
  })

  test('a node without a cluster may only request to join, and becomes a peer once joined', async () => {
    fresh()
    const member = await fixture.node()
    const joiner = await fixture.node({ cluster: null })
    member.handlers.respond = async (_from, request) => {
      if (request.kind === 'join') throw new SoukError('conflict', 'heard you')
      return { index: 1 }
    }
    const peer = await fixture.settle(joiner.transport.dial(member.p2p, 5_000))
    expect(peer).toMatchObject({ id: member.id, hello: { clusterId: clusterA } })
    expect(joiner.transport.connected()).toEqual([])
    expect(member.transport.connected()).toEqual([])
    const join = { ...joinRequest, member: { ...joinRequest.member, id: joiner.id } } as never
    expect(
      (await catchError(fixture, joiner.transport.request(member.id, join, { timeoutMs: 5_000 }))).message,
    ).toBe('heard you')
    const other = readIndex(joiner, member)
    expect(await catchErrorCode(fixture, other)).toBe('internal')
    joiner.transport.setHello(buildHello(joiner.name))
    await fixture.until(
      () => joiner.transport.connected().length === 1 && member.transport.connected().length === 1,
      'both are peers',
    )
    expect(member.handlers.connectedTo[0]).toMatchObject({ id: joiner.id, hello: { clusterId: clusterA } })
    const pending = readIndex(joiner, member)
    expect(await fixture.settle(pending)).toEqual({ index: 1 })
    expect(await fixture.settle(joiner.transport.dial(member.p2p, 5_000))).toMatchObject({ id: member.id })
  })

  test('two nodes without a cluster may exchange bootstrap requests; a self-dial is detected', async () => {
    fresh()
    const one = await fixture.node({ cluster: null })
    const other = await fixture.node({ cluster: null })
    other.handlers.respond = async () => ({ refusal: 'not yet' })
    await fixture.settle(one.transport.dial(other.p2p, 5_000))
    const proposal = { kind: 'bootstrap', nodes: [one.id, other.id], currency: 'USD' } as const
    const pending = one.transport.request(
      other.id,
      { ...proposal, nodes: [...proposal.nodes] },
      { timeoutMs: 5_000 },
    )
    expect(await fixture.settle(pending)).toEqual({ refusal: 'not yet' })
    expect((await catchError(fixture, one.transport.dial(one.p2p, 5_000))).data['self']).toBe(true)
  })

  test('a removed member is disconnected; it may dial in to send requests, but is not a peer', async () => {
    // Only one side dials, because a second, pending connection would look like a reconnect.
    const one = await fresh().node()
    const other = await fixture.node()
    await fixture.settle(other.transport.dial(one.p2p, 3_000))
    await fixture.until(() => one.transport.connected().length === 1, 'they have met')
    one.handlers.respond = async () => ({ index: 1 })
    one.transport.setRemoved([other.id])
    const isCutOff = ({ handlers }: TestNode): boolean => handlers.disconnectedFrom.length === 1
    await fixture.until(() => isCutOff(one) && isCutOff(other), 'cut off')
    await fixture.settle(other.transport.dial(one.p2p, 3_000))
    await fixture.until(() => other.transport.connected().length === 1, 'it has come back')
    other.transport.send(one.id, heartbeat)
    other.transport.publish('revocations', { tokens: [] })
    expect(await fixture.settle(readIndex(other, one, 3_000))).toEqual({ index: 1 })
    expect(one.handlers.raftMessages).toEqual([])
    expect(one.handlers.gossiped).toEqual([])
    expect(one.transport.connected()).toEqual([])
    expect(one.handlers.connectedTo).toHaveLength(1)
    const pending = readIndex(one, other, 3_000)
    expect(await catchErrorCode(fixture, pending)).toBe('internal')
    // Removing another member does not interrupt this one's requests.
    one.transport.setRemoved([other.id, 'somebody else' as MemberId])
    await fixture.settle(readIndex(other, one, 3_000))
    expect(other.handlers.disconnectedFrom).toHaveLength(1)
  })

  test('connected peers stay connected while keys rotate, and peers without a common key disconnect until they have one', async () => {
    const [one, other] = await pair()
    for (const { handlers } of [one, other]) handlers.respond = async () => ({ index: 1 })
    // A response on a lane shows that the new proof has arrived there.
    const change = async (node: TestNode, keys: readonly ('first' | 'next')[]): Promise<void> => {
      fixture.changeKeys(node, keys)
      const peer = node === one ? other : one
      for (const lane of ['main', 'bulk'] as const) {
        const pending = node.transport.request(peer.id, { kind: 'read-index' }, { timeoutMs: 5_000, lane })
        expect(await fixture.settle(pending)).toEqual({ index: 1 })
      }
    }
    await change(one, ['next', 'first'])
    await change(other, ['first', 'next'])
    await change(one, ['next'])
    await change(other, ['next'])
    expect(one.handlers.disconnectedFrom).toEqual([])
    expect(other.handlers.disconnectedFrom).toEqual([])
    fixture.changeKeys(one, ['first'])
    const late = readIndex(one, other)
    expect(await catchErrorCode(fixture, late)).toBe('internal')
    const hasParted = ({ handlers }: TestNode): boolean => handlers.disconnectedFrom.length === 1
    await fixture.until(() => hasParted(one) && hasParted(other), 'they part')
    expect(one.transport.refusals().size).toBe(0)
    expect(other.transport.refusals().size).toBe(0)
    const why = "does not hold this cluster's secret"
    expect(one.log.filter(({ data }) => String(data['reason']).includes(why))).toHaveLength(1)
  })

  test('after stop, no handler is called and nothing is sent', async () => {
    const [one, other] = await pair()
    await one.transport.stop()
    await fixture.until(() => other.handlers.disconnectedFrom.length === 1, 'the other notices')
    expect(one.handlers.disconnectedFrom).toEqual([])
    one.transport.send(other.id, heartbeat)
    one.transport.publish('revocations', { tokens: [] })
    expect(await catchErrorCode(fixture, readIndex(one, other, 100))).toBe('internal')
    expect(other.handlers.raftMessages).toEqual([])
  })
})
