/** Scheduled backups: one member at a time, despite crashes and full disks. */

import { expect, test, vi } from 'vitest'
import { BackupDisk } from '../../../fixtures/backups.ts'
import { stockedCluster, type SimulatedCluster } from '../../../fixtures/simulated-cluster.ts'
import type { Host } from '../../../sim/machines/host.ts'

const everyMs = 60_000
const keep = 2

async function begin(): Promise<{ cluster: SimulatedCluster; disks: BackupDisk[] }> {
  const disks = [new BackupDisk(), new BackupDisk(), new BackupDisk()]
  BackupDisk.writing = 0
  BackupDisk.writingMost = 0
  const schedules = disks.map((storage) => ({ everyMs, keep, storage }))
  return { cluster: await stockedCluster(3, { schedules }), disks }
}

const countAttempts = (disks: readonly BackupDisk[]): number =>
  disks.reduce((sum, { attempts }) => sum + attempts, 0)

test(
  'one member takes all backups until it dies and another takes over; old backups are pruned',
  { tags: 'scale' },
  async () => {
    const { cluster, disks } = await begin()
    await cluster.runFor(5.5 * everyMs)
    const [first, ...others] = disks.toSorted((one, other) => other.attempts - one.attempts) as [
      BackupDisk,
      BackupDisk,
    ]
    expect(first.attempts).toBe(6)
    expect(countAttempts(others)).toBe(0)
    expect(first.files.length).toBe(keep)
    const keeper = cluster.hosts[disks.indexOf(first)] as Host
    expect(keeper).not.toBe(cluster.primary)
    keeper.kill()
    await cluster.runFor(2 * everyMs)
    expect(first.attempts).toBe(6)
    expect(countAttempts(others)).toBe(2)
    // The restarted member missed log entries, so its cluster time lags. That must not delay the others.
    keeper.start()
    await cluster.runFor(2.5 * everyMs)
    expect(countAttempts(disks)).toBe(10)
    expect(BackupDisk.writingMost).toBe(1)
  },
)

test(
  'on a full disk another member takes over; if all are full, each retries in ten minutes, keeping backups',
  { tags: 'scale' },
  async () => {
    const { cluster, disks } = await begin()
    cluster.mayLog = /a backup failed|A backup is overdue/
    await cluster.runFor(everyMs / 2)
    const first = disks.find(({ attempts }) => attempts === 1) as BackupDisk
    first.isFull = true
    await cluster.runFor(everyMs)
    expect(first.attempts).toBe(2)
    expect(countAttempts(disks)).toBe(3)
    const kinds = cluster.hosts.map(({ api }) => api.clusterEvents.after().map(({ kind }) => kind))
    expect(kinds.map((kinds) => kinds.filter((kind) => kind === 'backup-failed').length)).toEqual([1, 1, 1])
    const getHealth = () => cluster.primary?.api.cluster.view().condition.sentence
    expect(getHealth()).toBe('The cluster is healthy.')
    for (const disk of disks) disk.isFull = true
    const before = disks.map(({ files }) => [...files])
    await cluster.fastForward(12 * 60_000)
    expect(disks.map(({ files }) => files)).toEqual(before)
    // The third member had not tried before.
    expect(countAttempts(disks)).toBeLessThanOrEqual(3 + 2 * 3)
    for (const { parts } of cluster.hosts)
      expect(parts.backupScheduler.age()?.ageMs).toBeGreaterThan(11 * 60_000)
    expect(getHealth()).toMatch(/^A backup is overdue: it failed at /)
    for (const disk of disks) disk.isFull = false
    await cluster.fastForward(11 * 60_000)
    expect(disks.flatMap(({ files }) => files).length).toBeGreaterThan(before.flat().length)
    expect(getHealth()).toBe('The cluster is healthy.')
  },
)

test('members record an erased account and its guest beside their backups, also after failure', async () => {
  const { cluster, disks } = await begin()
  const failing = disks[2] as BackupDisk
  const noteErased = vi.spyOn(failing, 'noteErased').mockRejectedValueOnce(new Error('no response'))
  cluster.mayLog = /could not record an erasure/
  const { users, erasures } = (cluster.hosts[0] as Host).api
  const password = 'correct horse'
  const guest = cluster.guest()
  const { user } = await cluster.run(users.register({ email: 'ada@example.test', password, guest }))
  await cluster.run(erasures.deleteAccount({ user: user.id, password }))
  const areNoted = (): boolean =>
    disks.every(({ erased }) => erased.toSorted().join() === `${user.id},${guest}`)
  expect(await cluster.until(areNoted)).toBe(true)
  expect(noteErased).toHaveBeenCalledTimes(2)
})

test(
  'without a quorum a backup is postponed, not counted as failed, and taken as soon as possible',
  { tags: 'scale' },
  async () => {
    const { cluster, disks } = await begin()
    cluster.mayLog = /Orders are waiting/
    await cluster.runFor(everyMs / 2)
    const before = disks.flatMap(({ files }) => files).length
    const [left, ...others] = cluster.hosts as [Host, ...Host[]]
    for (const host of others) host.kill()
    await cluster.runFor(2 * everyMs)
    expect(left.api.clusterEvents.after().filter(({ kind }) => kind === 'backup-failed')).toEqual([])
    for (const host of others) host.start()
    await cluster.runFor(everyMs / 2)
    expect(disks.flatMap(({ files }) => files).length).toBeGreaterThan(before)
  },
)

test('a backup that is due during a manual one follows it, and is no failure', async () => {
  const storage = new BackupDisk()
  const cluster = await stockedCluster(1, { schedules: [{ everyMs, keep, storage }] })
  await cluster.waitFor('the first backup exists', () => storage.files.length === 1)
  const manual = (await cluster.run(cluster.host('n1').api.backups.take()))[Symbol.asyncIterator]()
  await cluster.run(manual.next())
  await cluster.runFor(1.5 * everyMs)
  await cluster.run(manual.return!())
  expect(await cluster.until(() => storage.files.length === 2, 5_000)).toBe(true)
})
