/**
 * A primary is paused with SIGSTOP while requests are in flight. After it resumes, it must not serve any of
 * them from stale state (guarantees P1, P4).
 */

import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient, outcome, type ApiResponse } from './api-client.ts'
import { waitForPrimary, waitForConvergence } from './cluster-state.ts'

const nodes = ['n1', 'n2', 'n3']
/** How many times the current primary is paused. */
const pauses = 2
/** The number of requests of each kind that queue up at the paused node. */
const requestCount = 8

/** Collects the outcomes of requests. Broken connections and timeouts count as unknown outcomes. */
async function collectOutcomes(responses: readonly Promise<ApiResponse>[]): Promise<string[]> {
  const results = await Promise.allSettled(responses)
  return results.map((one) => (one.status === 'fulfilled' ? outcome(one.value) : 'unknown'))
}

test('a primary that is paused and replaced serves no request from its stale state when it resumes', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, nodes)
    const token = api.admin
    for (let pause = 1; pause <= pauses; pause += 1) {
      const primary = await waitForPrimary(cluster, nodes)
      const other = nodes.find((node) => node !== primary) as string
      const product = `/api/admin/products/lamp-${pause}`
      const sku = `LAMP-${pause}`
      const json = {
        title: 'Lamp',
        status: 'active',
        variants: [{ sku, price: { amount: 100, currency: 'USD' } }],
      }
      const made = await api.request(primary, product, { method: 'PUT', token, json })
      expect(made.status).toBe(200)
      const etag = made.headers.get('etag') as string
      // The guest's home server may not have received the product yet.
      await waitForConvergence(cluster, nodes)
      const guest = await api.guest(other)
      expect((await api.add(guest.home, guest.token, sku)).status).toBe(200)
      const placed = await api.order(guest.home, guest.token, randomUUID(), { hash: '*' })
      expect(placed.status).toBe(201)
      const order = `/api/admin/orders/${String(placed.json['id'])}`

      // These requests are in flight when the pause begins.
      const underWay = Array.from({ length: requestCount }, (_, number) => {
        const handle = `/api/admin/products/new-${pause}-${number}`
        const variants = [{ sku: `NEW-${pause}-${number}`, price: { amount: 100, currency: 'USD' } }]
        return {
          handle,
          // Attach the handler now, so that a failure is not an unhandled rejection.
          outcomes: collectOutcomes([
            api.request(primary, handle, { method: 'PUT', token, json: { ...json, variants } }),
          ]),
        }
      })
      await cluster.pause(primary)
      const next = await waitForPrimary(
        cluster,
        nodes.filter((node) => node !== primary),
        primary,
      )
      const change = { method: 'PATCH', token, type: 'application/merge-patch+json' }
      const changed = await api.request(next, product, {
        ...change,
        body: JSON.stringify({ vendor: 'next' }),
      })
      expect(changed.status).toBe(200)
      const cancelled = await api.request(next, order, {
        method: 'PATCH',
        token,
        json: { status: 'cancelled' },
      })
      expect(cancelled.status).toBe(200)

      // These begin after the change and the cancellation were acknowledged.
      const stale = { ...change, headers: { 'if-match': etag }, body: JSON.stringify({ vendor: 'past' }) }
      const all = Array.from({ length: requestCount }, (_, number) => number)
      const reads = all.map(() => api.request(primary, `/api/admin/orders?user=${guest.user}`, { token }))
      const changes = all.map(() => api.request(primary, product, stale))
      const shipments = all.map(() =>
        api.request(primary, order, { method: 'PATCH', token, json: { status: 'shipped' } }),
      )
      await cluster.restart(primary)
      const seen = (await Promise.allSettled(reads)).flatMap((read) =>
        read.status === 'fulfilled' && read.value.status === 200 ? [read.value.json['items']] : [],
      )
      // The node may reject all of those reads, but must serve reads again soon.
      const later = await until('it serves reads again', async () => {
        const { status, json: page } = await api.request(primary, `/api/admin/orders?user=${guest.user}`, {
          token,
        })
        return status === 200 && page['items']
      })
      for (const items of [...seen, later]) expect(items).toMatchObject([{ status: 'cancelled' }])
      for (const outcome of await collectOutcomes(changes))
        expect(['412 precondition-failed', '503 no-primary', '504 outcome-unknown', 'unknown']).toContain(
          outcome,
        )
      for (const outcome of await collectOutcomes(shipments))
        expect(['409 conflict', '503 no-primary', '504 outcome-unknown', 'unknown']).toContain(outcome)
      const lost: string[] = []
      for (const { handle, outcomes } of underWay) {
        const { status } = await api.request(next, handle, { token })
        if ((await outcomes).includes('200') && status !== 200) lost.push(handle)
      }
      expect(lost).toEqual([])
      await waitForConvergence(cluster, nodes)
    }
  })
})
