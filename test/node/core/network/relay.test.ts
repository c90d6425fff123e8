/** Relays carry frames only between members whose link has failed, and senders can't be spoofed. */
import { expect, test } from 'vitest'
import type { MemberId } from '../../../../node/util/ids.ts'
import { makeProof } from '../../../../node/core/network/handshake.ts'
import { SimKeyring } from '../../../sim/machines/network.ts'
import { SimulatedFixture } from './simulated-fixture.ts'
import { mesh } from './transport-fixture.ts'
import type { TestNode } from './transport-fixture.ts'

/** Sends the first frame of a circuit to the neighbor `via`, and returns whether `to` accepts the circuit. */
async function isAccepted(
  world: SimulatedFixture,
  { sender, via, from, to }: { [role in 'sender' | 'via' | 'from' | 'to']: MemberId },
): Promise<boolean> {
  const payload = { kind: 'proof', proof: makeProof(new SimKeyring(['first']), from, to) }
  const link = world.network.node(sender)?.table.relayLink(via, 'main')
  expect(link?.send({ kind: 'relay', from, to, circuit: `${from} test`, payload })).toBe('queued')
  const { table } = world.network.node(to)!
  return await world.scheduler.runUntil(
    () => table.connections(from).some(({ relay }) => relay !== null),
    100,
  )
}

test.each([
  ['a member, through a member', 'a', 'b', 'a', true],
  ['a member in the name of another', 'a', 'b', 'd', false],
  ['a non-member, through a member', 'outsider', 'b', 'outsider', false],
  ['a non-member that poses as a relay', 'outsider', 'c', 'a', false],
] as const)('a circuit from %s', async (_name, sender, via, from, expected) => {
  const world = new SimulatedFixture(1)
  const [a, b, c, d] = (await mesh(world, 4)) as [TestNode, TestNode, TestNode, TestNode]
  const outsider = await world.node()
  outsider.transport.setPeers([b, c])
  await world.until(
    () => [b, c].every(({ transport }) => transport.connected().length === 4),
    'it is connected',
  )
  await world.until(() => outsider.transport.connected().length === 2, 'it knows that')
  const ids = { a: a.id, b: b.id, c: c.id, d: d.id, outsider: outsider.id }
  expect(await isAccepted(world, { sender: ids[sender], via: ids[via], from: ids[from], to: c.id })).toBe(
    expected,
  )
})

test.each([3_100, 3_600, 4_100])('after a pause of %i ms, requests take the direct link', async (pauseMs) => {
  const world = new SimulatedFixture(1)
  const [one, slow] = (await mesh(world, 3)) as [TestNode, TestNode, TestNode]
  const runFor = (durationMs: number): Promise<boolean> => world.scheduler.runUntil(() => false, durationMs)
  const response = Promise.withResolvers<unknown>()
  slow.handlers.answer = () => response.promise
  await runFor(1_000)
  world.network.pause(slow.id)
  await runFor(pauseMs)
  world.network.resume(slow.id)
  await runFor(200)
  const outcome = one.transport
    .request(slow.id, { kind: 'snapshot-want' }, { timeoutMs: 10_000 })
    .catch(String)
  // Any circuit has closed by then, and failed its requests.
  await runFor(5_000)
  response.resolve({})
  expect(await world.settle(outcome)).toEqual({})
})
