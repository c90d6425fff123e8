/**
 * Kills the primary during an import, and then the node that reads the file. The import continues or is
 * retried at another node, and every node ends up with each product exactly once.
 */

import { expect, test } from 'vitest'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { waitForPrimary, waitForConvergence, fetchStatus } from './cluster-state.ts'

const nodes = ['n1', 'n2', 'n3']
/** Takes a few dozen log entries, so that a kill can land in the middle. */
const productsCount = 6_000
const timeLimitMs = 300_000
const waitTimeoutMs = 120_000

const handles = Array.from({ length: productsCount }, (_, number) => `thing-${number}`)

function file(price: number): string {
  const filling = 'of wool, by hand, '.repeat(40)
  const rows = handles.map(
    (handle) => `${handle},${handle},"${filling}",SKU-${handle},${price}.00,TRUE,active`,
  )
  return ['Handle,Title,Body (HTML),Variant SKU,Variant Price,Published,Status', ...rows, ''].join('\n')
}

type ImportResponse = { status: number; created?: number; updated?: number; unchanged?: number }

/** Sends an import. Resolves with status 0 if the node died meanwhile. */
async function send(cluster: TestCluster, node: string, key: string, body: string): Promise<ImportResponse> {
  const headers = { ...cluster.adminHeaders(), 'content-type': 'text/csv', 'idempotency-key': key }
  try {
    const response = await fetch(cluster.url(node, '/api/admin/import'), { method: 'POST', headers, body })
    return { ...((await response.json()) as object), status: response.status }
  } catch {
    return { status: 0 }
  }
}

/** Retries an import at any live node until it completes, as an administrator's script would. */
async function sendUntilDone(
  cluster: TestCluster,
  at: readonly string[],
  key: string,
  body: string,
): Promise<ImportResponse> {
  let turn = 0
  return await until(
    'the import is done',
    async () => {
      const response = await send(cluster, at[turn++ % at.length] as string, key, body)
      return response.status === 200 ? response : null
    },
    waitTimeoutMs,
  )
}

async function waitForImportProgress(cluster: TestCluster, node: string, from: number): Promise<void> {
  await until(
    'some of it is in the catalog',
    async () => (await fetchStatus(cluster, node)).catalog.version >= from + 2,
    waitTimeoutMs,
  )
}

/** Asserts that all nodes have converged on the whole file. */
async function expectAll(cluster: TestCluster, price: number): Promise<void> {
  await waitForConvergence(cluster, nodes, waitTimeoutMs)
  const path = '/api/admin/export?format=jsonl'
  const exported = await fetch(cluster.url('n1', path), { headers: cluster.adminHeaders() })
  const products = (await exported.text())
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { handle: string; variants: { price: { amount: number } }[] })
  expect(products.map(({ handle }) => handle).sort()).toEqual([...handles].sort())
  expect(new Set(products.map(({ variants }) => variants[0]?.price.amount))).toEqual(new Set([price * 100]))
}

test(
  'a product import can be completed, with each product applied once, after a crash of the primary or of the node that received the file',
  async () => {
    await withCluster({ nodes: 3 }, async (cluster) => {
      const primary = await waitForPrimary(cluster, nodes)
      const via = nodes.find((node) => node !== primary) as string
      const before = (await fetchStatus(cluster, via)).catalog.version
      const sending = send(cluster, via, 'first', file(10))
      await waitForImportProgress(cluster, via, before)
      await cluster.crash(primary)
      const first = await sending
      // The import waits for the next primary or reports an unknown outcome. A retry then completes it.
      expect([200, 503, 500, 504]).toContain(first.status)
      const living = nodes.filter((node) => node !== primary)
      const done = first.status === 200 ? first : await sendUntilDone(cluster, living, 'first', file(10))
      expect(done.created).toEqual(productsCount)
      expect(done.updated).toBe(0)
      expect(done.unchanged).toBe(0)
      await cluster.restart(primary)
      await expectAll(cluster, 10)

      const next = await waitForPrimary(cluster, nodes)
      const reading = nodes.find((node) => node !== next) as string
      const between = (await fetchStatus(cluster, next)).catalog.version
      const dying = send(cluster, reading, 'second', file(20))
      await waitForImportProgress(cluster, next, between)
      await cluster.crash(reading)
      expect((await dying).status).toBe(0)
      const left = nodes.filter((node) => node !== reading)
      const { created, updated, unchanged } = await sendUntilDone(cluster, left, 'second', file(20))
      expect(created).toBe(0)
      expect(updated).toEqual(productsCount)
      expect(unchanged).toBe(0)
      await cluster.restart(reading)
      await expectAll(cluster, 20)
    })
  },
  timeLimitMs,
)
