import {
  addLamp,
  createGuests,
  benchmark,
  expect,
  load,
  onCluster,
  getPids,
  cpuTimeMs,
  putLamp,
  repeat,
  type Guest,
} from './harness.ts'

const contact = { hash: '*', contact: { name: 'Ada' }, note: 'ring twice' }

/** Measures order placement from prefilled carts. The clients share the CPU with the nodes. */
export const orders = benchmark({
  title: 'Orders from filled carts, 3 nodes, 2 of 3 disks',
  options: { runs: 3, orders: 4_000, connections: 32 },
  quick: { runs: 1, orders: 200 },
  minutesMax: 15,
  async run(report, { runs, orders: count, connections }) {
    const measured = await onCluster({ nodes: 3 }, async (cluster, names) => {
      await putLamp(cluster)
      const pids = await getPids(cluster)
      const order = async ({ authorization, home }: Guest): Promise<void> => {
        const headers = { authorization, 'idempotency-key': 'order' }
        await expect(201, home, '/api/orders', { method: 'POST', headers, json: contact })
      }
      return await repeat(runs + 1, async () => {
        const buyers = await createGuests(cluster, names, count)
        const waiting = [...buyers]
        await load(connections, { count }, () => addLamp(waiting.pop() as Guest, waiting.length))
        const beforeMs = cpuTimeMs(pids)
        const placed = await load(connections, { count }, () => order(buyers.pop() as Guest))
        return { ...placed, costMs: (cpuTimeMs(pids) - beforeMs) / count }
      })
    })
    // The first run warms up.
    const loads = measured.slice(1)
    const p99Ms = loads.map((one) => one.p99Ms)
    const costsMs = loads.map(({ costMs }) => costMs)
    report.addLoads(`orders, ${connections} connections`, loads, { target: { least: 2_000 } })
    report.add('p99 latency', 'ms', p99Ms, { target: { below: 60 } })
    report.add('cluster CPU time per order', 'ms', costsMs)
  },
})
