// @module-tag gate

/** A cluster loses all disks under load, and is restored from its backup directory. */

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { souk } from '#test/fixtures/souk.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { ApiClient } from '#test/processes/api-client.ts'
import { ApiShopper, quantities } from '#test/processes/shopper.ts'

const nodes = ['n1', 'n2', 'n3'] as const
const shoppersCount = 4
const account = { email: 'ada@example.test', password: 'correct horse' }

type Order = { readonly id: string; readonly number: string; readonly user: string }

/** Adds a lamp to the cart and orders it, in a loop. */
class Buyer {
  readonly shopper: ApiShopper
  readonly placed: Order[] = []
  added = 0
  hasLeft = false

  constructor(shopper: ApiShopper) {
    this.shopper = shopper
  }

  /** Runs until the cluster is unreachable. */
  async buy(): Promise<void> {
    try {
      for (;;) await this.#buyOne()
    } catch (error) {
      if (!this.hasLeft) throw error
    }
  }

  async #buyOne(): Promise<void> {
    this.added += 1
    const node = nodes[this.added % nodes.length] as string
    const json = { sku: 'LAMP', quantity: 1 }
    const { status } = await this.shopper.at(node, '/api/cart/items', { method: 'POST', json })
    assert.equal(status, 200)
    const request = { method: 'POST', key: randomUUID(), json: { hash: '*' } }
    const placed = await this.shopper.at(node, '/api/orders', request)
    assert.equal(placed.status, 201)
    this.placed.push(JSON.parse(placed.text) as Order)
  }
}

function newestBackup(directory: string): string | undefined {
  return globSync('shops/*/*/full/*', { cwd: directory }).toSorted().at(-1)
}

/** Waits for a backup that started after this call. */
async function nextBackup(directory: string): Promise<void> {
  let name = newestBackup(directory)
  // The first new backup may have started before the call.
  for (let count = 0; count < 2; count += 1) {
    const before = name
    name = await until('there is a newer backup', () => {
      const newest = newestBackup(directory)
      return newest === before ? null : newest
    })
  }
}

async function exportedOrders(cluster: TestCluster, api: ApiClient): Promise<Order[]> {
  const headers = cluster.adminHeaders()
  const { text } = await api.request('n2', '/api/admin/orders/export?format=jsonl', { headers })
  return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as Order]))
}

test('after all disks are lost under load, a restore has every backed-up order exactly once, and also the carts and accounts', async () => {
  const directory = temporaryDirectory()
  const env = { SOUK_BACKUP_EVERY: '2s', SOUK_BACKUP_KEEP: '3', SOUK_BACKUP_TO: directory }
  await withCluster({ nodes: 3, env }, async (cluster) => {
    const api = new ApiClient(cluster, nodes)
    await api.putProduct('n1', 'lamp', 1_000)
    const { json: session } = await api.request('n1', '/api/accounts', { method: 'POST', json: account })
    const token = session['token'] as string
    await api.add('n2', token, 'LAMP', 7)
    const quiet = await ApiShopper.arrive(api)
    await quiet.add('LAMP', 5)
    const buyers = await Promise.all(
      Array.from({ length: shoppersCount }, async () => new Buyer(await ApiShopper.arrive(api))),
    )
    const buying = buyers.map((buyer) => buyer.buy())
    await until('something was sold', () => buyers.every(({ placed }) => placed.length > 2))

    const known = buyers.flatMap(({ placed }) => placed)
    await nextBackup(directory)
    for (const buyer of buyers) buyer.hasLeft = true
    for (const node of nodes) await cluster.crash(node)
    await Promise.all(buying)
    for (const node of nodes) rmSync(join(cluster.directory, node), { recursive: true })
    expect(await souk('backup', 'verify', directory, '--url', cluster.url('n1'))).toMatchObject({
      code: 0,
      stderr: '',
    })
    const restored = await souk('restore', directory, '--data', join(cluster.directory, 'n1'), '--take-over')
    expect(restored.code).toBe(0)
    expect(restored.stderr).toMatch(/^Warning: .* without the shop’s secret .*\n$/)
    await cluster.command('up')

    const orders = await exportedOrders(cluster, api)
    const ids = orders.map(({ id }) => id)
    expect(new Set(ids).size).toEqual(ids.length)
    expect(new Set(orders.map(({ number }) => number)).size).toEqual(ids.length)
    expect(
      known.filter(({ id, number }) => !orders.some((one) => one.id === id && one.number === number)),
    ).toEqual([])
    expect(restored.stdout).toContain(
      `orders after ${orders
        .map(({ number }) => number)
        .toSorted()
        .at(-1)}`,
    )
    for (const { shopper, added } of buyers) {
      const own = orders.filter(({ user }) => user === shopper.user).length
      const left = quantities(await shopper.cart())['LAMP'] ?? 0
      // The lamp of an unfinished order is either still in the cart or was never added.
      expect([0, 1]).toContain(left)
      expect(own + left).toBeLessThanOrEqual(added)
    }
    expect(quantities(await quiet.cart())).toEqual({ LAMP: 5 })
    expect((await quiet.order('*')).order.number).toMatch(/^S-\d{12,13}$/)

    // Revocations after the backup are lost, so a restore invalidates all account sessions.
    expect((await api.request('n1', '/api/cart', { token })).status).toBe(401)
    const { json: again } = await api.request('n3', '/api/session', { method: 'POST', json: account })
    const cart = await api.request('n2', '/api/cart', { token: again['token'] as string })
    expect(cart.json).toMatchObject({ complete: true, items: [{ sku: 'LAMP', quantity: 7 }] })
  })
})
