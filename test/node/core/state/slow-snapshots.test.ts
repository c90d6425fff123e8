/** A snapshot that is slow to create, send or install is not restarted. */

import { afterEach, expect, test, vi } from 'vitest'
import { changeCatalog, stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { pause } from '#util/timing.ts'

afterEach(() => void vi.restoreAllMocks())

/** Delays each snapshot without changing its content. Returns the kinds that were started. */
function delaySnapshots(host: Host, delayMs: number): string[] {
  const { shop, clock } = host.parts
  const snapshot = shop.snapshot.bind(shop)
  const begun: string[] = []
  shop.snapshot = async (kind) => {
    begun.push(kind)
    const source = await snapshot(kind)
    await pause(clock, delayMs)
    return source
  }
  return begun
}

async function startVoterAndNonVoter(): Promise<{ cluster: SimulatedCluster; from: Host; to: Host }> {
  const cluster = await stockedCluster(2, { eligible: 1 })
  return { cluster, from: cluster.host('n1'), to: cluster.host('n2') }
}

const installed = (host: Host): number => host.parts.metrics.value('snapshots_installed_total')

test('a catalog snapshot that takes longer than the request timeout is created only once', async () => {
  const { cluster, from, to } = await startVoterAndNonVoter()
  const begun = delaySnapshots(from, 50_000)
  const before = installed(to)
  await cluster.run(to.parts.snapshots.pullCatalog(from.id))
  expect(begun).toEqual(['catalog'])
  expect(installed(to)).toEqual(before + 1)
})

test('removing a voter fails and names its replacement while the replacement is still waiting for its snapshot, and then succeeds', async () => {
  const cluster = await stockedCluster(4)
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  const isVoter = ({ id }: Host): boolean => primary.parts.raftDriver.config.voters.includes(id)
  const leaving = cluster.hosts.find((host) => host !== primary && isVoter(host)) as Host
  const next = cluster.hosts.find((host) => !isVoter(host)) as Host
  const begun = delaySnapshots(primary, 15_000)
  const remove = () => cluster.run(primary.api.cluster.removeMember(leaving.name))
  await expect(remove()).rejects.toMatchObject({ code: 'conflict', data: { awaitedBy: [next.name] } })
  await remove()
  expect(begun).toEqual(['full'])
  expect(isVoter(next)).toBe(true)
})

test('the sender retains the catalog versions after a snapshot while the snapshot is being created and installed', async () => {
  const { cluster, from, to } = await startVoterAndNonVoter()
  delaySnapshots(from, 2_000)
  const receive = to.parts.shop.receive.bind(to.parts.shop)
  const install = (): Promise<void> => pause(to.parts.clock, 45_000)
  vi.spyOn(to.parts.shop, 'receive').mockImplementation((kind) => ({ ...receive(kind), install }))
  const pulled = to.parts.snapshots.pullCatalog(from.id)
  for (const delayMs of [1_000, 42_000]) {
    await cluster.runFor(delayMs)
    expect(from.parts.snapshots.snapshotStore.pinnedVersion()).toBe(1)
  }
  await cluster.run(pulled)
})

test.for([0, 500_000])(
  'a snapshot download completes over a link that becomes slow at byte %i',
  async (slowFrom) => {
    const { cluster, from, to } = await startVoterAndNonVoter()
    const { snapshotStore } = from.parts.snapshots
    const sizeBytes = 1_800_000
    snapshotStore.read = async (_member, _id, offset, sizeBytesMax) => {
      const bytes = new Uint8Array(Math.min(sizeBytesMax, sizeBytes - offset))
      // 50 kB a second.
      if (offset >= slowFrom) await pause(from.parts.clock, bytes.length / 50)
      return bytes
    }
    const chunks = await cluster.run(Array.fromAsync(to.parts.snapshots.read(from.id, 'id', sizeBytes)))
    expect(Buffer.concat(chunks)).toHaveLength(sizeBytes)
  },
)

/** Runs the first 90 seconds of a download that takes two minutes. */
async function startLongDownload(cluster: SimulatedCluster, from: Host, to: Host) {
  const { shop, clock } = from.parts
  const source = await cluster.run(shop.snapshot('catalog'))
  const read = async (offset: number): Promise<Uint8Array> => {
    await pause(clock, 2_000)
    return await source.read(offset, Math.ceil(source.sizeBytes / 60))
  }
  vi.spyOn(shop, 'snapshot').mockResolvedValue({ ...source, read })
  await cluster.runFor(11_000)
  const before = installed(to)
  const pulled = to.parts.snapshots.pullCatalog(from.id)
  await cluster.runFor(90_000)
  return { before, pulled }
}

test.for([
  ['removed', 6_000],
  ['superseded', 30_000],
] as const)(
  'a long snapshot download from a dead member is abandoned early once that sender is %s',
  async ([fate, limitMs]) => {
    const cluster = await stockedCluster(3, { eligible: 1 })
    const [primary, from, to] = cluster.hosts as [Host, Host, Host]
    const { pulled } = await startLongDownload(cluster, from, to)
    const onFailure = vi.fn<() => void>()
    pulled.catch(onFailure)
    from.kill()
    const sent = fate === 'superseded' ? primary.parts.snapshots.send(to.id) : null
    if (fate === 'removed') await cluster.run(primary.api.cluster.removeMember(from.name))
    await cluster.runFor(limitMs)
    expect(onFailure).toHaveBeenCalledOnce()
    if (sent !== null) await cluster.run(sent)
  },
)

test('a long snapshot download resumes after a network partition of one minute', async () => {
  const { cluster, from, to } = await startVoterAndNonVoter()
  const { before, pulled } = await startLongDownload(cluster, from, to)
  cluster.network.partition([[from.id], [to.id]])
  await cluster.runFor(60_000)
  expect(installed(to)).toBe(before)
  cluster.network.heal()
  await cluster.run(pulled)
  expect(installed(to)).toBe(before + 1)
})

test('a new node becomes a voter although its snapshot is slow to create, and the catalog and the log keep changing meanwhile', async () => {
  const limits = { logEntriesMax: 4, logStepEntriesMax: 2, snapshotChunkSizeBytes: 64 * 1024 }
  const cluster = await stockedCluster(2, { limits })
  const primary = cluster.primary as Host
  for (let count = 0; count < 10; count += 1) await cluster.run(changeCatalog(primary))
  const begun = delaySnapshots(primary, 15_000)
  const newcomer = cluster.addHost()
  newcomer.start()
  for (let second = 0; second < 50 && !cluster.voters().includes(newcomer.name); second += 1) {
    await cluster.run(changeCatalog(primary))
    await cluster.runFor(1_000)
  }
  expect(cluster.voters()).toContain(newcomer.name)
  // The broadcast overtakes the first snapshot, and the catalog never moves backward.
  expect(begun).toEqual(['full', 'full'])
})
