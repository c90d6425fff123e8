/** The facts that a node must know or keep although it has only just joined. */
import { expect, test } from 'vitest'
import { Fault } from '../../../../node/kit/faults.ts'
import { dayMs } from '../../../../node/kit/ids.ts'
import { stockedCluster } from '../../../worlds/simulated-cluster.ts'

test('a new member knows in which sets older copies of a cart may be', async () => {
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

test('a log-off at a node that has joined nothing yet holds everywhere later, whatever its clock says', async () => {
  const cluster = await stockedCluster(3)
  const newcomer = cluster.addHost()
  newcomer.setClock(1_000 * dayMs)
  newcomer.start()
  expect(newcomer.parts.members.selfIsMember()).toBe(false)
  const session = { id: 'stolen', user: cluster.guest(), since: 0 }
  const [first] = cluster.up
  newcomer.api.users.revoke(session.id, (first?.running.clock.wallMs() ?? 0) + 30 * dayMs)
  await cluster.waitFor('all refuse it', () => cluster.up.every(({ api }) => api.users.isOver(session)))
})

test('a node that starts asks again when its first question for the members was lost', async () => {
  const cluster = await stockedCluster(3)
  const [back, ...others] = cluster.hosts
  back?.kill()
  for (const { parts } of others) {
    const handle = parts.peers.handle.bind(parts.peers)
    let isLost = true
    parts.peers.handle = async (from, request) => {
      if (request.kind !== 'members' || !isLost) return await handle(from, request)
      isLost = false
      throw new Fault('internal', 'lost')
    }
  }
  back?.start()
  expect(back?.parts.members.hasHeard()).toBe(false)
  await cluster.waitFor('it knows that its list is current', () => back?.parts.members.hasHeard() === true)
})
