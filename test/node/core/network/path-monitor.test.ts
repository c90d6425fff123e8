/**
 * `PathMonitor` in isolation, on virtual time. `test/chaos/healing.test.ts` shows its effect on real
 * connections.
 */

import { expect, test } from 'vitest'
import { PathMonitor } from '#node/core/network/path-monitor.ts'
import type { ProbeResult } from '#node/core/network/port.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import { pause } from '#util/timing.ts'

const probeTimeoutMs = 500

/**
 * Monitors one target, which is stalled in the given interval. `respond` gets the time at which a probe is
 * sent. As in the transport, a connection is dropped at the first report, and a dial is repeated if the
 * member was unreachable.
 */
async function monitor(
  [silentFromMs, silentUntilMs]: readonly [number, number],
  respond: (sentMs: number) => readonly [ProbeResult, afterMs: number],
  target: 'connection' | 'dial' = 'connection',
): Promise<{ probes: number; healedMs: number[] }> {
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  const startMs = clock.monotonicMs()
  const nowMs = (): number => clock.monotonicMs() - startMs
  const seen = { probes: 0, healedMs: [] as number[] }
  new PathMonitor({
    clock,
    listStalled: () => {
      const isDropped = target === 'connection' && seen.healedMs.length > 0
      return new Map(
        nowMs() >= silentFromMs && nowMs() < silentUntilMs && !isDropped ? [[target, 'a:1']] : [],
      )
    },
    probe: async () => {
      seen.probes += 1
      const [result, afterMs] = respond(nowMs())
      await pause(clock, afterMs)
      return result
    },
    onReachable: (_, wasUnreachable) => {
      if (target === 'connection' || wasUnreachable) seen.healedMs.push(nowMs())
    },
  }).start()
  await scheduler.runFor(Math.min(silentUntilMs + 1_000, 120_000))
  return seen
}

test.for([
  ['drops', 'unknown', probeTimeoutMs],
  ['rejects', 'refused', 1],
] as const)(
  'a link works again within a second after the end of an outage that %s packets, however long the outage was',
  async ([, result, afterMs]) => {
    const cutsMs = [...Array.from({ length: 70 }, (_, index) => 300 + 50 * index), 7_000, 30_000, 60_000]
    const slow: string[] = []
    for (const cutMs of cutsMs)
      for (const silentFromMs of [1_500, 2_000]) {
        // Linux retransmits after 200 ms, and then doubles the interval.
        let retransmittedMs = 200
        while (retransmittedMs < cutMs) retransmittedMs = 2 * retransmittedMs + 200
        const { healedMs } = await monitor([silentFromMs, retransmittedMs], (sentMs) =>
          sentMs < cutMs ? [result, afterMs] : ['open', 1],
        )
        const [backMs = retransmittedMs] = healedMs
        if (backMs < cutMs || backMs > cutMs + 1_000) slow.push(`${cutMs} ms: back at ${backMs} ms`)
      }
    expect(slow).toEqual([])
  },
)

test('the connections to a paused member are not dropped, and the member gets only a few probes', async () => {
  const { probes, healedMs } = await monitor([0, 10_000], () => ['unresponsive', probeTimeoutMs])
  expect(probes).toBeLessThanOrEqual(3)
  expect(healedMs).toEqual([])
})

test('the connections to a member that resumes from a pause are not dropped, even if it responds to a probe first', async () => {
  expect((await monitor([0, 450], (sentMs) => ['open', 400 - sentMs])).healedMs).toEqual([])
})

test('on a link that loses packets, a pending dial is restarted only a few times, so that one attempt can finish', async () => {
  const { probes, healedMs } = await monitor(
    [0, Infinity],
    (sentMs) => (sentMs % 500 === 0 ? ['open', 1] : ['unknown', probeTimeoutMs]),
    'dial',
  )
  expect(probes).toBe(8)
  expect(healedMs.length).toBe(4)
})

test('a member that is gone is probed four times a second for a minute, and then once a second', async () => {
  expect(await monitor([0, Infinity], () => ['refused', 1])).toEqual({ probes: 240 + 60, healedMs: [] })
})

test.for([
  ['never without a cut', [], []],
  [
    'once after each cut',
    [
      [0, 900],
      [1_400, 2_900],
    ],
    [1_101, 3_101],
  ],
  ['after a cut of more than a minute', [[0, 90_500]], [91_101]],
] as const)('a pending dial is restarted %s', async ([, cuts, expectedMs]) => {
  const isCut = (atMs: number): boolean => cuts.some(([fromMs, untilMs]) => atMs >= fromMs && atMs < untilMs)
  const { healedMs } = await monitor(
    [0, Infinity],
    (sentMs) => (isCut(sentMs) ? ['unknown', probeTimeoutMs] : ['open', 1]),
    'dial',
  )
  expect(healedMs).toEqual(expectedMs)
})
