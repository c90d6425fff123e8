/** When a disk or a clock is a trouble. */

import { get } from 'node:http'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createClockSkew } from '#node/ops/monitoring/clock-skew.ts'
import { createDiskForecast, type DiskSamples } from '#node/ops/monitoring/disk-space.ts'
import { ServiceClocks } from '#server/network/service-clocks.ts'
import { startServer } from '#test/fixtures/local-server.ts'
import { dayMs, hourMs, minuteMs } from '#util/durations.ts'
import { formatMessage } from '#util/message.ts'

/** Follows a disk of 100 GB, whose node restarts after two days. Returns each start and end of a warning. */
function playDisk(days: number, getFreeGb: (day: number) => number): string[] {
  let saved: DiskSamples = []
  const start = () => createDiskForecast('n1', saved, (samples) => (saved = samples))
  let forecast = start()
  const changes: string[] = []
  for (let nowMs = 0; nowMs < days * dayMs; nowMs += 5 * minuteMs) {
    if (nowMs === 2 * dayMs) forecast = start()
    const [trouble] = forecast.check({ freeBytes: getFreeGb(nowMs / dayMs) * 1e9, sizeBytes: 100e9 }, nowMs)
    if (Number(trouble !== undefined) !== changes.length % 2)
      changes.push(`day ${Math.floor(nowMs / dayMs)}: ${formatMessage(trouble?.sentence ?? 'over')}`)
  }
  return changes
}

describe('a disk', () => {
  test('that fills steadily is reported a week ahead, also across a restart, until space is freed', () => {
    expect(playDisk(9, (day) => (day < 7 ? 52.5 - 5 * day : 80))).toEqual([
      'day 3: The disk of n1 is 65% full, and fills up within 7 days.',
      'day 7: over',
    ])
  })

  test('that fills within hours is reported after 30 minutes', () => {
    expect(playDisk(0.03, (day) => 80 - 480 * day)).toEqual([
      'day 0: The disk of n1 is 30% full, and fills up within 4 h.',
    ])
  })

  test('is not reported as filling up after one large import, or because of a log file that is rotated daily', () => {
    expect(playDisk(9, (day) => (day < 4 ? 80 : 20) - day / 100)).toEqual([])
    expect(playDisk(9, (day) => 30 - 5 * (day % 1))).toEqual([])
  })

  test('whose free space hovers around the warning threshold is reported only once', () => {
    expect(playDisk(1, (day) => 10 + Math.cos(day * 100) / 10)).toEqual([
      'day 0: The disk of n1 is 90% full.',
    ])
  })
})

describe('a clock', () => {
  test.each([
    { peersMs: [], servicesMs: [], isWrong: false },
    { peersMs: [0, hourMs], servicesMs: [], isWrong: false },
    { peersMs: [-hourMs, -hourMs], servicesMs: [], isWrong: true },
    { peersMs: [hourMs], servicesMs: [], isWrong: true },
    { peersMs: [0, 0], servicesMs: [hourMs], isWrong: true },
    { peersMs: [], servicesMs: [hourMs, 0], isWrong: false },
  ])(
    'that is ahead of the peers by $peersMs and of outside services by $servicesMs is reported as wrong: $isWrong',
    (leads) => {
      const skew = createClockSkew('n1')
      expect(skew.check(leads, 0)).toEqual([])
      expect(skew.check(leads, minuteMs)).toHaveLength(Number(leads.isWrong))
    },
  )

  test.each([
    ['fetch', (url: string, headers: Record<string, string>) => fetch(url, { headers })],
    [
      'node:http',
      (url: string, headers: Record<string, string>) =>
        new Promise((resolve) => get(url, { headers }, (response) => resolve(response.resume()))),
    ],
  ])(
    'is compared with the Date header of authenticated %s requests, but not of anonymous downloads',
    async (_name, send) => {
      const url = `http://127.0.0.1:${await startServer((_request, response) => response.end())}`
      let aheadMs = hourMs
      const clocks = new ServiceClocks({
        monotonicMs: () => performance.now(),
        wallMs: () => Date.now() + aheadMs,
      })
      onTestFinished(() => clocks.close())
      const readMinutes = () => clocks.readLeadsMs().map((leadMs) => Math.round(Math.abs(leadMs) / minuteMs))
      await send(url, {})
      expect(readMinutes()).toEqual([])
      await send(url, { authorization: 'Bearer key' })
      expect(readMinutes()).toEqual([60])
      aheadMs = 0
      expect(readMinutes()).toEqual([0])
    },
  )
})
