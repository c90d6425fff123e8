/** How the bucket keeps two histories apart, and how a takeover stops the shop. */

import { expect, test } from 'vitest'
import { createKey, formatStem } from '#node/ops/backup/bucket/keys.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { encodeBlock, encodeObject } from '#node/ops/backup/bucket/objects.ts'
import { chooseHistory } from '#node/ops/backup/bucket/reader.ts'
import { splitHistories } from '#node/ops/backup/history/histories.ts'
import { fenceShop } from '#node/ops/backup/history/takeover.ts'
import { SimKeyring } from '#test/sim/machines/network.ts'
import { extendGenerations, findForkIndex } from '#util/generations.ts'
import type { ClusterId } from '#util/ids.ts'
import { listKeys, restore, sell, sellAndCopy, startShop, takeSnapshot } from './bucket-shop.ts'

test.for([
  ['a1 b5', 'a1 b5', Infinity],
  ['a1', 'a1 b5', 4],
  ['a1 b5', 'a1 c7', 4],
  ['a1 b5 c7 d9', 'c7 e8', 7],
  ['a1', 'c7 d9', 6],
] as const)(
  'two logs whose Raft terms are %s and %s (each term’s id and first index) agree through log index %d',
  ([one, other, index]) => {
    const parse = (text: string) => text.split(' ').map((word) => ({ id: word[0]!, index: Number(word[1]) }))
    expect(findForkIndex(parse(one), parse(other))).toBe(index)
    expect(findForkIndex(parse(other), parse(one))).toBe(index)
  },
)

test('if two copies of a log were upgraded separately from a release without random term ids, they count as diverging at the earlier upgrade', () => {
  const upgrade = (index: number, data: string) => extendGenerations([], [{ index, kind: 'noop', data }])
  expect(findForkIndex(upgrade(50, 'a'), upgrade(90, 'b'))).toBe(49)
})

test('a forged history record (the list of a log’s Raft terms) in the bucket is ignored if it decompresses to an excessive size', async () => {
  const { cluster, bucket } = await startShop(1)
  const list = async () => (await listBucket(bucket)).timelines[0]!
  const generations = [{ id: 'f'.repeat(16), index: 0 }]
  const stem = formatStem({ ...(await list()), writtenBy: generations }, 'history', {
    index: 9,
    startedAtMs: 0,
  })
  const bytes = encodeObject([encodeBlock([{ generations, rivals: [], padding: ' '.repeat(1e6) }])])
  await bucket.put(createKey(stem, bytes, cluster.random), bytes)
  expect(await splitHistories(bucket, await list())).toHaveLength(1)
})

/**
 * Lets a shop sell from a snapshot while its bucket is down, and waits until it has recorded the other
 * history.
 */
async function forkShop() {
  const { cluster, bucket } = await startShop(1)
  const host = cluster.primary!
  const boot = takeSnapshot(host)
  boot()
  await sellAndCopy(cluster)
  const otherRecords = listKeys(bucket, 'history')
  bucket.findFault = () => 'down'
  boot()
  await sell(cluster)
  bucket.findFault = () => null
  await cluster.poll('it has recorded the fork', () => host.stores.shop.otherHistories.list().length > 0)
  await sellAndCopy(cluster)
  return { cluster, bucket, host, otherRecords }
}

test('a restore requires --cluster if the bucket has two diverging logs of the same cluster', async () => {
  const { bucket } = await forkShop()
  await expect(restore(bucket)).rejects.toThrow(/choose one with --cluster ID:\n  history .+\n  history /)
})

/** Chooses between the clusters `old` and `new`, given the times of their backups. `new` has replaced `old`. */
function chooseCluster(timesMs: { old: number[]; new: number[] }) {
  const histories = Object.entries(timesMs).map(([cluster, times]) => {
    const full = times.map((atMs) => ({ atMs, changedAtMs: atMs, changedIndex: 1 }))
    return { origin: 'old', cluster, name: cluster, full, part: [], log: [], carts: [], history: [] }
  })
  const records = [{ cluster: 'new', replaces: ['old'] }]
  const wanted = { url: 's3://shop', cluster: null, toMs: Infinity }
  return chooseHistory(histories as never, records as never, wanted)
}

test('a restore chooses a recovered cluster whose first backup is dated before those of the replaced cluster', () => {
  const { target, head } = chooseCluster({ old: [20, 30], new: [10, 60] })
  expect([target.cluster, head.cluster]).toEqual(['new', 'new'])
})

test('a restore requires --cluster if the replaced cluster has written both the later first and the later last backup', () => {
  expect(() => chooseCluster({ old: [20, 90], new: [10, 60] })).toThrow('choose one with --cluster')
})

test('a restore leaves out the orders of a forked log that the shop had detected, even if the record that identifies that log was deleted from the bucket', async () => {
  const { bucket, otherRecords } = await forkShop()
  for (const key of otherRecords) await bucket.delete(key)
  expect((await restore(bucket)).orders).toBe(2)
})

test('a restarted shop takes orders although a forked log in the bucket is longer than its own, even if the records that tell the two logs apart were deleted', async () => {
  const { cluster, bucket } = await startShop(1)
  const host = cluster.primary!
  const boot = takeSnapshot(host)
  boot()
  for (let count = 0; count < 5; count += 1) await sellAndCopy(cluster)
  bucket.findFault = () => 'down'
  boot()
  await sell(cluster)
  host.kill()
  for (const key of listKeys(bucket, 'history')) await bucket.delete(key)
  bucket.findFault = () => null
  host.start()
  expect((await sell(cluster)).status).toBe('placed')
})

test('members refuse a clone of a member while the original is running, and admit it once the original is dead', async () => {
  const { cluster } = await startShop(3)
  await cluster.runFor(2_000)
  const { incarnations, transport } = cluster.primary!.parts
  const { id, hello } = transport.connected()[0]!
  const end = { lastTerm: 99, lastIndex: 99 }
  const clone = { id, hello: { ...hello, ...end, starts: hello.starts + 1, incarnation: 'clone' as never } }
  expect(() => incarnations.admit(clone)).toThrow('is this host a clone?')
  cluster.host(id).kill({ dark: true })
  await cluster.runFor(3_000)
  incarnations.admit(clone)
})

test.for([null, ['another']])(
  'a forced takeover of a running shop with a missing or wrong cluster secret (%s) warns that it can’t stop the old hosts',
  async (keys) => {
    const { cluster, bucket } = await startShop(1)
    const origin = cluster.primary!.stores.shop.clusterId()!
    const reported: string[] = []
    const fencing = fenceShop(
      { origin, members: [] },
      { id: 'f'.repeat(32) as ClusterId, replaces: { [origin]: 0 } },
      {
        bucket,
        random: cluster.random,
        sleep: (delayMs) => cluster.sleep(delayMs),
        isListening: async () => false,
        askShop: async () => 'https://shop.test',
        signer: keys && new SimKeyring(keys),
        isForced: true,
        report: (line) => void reported.push(line),
      },
    )
    expect(await cluster.run(fencing)).toBe(false)
    expect(reported).toEqual([expect.stringMatching(/can’t stop old hosts with.* secret/)])
  },
)
