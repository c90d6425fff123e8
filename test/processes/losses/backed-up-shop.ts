/** Helpers for a real shop with continuous backup. */

import sharp from 'sharp'
import { expect } from 'vitest'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { until, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient } from '#test/processes/api-client.ts'
import { fetchStatus } from '#test/processes/cluster-state.ts'
import { ApiShopper } from '#test/processes/shopper.ts'

/** Returns the state of the backup, as n1 reports it. */
export async function readBackup(cluster: TestCluster): Promise<NonNullable<ClusterView['backup']>> {
  return (await fetchStatus(cluster, 'n1')).backup!
}

/** Waits for the first full backup of a new or restored cluster. No order counts as copied before that. */
export async function waitForFullBackup(cluster: TestCluster): Promise<void> {
  await until('the first full backup exists', async () => (await readBackup(cluster)).copiedAt)
}

/** Adds the product that {@link sell} sells, and waits for the first full backup. */
export async function openShop(cluster: TestCluster): Promise<void> {
  await new ApiClient(cluster, ['n1']).putProduct('n1', 'lamp', 1_000)
  await waitForFullBackup(cluster)
}

/**
 * Places an order, waits until the bucket has the order, and returns its number. The default timeout is the
 * promised ten seconds.
 */
export async function sell(cluster: TestCluster, timeoutMs = 10_000): Promise<string> {
  const shopper = await ApiShopper.arrive(new ApiClient(cluster, ['n1']))
  await shopper.add('LAMP', 1)
  const { order } = await shopper.order('*')
  await until(
    'the order is copied',
    async () => ((await readBackup(cluster)).copiedAt ?? '') >= order.placedAt!,
    timeoutMs,
  )
  return order.number!
}

/** Returns the sorted numbers of all orders. */
export async function listNumbers(cluster: TestCluster): Promise<string[]> {
  const { text } = await new ApiClient(cluster, ['n1']).request(
    'n1',
    '/api/admin/orders/export?format=jsonl',
    {
      headers: cluster.adminHeaders(),
    },
  )
  return [...text.matchAll(/"number":"(S-\d+)"/g)].map(([, number]) => number!).toSorted()
}

/** Uploads an image through a node, and returns the image's path. */
export async function uploadImage(cluster: TestCluster, node: string): Promise<string> {
  const body = await sharp({ create: { width: 64, height: 64, channels: 3, background: 'red' } })
    .png()
    .toBuffer()
  const headers = { ...cluster.adminHeaders(), 'content-type': 'image/png' }
  const response = await fetch(cluster.url(node, '/api/admin/images'), { method: 'POST', headers, body })
  expect(response.ok).toBe(true)
  return ((await response.json()) as { src: string }).src
}
