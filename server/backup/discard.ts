/**
 * `souk backup discard`: deletes from the bucket the backups of another cluster, or of a fork of the log such
 * as a cloned host's.
 */

import { type Stored, filterObjects, listObjects, type StoredTimeline } from '#node/ops/backup/bucket/keys.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { deleteSegments } from '#node/ops/backup/bucket/log-pruning.ts'
import { concurrentRequestsMax, isRefused, type Bucket } from '#node/ops/backup/bucket/port.ts'
import { BucketReader } from '#node/ops/backup/bucket/reader.ts'
import { findSpan, listCompleteBackups } from '#node/ops/backup/bucket/retention.ts'
import { belongsTo, formatName, listHistories, type History } from '#node/ops/backup/history/histories.ts'
import { replayTimeline, type ReplayPorts } from '#node/restore/bucket-replay.ts'
import { listLostOrders, listUnreplayed } from '#node/restore/bucket-restore.ts'
import type { RestoringStores } from '#node/restore/restore.ts'
import { UsageError } from '#server/flags/command-line.ts'
import { RestoreWorkspace } from '#server/recovery/restore-workspace.ts'
import { ascending } from '#util/comparators.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { SoukError, isSoukError, conflict, requireFound } from '#util/errors.ts'
import { formatCount } from '#util/format-count.ts'
import { openBucket, type BackupSource } from './backup-target.ts'

/** Describes the orders that `unwanted` has and `live` lacks, one statement per line. */
async function describeLoss(
  bucket: Bucket,
  [unwanted, live]: readonly [History, History],
  { application, identity }: Omit<ReplayPorts, 'createFile'>,
): Promise<string[]> {
  using workspace = new RestoreWorkspace(null)
  using opened = new DisposableStack()
  const reader = new BucketReader(bucket)
  const notes: string[] = []
  const replay = async (which: StoredTimeline, directory: string) => {
    const onDamage = (damage: string): void => void notes.push(`the list may be wrong: ${damage}`)
    const ports = { application, identity, createFile: workspace.createFile }
    const { stores } = await replayTimeline(
      { reader, timeline: which, toMs: Infinity, directory, onDamage },
      ports,
    )
    return opened.adopt(stores, () => stores.close(false))
  }
  const kept = await replay(live, workspace.directory)
  let given: RestoringStores
  try {
    given = await replay(unwanted, workspace.headDirectory)
  } catch (error) {
    if (!isSoukError(error) || error.code === 'storage-failed') throw error
    return [`${formatName(unwanted)} may have orders that can't be listed: ${error.message}`]
  }
  const orders = [
    ...listLostOrders(given, kept),
    ...(await listUnreplayed(reader, unwanted, given.shop.applied().index)),
  ]
  return [
    `${formatName(unwanted)} has ${formatCount(orders.length, 'order')} ` +
      `that ${formatName(live)} lacks, ` +
      'and may have other changes, such as payments and shipments',
    ...orders.map((line) => `  ${line}`),
    ...notes,
  ]
}

/**
 * Implements `souk backup discard`, and returns the lines to print. `cluster` has the first digits of the id
 * of a cluster, or of a fork of its log. The function lists the orders that exist only in that cluster's
 * backups, and with `yes` deletes those backups. `health` is a running node's description of its health
 * issues, or null if no node responds.
 * @throws `needs-confirmation` without `yes`, `not-found`, or `conflict` if the backups may be the live
 * shop's.
 */
export async function discardHistory(
  cluster: string,
  flags: BackupSource & { readonly yes: boolean; readonly health: string | null },
  ports: Omit<ReplayPorts, 'createFile'>,
): Promise<string[]> {
  if (!/^[0-9a-f]{8,32}$/.test(cluster)) throw new UsageError('give at least 8 digits of a cluster id')
  const bucket = openBucket(flags)
  const histories = await listHistories(bucket, (await listBucket(bucket)).timelines)
  const unwanted = requireFound(
    histories.find((one) => one.name.startsWith(cluster)),
    `${bucket.url} holds no cluster ${cluster}`,
  )
  const others = histories.filter((one) => one !== unwanted)
  const live = others
    .filter((one) => one.origin === unwanted.origin && listCompleteBackups(one).length > 0)
    .toSorted(ascending((one) => findSpan(one).endMs))
    .at(-1)
  if (live === undefined) throw conflict(`${formatName(unwanted)} has the shop’s only backup`)
  // Refuse to delete backups that may be the live shop's. If a node is running, its status must mention them
  // as belonging to another log. If no node is running, refuse if they are the newest backups in the bucket.
  // Also refuse if they have the same cluster id as the remaining backups, because only a running node can
  // tell which fork is its own.
  const seemsLive = unwanted.cluster === live.cluster || findSpan(unwanted).endMs > findSpan(live).endMs
  const mayBeLive = flags.health === null ? seemsLive : !flags.health.includes(unwanted.name)
  if (mayBeLive)
    throw conflict(
      `${formatName(unwanted)} may be the live shop; run this on a host whose \`souk status\` names it`,
    )
  const findings = await describeLoss(bucket, [unwanted, live], ports)
  if (!flags.yes)
    throw new SoukError(
      'needs-confirmation',
      `${findings.join('\n')}\nNothing was changed. To delete its backups for good, repeat with --yes`,
    )
  const shared = new Set(others.flatMap(listObjects))
  const own = filterObjects(unwanted, (object) => !shared.has(object))
  // First delete only the log segments that are not in `unwanted.log`, and leave the others for the loop
  // below. Those are the segments by which a listing detects these backups, so after an interruption the
  // command can still find them.
  const listed = new Set(unwanted.log.map((stored) => stored.key))
  const isOwn = ({ key, stamp }: Stored<'log'>): boolean =>
    !listed.has(key) &&
    belongsTo(unwanted.generations, stamp) &&
    !others.some((other) => other.cluster === unwanted.cluster && belongsTo(other.generations, stamp))
  try {
    await deleteSegments(bucket, unwanted, isOwn)
    // Delete manifests before parts, so that an interruption leaves no manifest whose parts are missing.
    // Delete `own.history` last, because those records tell which fork of the log each object belongs to.
    for (const objects of [own.full, listObjects({ ...own, full: [], history: [] }), own.history])
      await mapConcurrently(objects, concurrentRequestsMax, ({ key }) => bucket.delete(key))
  } catch (error) {
    if (!isRefused(error)) throw error
    throw new UsageError('this key can’t delete; repeat with the --s3-credentials-file of one that can')
  }
  return [...findings, 'its backups are deleted; the status notices that within ten minutes']
}
