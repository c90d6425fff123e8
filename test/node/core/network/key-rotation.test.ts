/** A rotation of the cluster secret during a handshake. `transport.test.ts` rotates it on open connections. */

import { range } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import { SimulatedFixture } from './simulated-fixture.ts'
import { introduce } from './transport-fixture.ts'

const distanceMs = 200

/** Starts two nodes, which begin to connect over a slow link. */
async function startSlowPair() {
  const fixture = new SimulatedFixture(1)
  fixture.network.distanceMs = () => distanceMs
  const nodes = [await fixture.node(), await fixture.node()] as const
  introduce(nodes)
  const hasRefusal = (): boolean => nodes.some(({ transport }) => transport.refusals().size > 0)
  return { fixture, nodes, hasRefusal }
}

test.each(range(0, 6 * distanceMs, distanceMs / 2))(
  'a rotation %i ms into a handshake is not reported as a wrong secret',
  async (delayMs) => {
    const { fixture, nodes, hasRefusal } = await startSlowPair()
    await fixture.scheduler.runFor(delayMs)
    for (const keys of [['next', 'first'], ['next']] as const)
      for (const node of nodes) fixture.changeKeys(node, keys)
    expect(await fixture.scheduler.runUntil(hasRefusal, 20_000)).toBe(false)
    for (const { transport } of nodes) expect(transport.connected()).toHaveLength(1)
  },
)

test('a wrong secret that a node gets during a handshake is reported at the next attempt', async () => {
  const { fixture, nodes, hasRefusal } = await startSlowPair()
  await fixture.scheduler.runFor(distanceMs)
  fixture.changeKeys(nodes[0], ['next'])
  expect(await fixture.scheduler.runUntil(hasRefusal, 20_000)).toBe(true)
})
