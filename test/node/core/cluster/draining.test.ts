/** A node that can't serve well drains on its own, and takes no user that another member can take. */

import { describe, expect, test } from 'vitest'
import { changeCatalog, stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SoukError } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'

let cluster: SimulatedCluster

const others = (node: Host): Host[] => cluster.hosts.filter((other) => other !== node)

async function createGuestsAt(node: Host, count: number): Promise<UserId[]> {
  const users: UserId[] = []
  while (users.length < count) {
    const user = cluster.guest()
    await cluster.add(user, node)
    if (node.parts.homes.isHome(user)) users.push(user)
  }
  return users
}

describe('a home server whose disk is full', () => {
  test('does not lose a cart change: a new home server applies the change to the complete cart', async () => {
    cluster = await stockedCluster(3)
    const home = cluster.host('n1')
    const [user] = (await createGuestsAt(home, 1)) as [UserId]
    home.running.disk.fill(['local'])
    const { home: node, acks } = await cluster.add(user, home)
    expect(node).not.toBe(home)
    expect(acks).toBe(2)
    const view = await cluster.run(node.parts.carts.viewAtHome(user))
    expect(view).toMatchObject({ complete: true, items: [{ quantity: 2 }] })
    // Every node finds the user at the new home server.
    for (const at of cluster.hosts) expect(await cluster.findHome(user, at)).toBe(node)
  })

  test('hands its users to other members, and gets no new users until it has space again', async () => {
    cluster = await stockedCluster(3)
    const home = cluster.host('n1')
    const users = await createGuestsAt(home, 5)
    home.running.disk.fill(['local'])
    expect((await cluster.add(users[0] as UserId, home)).home).not.toBe(home)
    expect(await cluster.until(() => users.every((user) => !home.parts.homes.isHome(user)), 10_000)).toBe(
      true,
    )
    for (let count = 0; count < 20; count += 1)
      expect((await cluster.add(cluster.guest(), home)).home).not.toBe(home)
    home.running.disk.fill([])
    expect(await cluster.until(() => !home.parts.homes.isDraining(), 10_000)).toBe(true)
    expect(await createGuestsAt(home, 1)).toHaveLength(1)
  })

  test('keeps its users while no other member can take them', async () => {
    cluster = await stockedCluster(3)
    const home = cluster.host('n1')
    const [user] = (await createGuestsAt(home, 1)) as [UserId]
    home.running.disk.fill(['local'])
    for (const other of others(home)) other.kill()
    await expect(cluster.add(user, home)).rejects.toMatchObject({ code: 'disk-full' })
    await cluster.runFor(5_000)
    expect(await cluster.findHome(user, home)).toBe(home)
    expect((await cluster.run(home.parts.carts.viewAtHome(user))).items).toHaveLength(1)
  })
})

test('a node whose catalog is behind does not become a home server', async () => {
  cluster = await stockedCluster(3, { eligible: 1 })
  const [voter, late] = cluster.hosts as [Host, Host]
  // Block catalog versions, both by gossip and by RPC.
  const { rpc } = late.parts
  const judge = rpc.validate.bind(rpc)
  rpc.validate = (topic, message, from) => (topic === 'catalog' ? 'ignore' : judge(topic, message, from))
  rpc.request = async () => await Promise.reject(new SoukError('outcome-unknown', 'no answer in time'))
  await cluster.run(changeCatalog(voter))
  expect(await cluster.until(() => late.parts.homes.isDraining(), 5_000)).toBe(true)
  for (let count = 0; count < 20; count += 1)
    expect((await cluster.add(cluster.guest(), voter)).home).not.toBe(late)
  for (const method of ['validate', 'request']) Reflect.deleteProperty(rpc, method)
  expect(await cluster.until(() => !late.parts.homes.isDraining(), 30_000)).toBe(true)
})
