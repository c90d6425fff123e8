/** `PathMonitor` in isolation, on virtual time. `test/chaos/healing.test.ts` shows its effect on real connections. */

import { expect, test } from 'vitest'
import { PathMonitor } from '../../../../node/core/network/path-monitor.ts'
import type { ProbeResult } from '../../../../node/core/network/port.ts'
import { parseMemberId } from '../../../../node/util/ids.ts'
import { Scheduler, SimClock } from '../../../sim/machines/scheduler.ts'

test.for<[string, ProbeResult[], number, number]>([
  ['is paused', ['open'], 1, 0],
  ['was cut off', ['unknown', 'unknown', 'open'], 3, 1],
  ['was behind a firewall that rejects', ['refused', 'open'], 2, 1],
  ['is gone', [], 240, 0],
])('a silent member that %s', async ([, results, probes, healings]) => {
  const scheduler = new Scheduler()
  const counts = { probes: 0, healings: 0 }
  new PathMonitor({
    clock: new SimClock(scheduler),
    listSilent: () => [{ id: parseMemberId('aaa'), p2p: 'a:1' }],
    probe: async () => results[counts.probes++] ?? 'unknown',
    onHealed: () => void (counts.healings += 1),
  }).start()
  await scheduler.runFor(120_000)
  expect(counts).toEqual({ probes, healings })
})
