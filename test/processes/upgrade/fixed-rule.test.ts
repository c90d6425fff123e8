// @module-tag slow

/**
 * Upgrades a cluster to a release that fixes a tax bug, rolls it back and restores it, while orders arrive.
 * No confirmed order may change. The old release is a copy of the current bundle without the fix. Nothing
 * else differs, not even the version.
 */

import { randomUUID } from 'node:crypto'
import { cpSync, globSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { soukCommand } from '#test/fixtures/bundle.ts'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { s3Program, startS3Server } from '#test/fixtures/s3-server.ts'
import { souk } from '#test/fixtures/souk.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { needs } from '#test/harness/requirements.ts'
import { sampleSkus } from '#test/processes/busy-shopper.ts'
import {
  addSampleProducts,
  allAlive,
  fetchOrders,
  waitForConvergence,
  waitForPrimary,
} from '#test/processes/cluster-state.ts'

const nodes = ['n1', 'n2', 'n3']
/** The directory of the run's bundle. */
const fixed = join(soukCommand, '../..')
/** The pause between orders, which leaves CPU time for the node that starts. */
const pauseMs = 100
const contact = {
  name: 'Ada',
  email: 'ada@example.org',
  address: '1 Main Road',
  city: 'Douglas',
  postalCode: 'IM1 1AA',
  country: 'IM',
}

type Order = { id: string; number: string; status: string; total: { amount: number }; type?: string }

function copyWithoutFix(): string {
  const copy = temporaryDirectory()
  for (const name of readdirSync(fixed))
    if (name === 'lib') cpSync(join(fixed, name), join(copy, name), { recursive: true })
    else symlinkSync(join(fixed, name), join(copy, name))
  const fix = '=== "IM"'
  const paths = globSync(join(copy, 'lib/*.js')).filter((path) => readFileSync(path).includes(fix))
  expect(paths, 'the chunks with the rule of node/shop/quotes/tax.ts').toHaveLength(1)
  for (const path of paths) writeFileSync(path, readFileSync(path, 'utf8').replaceAll(fix, '=== "nowhere"'))
  return copy
}

async function send<Body>(url: string, token: string, body: object, method = 'POST'): Promise<Body> {
  const headers = {
    ...(token !== '' && { authorization: `Bearer ${token}` }),
    'content-type': 'application/json',
    'idempotency-key': randomUUID(),
  }
  return (await (await fetch(url, { method, headers, body: JSON.stringify(body) })).json()) as Body
}

/** Orders at the quoted total, and has staff record the payment. After a refusal, it asks for a new quote. */
async function buy(cluster: TestCluster, node: string, attemptsMax: number): Promise<Order> {
  const url = (path: string) => cluster.url(node, `/api/${path}`)
  const { token } = await send<{ token: string }>(url('guests'), '', {})
  await send(url('cart/items'), token, { sku: sampleSkus[0], quantity: 1 })
  for (let attempt = 1; ; attempt += 1) {
    const { hash, total } = await send<Order & { hash: string }>(url('cart/quote'), token, { contact })
    const order = await send<Order>(url('orders'), token, { hash, contact })
    if (order.type?.endsWith('total-changed') === true && attempt < attemptsMax) continue
    expect(order).toMatchObject({ status: 'placed', total })
    const payment = { reference: order.id, amount: total }
    expect(
      await send(url(`admin/orders/${order.id}/payments`), cluster.adminToken(), payment),
    ).toHaveProperty('id')
    return { id: order.id, number: order.number, total, status: 'paid' }
  }
}

test(
  'confirmed orders keep their totals through an upgrade, a rollback and a restore between releases that compute tax differently',
  needs(s3Program('rclone')),
  async () => {
    const old = copyWithoutFix()
    const server = await startS3Server('rclone')
    onTestFinished(() => server.stop())
    const env = server.toEnvironment(`${server.url}/shop`)
    await withCluster({ nodes: 3, entry: join(old, 'lib/main.js'), env }, async (cluster) => {
      await addSampleProducts(cluster, nodes)
      const settings = { country: 'GB', pricesIncludeTax: false, taxRates: [{ country: 'GB', rate: '20' }] }
      const settingsUrl = cluster.url('n1', '/api/admin/checkout-settings')
      expect(await send(settingsUrl, cluster.adminToken(), settings, 'PUT')).toMatchObject(settings)
      const confirmed: Order[] = []

      /** Restarts a node on a release, while orders arrive at another. */
      const move = async (node: string, release: string): Promise<void> => {
        cluster.env['SOUK_ENTRY'] = join(release, 'lib/main.js')
        const progress = { isDone: false }
        const restart = async () => {
          await cluster.stop(node)
          await cluster.restart(node)
          await until(`all nodes see ${node} alive again`, () => allAlive(cluster, nodes))
        }
        const shop = async () => {
          const other = nodes.find((name) => name !== node)!
          while (!progress.isDone) {
            // The primary can change between a quote and its order.
            confirmed.push(await buy(cluster, other, 3))
            await sleep(pauseMs)
          }
        }
        await Promise.all([restart().finally(() => (progress.isDone = true)), shop()])
      }
      const expectTotalEverywhere = async (amount: number): Promise<void> => {
        for (const node of nodes) {
          confirmed.push(await buy(cluster, node, 2))
          expect(confirmed.at(-1)).toMatchObject({ total: { amount } })
        }
      }
      const expectConfirmed = async (node: string): Promise<void> => {
        const stored = await fetchOrders(cluster, node)
        expect(confirmed.map(({ id }) => stored.get(id))).toMatchObject(confirmed)
      }

      const primary = await waitForPrimary(cluster, nodes)
      for (const node of nodes) if (node !== primary) await move(node, fixed)
      // The primary's release decides the total, and a busy machine may have caused an election.
      const access = [
        '--url',
        cluster.url(primary),
        '--admin-token-file',
        join(cluster.directory, 'admin-token'),
      ]
      expect(await souk('primary', primary, ...access)).toMatchObject({ code: 0 })
      await expectTotalEverywhere(1_000)
      await move(primary, fixed)
      await expectTotalEverywhere(1_200)
      for (const node of nodes) await move(node, old)
      await expectTotalEverywhere(1_000)
      await waitForConvergence(cluster, nodes)
      for (const node of nodes) {
        await expectConfirmed(node)
        expect(cluster.log(node)).not.toMatch(/differs from|is damaged|rows differ|can't be stored/)
      }

      await until('the bucket has every change', async () => {
        const { backup } = (await (await fetch(cluster.url('n1', '/api/cluster'))).json()) as ClusterView
        return backup?.lagMs === 0
      })
      await Promise.all(nodes.map((node) => cluster.crash(node)))
      for (const node of nodes) rmSync(join(cluster.directory, node), { recursive: true })
      cluster.env['SOUK_ENTRY'] = join(fixed, 'lib/main.js')
      const flags = ['--take-over', '--data', join(cluster.directory, 'n1'), ...server.args]
      expect(await souk('restore', env.SOUK_BACKUP_TO, ...flags)).toMatchObject({ code: 0 })
      await cluster.restart('n1')
      await expectConfirmed('n1')
    })
  },
)
