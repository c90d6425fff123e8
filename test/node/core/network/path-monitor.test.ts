/** `PathMonitor` in isolation, on virtual time. `test/chaos/healing.test.ts` shows its effect on real connections. */

import { expect, test } from 'vitest'
import { PathMonitor } from '../../../../node/core/network/path-monitor.ts'
import type { ProbeResult } from '../../../../node/core/network/port.ts'
import { parseMemberId } from '../../../../node/util/ids.ts'
import { pause } from '../../../../node/util/timing.ts'
import { Scheduler, SimClock } from '../../../sim/machines/scheduler.ts'

const probeTimeoutMs = 500

/** Monitors one member, which is silent in the given interval. `respond` gets the time at which a probe is sent. */
async function monitor(
  [silentFromMs, silentUntilMs]: readonly [number, number],
  respond: (sentMs: number) => readonly [ProbeResult, afterMs: number],
): Promise<{ probes: number; healedMs: number[] }> {
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  const startMs = clock.monotonicMs()
  const nowMs = (): number => clock.monotonicMs() - startMs
  const seen = { probes: 0, healedMs: [] as number[] }
  new PathMonitor({
    clock,
    listSilent: () =>
      nowMs() >= silentFromMs && nowMs() < silentUntilMs ? [{ id: parseMemberId('aaa'), p2p: 'a:1' }] : [],
    probe: async () => {
      seen.probes += 1
      const [result, afterMs] = respond(nowMs())
      await pause(clock, afterMs)
      return result
    },
    onHealed: () => void seen.healedMs.push(nowMs()),
  }).start()
  await scheduler.runFor(Math.min(silentUntilMs + 1_000, 120_000))
  return seen
}

test.for([
  ['drops', 'unknown', probeTimeoutMs],
  ['rejects', 'refused', 1],
] as const)('a link is back within a second of any cut that %s packets', async ([, result, afterMs]) => {
  const cutsMs = [...Array.from({ length: 70 }, (_, index) => 300 + 50 * index), 7_000, 30_000, 60_000]
  const slow: string[] = []
  for (const cutMs of cutsMs)
    for (const silentFromMs of [1_000, 1_500]) {
      // Linux retransmits after 200 ms, and then doubles the interval.
      let retransmittedMs = 200
      while (retransmittedMs < cutMs) retransmittedMs = 2 * retransmittedMs + 200
      const { healedMs } = await monitor([silentFromMs, retransmittedMs], (sentMs) =>
        sentMs < cutMs ? [result, afterMs] : ['open', 1],
      )
      expect(healedMs.length).toBeLessThanOrEqual(1)
      const [backMs = retransmittedMs] = healedMs
      if (backMs < cutMs || backMs > cutMs + 1_000) slow.push(`${cutMs} ms: back at ${backMs} ms`)
    }
  expect(slow).toEqual([])
})

test('a paused member keeps its connections, and gets few probes', async () => {
  const { probes, healedMs } = await monitor([0, 10_000], () => ['unresponsive', probeTimeoutMs])
  expect(probes).toBeLessThanOrEqual(3)
  expect(healedMs).toEqual([])
})

test('a member that resumes keeps its connections, although it responds to a probe first', async () => {
  expect((await monitor([0, 450], (sentMs) => ['open', 400 - sentMs])).healedMs).toEqual([])
})

test('a member that is gone gets probes for a minute', async () => {
  expect(await monitor([0, Infinity], () => ['refused', 1])).toEqual({ probes: 240, healedMs: [] })
})
