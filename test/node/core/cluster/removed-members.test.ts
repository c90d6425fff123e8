/** Members that were offline when they were removed. */

import { expect, test } from 'vitest'
import { startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { findSoleReplicas } from '#test/sim/faults/losses.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SoukError } from '#util/errors.ts'
import type { CommandId, NodeName, Sku, UserId } from '#util/ids.ts'

/** A removed member's connections are closed by then. */
const removalGraceMs = 3_000

const knowsItsRemoval = (host: Host): boolean => host.parts.members.isRemoved(host.id)

async function remove(cluster: SimulatedCluster, via: Host, host: Host): Promise<void> {
  host.isRemoved = true
  await cluster.run(via.api.cluster.removeMember(host.name))
}

/** Adds one item directly at `host`, and returns the number of replicas that it reports. */
async function addAt(cluster: SimulatedCluster, host: Host, user: UserId, sku: Sku): Promise<number> {
  const change = { kind: 'add', sku, quantity: 1 } as const
  const { cart, acks } = await cluster.run(host.api.carts.change(user, change))
  expect(cart.home.node).toBe(host.name)
  return acks
}

/**
 * Returns the cart's item count as read through `via`, or null if there is no home server or the cart is
 * incomplete.
 */
async function readItemCount(cluster: SimulatedCluster, via: Host, user: UserId): Promise<number | null> {
  try {
    const view = await cluster.run(via.api.carts.view(user))
    return view.complete ? view.items.reduce((sum, { quantity }) => sum + quantity, 0) : null
  } catch (error) {
    if (error instanceof SoukError) return null
    throw error
  }
}

async function getSku(cluster: SimulatedCluster): Promise<Sku> {
  const change = {
    op: 'merge',
    handle: 'lamp',
    fields: {
      title: 'Lamp',
      variants: [{ sku: 'LAMP', title: '', options: {}, price: { amount: 100, currency: 'USD' } }],
    },
  } as const
  const { catalog } = (cluster.primary as Host).api
  const id = 'test-lamp' as CommandId
  await cluster.run(catalog.change([change] as never, 'test', id))
  const sku = 'LAMP' as Sku
  await cluster.waitFor('everybody has it', () =>
    cluster
      .incarnations()
      .every(({ incarnation }) => incarnation.stores.shop.variants.findBySku(sku, 1).length > 0),
  )
  return sku
}

async function guestWithPair(
  cluster: SimulatedCluster,
): Promise<{ user: UserId; pair: [Host, Host]; others: [Host, ...Host[]] }> {
  const via = cluster.primary as Host
  const guest = await cluster.run(via.api.users.createGuest())
  const { home, serverSet } = guest.assignment
  const second = serverSet.find(({ node }) => node !== home.node)?.node as NodeName
  const pair: [Host, Host] = [cluster.host(home.node), cluster.host(second)]
  const others = cluster.hosts.filter((host) => !pair.includes(host)) as [Host, ...Host[]]
  return { user: guest.user.id, pair, others }
}

test('two members that are removed during a partition send the cart changes that they accepted to the others when it heals', async () => {
  const cluster = await startCluster({ nodes: 5 })
  await cluster.waitFor('five voters', () => cluster.voters().length === 5)
  const sku = await getSku(cluster)
  const { user, pair, others } = await guestWithPair(cluster)
  const [home, second] = pair
  cluster.network.partition([pair.map(({ id }) => id), others.map(({ id }) => id)])
  await cluster.waitFor('a primary', () => others.includes(cluster.primary as Host))
  // The pair can't know of its removal, so it keeps serving with two acks (guarantee P8).
  for (const host of pair) await remove(cluster, others[0], host)
  await cluster.runFor(removalGraceMs)
  expect(await addAt(cluster, home, user, sku)).toBe(2)
  expect(findSoleReplicas(cluster, home, [user])).toEqual([user])
  cluster.network.heal()
  await cluster.waitFor('both know', () => knowsItsRemoval(home) && knowsItsRemoval(second))
  await cluster.waitFor('their carts are in the set', () => {
    const undelivered = pair.map((host) => host.parts.carts.counts().undelivered)
    return undelivered.every((count) => count === 0)
  })
  for (const host of pair) {
    expect(findSoleReplicas(cluster, host, [user])).toEqual([])
    host.kill({ dark: true })
  }
  expect(await readItemCount(cluster, others[0], user)).toBe(1)
  expect(cluster.violations).toEqual([])
})

test('a member that was removed while down learns of it at startup and serves no user', async () => {
  const cluster = await startCluster({ nodes: 5 })
  await cluster.waitFor('five voters', () => cluster.voters().length === 5)
  const sku = await getSku(cluster)
  const { user, pair, others } = await guestWithPair(cluster)
  const [home, second] = pair
  expect(await addAt(cluster, home, user, sku)).toBeGreaterThanOrEqual(2)
  for (const host of pair) host.kill()
  await cluster.waitFor('a primary', () => others.includes(cluster.primary as Host))
  for (const host of pair) await remove(cluster, others[0], host)
  await cluster.runFor(removalGraceMs)
  for (const host of pair) host.start()
  await cluster.waitFor('both know', () => knowsItsRemoval(home) && knowsItsRemoval(second))
  const route = home.api.carts.view(user)
  await expect(cluster.run(route)).rejects.toMatchObject({ code: 'no-home' })
  const { failureDetector, members } = others[0].parts
  expect(members.list().map(({ id }) => id)).not.toContain(home.id)
  await cluster.runFor(removalGraceMs)
  // It may fetch the member list and hand off its carts, but does not count as a member.
  expect(failureDetector.alive(home.id)).toBe(false)
  const transport = cluster.network.node(others[0].id)
  expect(transport?.connected().map(({ id }) => id)).not.toContain(home.id)
  await cluster.waitFor('the cart is in the set', () => findSoleReplicas(cluster, home, [user]).length === 0)
  expect(await readItemCount(cluster, others[0], user)).toBe(1)
})

test('member list changes spread even with more removed members than a message can hold', async () => {
  const cluster = await startCluster({ nodes: 2, eligible: 1 })
  const [voter, other] = cluster.hosts as [Host, Host]
  const many = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i <= 10000)
    INSERT INTO removed_members SELECT 'gone' || i, i FROM n`
  for (const { stores } of cluster.hosts) stores.connections.shop.run(many)
  expect(await cluster.run(voter.api.cluster.patchMember(voter.name, { capacity: 2 }))).toMatchObject({
    capacity: 2,
  })
  await cluster.waitFor('the change arrives', () => other.parts.members.get(voter.id)?.capacity === 2)
})
