import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  addLamp,
  createGuests,
  benchmark,
  load,
  onCluster,
  getPids,
  cpuTimeMs,
  putLamp,
  repeat,
  startServer,
  type Guest,
  type Load,
} from './harness.ts'
import { median, type Report } from './report.ts'

/** Sanity check of the baseline: 80% of the slowest '1 row a commit' measured on an idle machine of this type. */
const baselineTarget = { least: 0.8 * 3_700 }
/** The CPU time that forwarding a request to the home server may add. */
const forwardingTarget = { below: 0.25 }

/** `home`: requests go to the guest's home server. `other`: they go to the next node, which forwards them. */
type Route = 'home' | 'other'
type Round = { readonly [W in Route]: Load & { readonly costMs: number } } & { readonly bare: Load }
type Options = { additions: number; shoppers: number; connections: number; runs: number }

/** Measures additions to many small carts. The client and all nodes share the CPU. */
async function measure(
  { additions: count, shoppers, connections, runs }: Options,
  acks: number,
  bareBase: string,
): Promise<Round[]> {
  return await onCluster({ nodes: 3, env: { SOUK_CART_ACKS: `${acks}` } }, async (cluster, names) => {
    await putLamp(cluster)
    const pids = await getPids(cluster)
    const urls = names.map((name) => cluster.url(name))
    let number = 0
    const round = async (way: Route, guests: readonly Guest[]) => {
      const beforeMs = cpuTimeMs(pids)
      const added = await load(connections, { count }, async () => {
        number += 1
        const guest = guests[number % guests.length] as Guest
        const at = urls[(urls.indexOf(guest.home) + (way === 'home' ? 0 : 1)) % urls.length]
        await addLamp(guest, number + Math.floor(number / guests.length), at)
      })
      return { ...added, costMs: (cpuTimeMs(pids) - beforeMs) / count }
    }
    const atHome = await createGuests(cluster, names, shoppers)
    const elsewhere = await createGuests(cluster, names, shoppers)
    const nobody = { authorization: 'Bearer nobody', home: bareBase }
    const rounds = await repeat(runs + 1, async (run) => {
      const bare = await load(connections, { count }, () => addLamp(nobody, (number += 1)))
      // Alternate the order to cancel out its effect.
      const first = run % 2 === 0 ? await round('home', atHome) : null
      const other = await round('other', elsewhere)
      return { bare, home: first ?? (await round('home', atHome)), other }
    })
    // The first run warms up.
    return rounds.slice(1)
  })
}

function add(report: Report, disks: string, rounds: readonly Round[]): void {
  const baseline = median(rounds.map(({ bare }) => bare.perSecond))
  const [home, other] = [rounds.map((round) => round.home), rounds.map((round) => round.other)]
  const costsMs = (loads: typeof home): number[] => loads.map(({ costMs }) => costMs)
  const p99Ms = home.map((one) => one.p99Ms)
  const more = rounds.map((round) => round.other.costMs - round.home.costMs)
  report.addLoads(`on ${disks}`, home, { target: { least: baseline }, baseline })
  report.add('p99 latency', 'ms', p99Ms, { target: { below: 25 } })
  report.addLoads(`forwarded by another node, on ${disks}`, other, { baseline })
  report.add(`cluster CPU time per addition on ${disks}, at the home server`, 'ms', costsMs(home))
  report.add(`cluster CPU time per addition on ${disks}, forwarded`, 'ms', costsMs(other))
  report.add(`forwarding overhead, on ${disks}`, 'ms', more, { target: forwardingTarget })
}

export const carts = benchmark({
  title: 'Additions to carts, 3 nodes',
  options: { runs: 5, additions: 8_000, shoppers: 2_000, connections: 32, acks: [2, 1] },
  quick: { runs: 1, additions: 500, shoppers: 100 },
  minutesMax: 15,
  async run(report, options) {
    const directory = mkdtempSync(join(tmpdir(), 'souk-bench-'))
    const bare = await startServer('bare-writes.ts', join(directory, 'items.db'))
    const bareLoads: Load[] = []
    for (const acks of options.acks) {
      const rounds = await measure(options, acks, bare.base)
      bareLoads.push(...rounds.map((round) => round.bare))
      add(report, acks === 1 ? 'one disk' : `${acks} disks`, rounds)
    }
    report.addLoads('bare server, one row on one disk', bareLoads, { target: baselineTarget })
    bare.stop()
    rmSync(directory, { recursive: true, force: true })
  },
})
