/** Relays carry frames only between members whose link has failed, and senders can't be spoofed. */

import { expect, test } from 'vitest'
import { makeProof } from '#node/core/network/handshake.ts'
import { pingAfterTicks } from '#node/core/network/peer-connection.ts'
import { SimKeyring } from '#test/sim/machines/network.ts'
import type { MemberId } from '#util/ids.ts'
import { SimulatedFixture } from './simulated-fixture.ts'
import { introduce, mesh, type TestNode } from './transport-fixture.ts'

/** Sends the first frame of a circuit to the neighbor `via`, and returns whether `to` accepts the circuit. */
async function isAccepted(
  fixture: SimulatedFixture,
  { sender, via, from, to }: { [role in 'sender' | 'via' | 'from' | 'to']: MemberId },
): Promise<boolean> {
  const payload = { kind: 'proof', proof: makeProof(new SimKeyring(['first']), from, to) }
  const link = fixture.network.node(sender)?.table.directLink(via, 'main')
  expect(link?.send({ kind: 'relay', from, to, circuit: `${from} test`, payload })).toBe('queued')
  const { table } = fixture.network.node(to)!
  return await fixture.scheduler.runUntil(
    () => table.connections(from).some(({ relay }) => relay !== null),
    100,
  )
}

test.each([
  ['a member, through a member', 'a', 'b', 'a', true],
  ['a member in the name of another', 'a', 'b', 'd', false],
  ['a non-member, through a member', 'outsider', 'b', 'outsider', false],
  ['a non-member that poses as a relay', 'outsider', 'c', 'a', false],
] as const)(
  'a relayed connection is accepted only between members, through a member, under the sender’s own id: %s',
  async (_name, sender, via, from, expected) => {
    const fixture = new SimulatedFixture(1)
    const [a, b, c, d] = (await mesh(fixture, 4)) as [TestNode, TestNode, TestNode, TestNode]
    const outsider = await fixture.node()
    outsider.transport.setPeers([b, c])
    await fixture.until(
      () => [b, c].every(({ transport }) => transport.connected().length === 4),
      'it is connected',
    )
    await fixture.until(() => outsider.transport.connected().length === 2, 'it knows that')
    const ids = { a: a.id, b: b.id, c: c.id, d: d.id, outsider: outsider.id }
    expect(await isAccepted(fixture, { sender: ids[sender], via: ids[via], from: ids[from], to: c.id })).toBe(
      expected,
    )
  },
)

test.each([3_100, 3_600, 4_100])(
  'after a member’s process was paused for %i ms, requests to it use the direct link, and not a relay',
  async (pauseMs) => {
    const fixture = new SimulatedFixture(1)
    const [one, slow] = (await mesh(fixture, 3)) as [TestNode, TestNode, TestNode]
    const runFor = (durationMs: number): Promise<boolean> =>
      fixture.scheduler.runUntil(() => false, durationMs)
    const response = Promise.withResolvers<unknown>()
    slow.handlers.respond = () => response.promise
    await runFor(1_000)
    fixture.network.pause(slow.id)
    await runFor(pauseMs)
    fixture.network.resume(slow.id)
    await runFor(200)
    const outcome = one.transport
      .request(slow.id, { kind: 'snapshot-request' }, { timeoutMs: 10_000 })
      .catch(String)
    // Any circuit has closed by then, and failed its requests.
    await runFor(5_000)
    response.resolve({})
    expect(await fixture.settle(outcome)).toEqual({})
  },
)

test('a direct link that recovers is used at once, so requests succeed even if the relay then stalls', async () => {
  const fixture = new SimulatedFixture(1)
  const [one, relay, other] = (await mesh(fixture, 3)) as [TestNode, TestNode, TestNode]
  const { network, scheduler } = fixture
  const { table } = network.node(one.id)!
  network.cutLink(one.id, other.id)
  network.cutLink(other.id, one.id)
  await fixture.until(
    () => table.openLink(other.id, 'main')?.connection.relay === relay.id,
    'a circuit is open',
  )
  network.heal()
  network.pause(relay.id)
  // This stands in for TCP's retransmission, which the simulated network lacks.
  table.directLink(other.id, 'main')?.send({ kind: 'ping' })
  await scheduler.runFor(50)
  other.handlers.respond = async () => ({})
  const response = one.transport.request(other.id, { kind: 'snapshot-request' }, { timeoutMs: 500 })
  expect(await fixture.settle(response)).toEqual({})
})

/** Returns three members, of which `one` and `other` reach each other only through `relay`. */
async function connectThroughRelay() {
  const fixture = new SimulatedFixture(1)
  const [one, relay, other] = (await mesh(fixture, 3)) as [TestNode, TestNode, TestNode]
  const { network } = fixture
  const { table } = network.node(one.id)!
  network.cutLink(one.id, other.id, 'reject')
  network.cutLink(other.id, one.id, 'reject')
  await fixture.until(
    () => table.openLink(other.id, 'main')?.connection.relay === relay.id,
    'a circuit is open',
  )
  return { fixture, table, one, relay, other }
}

test('a node that loses its connection to a relay reports the members behind that relay as disconnected at once', async () => {
  const { fixture, table, one, relay } = await connectThroughRelay()
  fixture.network.cutLink(one.id, relay.id, 'reject')
  fixture.network.cutLink(relay.id, one.id, 'reject')
  await fixture.until(() => table.directConnections(relay.id).length === 0, 'the relay is gone')
  // This is far less than the time until the next periodic check of the links.
  await fixture.scheduler.runFor(1)
  expect(one.transport.connected()).toEqual([])
})

test('a node whose relay is removed from the cluster reports the members behind that relay as disconnected at once', async () => {
  const { fixture, one, relay, other } = await connectThroughRelay()
  fixture.network.node(one.id)!.routing.setMembers([other.id])
  await fixture.scheduler.runFor(1)
  expect(one.transport.connected().map(({ id }) => id)).toEqual([relay.id])
})

test('if two members have two connections, keepalives stop the one that only sends on the older connection from having to ping', async () => {
  const fixture = new SimulatedFixture(1)
  const sender = await fixture.node()
  const receiver = await fixture.node()
  await fixture.settle(
    Promise.all([sender.transport.dial(receiver.p2p, 1_000), receiver.transport.dial(sender.p2p, 1_000)]),
  )
  introduce([sender, receiver])
  const connections = fixture.network.node(sender.id)!.table.directConnections(receiver.id)
  expect(connections).toHaveLength(2)
  const message = { kind: 'heartbeat', term: 1, commitIndex: 0, round: 1 } as const
  const isPinged = (): boolean => connections.some(({ idleTicks }) => idleTicks >= pingAfterTicks)
  for (let count = 0; count < 50; count += 1) {
    for (const { links } of connections) links.get('main')?.send({ kind: 'raft', message })
    receiver.transport.send(sender.id, message)
    expect(await fixture.scheduler.runUntil(isPinged, 100)).toBe(false)
  }
})
