import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  addLamp,
  createGuests,
  benchmark,
  load,
  onCluster,
  getPids,
  cpuTimeMs,
  putLamp,
  residentMib,
  type Guest,
} from './harness.ts'
import type { Report } from './report.ts'

const connections = 32

/** Returns the bytes that a process has written to files and sockets (proc(5)), or NaN outside Linux. */
function writtenBytes(pid: number): number {
  if (process.platform !== 'linux') return Number.NaN
  return Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1])
}

/** Measures the idle nodes. Each node counts as one run. */
async function measureIdle(
  report: Report,
  pids: ReadonlyMap<string, number>,
  { when, seconds, memoryMibMax }: { when: string; seconds: number; memoryMibMax: number },
): Promise<void> {
  const watchNode = async ([name, pid]: [string, number]) => {
    const alone = new Map([[name, pid]])
    const [beforeMs, beforeBytes] = [cpuTimeMs(alone), writtenBytes(pid)]
    await sleep(seconds * 1_000)
    return {
      percent: (cpuTimeMs(alone) - beforeMs) / 10 / seconds,
      kilobytes: (writtenBytes(pid) - beforeBytes) / 1_000 / seconds,
      mebibytes: residentMib(pid),
    }
  }
  const nodes = await Promise.all([...pids].map(watchNode))
  const all = (name: keyof (typeof nodes)[number]): number[] => nodes.map((node) => node[name])
  report.add(`${when}: processor`, '% of a core', all('percent'), { target: { below: 1 } })
  report.add(`${when}: resident memory`, 'MiB', all('mebibytes'), { target: { below: memoryMibMax } })
  report.add(`${when}: sent and written`, 'kB a second', all('kilobytes'))
}

/** Measures idle nodes. `calm` is the number of seconds they get beforehand to finish work and release memory. */
export const idle = benchmark({
  title: 'What one of three nodes costs at rest, new and after use',
  options: { shoppers: 10_000, additions: 21_000, calm: 40, seconds: 20 },
  quick: { shoppers: 100, additions: 200, calm: 0, seconds: 1 },
  minutesMax: 15,
  async run(report, { shoppers, additions, calm, seconds }) {
    await onCluster({ nodes: 3 }, async (cluster, names) => {
      await putLamp(cluster)
      const pids = await getPids(cluster)
      await sleep(calm * 1_000)
      await measureIdle(report, pids, { when: 'new', seconds, memoryMibMax: 150 })
      const guests = await createGuests(cluster, names, shoppers)
      let number = 0
      await load(connections, { count: additions }, () =>
        addLamp(guests[number % shoppers] as Guest, number++),
      )
      report.add('in use: resident memory', 'MiB', [...pids.values()].map(residentMib))
      await sleep(calm * 1_000)
      await measureIdle(report, pids, { when: 'after use', seconds, memoryMibMax: 250 })
    })
  },
})
