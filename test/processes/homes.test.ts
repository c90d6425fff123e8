/** Kills home servers and rotates the cluster secret while shoppers keep shopping (guarantee P5). */

import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import type { MemberStatus } from '#node/ops/monitoring/status.ts'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { cases } from '#test/harness/settings.ts'
import { ApiClient } from './api-client.ts'
import { nodes, whileShopping } from './busy-cluster.ts'
import { BusyShopper } from './busy-shopper.ts'
import { allAlive, addSampleProducts, fetchStatus } from './cluster-state.ts'

/** The default keeps the run short. Set SOUK_KILLS=50 for a long run. */
const kills = Number(process.env['SOUK_KILLS'] ?? cases(12, 3))
/** A restart takes a second on an idle machine, and several on a busy one. */
const killsTimeoutMs = 600_000

describe('home servers', () => {
  test(
    `lose no acknowledged cart change when they are killed ${kills} times in a row`,
    { timeout: killsTimeoutMs },
    async () => {
      await withCluster({ nodes: 3 }, async (cluster) => {
        await addSampleProducts(cluster, nodes)
        const options = { shoppers: 3, seed: 1, isStrict: false, pauseMs: 40 }
        const shoppers = await whileShopping(cluster, options, async (all) => {
          for (let kill = 1; kill <= kills; kill += 1) {
            // Kill each shopper's home server in turn. It may be the home server of others too.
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
            await until(`all nodes see ${victim} alive again`, () => allAlive(cluster, nodes))
          }
        })
        for (const shopper of shoppers) {
          await shopper.check()
          expect(shopper.changes).toBeGreaterThan(kills)
        }
      })
    },
  )

  test('with --cart-acks 3, report three replicas of a cart change, and only two while a node is down', async () => {
    await withCluster({ nodes: 3, env: { SOUK_CART_ACKS: '3' } }, async (cluster) => {
      await addSampleProducts(cluster, nodes)
      const api = new ApiClient(cluster, nodes)
      const { token, home, away } = await api.guest('n1')
      const acks = async (): Promise<string | null> =>
        (await api.add(home, token, 'LAMP')).headers.get('souk-cart-acks')
      expect(await acks()).toBe('3/3')
      const dead = away[0] as string
      await cluster.crash(dead)
      expect(await acks()).toBe('2/3')
      const own = async (): Promise<MemberStatus> =>
        (await fetchStatus(cluster, home)).members.find(({ node }) => node === home) as MemberStatus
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

/** Installs keys on all nodes without a restart, as the operating guide describes. */
async function installKeys(cluster: TestCluster, keys: readonly string[]): Promise<void> {
  // All nodes share one secret file, and each rereads it on SIGHUP.
  writeFileSync(join(cluster.directory, 'cluster-secret'), `${keys.join('\n')}\n`)
  for (const node of nodes) {
    const countReloads = (): number => cluster.log(node).split('SIGHUP: reloaded the secret').length
    const before = countReloads()
    process.kill(cluster.pid(node), 'SIGHUP')
    await until(`${node} has read the secret`, () => countReloads() > before)
  }
}

test('rotating the cluster secret node by node fails no shopper’s request, and ends the sessions that were signed with the old secret', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    await addSampleProducts(cluster, nodes)
    const old = readFileSync(join(cluster.directory, 'cluster-secret'), 'utf8').trim()
    const next = `next:${randomBytes(32).toString('base64')}`
    const options = { shoppers: 3, seed: 200, isStrict: true, pauseMs: 100 }
    const changeTo = async (keys: readonly string[]): Promise<readonly BusyShopper[]> =>
      await whileShopping(cluster, options, async (shoppers) => {
        await installKeys(cluster, keys)
        const counts = new Map(shoppers.map((shopper) => [shopper, shopper.changes]))
        await until('all go on shopping', () =>
          shoppers.every((one) => one.changes > (counts.get(one) ?? 0) + 3),
        )
      })
    const before = await changeTo([next, old])
    // Sessions created from here on outlive the old key.
    const after = await changeTo([next])
    for (const shopper of after) await shopper.check()
    for (const { statuses } of [...before, ...after])
      expect([...statuses].filter((status) => ![200, 201].includes(status))).toEqual([])
    for (const node of nodes) expect(cluster.log(node)).not.toContain('a connection to a peer was refused')
    await expect((before[0] as BusyShopper).check()).rejects.toThrow('401')
  })
})
