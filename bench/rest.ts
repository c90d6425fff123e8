import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  addLamp,
  arrive,
  benchmark,
  load,
  onCluster,
  pidsOf,
  processorMs,
  putLamp,
  residentMib,
} from './kit.ts'
import type { Guest } from './kit.ts'
import type { Report } from './report.ts'

const connections = 32

/** Bytes that a process has sent and written so far (proc(5)); NaN where there is no /proc. */
function writtenBytes(pid: number): number {
  if (process.platform !== 'linux') return Number.NaN
  return Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1])
}

/** Each node is one run. */
async function watchRest(
  report: Report,
  pids: ReadonlyMap<string, number>,
  { when, seconds, memoryMibMax }: { when: string; seconds: number; memoryMibMax: number },
): Promise<void> {
  const watchNode = async ([name, pid]: [string, number]) => {
    const alone = new Map([[name, pid]])
    const [beforeMs, beforeBytes] = [processorMs(alone), writtenBytes(pid)]
    await sleep(seconds * 1_000)
    return {
      percent: (processorMs(alone) - beforeMs) / 10 / seconds,
      kilobytes: (writtenBytes(pid) - beforeBytes) / 1_000 / seconds,
      mebibytes: residentMib(pid),
    }
  }
  const nodes = await Promise.all([...pids].map(watchNode))
  const all = (name: keyof (typeof nodes)[number]): number[] => nodes.map((node) => node[name])
  report.add(`${when}: processor`, '% of a core', all('percent'), { aim: { below: 1 } })
  report.add(`${when}: resident memory`, 'MiB', all('mebibytes'), { aim: { below: memoryMibMax } })
  report.add(`${when}: sent and written`, 'kB a second', all('kilobytes'))
}

/** `calm`: seconds in which nodes finish their work and give memory back, before they are watched. */
export const rest = benchmark({
  title: 'What one of three nodes costs at rest, new and after use',
  options: { shoppers: 10_000, additions: 21_000, calm: 40, seconds: 20 },
  quick: { shoppers: 100, additions: 200, calm: 0, seconds: 1 },
  minutesMax: 15,
  async run(report, { shoppers, additions, calm, seconds }) {
    await onCluster({ nodes: 3 }, async (cluster, names) => {
      await putLamp(cluster)
      const pids = await pidsOf(cluster)
      await sleep(calm * 1_000)
      await watchRest(report, pids, { when: 'new', seconds, memoryMibMax: 150 })
      const guests = await arrive(cluster, names, shoppers)
      let number = 0
      await load(connections, { count: additions }, () =>
        addLamp(guests[number % shoppers] as Guest, number++),
      )
      report.add('in use: resident memory', 'MiB', [...pids.values()].map(residentMib))
      await sleep(calm * 1_000)
      await watchRest(report, pids, { when: 'after use', seconds, memoryMibMax: 250 })
    })
  },
})
