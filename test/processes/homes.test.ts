/**
 * Real processes: homes that are killed again and again, and homes that are drained and relieved, while shoppers go on
 * (promise P5). SOUK_KILLS sets how often; a failure names the kill and the shopper.
 */
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import type { MemberView } from '../../node/cluster/view.ts'
import { hasClearlyMoreUsers } from '../../node/homes/placement.ts'
import { ApiClient } from './api-client.ts'
import { BusyShopper, shopWhile } from './busy-shopper.ts'
import { allAlive, sell, viewOf } from './cluster-state.ts'
import { until, withCluster } from '../worlds/real-cluster.ts'
import type { TestCluster } from '../worlds/real-cluster.ts'
import { WebClient } from '../worlds/web-client.ts'

/** In the normal run, which should not take a quarter of an hour; SOUK_KILLS=50 for the long one. */
const kills = Number(process.env['SOUK_KILLS'] ?? 12)
/** A start takes a second on a quiet machine, several on a busy one. */
const killsTimeoutMs = 600_000
const nodes = ['n1', 'n2', 'n3']

/** A client of each node. */
function doors(cluster: TestCluster): WebClient[] {
  return nodes.map((node) => new WebClient(cluster.address(node)))
}

/** Shoppers that shop until `task` is done; whatever goes wrong for one of them ends the test. */
async function whileShopping(
  cluster: TestCluster,
  options: { shoppers: number; seed: number; isStrict: boolean; pauseMs: number },
  task: (shoppers: readonly BusyShopper[]) => Promise<void>,
): Promise<readonly BusyShopper[]> {
  const all = doors(cluster)
  const shoppers = Array.from(
    { length: options.shoppers },
    (_, index) => new BusyShopper(`shopper ${index + 1}`, all, { ...options, seed: options.seed + index }),
  )
  await Promise.all(shoppers.map((shopper) => shopper.arrive()))
  await shopWhile(shoppers, async () => await task(shoppers))
  return shoppers
}

describe('homes', () => {
  test(
    `are killed ${kills} times in a row: every acknowledged change is at the next home`,
    { timeout: killsTimeoutMs },
    async () => {
      await withCluster({ nodes: 3 }, async (cluster) => {
        await sell(cluster, nodes)
        const options = { shoppers: 3, seed: 1, isStrict: false, pauseMs: 40 }
        const shoppers = await whileShopping(cluster, options, async (all) => {
          for (let kill = 1; kill <= kills; kill += 1) {
            // Each in turn loses its home; the others lose theirs when it is the same.
            const victim = (all[kill % all.length] as BusyShopper).home
            const hit = all.filter(({ home }) => home === victim)
            const before = new Map(hit.map((shopper) => [shopper, shopper.changes]))
            await cluster.crash(victim)
            await until(`kill ${kill} of ${victim}: all shop at another home`, () =>
              hit.every(
                (shopper) => shopper.home !== victim && shopper.changes > (before.get(shopper) ?? 0) + 1,
              ),
            )
            await cluster.restart(victim)
            await until(`everybody has heard of ${victim} again`, () => allAlive(cluster, nodes))
          }
        })
        for (const shopper of shoppers) {
          await shopper.check()
          expect(shopper.changes).toBeGreaterThan(kills)
        }
      })
    },
  )

  test('a node is drained, stopped and started again, and one is relieved of idle users: nobody sees anything but 200 and 201', async () => {
    await withCluster({ nodes: 3, env: { SOUK_IDLE_AFTER: '1s' } }, async (cluster) => {
      await sell(cluster, nodes)
      const api = new ApiClient(cluster, nodes)
      const draining = async (node: string, isDraining: boolean): Promise<void> => {
        const ask = { method: 'PATCH', token: cluster.adminToken(), json: { draining: isDraining } }
        const { status } = await api.ask('n1', `/api/admin/cluster/members/${node}`, ask)
        expect(status).toBe(200)
      }
      // A node's own row is current, while the others' view of it may be a second old.
      const rowOf = async (node: string): Promise<MemberView> =>
        (await viewOf(cluster, node)).members.find((row) => row.node === node) as MemberView
      const options = { shoppers: 4, seed: 100, isStrict: true, pauseMs: 30 }
      const shoppers = await whileShopping(cluster, options, async (all) => {
        // Many others, who look once and are idle after that.
        const everywhere = doors(cluster)
        const idle = Array.from(
          { length: 75 },
          (_, seed) => new BusyShopper(`idle ${seed}`, everywhere, { ...options, seed }),
        )
        for (const shopper of idle) await shopper.arrive()
        const leaving = (all[0] as BusyShopper).home
        await draining(leaving, true)
        await until(`${leaving} has no users`, async () => (await rowOf(leaving)).users === 0)
        await until('all shop elsewhere', () => all.every(({ home }) => home !== leaving))
        // Its listener closes, so nobody goes through it meanwhile; but requests that are under way there are answered.
        for (const shopper of all) shopper.goThrough(everywhere.filter(({ name }) => name !== leaving))
        await cluster.verb('stop', leaving)
        await cluster.restart(leaving)
        for (const shopper of all) shopper.goThrough(everywhere)
        await draining(leaving, false)
        // It has room now: users move to it until nobody has clearly more, which is all that a home promises. With 79
        // users that are 19 or more for each, and which of them shop is left to chance.
        await until(`${leaving} has its share of the users again`, async () => {
          const rows = await Promise.all(nodes.map(rowOf))
          const back = rows[nodes.indexOf(leaving)] as MemberView
          return rows.every((row) => !hasClearlyMoreUsers(row, back))
        })
        for (const shopper of idle) await shopper.check()
      })
      for (const shopper of shoppers) {
        await shopper.check()
        expect([...shopper.statuses].filter((status) => ![200, 201].includes(status))).toEqual([])
      }
    })
  })

  test('with --cart-acks 3 a change is on three disks, or the answer says on how many, until somebody is back', async () => {
    await withCluster({ nodes: 3, env: { SOUK_CART_ACKS: '3' } }, async (cluster) => {
      await sell(cluster, nodes)
      const api = new ApiClient(cluster, nodes)
      const { token, home, away } = await api.guest('n1')
      const acks = async (): Promise<string | null> =>
        (await api.add(home, token, 'LAMP')).headers.get('souk-cart-acks')
      expect(await acks()).toBe('3/3')
      const dead = away[0] as string
      await cluster.crash(dead)
      expect(await acks()).toBe('2/3')
      const own = async (): Promise<MemberView> =>
        (await viewOf(cluster, home)).members.find(({ node }) => node === home) as MemberView
      await until('the cart counts as on too few disks, and its age grows', async () => {
        const { underReplicatedCarts, oldestUnderReplicatedMs } = await own()
        return underReplicatedCarts === 1 && oldestUnderReplicatedMs > 500
      })
      await cluster.restart(dead)
      await until('it is on three disks again', async () => {
        const { undeliveredCarts, underReplicatedCarts, oldestUndeliveredMs } = await own()
        return undeliveredCarts + underReplicatedCarts + oldestUndeliveredMs === 0
      })
      expect(await acks()).toBe('3/3')
    })
  })
})

/** As docs/operating.md says: no node is restarted. */
async function giveAll(cluster: TestCluster, keys: readonly string[]): Promise<void> {
  // All nodes of a test share one file, which a process reads when it is told to.
  writeFileSync(join(cluster.directory, 'cluster-secret'), `${keys.join('\n')}\n`)
  for (const node of nodes) {
    const heard = (): number => cluster.log(node).split('SIGHUP: read the secret').length
    const before = heard()
    process.kill(cluster.pid(node), 'SIGHUP')
    await until(`${node} has read the secret`, () => heard() > before)
  }
}

test('the secret is changed node by node while shoppers go on: nobody notices, and the old one is worth nothing then', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    await sell(cluster, nodes)
    const old = readFileSync(join(cluster.directory, 'cluster-secret'), 'utf8').trim()
    const next = `next:${randomBytes(32).toString('base64')}`
    const options = { shoppers: 3, seed: 200, isStrict: true, pauseMs: 100 }
    const changeTo = async (keys: readonly string[]): Promise<readonly BusyShopper[]> =>
      await whileShopping(cluster, options, async (shoppers) => {
        await giveAll(cluster, keys)
        const counts = new Map(shoppers.map((shopper) => [shopper, shopper.changes]))
        await until('all go on shopping', () =>
          shoppers.every((one) => one.changes > (counts.get(one) ?? 0) + 3),
        )
      })
    const before = await changeTo([next, old])
    // Sessions from here on outlive the old key.
    const after = await changeTo([next])
    for (const shopper of after) await shopper.check()
    for (const { statuses } of [...before, ...after])
      expect([...statuses].filter((status) => ![200, 201].includes(status))).toEqual([])
    for (const node of nodes) expect(cluster.log(node)).not.toContain('a connection to a peer was refused')
    await expect((before[0] as BusyShopper).check()).rejects.toThrow('401')
  })
})
