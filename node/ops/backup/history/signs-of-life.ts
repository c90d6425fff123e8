/** Keeps `souk restore --take-over` and `souk recover` from replacing a shop that is still running. */

import { pollIntervalMs } from '#node/core/cluster/timelines/fencing.ts'
import type { FormerMember } from '#node/core/cluster/timelines/timelines-table.ts'
import { formatFencingPrefix, listObjects } from '#node/ops/backup/bucket/keys.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { ignoreRefused, type Bucket, type ListedObject } from '#node/ops/backup/bucket/port.ts'
import type { Random } from '#util/clock.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { ClusterId } from '#util/ids.ts'

/**
 * How long a running primary may take to reply to a probe, an object in the bucket that asks whether the shop
 * is still running.
 */
export const watchMs = pollIntervalMs + 2_000
const stepMs = 1_000
const repliesMax = 4
const replySuffix = '-reply'
const probePattern = /\/fencing\/probe-[0-9a-f]{16}$/

/** The means by which `souk restore` and `souk recover` check whether the shop is still running. */
export type LifePorts = {
  readonly bucket: Bucket | null
  readonly random: Random
  readonly sleep: (delayMs: number) => Promise<unknown>
  /** Returns whether a node responds at a peer address. */
  readonly isListening: (p2p: string) => Promise<boolean>
  /** Returns the shop's URL if a node responds there, and otherwise null. */
  readonly askShop: () => Promise<string | null>
}

/** The shop that is about to be replaced. */
export type ReplacedShop = { readonly origin: ClusterId; readonly members: readonly FormerMember[] }

/**
 * Replies to each unanswered probe among `objects`. A probe is an object that `souk restore` or `souk
 * recover` writes to find out whether the shop is still running. Call this on the primary.
 * @throws `storage-failed`
 */
export async function replyToProbes(bucket: Bucket, objects: readonly ListedObject[]): Promise<void> {
  const keys = new Set(objects.flatMap(({ key, isDeleted }) => (isDeleted ? [] : key)))
  const open = keys.values().filter((key) => probePattern.test(key) && !keys.has(key + replySuffix))
  for (const key of open.take(repliesMax)) await bucket.put(key + replySuffix, Buffer.from('alive'))
}

/**
 * Looks for signs of life in the bucket: writes a probe object and waits for a live primary to reply, then
 * checks for new backup objects. For an idle shop behind a firewall, the reply is the only sign.
 */
async function watchBucket(
  bucket: Bucket,
  origin: ClusterId,
  { random, sleep }: LifePorts,
): Promise<string[]> {
  const listKeys = async (): Promise<Set<string>> => {
    const own = (await listBucket(bucket)).timelines.filter((timeline) => timeline.origin === origin)
    return new Set(own.flatMap(listObjects).map((object) => object.key))
  }
  const before = await listKeys()
  // Write no probe if the shop has no objects here. The location may be an empty mount point, which must stay
  // empty.
  if (before.size === 0) return []
  const probe = `${formatFencingPrefix(origin)}probe-${random.bytes(8).toHex()}`
  // Continue if the probe can't be written. With a read-only access key, new backup objects still show that
  // the shop is running.
  await bucket.put(probe, Buffer.from('probe')).catch(ignoreExpected)
  try {
    for (let waitedMs = 0; waitedMs < watchMs; waitedMs += stepMs) {
      await sleep(stepMs)
      if ((await bucket.get(probe + replySuffix).catch(ignoreRefused)) !== null)
        return [`its primary still writes to ${bucket.url}`]
    }
    return (await listKeys()).isSubsetOf(before) ? [] : [`the backup in ${bucket.url} still grows`]
  } finally {
    for (const key of [probe, probe + replySuffix]) await bucket.delete(key).catch(ignoreExpected)
  }
}

/**
 * Returns the evidence that a shop still runs, one statement each. Unless a node responds, it watches the
 * bucket for twelve seconds. A bucket that is down is no evidence.
 */
export async function findSignsOfLife(
  { origin, members }: ReplacedShop,
  ports: LifePorts,
): Promise<string[]> {
  const responses = await Promise.all([
    ports.askShop().then((url) => (url === null ? [] : [`a node responds at ${url}`])),
    ...members.map(async ({ node, p2p }) =>
      (await ports.isListening(p2p)) ? [`${node} responds at ${p2p}`] : [],
    ),
  ])
  const signs = responses.flat()
  if (signs.length > 0 || ports.bucket === null) return signs
  return (await watchBucket(ports.bucket, origin, ports).catch(ignoreExpected)) ?? []
}
