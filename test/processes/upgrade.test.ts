/** A rolling upgrade from the previous release, a rollback and a second upgrade, all while shoppers keep shopping. */

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { until, withCluster, type TestCluster } from '../fixtures/real-cluster.ts'
import { WebClient } from '../fixtures/web-client.ts'
import { needs, type Requirement } from '../harness/requirements.ts'
import { root } from '../repository/sources.ts'
import { BusyShopper, shopWhile } from './busy-shopper.ts'
import { allAlive, fetchOrders, addSampleProducts, waitForConvergence } from './cluster-state.ts'

const nodes = ['n1', 'n2', 'n3']
/** Includes the time for npm to install the previous release. */
const testTimeoutMs = 300_000

const changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8')
/** The changelog's second release heading names the previous release and its commit. */
const [, heading = ''] = changelog.match(/^## \d.*$/gm) ?? []
const [, version, commit = ''] = /^## (\S+) – [\d-]+, commit (\w+)$/.exec(heading) ?? []
assert(version !== undefined, `CHANGELOG.md must name the commit of the previous release: ${heading}`)
const history: Requirement = {
  name: `the commit of release ${version}`,
  isMet: spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status === 0,
  remedy: 'git fetch --unshallow',
}

/** Installs the previous release as an operator would, and returns its directory. */
function lastRelease(): string {
  const directory = mkdtempSync(join(tmpdir(), `souk-${version}-`))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const archive = execFileSync('git', ['archive', commit], { cwd: root, maxBuffer: 256 * 1024 * 1024 })
  execFileSync('tar', ['x'], { cwd: directory, input: archive })
  execFileSync('npm', ['ci', '--omit=dev', '--prefer-offline', '--loglevel=error'], { cwd: directory })
  return directory
}

test(
  `${version} and this release work together: two nodes are upgraded, go back, and then all are upgraded`,
  { ...needs(history), timeout: testTimeoutMs },
  async () => {
    const old = lastRelease()
    await withCluster({ nodes: 3, release: old }, async (cluster) => {
      await addSampleProducts(cluster, nodes)
      const apps = nodes.map((node) => new WebClient(cluster.address(node)))
      const options = { isStrict: true, pauseMs: 40 }
      const shoppers = Array.from(
        { length: 4 },
        (_, seed) => new BusyShopper(`shopper ${seed + 1}`, apps, { ...options, seed }),
      )
      for (const shopper of shoppers) await shopper.arrive()
      let buyers = 0
      /** Restarts a node on another release, and routes shoppers around it as a load balancer would. */
      const move = async (node: string, from: string, to: string): Promise<void> => {
        const others = apps.filter(({ name }) => name !== node)
        for (const shopper of shoppers) shopper.goThrough(others)
        await restart(cluster, node, from, to)
        for (const shopper of shoppers) shopper.goThrough(apps)
        buyers += 1
        const buyer = new BusyShopper(`buyer ${buyers}`, apps, { ...options, seed: 100 + buyers })
        await buyer.arrive()
        await buyer.order()
        await changeOrder(cluster, node, { status: 'shipped', shipment: { tracking: '1' } })
        expect(await putVase(cluster, node, [`VASE-${buyers}`])).toBe(200)
      }
      await shopWhile(shoppers, async () => {
        for (const node of ['n1', 'n2']) await move(node, old, root)
        for (const node of ['n2', 'n1']) await move(node, root, old)
        for (const node of nodes) await move(node, old, root)
      })
      for (const shopper of shoppers) {
        await shopper.check()
        expect([...shopper.statuses].filter((status) => ![200, 201].includes(status))).toEqual([])
      }
      await waitForConvergence(cluster, nodes)
      for (const node of nodes) expect((await fetchOrders(cluster, node)).size).toBe(buyers)
      await changeOrder(cluster, 'n1', { status: 'paid', reference: 'pi_1' })
      await until('a SKU can repeat', async () => (await putVase(cluster, 'n1', ['VASE', 'VASE'])) === 200)
    })
  },
)

/** Changes the newest order through a node of either release. */
async function changeOrder(cluster: TestCluster, node: string, change: object): Promise<void> {
  const headers = { ...cluster.adminHeaders(), 'content-type': 'application/json' }
  const listed = await fetch(cluster.url(node, '/api/admin/orders?limit=1'), { headers })
  const { items } = (await listed.json()) as { items: { id: string }[] }
  const path = `/api/admin/orders/${items[0]?.id}`
  const response = await fetch(cluster.url(node, path), {
    method: 'PATCH',
    headers,
    body: JSON.stringify(change),
  })
  expect([response.status, await response.json()]).toMatchObject([200, { status: 'shipped' }])
}

/** Replaces a product's variants through a node of either release, and returns the response's status. */
async function putVase(cluster: TestCluster, node: string, skus: readonly string[]): Promise<number> {
  const headers = { ...cluster.adminHeaders(), 'content-type': 'application/json' }
  const variants = skus.map((sku) => ({ sku, price: { amount: 100, currency: 'USD' } }))
  const body = JSON.stringify({ title: 'Vase', variants })
  const response = await fetch(cluster.url(node, '/api/admin/products/vase'), {
    method: 'PUT',
    headers,
    body,
  })
  await response.body?.cancel()
  return response.status
}

type Description = { readonly info: { readonly version: string } }

const versionIn = (release: string): string =>
  (JSON.parse(readFileSync(join(release, 'package.json'), 'utf8')) as Description['info']).version

async function restart(cluster: TestCluster, node: string, from: string, to: string): Promise<void> {
  cluster.release = from
  await cluster.command('stop', node)
  cluster.release = to
  await cluster.command('start', node)
  await until(`all nodes see ${node} alive again`, () => allAlive(cluster, nodes))
  const { info } = (await (await fetch(cluster.url(node, '/openapi.json'))).json()) as Description
  expect(info.version).toBe(versionIn(to))
}
