// @module-tag slow

/** Restoring an old copy of a data directory is an operator error, but must lose no acknowledged order. */

import { randomUUID } from 'node:crypto'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, test } from 'vitest'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient } from './api-client.ts'
import { waitForPrimary } from './cluster-state.ts'

const remedy = 'this directory is an old copy'

async function placeOrders(api: ApiClient, node: string, token: string, count: number): Promise<string[]> {
  const numbers: string[] = []
  for (let order = 1; order <= count; order += 1) {
    await api.add(node, token, 'LAMP')
    const placed = await api.order(node, token, randomUUID(), { hash: '*' })
    expect(placed.status).toBe(201)
    numbers.push(placed.json['number'] as string)
  }
  return numbers
}

/** Returns whether `node` has persisted a later incarnation or age than the copied directory holds. */
function knowsLaterIncarnation(cluster: TestCluster, node: string, copied: string): boolean {
  const [own, other] = [node, copied].map(
    (name) => new Database(join(cluster.directory, name, 'log.db'), { readonly: true }),
  ) as [Database.Database, Database.Database]
  try {
    const life = other
      .prepare('SELECT member_id, starts, age FROM node, incarnations ORDER BY starts DESC')
      .get()
    const later =
      'SELECT 1 FROM peer_incarnations WHERE peer = :member_id AND (starts, age) > (:starts, :age)'
    return own.prepare(later).get(life) !== undefined
  } finally {
    own.close()
    other.close()
  }
}

function restoreCopy(cluster: TestCluster, node: string): void {
  const directory = join(cluster.directory, node)
  rmSync(directory, { recursive: true })
  cpSync(`${directory}-copy`, directory, { recursive: true })
}

function copy(cluster: TestCluster, node: string): void {
  cpSync(join(cluster.directory, node), join(cluster.directory, `${node}-copy`), { recursive: true })
}

/**
 * With the orders only on n1, a stale n2 and a lagging n3: asserts that no order is placed until n1 returns,
 * and that none is lost. Returns the next order number.
 */
async function expectNoOrderLost(
  cluster: TestCluster,
  numbers: readonly string[],
): Promise<string | undefined> {
  const api = new ApiClient(cluster, ['n1', 'n2', 'n3'])
  await cluster.launch('n3')
  await until('n3 listens', () =>
    fetch(cluster.url('n3', '/healthz')).then(
      ({ ok }) => ok,
      () => false,
    ),
  )
  const copied = await cluster.run('start', 'n2')
  expect(copied.code).toBe(1)
  expect(cluster.log('n2')).toEqual(expect.stringContaining(remedy))
  expect((await cluster.run('start', 'n2')).stderr).toContain(remedy)
  for (const node of ['n1', 'n3']) await cluster.restart(node)
  await cluster.command('wipe', 'n2', '--yes')
  await cluster.restart('n2')
  await until('every node has every order', async () => {
    const headers = cluster.adminHeaders()
    const lists = await Promise.all(
      api.nodes.map(
        async (node) => (await api.request(node, '/api/admin/orders?local=true', { headers })).json,
      ),
    )
    return lists.every(({ items }) => {
      const found = ((items ?? []) as { number: string }[]).map(({ number }) => number)
      return numbers.every((number) => found.includes(number))
    })
  })
  const { token } = await api.guest('n2')
  const [next] = await placeOrders(api, 'n2', token, 1)
  return next
}

test('a node refuses to start from an old copy of its data directory that was made while it was stopped, and no order is lost', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1', 'n2', 'n3'])
    await api.putProduct('n1', 'lamp', 1_000)
    await cluster.stop('n2')
    copy(cluster, 'n2')
    await cluster.restart('n2')
    // A node is ready when it has met one other member, which may be n1.
    await until('n3 remembers that n2 has started again', () =>
      knowsLaterIncarnation(cluster, 'n3', 'n2-copy'),
    )
    await cluster.crash('n3')
    await waitForPrimary(cluster, ['n1', 'n2'], 'n3')
    const { token } = await api.guest('n1')
    const numbers = await placeOrders(api, 'n1', token, 5)
    for (const node of ['n1', 'n2']) await cluster.crash(node)
    restoreCopy(cluster, 'n2')
    expect(numbers).not.toContain(await expectNoOrderLost(cluster, numbers))
  })
})

test('a node refuses to start from an old copy of its data directory that was made while it was running, and no order is lost', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1', 'n2', 'n3'])
    await api.putProduct('n1', 'lamp', 1_000)
    const { token } = await api.guest('n1')
    const numbers = await placeOrders(api, 'n1', token, 1)
    await cluster.pause('n2')
    copy(cluster, 'n2')
    await cluster.restart('n2')
    numbers.push(...(await placeOrders(api, 'n1', token, 2)))
    // A node announces its age once per second.
    await until('n3 remembers that n2 has gone on', () => knowsLaterIncarnation(cluster, 'n3', 'n2-copy'))
    await cluster.crash('n3')
    await waitForPrimary(cluster, ['n1', 'n2'], 'n3')
    numbers.push(...(await placeOrders(api, 'n1', token, 3)))
    for (const node of ['n1', 'n2']) await cluster.crash(node)
    restoreCopy(cluster, 'n2')
    expect(numbers).not.toContain(await expectNoOrderLost(cluster, numbers))
  })
})
