// @module-tag gate

/** One log entry that fails must neither close the shop, nor undo what a client was told. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { judgeFailure } from '../../../../node/core/state/failed-entries.ts'
import { application } from '../../../../node/modules.ts'
import { stockedCluster, type SimulatedCluster } from '../../../fixtures/simulated-cluster.ts'
import { handle, replace } from '../../../fixtures/stores.ts'
import { Killed } from '../../../sim/machines/disk.ts'
import type { Host } from '../../../sim/machines/host.ts'
import { restore, sell, startShop, waitForCopy } from '../../ops/backup/bucket-shop.ts'

const bad = handle('bad')

/**
 * Makes a voter throw after it has written the product `bad`, if `isFaulty` says so. `host` is undefined in a
 * restore.
 */
function injectFault(cluster: SimulatedCluster, isFaulty: (host: Host | undefined) => boolean): void {
  cluster.mayLog = /a log entry can’t be applied/
  const definition = application.commands.byKind.get('catalog.write')!
  const { apply } = definition
  const spy = vi.spyOn(definition, 'apply').mockImplementation((rows, body, position) => {
    const outcome = apply(rows, body, position)
    const host = cluster.up.find(({ parts }) => parts.shop === rows)
    if (JSON.stringify(body).includes(`"${bad}"`) && isFaulty(host)) throw new Error('a bug')
    return outcome
  })
  onTestFinished(() => spy.mockRestore())
}

function writeBad(cluster: SimulatedCluster): Promise<unknown> {
  return cluster.primary!.api.catalog.change([replace(bad)], 'test')
}

function hasBad({ stores }: Host): boolean {
  return stores.shop.products.get(bad) !== null
}

async function waitForTrouble(cluster: SimulatedCluster, host: Host, kind: string) {
  const find = () => host.api.cluster.view().condition.troubles.find((trouble) => trouble.kind === kind)
  await cluster.poll(`${host.name} reports ${kind}`, () => find() !== undefined)
  return find()!
}

/** Places an order, and waits until all running voters have it. */
async function expectSales(cluster: SimulatedCluster): Promise<void> {
  const { id } = await sell(cluster)
  const voters = cluster.up.filter(({ parts }) => parts.primaryTracker.followsLog())
  await cluster.poll('all voters have the order', () =>
    voters.every(({ stores }) => stores.shop.orders.get(id) !== null),
  )
}

test.for([
  { states: ['failed', 'failed', 'failed'], verdict: 'skip' },
  { states: ['failed', 'failed', 'absent'], verdict: 'skip' },
  { states: ['failed', 'failed', 'unknown'], verdict: 'wait' },
  { states: ['failed', 'failed', 'behind'], verdict: 'wait' },
  { states: ['failed', 'absent', 'absent'], verdict: 'wait' },
  { states: ['failed', 'failed', 'applied'], verdict: 'repair' },
  { states: ['crashed', 'skipped', 'applied'], verdict: 'skip' },
  { states: ['crashed'], verdict: 'wait' },
  { states: ['failed', 'failed', 'failed-replay'], verdict: 'wait' },
  { states: [], verdict: 'wait' },
] as const)('the verdict on $states is $verdict', ({ states, verdict }) => {
  expect(judgeFailure(states)).toBe(verdict)
})

test('an order whose placement is skipped is refused, and leaves the outbox', async () => {
  const cluster = await stockedCluster(3)
  cluster.mayLog = /a log entry can’t be applied/
  const spy = vi.spyOn(application.commands.byKind.get('order.place')!, 'apply').mockImplementation(() => {
    throw new Error('a bug')
  })
  onTestFinished(() => spy.mockRestore())
  const user = cluster.guest()
  expect(await sell(cluster, 'guest@example.test', user)).toMatchObject({
    status: 'refused',
    reason: 'conflict',
  })
  spy.mockRestore()
  expect(await sell(cluster, 'guest@example.test', user)).toMatchObject({ status: 'placed' })
  await cluster.poll('nothing is left to do', () => cluster.up.every(({ api }) => api.cluster.view().settled))
})

test.for([1, 4])('%i nodes skip an entry that fails everywhere, name it, and go on', async (nodes) => {
  const cluster = await stockedCluster(nodes)
  injectFault(cluster, () => true)
  const { term } = cluster.primary!.parts.raftDriver.raft
  await expect(cluster.run(writeBad(cluster))).rejects.toMatchObject({ code: 'conflict' })
  await expectSales(cluster)
  expect(cluster.primary!.parts.raftDriver.raft.term).toBe(term)
  const [{ index } = { index: 0 }] = cluster.primary!.stores.shop.skippedEntries()
  for (const host of cluster.hosts) {
    const { sentence } = await waitForTrouble(cluster, host, 'skipped-entry')
    expect(sentence).toContain(`Log entry ${index} (catalog.write) failed and was skipped`)
  }

  for (const host of cluster.hosts) host.kill({ dark: true })
  for (const host of cluster.hosts) host.start()
  await expectSales(cluster)
  expect(cluster.hosts.filter(hasBad)).toEqual([])
})

test('a voter that was down passes the skipped entry, even if its release would apply it', async () => {
  const cluster = await stockedCluster(3)
  const absent = cluster.hosts.find((host) => host !== cluster.primary)!
  injectFault(cluster, (host) => host !== absent)
  absent.kill()
  await cluster.waitFor('its death is known', () => !cluster.primary!.parts.failureDetector.alive(absent.id))
  await expect(cluster.run(writeBad(cluster))).rejects.toMatchObject({ code: 'conflict' })
  await expectSales(cluster)
  cluster.mayLog = /can’t be applied|from the majority/
  absent.start()
  await cluster.poll('it knows of the skip', () => absent.stores.shop.skippedEntries().length === 1)
  await expectSales(cluster)
  expect(hasBad(absent)).toBe(false)
})

test.for(['the primary', 'both secondaries'])('an entry that fails only on %s is kept', async (where) => {
  const cluster = await stockedCluster(3)
  const { primary } = cluster
  injectFault(cluster, (host) => (host === primary) === (where === 'the primary'))
  await cluster.run(writeBad(cluster))
  await cluster.poll('all have the change', () => cluster.hosts.every(hasBad))
  await expectSales(cluster)
  expect(cluster.hosts.flatMap(({ stores }) => stores.shop.skippedEntries())).toEqual([])
})

test('a voter that fails again soon after repair stays halted, until it runs a good release', async () => {
  const cluster = await stockedCluster(3)
  const faulty = cluster.hosts.find((host) => host !== cluster.primary)!
  let isFaulty = true
  injectFault(cluster, (host) => host === faulty && isFaulty)
  await cluster.run(writeBad(cluster))
  await cluster.poll('it is repaired', () => hasBad(faulty))
  await cluster.run(cluster.primary!.api.catalog.change([replace(bad, { title: 'Worse' })], 'test'))
  const { sentence } = await waitForTrouble(cluster, cluster.primary!, 'failed-entry')
  expect(sentence).toMatch(new RegExp(`^Log entry \\d+ \\(catalog.write\\) fails on ${faulty.name}\\.$`))
  await sell(cluster)
  expect(faulty.api.cluster.ready().ready).toBe(false)
  const { index } = faulty.parts.failedEntries.blocking()!
  await expect(cluster.run(faulty.api.cluster.skipEntry(index))).rejects.toMatchObject({ code: 'conflict' })

  isFaulty = false
  faulty.kill()
  faulty.start()
  await expectSales(cluster)
})

/**
 * Expects that orders wait, and that every running node names the entry and serves carts. Returns its index.
 */
async function expectBlocked(cluster: SimulatedCluster): Promise<number> {
  await cluster.poll(
    'all are blocked, without a primary',
    () =>
      cluster.up.every(({ api, parts }) => {
        return (
          parts.failedEntries.blocking() !== null &&
          api.cluster.view().condition.troubles[0]?.kind === 'failed-entry'
        )
      }) &&
      cluster.primary === null &&
      cluster.up.every(({ api }) => api.cluster.view().primary === null),
  )
  const { index } = cluster.up[0]!.parts.failedEntries.blocking()!
  for (const host of cluster.up) {
    const { sentence, remedy } = host.api.cluster.view().condition
    expect(sentence).toContain(`Orders are waiting: log entry ${index} (catalog.write) fails on`)
    expect(remedy).toContain(`souk skip-entry ${index}`)
    await cluster.poll(`${host.name} is ready`, () => host.api.cluster.ready().ready)
    await cluster.add(cluster.guest(), host)
  }
  return index
}

/**
 * Lets the primary apply and acknowledge the entry, and kills it before the others, which fail, can ask it.
 */
async function loseOnlyWitness(): Promise<{ cluster: SimulatedCluster; witness: Host }> {
  const cluster = await stockedCluster(3)
  const witness = cluster.primary!
  injectFault(cluster, (host) => host !== witness)
  await cluster.run(writeBad(cluster))
  witness.kill()
  return { cluster, witness }
}

test('an acknowledged entry is not skipped while the only voter that applied it is down', async () => {
  const { cluster, witness } = await loseOnlyWitness()
  await expectBlocked(cluster)
  witness.start()
  await cluster.poll('all have the change', () => cluster.hosts.every(hasBad))
  await expectSales(cluster)
})

test('it is not skipped either if a secondary has applied it, and then falls silent', async () => {
  const cluster = await stockedCluster(3)
  const witness = cluster.hosts.find((host) => host !== cluster.primary)!
  injectFault(cluster, (host) => host !== witness)
  writeBad(cluster).catch(() => undefined)
  await cluster.waitFor('it has applied the entry', () => hasBad(witness))
  witness.kill()
  await expectBlocked(cluster)
  witness.start()
  await cluster.poll('all have the change', () => cluster.hosts.every(hasBad))
})

test('a voter that returns without knowing that the entry is committed lets the others decide', async () => {
  const cluster = await stockedCluster(3)
  const first = cluster.primary!
  injectFault(cluster, () => true)
  writeBad(cluster).catch(() => undefined)
  await cluster.waitFor('it fails at the primary', () => first.parts.applier.failure !== null)
  first.kill()
  await expectBlocked(cluster)
  first.start()
  await cluster.poll('all have skipped it', () =>
    cluster.hosts.every(({ stores }) => stores.shop.skippedEntries().length === 1),
  )
  await expectSales(cluster)
})

test('an acknowledged entry that fails on replay after a power failure waits for an operator', async () => {
  const cluster = await stockedCluster(1)
  const host = cluster.primary!
  let isFaulty = false
  injectFault(cluster, () => isFaulty)
  await cluster.run(writeBad(cluster))
  isFaulty = true
  // The second start must not take the failure in the first one as proof that the entry was never applied.
  for (const dark of [true, false]) {
    host.kill({ dark })
    host.start()
    await expectBlocked(cluster)
  }
  await cluster.run(host.api.cluster.skipEntry(host.parts.failedEntries.blocking()!.index))
  await expectSales(cluster)
})

test('so does one that failed at first, and was then applied by another release', async () => {
  const cluster = await stockedCluster(1)
  const host = cluster.primary!
  let isFaulty = true
  injectFault(cluster, () => isFaulty)
  writeBad(cluster).catch(() => undefined)
  await cluster.waitFor('it fails', () => host.parts.applier.failure !== null)
  isFaulty = false
  host.kill()
  host.start()
  await cluster.waitFor('it is applied', () => hasBad(host))
  isFaulty = true
  host.kill({ dark: true })
  host.start()
  await expectBlocked(cluster)
})

test('an operator skips an entry whose only witness is down', async () => {
  const { cluster } = await loseOnlyWitness()
  const index = await expectBlocked(cluster)
  const { cluster: control } = cluster.up[0]!.api
  await expect(cluster.run(control.skipEntry(index + 1))).rejects.toMatchObject({ code: 'not-found' })
  await cluster.run(control.skipEntry(index))
  await expectSales(cluster)
  expect(cluster.up.filter(hasBad)).toEqual([])
})

test.for([1, 3])(
  'an entry that ends the process leaves %i nodes running, until it is skipped',
  async (nodes) => {
    const cluster = await stockedCluster(nodes)
    injectFault(cluster, (host) => {
      host!.kill()
      void cluster.sleep(100).then(() => host!.start())
      throw new Killed('out of memory')
    })
    writeBad(cluster).catch(() => undefined)
    await cluster.waitFor('all have stopped crashing', () =>
      cluster.hosts.every((host) => host.isUp && host.parts.applier.failure !== null),
    )
    const index = await expectBlocked(cluster)
    await cluster.run(cluster.up[0]!.api.cluster.skipEntry(index))
    await expectSales(cluster)
  },
)

test('a restore passes a skipped entry, with the release that fails and with one that does not', async () => {
  const { cluster, bucket } = await startShop(1)
  let isFaulty = true
  injectFault(cluster, () => isFaulty)
  await expect(cluster.run(writeBad(cluster))).rejects.toMatchObject({ code: 'conflict' })
  const { id } = await sell(cluster)
  await waitForCopy(cluster)
  await cluster.poll(
    'a full backup follows',
    () => cluster.primary!.parts.metrics.value('backups_taken_total') > 1,
  )
  isFaulty = false
  const fixed = await restore(bucket)
  expect(fixed.shop.orders.get(id)).not.toBeNull()
  expect(fixed.shop.products.get(bad)).toBeNull()

  isFaulty = true
  const barrier = cluster.primary!.stores.shop.replayBarrier()
  await expect(cluster.run(writeBad(cluster))).rejects.toMatchObject({ code: 'conflict' })
  expect(cluster.primary!.stores.shop.replayBarrier(), 'a repeat causes no backup').toBe(barrier)
  const newest = [...bucket.objects.keys()]
    .filter((key) => key.includes('/full/'))
    .toSorted()
    .at(-1)!
  bucket.objects.delete(newest)
  const replayed = await restore(bucket)
  expect(replayed.shop.orders.get(id)).not.toBeNull()
  expect(replayed.notes).toContainEqual(expect.stringMatching(/^log entry \d+ \(catalog.write\) fails/))
})
