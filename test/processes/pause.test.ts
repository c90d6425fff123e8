/**
 * A primary that stands still (SIGSTOP) with requests on their way to it and others arriving meanwhile: when it goes on,
 * it answers none of them as if it were primary still (state, then the clock, then the answer; P1, P4).
 */
import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { primaryOf, settled } from './cluster-state.ts'
import { ApiClient, outcome } from './api-client.ts'
import type { ApiAnswer } from './api-client.ts'
import { until, withCluster } from '../worlds/real-cluster.ts'

const nodes = ['n1', 'n2', 'n3']
/** Pauses, each of whoever is primary then. */
const pauses = 2
/** Requests of each kind that a paused node finds when it goes on. */
const asked = 8

/** Broken connections and limits of time are answers too, of which nothing is known. */
async function outcomesOf(answers: readonly Promise<ApiAnswer>[]): Promise<string[]> {
  const told = await Promise.allSettled(answers)
  return told.map((one) => (one.status === 'fulfilled' ? outcome(one.value) : 'unknown'))
}

test('a primary that was paused with requests in flight answers none of them from its past', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, nodes)
    const token = api.admin
    for (let pause = 1; pause <= pauses; pause += 1) {
      const primary = await primaryOf(cluster, nodes)
      const other = nodes.find((node) => node !== primary) as string
      const product = `/api/admin/products/lamp-${pause}`
      const sku = `LAMP-${pause}`
      const json = {
        title: 'Lamp',
        status: 'active',
        variants: [{ sku, price: { amount: 100, currency: 'USD' } }],
      }
      const made = await api.ask(primary, product, { method: 'PUT', token, json })
      expect(made.status).toBe(200)
      const etag = made.headers.get('etag') as string
      const guest = await api.guest(other)
      expect((await api.add(guest.home, guest.token, sku)).status).toBe(200)
      const placed = await api.order(guest.home, guest.token, randomUUID(), { hash: '*' })
      expect(placed.status).toBe(201)
      const order = `/api/admin/orders/${String(placed.json['id'])}`

      // Under way when it stops, wherever they are then.
      const underWay = Array.from({ length: asked }, (_, number) => {
        const handle = `/api/admin/products/new-${pause}-${number}`
        const variants = [{ sku: `NEW-${pause}-${number}`, price: { amount: 100, currency: 'USD' } }]
        return {
          handle,
          // Heard at once: whatever becomes of it, it is an answer.
          told: outcomesOf([api.ask(primary, handle, { method: 'PUT', token, json: { ...json, variants } })]),
        }
      })
      await cluster.pause(primary)
      const next = await primaryOf(
        cluster,
        nodes.filter((node) => node !== primary),
        primary,
      )
      const change = { method: 'PATCH', token, type: 'application/merge-patch+json' }
      const changed = await api.ask(next, product, { ...change, body: JSON.stringify({ vendor: 'next' }) })
      expect(changed.status).toBe(200)
      const cancelled = await api.ask(next, order, { method: 'PATCH', token, json: { status: 'cancelled' } })
      expect(cancelled.status).toBe(200)

      // These begin after the change and the cancellation were acknowledged.
      const stale = { ...change, headers: { 'if-match': etag }, body: JSON.stringify({ vendor: 'past' }) }
      const all = Array.from({ length: asked }, (_, number) => number)
      const reads = all.map(() => api.ask(primary, `/api/admin/orders?user=${guest.user}`, { token }))
      const changes = all.map(() => api.ask(primary, product, stale))
      const shipments = all.map(() =>
        api.ask(primary, order, { method: 'PATCH', token, json: { status: 'shipped' } }),
      )
      await cluster.restart(primary)
      const seen = (await Promise.allSettled(reads)).flatMap((read) =>
        read.status === 'fulfilled' && read.value.status === 200 ? [read.value.json['items']] : [],
      )
      // It may refuse all of those reads, but it answers again soon.
      const later = await until('it answers reads again', async () => {
        const { status, json: page } = await api.ask(primary, `/api/admin/orders?user=${guest.user}`, {
          token,
        })
        return status === 200 && page['items']
      })
      for (const items of [...seen, later]) expect(items).toMatchObject([{ status: 'cancelled' }])
      for (const told of await outcomesOf(changes))
        expect(['412 precondition-failed', '503 no-primary', '504 outcome-unknown', 'unknown']).toContain(
          told,
        )
      for (const told of await outcomesOf(shipments))
        expect(['409 conflict', '503 no-primary', '504 outcome-unknown', 'unknown']).toContain(told)
      const lost: string[] = []
      for (const { handle, told } of underWay) {
        const { status } = await api.ask(next, handle, { token })
        if ((await told).includes('200') && status !== 200) lost.push(handle)
      }
      expect(lost).toEqual([])
      await settled(cluster, nodes)
    }
  })
})
