import { expect, test } from 'vitest'
import { Ticker } from '#node/core/log/ticks.ts'
import type { RaftInput } from '#node/core/raft/types.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import type { Environment } from '#util/environment.ts'
import { DriverCluster, toCommand } from './drivers.ts'

function createTicker(scheduler: Scheduler, woken: RaftInput[] = []): Ticker {
  const environment = { clock: new SimClock(scheduler), nodeConfig: { heartbeatMs: 200 } }
  return new Ticker({
    ...(environment as unknown as Environment),
    isPrimary: () => false,
    wake: (ticks) => void woken.push(...ticks),
    onStall: () => undefined,
  })
}

test('Raft ticks never run ahead of the clock, however often elapsed ticks are discarded, because leases depend on that', async () => {
  const scheduler = new Scheduler()
  const ticks = createTicker(scheduler)
  ticks.takeElapsed()
  let counted = 0
  for (let passedMs = 0; passedMs < 1_000; passedMs += 1) {
    await scheduler.runFor(1)
    counted += ticks.takeElapsed().length
    ticks.discardElapsed()
  }
  expect(counted).toBe(20)
})

test('ticks that elapsed during a long wait for the disk are discarded, and are not delivered afterward', async () => {
  const scheduler = new Scheduler()
  const woken: RaftInput[] = []
  const ticks = createTicker(scheduler, woken)
  ticks.schedule(8)
  await scheduler.runFor(580)
  expect(woken).toHaveLength(8)
  ticks.discardElapsed()
  ticks.schedule(8)
  expect(ticks.takeElapsed()).toEqual([])
})

const loads = [
  { busy: 'primary', workMs: 150 },
  { busy: 'primary', workMs: 500 },
  { busy: 'a follower', workMs: 900 },
  { busy: 'both followers', workMs: 250 },
  { busy: 'all', workMs: 250 },
].flatMap((load) => [0, 1, 3].map((ticksPerWrite) => ({ ...load, ticksPerWrite })))

test.for(loads)(
  'event loop iterations of $workMs ms on $busy cause no election, during or after the load ($ticksPerWrite iterations per write)',
  async ({ busy, workMs, ticksPerWrite }) => {
    const cluster = new DriverCluster(3)
    const { scheduler, nodes } = cluster
    const primary = await cluster.elected()
    const changes: string[] = []
    await cluster.until('all follow', () =>
      nodes.every((node) => node.raftDriver.raft.primary === primary.id),
    )
    await scheduler.runFor(10)
    for (const { id, raftDriver } of nodes)
      raftDriver.changed.on(() => changes.push(`${id} ${raftDriver.raft.role}`))
    const count = 30
    for (let tick = 0; ticksPerWrite > 0 && tick < count; tick += ticksPerWrite) {
      const write = () => void primary.raftDriver.propose(toCommand(`c${tick}`)).catch(() => undefined)
      scheduler.after(tick * workMs, () => primary.clock.onIo(write))
    }
    const followers = nodes.filter((node) => node !== primary)
    const loaded =
      { primary: [primary], 'a follower': followers.slice(1), 'both followers': followers }[busy] ?? nodes
    await scheduler.settle(Promise.all(loaded.map(({ clock }) => clock.work(count, workMs))), 60_000)
    await scheduler.runFor(1_000)
    expect(changes).toEqual([])
  },
)

test('a periodic heartbeat is sent at once, even if an entry commits in the same cycle', async () => {
  const cluster = new DriverCluster(3)
  const primary = await cluster.elected()
  await cluster.scheduler.runFor(10)
  primary.flushMs = 250
  const applied = Promise.withResolvers<unknown>()
  primary.raftDriver.applied.on(() => applied.resolve(primary.sent.at(-1)?.message))
  await cluster.propose(primary, 'lamp')
  const commitIndex = primary.raftDriver.raft.lastIndex
  expect(await cluster.scheduler.settle(applied.promise, 1_000)).toMatchObject({
    kind: 'heartbeat',
    commitIndex,
  })
})
