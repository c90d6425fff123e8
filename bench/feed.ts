import {
  addLamp,
  createGuests,
  benchmark,
  expect,
  load,
  onCluster,
  putLamp,
  repeat,
  type Guest,
} from './harness.ts'

const connections = 32
/** A large page, as an integration uses to catch up. */
const pageSize = 1_000

type Page = { readonly items: readonly unknown[]; readonly next: string; readonly more: boolean }

/** Measures one client that repeatedly reads a node's whole event feed. */
export const feed = benchmark({
  title: 'The feed of one node, read page by page',
  options: { orders: 10_000, runs: 5 },
  quick: { orders: 200, runs: 1 },
  minutesMax: 10,
  async run(report, { orders, runs }) {
    await onCluster({ nodes: 1 }, async (cluster, names) => {
      await putLamp(cluster)
      const base = cluster.url('n1')
      const read = async (after: string): Promise<Page> => {
        const path = `/api/admin/events?types=order&limit=${pageSize}${after === '' ? '' : `&after=${after}`}`
        return JSON.parse((await expect(200, base, path, { headers: cluster.adminHeaders() })).body) as Page
      }
      const guests = await createGuests(cluster, names, orders)
      let number = 0
      await load(connections, { count: orders }, async () => {
        const guest = guests[number] as Guest
        number += 1
        await addLamp(guest, 0)
        const headers = { authorization: guest.authorization, 'idempotency-key': 'order' }
        const json = { hash: '*', contact: { name: 'Ada' } }
        await expect(201, guest.home, '/api/orders', { method: 'POST', headers, json })
      })
      const perSecond = await repeat(runs, async () => {
        const startedMs = performance.now()
        let count = 0
        for (let page = await read(''); ; page = await read(page.next)) {
          count += page.items.length
          if (!page.more) break
        }
        if (count !== orders) throw new Error(`${count} events of ${orders} orders`)
        return count / ((performance.now() - startedMs) / 1_000)
      })
      report.add('events of orders a second, one reader', '', perSecond, { target: { least: 10_000 } })
    })
  },
})
