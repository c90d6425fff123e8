/** `Reconnector` in isolation, on virtual time. */

import { expect, test } from 'vitest'
import { Reconnector } from '#node/core/network/reconnect.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import { parseMemberId, type MemberId } from '#util/ids.ts'
import { collectingLogger } from './transport-fixture.ts'

const low = parseMemberId('aaa')
const high = parseMemberId('bbb')

function setUp(selfId: MemberId): {
  scheduler: Scheduler
  redialer: Reconnector
  dialsAtMs: number[]
  connected: Set<MemberId>
  remote: { accepts: boolean }
} {
  const scheduler = new Scheduler()
  const dialsAtMs: number[] = []
  const connected = new Set<MemberId>()
  const remote = { accepts: false }
  const redialer = new Reconnector({
    selfId,
    clock: new SimClock(scheduler),
    random: seededRandom(5),
    logger: collectingLogger([]),
    dial: async (peer) => {
      dialsAtMs.push(scheduler.nowMs)
      if (!remote.accepts) throw new Error('refused')
      connected.add(peer.id)
    },
    hasConnection: (peer) => connected.has(peer),
  })
  redialer.setPeers([
    { id: low, p2p: 'low:1' },
    { id: high, p2p: 'high:1' },
  ])
  redialer.start()
  return { scheduler, redialer, dialsAtMs, connected, remote }
}

test('a node that has just started dials its peers at once, whether its id is lower or higher than theirs', async () => {
  for (const selfId of [low, high]) {
    const { scheduler, dialsAtMs } = setUp(selfId)
    await scheduler.runFor(100)
    expect(dialsAtMs.length).toBeGreaterThan(0)
  }
})

test('a peer that is down is dialed forever, with capped backoff', async () => {
  const { scheduler, dialsAtMs } = setUp(low)
  await scheduler.runFor(3_600_000)
  const gapsMs = dialsAtMs.slice(1).map((atMs, index) => atMs - (dialsAtMs[index] ?? 0))
  expect(dialsAtMs.length).toBeGreaterThan(1_000)
  expect(Math.max(...gapsMs)).toBeLessThanOrEqual(3_000)
  expect(Math.min(...gapsMs.slice(6))).toBeGreaterThanOrEqual(900)
})

test('after a disconnect, the node with the lower id dials first, and the other node dials only if that fails', async () => {
  for (const [selfId, other, soonestMs] of [
    [low, high, 0],
    [high, low, 1_500],
  ] as const) {
    const { scheduler, redialer, dialsAtMs, connected, remote } = setUp(selfId)
    remote.accepts = true
    await scheduler.runFor(1_000)
    redialer.onConnected(other)
    dialsAtMs.length = 0
    connected.delete(other)
    const brokeAtMs = scheduler.nowMs
    redialer.onDisconnected(other, false)
    await scheduler.runFor(10_000)
    const delayMs = (dialsAtMs[0] ?? Number.NaN) - brokeAtMs
    expect(delayMs).toBeGreaterThanOrEqual(soonestMs)
    expect(delayMs).toBeLessThan(soonestMs + 3_500)
    expect(dialsAtMs).toHaveLength(1)
  }
})

test('a peer that dialed in is not dialed, nor is one that was removed from the list', async () => {
  const { scheduler, redialer, dialsAtMs, connected } = setUp(low)
  connected.add(high)
  await scheduler.runFor(60_000)
  expect(dialsAtMs).toEqual([])
  connected.delete(high)
  redialer.setPeers([])
  redialer.onDisconnected(high, false)
  await scheduler.runFor(60_000)
  expect(dialsAtMs).toEqual([])
})

test('a node waits before dialing a newly joined member, so that the new member can dial first', async () => {
  const { scheduler, redialer, dialsAtMs, connected } = setUp(low)
  connected.add(high)
  redialer.setPeers([low, high, parseMemberId('ccc')].map((id) => ({ id, p2p: `${id}:1` })))
  await scheduler.runFor(900)
  expect(dialsAtMs).toEqual([])
  await scheduler.runFor(300)
  expect(dialsAtMs).not.toEqual([])
})

test('a peer counts as disconnected from a failed dial or a close until it reconnects', async () => {
  const { scheduler, redialer } = setUp(low)
  expect(redialer.disconnected).toEqual([])
  await scheduler.runFor(100)
  expect(redialer.disconnected).toEqual([high])
  redialer.onConnected(high)
  expect(redialer.disconnected).toEqual([])
  redialer.onDisconnected(high, false)
  expect(redialer.disconnected).toEqual([high])
})
