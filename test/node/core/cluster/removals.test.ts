/**
 * An operator's action that can't finish changes nothing, and an interrupted removal never goes unnoticed.
 */

import { describe, expect, test, vi } from 'vitest'
import { removeMember, retireMember } from '#node/core/cluster/commands.ts'
import { startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

async function start(nodes: number, voterCount = 3) {
  const cluster = await startCluster({ nodes })
  await cluster.waitFor('all voters', () => cluster.voters().length === voterCount)
  await waitUntilHealthy(cluster)
  const primary = cluster.primary as Host
  const voters = cluster.hosts.filter((host) => host !== primary && cluster.voters().includes(host.name))
  const [one, other] = voters as [Host, Host]
  return { cluster, primary, one, other, control: primary.api.cluster }
}

async function waitUntilHealthy(cluster: SimulatedCluster): Promise<void> {
  await cluster.waitFor('health', () => cluster.up.every(({ api }) => api.cluster.health().state === 'well'))
}

async function kill(cluster: SimulatedCluster, host: Host): Promise<void> {
  host.kill()
  const isNoticed = ({ parts }: Host): boolean => !parts.failureDetector.alive(host.id)
  await cluster.waitFor('its death is noticed', () => cluster.up.every(isNoticed))
}

describe('while one of three voters is down', () => {
  type Action = (control: Host['api']['cluster'], live: Host, dead: Host) => Promise<unknown>
  test.for<[string, Action]>([
    ['removing a live voter', (control, live) => control.removeMember(live.name, true)],
    [
      'making a live voter ineligible',
      (control, live) => control.patchMember(live.name, { eligible: false }),
    ],
    ['making the dead voter the primary', (control, _, dead) => control.handOver(dead.name)],
  ])('%s is refused at once, and changes nothing', async ([, act]) => {
    const { cluster, primary, one, other, control } = await start(3)
    await kill(cluster, other)
    const [version, startMs] = [primary.parts.members.version(), cluster.nowMs]
    const refusal = { code: 'conflict', message: expect.stringContaining(other.name) as string }
    await expect(cluster.run(act(control, one, other))).rejects.toMatchObject(refusal)
    expect(cluster.nowMs - startMs).toBeLessThan(1_000)
    expect(primary.parts.members.version()).toBe(version)
    expect(primary.parts.raftDriver.config.voters).toHaveLength(3)
  })

  test('draining the last member that serves needs a confirmation', async () => {
    const { cluster, primary, one, other, control } = await start(3)
    await kill(cluster, other)
    await cluster.run(control.patchMember(one.name, { draining: true }))
    const drain = (isConfirmed: boolean) =>
      cluster.run(control.patchMember(primary.name, { draining: true }, isConfirmed))
    await expect(drain(false)).rejects.toMatchObject({ data: { confirm: 'all-drained' } })
    expect(await drain(true)).toMatchObject({ draining: true })
  })

  test('a live voter is removed if a fourth member can take its vote', async () => {
    const { cluster, one, other, control } = await start(4)
    cluster.mayLog = /this node was removed/
    await kill(cluster, other)
    await cluster.run(control.removeMember(one.name))
    expect(cluster.voters()).toHaveLength(3)
    expect(cluster.voters()).not.toContain(one.name)
  })
})

test('a removal is undone if another voter dies just after the check', async () => {
  const { cluster, primary, one, other, control } = await start(3)
  await kill(cluster, other)
  const absence = vi.spyOn(primary.parts.failureDetector, 'absence').mockReturnValue(null)
  await expect(cluster.run(control.removeMember(one.name))).rejects.toMatchObject({ code: 'no-primary' })
  absence.mockRestore()
  other.start()
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  await waitUntilHealthy(cluster)
})

test.for(['finished', 'canceled', 'declared a choice'])(
  'every node reports a removal that has ended after its first step, until it is %s',
  async (ending) => {
    const { cluster, primary, one, control } = await start(3)
    cluster.mayLog = /this node was removed/
    expect(control.view().faultTolerance).toMatchObject({ failures: 1 })
    await cluster.run(primary.parts.log.submit(retireMember, { id: one.id, confirmed: false }))
    const isReported = ({ api }: Host): boolean =>
      api.cluster
        .health()
        .troubles.some(({ kind, nodes }) => kind === 'unfinished-removal' && nodes[0] === one.name)
    await cluster.waitFor('the trouble', () => cluster.voters().length === 2 && cluster.up.every(isReported))
    expect(control.view().faultTolerance).toMatchObject({ failures: 0 })

    if (ending === 'finished') {
      await cluster.run(control.removeMember(one.name))
      one.kill()
    } else await cluster.run(control.patchMember(one.name, { eligible: ending === 'canceled' }))
    await waitUntilHealthy(cluster)
    await cluster.waitFor('the voters have settled', () => cluster.voters().length > 0)
    expect(cluster.voters()).toHaveLength(ending === 'canceled' ? 3 : 2)
  },
)

describe('a recorded removal', () => {
  const removal = { acceptsDataLoss: false }

  test('is finished by the next primary, and is no warning meanwhile', async () => {
    const { cluster, primary, one, other } = await start(4)
    cluster.mayLog = /this node was removed/
    await cluster.run(primary.parts.log.submit(retireMember, { id: one.id, confirmed: false, removal }))
    primary.kill()
    primary.start()
    const kinds = new Set<string>()
    await cluster.poll('it is removed', () => {
      for (const { kind } of other.api.cluster.health().troubles) kinds.add(kind)
      return other.parts.members.isRemoved(one.id)
    })
    expect([kinds.has('removing'), kinds.has('unfinished-removal')]).toEqual([true, false])
  })

  test('is not finished after its cancellation, which restores whether the member may vote', async () => {
    const { cluster, primary, one, control } = await start(4)
    await cluster.run(control.patchMember(one.name, { eligible: false }))
    await cluster.run(primary.parts.log.submit(retireMember, { id: one.id, confirmed: false, removal }))
    await cluster.run(control.cancelRemoval(one.name))
    const late = primary.parts.log.submit(removeMember, { id: one.id, isRecorded: true })
    await expect(cluster.run(late)).rejects.toMatchObject({ code: 'conflict' })
    await cluster.runFor(20_000)
    expect(primary.parts.members.get(one.id)).toMatchObject({ eligible: false })
    expect(control.health().state).toBe('well')
  })
})

test('a shop whose other nodes run with --not-eligible is healthy, and says that it survives no failure', async () => {
  const cluster = await startCluster({ nodes: 3, eligible: 1 })
  await cluster.runFor(5_000)
  expect(cluster.primary?.api.cluster.view()).toMatchObject({
    condition: { state: 'well' },
    faultTolerance: { failures: 0, sentence: 'Orders stop if one voter fails: 1 of 1 voter works.' },
  })
})

test('each dead voter of five lowers the number of failures that the shop survives', async () => {
  const { cluster, one, other, control } = await start(5, 5)
  const failures = [control.view().faultTolerance?.failures]
  for (const host of [one, other]) {
    await kill(cluster, host)
    failures.push(control.view().faultTolerance?.failures)
  }
  expect(failures).toEqual([2, 1, 0])
})
