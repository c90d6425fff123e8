/** State that a node needs right after joining. */

import { expect, test } from 'vitest'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { dayMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'

test('a new member knows which nodes stored a cart before it joined, because they may still hold that cart', async () => {
  const cluster = await stockedCluster(3)
  const before = cluster.hosts.map(({ id }) => id).toSorted()
  const newcomer = cluster.addHost()
  newcomer.start()
  await cluster.waitFor('it is a member', () => newcomer.parts.members.selfIsMember())
  const { homes } = newcomer.parts
  const user = Array.from({ length: 100 }, () => cluster.guest()).find((guest) => homes.isInSet(guest))
  expect(user).toBeDefined()
  expect(homes.earlierSets(user as never).map((set) => set.toSorted())).toContainEqual(before)
})

test('a logout at a node that has not joined yet reaches all nodes after the join, even if that node’s clock is wrong', async () => {
  const cluster = await stockedCluster(3)
  const newcomer = cluster.addHost()
  newcomer.setClock(1_000 * dayMs)
  newcomer.start()
  expect(newcomer.parts.members.selfIsMember()).toBe(false)
  const session = { id: 'stolen', user: cluster.guest(), since: 0 }
  const [first] = cluster.up
  await cluster.run(newcomer.api.users.revoke(session.id, (first?.running.clock.wallMs() ?? 0) + 30 * dayMs))
  await cluster.waitFor('all refuse it', () => cluster.up.every(({ api }) => api.users.isRevoked(session)))
})

test('a starting node retries when its first request for the member list is lost', async () => {
  const cluster = await stockedCluster(3)
  const [back, ...others] = cluster.hosts
  back?.kill()
  for (const { parts } of others) {
    const handle = parts.rpc.dispatch.bind(parts.rpc)
    let isLost = true
    parts.rpc.dispatch = async (from, kind, request) => {
      if (kind !== 'members' || !isLost) return await handle(from, kind, request)
      isLost = false
      throw new SoukError('internal', 'lost')
    }
  }
  back?.start()
  expect(back?.parts.members.hasReceivedList()).toBe(false)
  await cluster.waitFor(
    'it knows that its list is current',
    () => back?.parts.members.hasReceivedList() === true,
  )
})
