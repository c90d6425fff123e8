import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { MemberId } from '../node/util/ids.ts'
import { freePort, secret } from '../test/node/core/network/libp2p-fixture.ts'
import { benchmark, repeat, start } from './harness.ts'
import type { WorkloadResult, LogNodeOptions, Workload } from './processes/log-node.ts'
import { median, type Target, type Report } from './report.ts'

/** JIT warm-up: a node that has just started takes twice as long per command. */
const warmUps: readonly Workload[] = [
  { inFlight: 128, seconds: 3 },
  { inFlight: 1, seconds: 3 },
]
const targets: { readonly [inFlight: number]: Target } = { 32: { least: 20_000 }, 128: { least: 30_000 } }

/** Starts three processes and runs the workloads in sequence. */
async function measure(isBare: boolean, works: readonly Workload[]): Promise<WorkloadResult[]> {
  const directory = mkdtempSync(join(tmpdir(), 'souk-bench-'))
  const key = secret()
  const nodes = await repeat(3, async (place) => {
    const p2p = `127.0.0.1:${await freePort()}`
    const opening: LogNodeOptions = { directory: join(directory, `n${place}`), p2p, secret: key, isBare }
    const { child, message: id } = await start<MemberId>('log-node.ts', JSON.stringify(opening))
    return { child, id, p2p }
  })
  for (const { child } of nodes) child.send(nodes.map(({ id, p2p }) => ({ id, p2p })))
  const primary = await Promise.race(
    nodes.map(async ({ child }) => {
      await once(child, 'message')
      return child
    }),
  )
  const done = await repeat(works.length, async (place) => {
    primary.send(works[place] as Workload)
    return ((await once(primary, 'message')) as [WorkloadResult])[0]
  })
  // Stop all at once, because a primary that loses its followers fails.
  const exits = nodes.map(({ child }) => once(child, 'exit'))
  for (const { child } of nodes) child.disconnect()
  await Promise.all(exits)
  rmSync(directory, { recursive: true, force: true })
  return done
}

function add(report: Report, isBare: boolean, { inFlight }: Workload, runs: readonly WorkloadResult[]): void {
  const what = `${isBare ? 'committed' : 'committed and applied'}, ${inFlight} in flight`
  const p99Ms = runs.map((done) => done.p99Ms)
  const p50Ms = runs.map((done) => done.p50Ms)
  const costUs = Math.round(median(runs.map((done) => done.costUs)))
  const batch = median(runs.map(({ entriesPerFlush }) => entriesPerFlush)).toFixed(1)
  report.addLoads(what, runs, { target: isBare ? targets[inFlight] : undefined })
  report.add(`${what}, p50`, 'ms', p50Ms, {
    p99Ms,
    target: isBare && inFlight === 1 ? { below: 1 } : undefined,
  })
  report.note(`${what}: ${costUs} µs CPU a command at the primary, ${batch} entries a transaction.`)
}

/**
 * Measures log throughput with one log.db per process. "committed" counts commands that a quorum has fsynced, with a no-op
 * state machine. "applied" also writes them to shop.db.
 */
export const log = benchmark({
  title: 'Commands through the log: three processes, 600 bytes, synchronous=FULL',
  options: { runs: 5, seconds: 3, 'in-flight': [1, 8, 32, 128] },
  quick: { runs: 1, seconds: 1, 'in-flight': [1, 32] },
  minutesMax: 15,
  async run(report, { runs, seconds, 'in-flight': inFlights }) {
    const works = [...warmUps, ...inFlights.map((inFlight) => ({ inFlight, seconds }))]
    for (const isBare of [true, false]) {
      const rounds = await repeat(runs, () => measure(isBare, works))
      for (const [place, work] of works.entries()) {
        const done = rounds.map((round) => round[place] as WorkloadResult)
        if (place >= warmUps.length) add(report, isBare, work, done)
      }
    }
  },
})
