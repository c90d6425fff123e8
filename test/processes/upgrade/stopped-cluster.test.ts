// @module-tag slow

/**
 * Tests that the current code takes over what a cluster of every release since 1.0.0-rc.3 has left: the data
 * directories of its three nodes, and its bucket. `data.test.ts` compares the data of every feature.
 */

import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { s3Program, startS3Server } from '#test/fixtures/s3-server.ts'
import { WebClient } from '#test/fixtures/web-client.ts'
import { history, installRelease, releases, type Release } from '#test/formats/releases.ts'
import { needs } from '#test/harness/requirements.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { BusyShopper } from '#test/processes/busy-shopper.ts'
import {
  addSampleProducts,
  fetchOrders,
  waitForConvergence,
  waitForPrimary,
} from '#test/processes/cluster-state.ts'
import { root } from '#test/repository/sources.ts'
import { useRelease } from './released-data.ts'

const nodes = ['n1', 'n2', 'n3']
const requirements = needs(history, s3Program('rclone'))

async function placeOrder(cluster: TestCluster): Promise<void> {
  const clients = [new WebClient(cluster.address('n1'))]
  const buyer = new BusyShopper('buyer', clients, { isStrict: true, pauseMs: 0, seed: 1 })
  await buyer.arrive()
  await buyer.order()
}

/** Checks out while the shop takes no orders, and returns the id of the pending order. */
async function placePendingOrder(cluster: TestCluster): Promise<string> {
  const post = async (path: string, token: string, json: object) => {
    const response = await fetch(cluster.url('n1', `/api/${path}`), {
      method: 'POST',
      headers: {
        ...(token && { authorization: `Bearer ${token}` }),
        'content-type': 'application/json',
        'idempotency-key': randomUUID(),
      },
      body: JSON.stringify(json),
    })
    return (await response.json()) as { token: string; hash: string; id: string }
  }
  const { token } = await post('guests', '', {})
  const { hash } = await post('cart/items', token, { sku: 'LAMP', quantity: 1 })
  const order = await post('orders', token, { hash })
  expect(order).toMatchObject({ status: 'pending' })
  return order.id
}

/** Returns what was ordered. It leaves out the orders' state, because a restore puts open orders on hold. */
async function listOrders(cluster: TestCluster) {
  const orders = await fetchOrders(cluster, 'n1')
  return [...orders.values()].map(({ id, number, lines, total }) => ({ id, number, lines, total }))
}

/** Waits until the bucket has every change, and returns the orders at that time. */
async function waitForBackup(cluster: TestCluster) {
  await until('the bucket has every change', async () =>
    (await waitForConvergence(cluster, nodes)).every(({ backup }) => backup?.lagMs === 0),
  )
  return await listOrders(cluster)
}

/** Runs the `souk` command of this tree. */
function souk(cluster: TestCluster, ...args: string[]) {
  const SOUK_ADMIN_TOKEN_FILE = join(cluster.directory, 'admin-token')
  const env = { ...cluster.env, SOUK_URL: cluster.url('n1'), SOUK_ADMIN_TOKEN_FILE }
  return runProgram(join(root, 'scripts/souk'), args, { env })
}

/** Deletes the data of all nodes, restores the first node from the bucket, and returns its orders. */
async function restoreFromBucket(cluster: TestCluster) {
  for (const node of nodes) rmSync(join(cluster.directory, node), { recursive: true })
  // A copy replays the same log as a takeover, but does not watch the bucket for twelve seconds.
  const flags = ['--copy', '--data', join(cluster.directory, 'n1')]
  expect(await souk(cluster, 'restore', cluster.env['SOUK_BACKUP_TO']!, ...flags)).toMatchObject({ code: 0 })
  await cluster.command('start', 'n1')
  return await listOrders(cluster)
}

/**
 * Lets three nodes of a release take two orders and back them up. Then stops the nodes, switches to this tree,
 * and calls `task` with those orders.
 */
async function withStoppedCluster(
  release: Release,
  task: (cluster: TestCluster, orders: readonly object[]) => Promise<void>,
): Promise<void> {
  const server = await startS3Server('rclone')
  onTestFinished(() => server.stop())
  const env = server.toEnvironment(`${server.url}/shop`)
  await withCluster({ nodes: 3, release: installRelease(release), env }, async (cluster) => {
    await addSampleProducts(cluster, nodes)
    await placeOrder(cluster)
    await waitForBackup(cluster)
    // The bucket has a full backup by now, so a restore can get the second order only from the log.
    await placeOrder(cluster)
    const orders = await waitForBackup(cluster)
    expect(orders).toHaveLength(2)
    await cluster.command('down')
    useRelease(cluster, root)
    await task(cluster, orders)
  })
}

test.for(releases)('this code restores a bucket that $version wrote', requirements, async (release) => {
  await withStoppedCluster(release, async (cluster, orders) => {
    expect(await restoreFromBucket(cluster)).toMatchObject(orders)
  })
})

test.for(releases)(
  'this code continues a stopped cluster of $version, and the backup in its bucket',
  requirements,
  async (release) => {
    await withStoppedCluster(release, async (cluster, earlier) => {
      await cluster.command('up', '3')
      expect(await waitForBackup(cluster)).toMatchObject(earlier)
      await placeOrder(cluster)
      expect(await souk(cluster, 'upgrade', 'finalize')).toMatchObject({ code: 0 })
      await placeOrder(cluster)
      const orders = await waitForBackup(cluster)
      expect(orders).toHaveLength(4)
      for (const node of nodes) expect(cluster.log(node)).not.toMatch(/is invalid here|diverged|is damaged/)
      await cluster.command('down')

      expect(await restoreFromBucket(cluster)).toEqual(orders)
    })
  },
)

test(
  'a stopped cluster of 1.0.0-rc.5 waits for a member that is gone, and opens once that is removed',
  needs(history),
  async () => {
    const release = installRelease(releases.find(({ version }) => version === '1.0.0-rc.5')!)
    await withCluster({ nodes: 3, release }, async (cluster) => {
      await addSampleProducts(cluster, nodes)
      await placeOrder(cluster)
      await waitForConvergence(cluster, nodes)
      const orders = await listOrders(cluster)
      await cluster.command('down')
      useRelease(cluster, root)
      const left = ['n1', 'n2']
      for (const node of left) await cluster.launch(node)

      const wait = 'the upgrade waits for n3 to start with Souk'
      const read = async (node: string, path: string) => (await fetch(cluster.url(node, path))).text()
      await waitForPrimary(cluster, left)
      for (const node of left)
        await until(`${node} waits only for n3`, async () => (await read(node, '/readyz')).includes(wait))
      expect(await read('n2', '/cluster')).toContain(`<h1>Orders are waiting: ${wait}`)
      expect((await cluster.run('status')).stdout).toContain(wait)
      await expect(cluster.restart('n1', 1)).rejects.toThrow(`n1 is not ready: ${wait}`)
      const { stdout } = await souk(cluster, 'status')
      expect(stdout).toContain(wait)
      expect(stdout).toContain('remove it with souk remove')
      const waiting = await placePendingOrder(cluster)

      expect(await souk(cluster, 'remove', 'n3')).toMatchObject({ code: 0, stdout: 'n3 left the cluster.\n' })
      for (const node of left) await cluster.restart(node)
      await until('the waiting order is placed', async () => (await listOrders(cluster)).length === 2)
      expect(await listOrders(cluster)).toEqual(
        expect.arrayContaining([...orders, expect.objectContaining({ id: waiting })]),
      )
      await placeOrder(cluster)
    })
  },
)
