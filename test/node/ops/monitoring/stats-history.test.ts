/** Every node keeps the last hour of all members' stats. */

import { expect, test } from 'vitest'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { minuteMs } from '#util/durations.ts'

function getHistory({ api }: Host, node: string) {
  const member = api.statsHistory.read().members.find((one) => one.node === node)
  if (member === undefined) throw new Error(`no history of ${node}`)
  return member
}

test('the stats of a dead member are kept, and a restarted node fetches the earlier stats from a peer', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [n1, n2, n3] = cluster.hosts as [Host, Host, Host]
  await cluster.runFor(minuteMs)
  n3.loadPercent = 70
  for (let count = 0; count < 12; count += 1) n3.api.statsHistory.countFailure()
  for (let count = 0; count < 100; count += 1) n3.api.statsHistory.observeRequest(count < 90 ? 1 : 180)
  await cluster.runFor(30_000)
  n3.kill()
  await cluster.runFor(minuteMs)
  const expectAll = (host: Host): void => {
    const { loadPercent, failures, slowMs, diskPercent } = getHistory(host, 'n3')
    expect(loadPercent).toHaveLength(360)
    expect(loadPercent.at(-1)).toBeNull()
    expect(Math.max(...loadPercent.map(Number))).toBe(70)
    expect(failures.reduce<number>((sum, count) => sum + (count ?? 0), 0)).toBe(12)
    // The p95 has two significant digits.
    expect(slowMs.filter((value) => value !== null)).toEqual([expect.closeTo(180, -1)])
    expect(diskPercent).toContain(50)
  }
  expectAll(n1)
  await n2.stop()
  n2.start()
  await cluster.runFor(minuteMs)
  expectAll(n2)
})
