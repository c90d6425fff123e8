/** `souk restore`: inspects a backup and starts a new cluster from it. */

import { isDeepStrictEqual } from 'node:util'
import { clockToleranceMs } from '#node/core/log/calendar.ts'
import { formatInstant, formatMinute } from '#node/core/log/outcome.ts'
import type { Listing } from '#node/ops/backup/bucket/keys.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import type { Bucket } from '#node/ops/backup/bucket/port.ts'
import { findSpan } from '#node/ops/backup/bucket/retention.ts'
import { hashBucketUrl } from '#node/ops/backup/bucket/status.ts'
import { verifyBackup, type Summary } from '#node/ops/backup/file.ts'
import { fenceShop, type TakeoverPorts } from '#node/ops/backup/history/takeover.ts'
import { restoreFromBucket, type RestoreChoice } from '#node/restore/bucket-restore.ts'
import { restore, type RestorePorts, type RestoringStores } from '#node/restore/restore.ts'
import type { BackupKey } from '#server/backup/backup-key.ts'
import { openBackupFile, openSource } from '#server/backup/backup-source.ts'
import { tryOpenBucket } from '#server/backup/backup-target.ts'
import { readBesideFile } from '#server/backup/beside-file.ts'
import { chooseCopy, type restoreFlags, type S3Flags } from '#server/flags/backup-flags.ts'
import { UsageError, type FlagValues } from '#server/flags/command-line.ts'
import { getImageDirectory, createImageWriter } from '#server/storage/image-directory.ts'
import { minuteMs } from '#util/durations.ts'
import { SoukError, isSoukError } from '#util/errors.ts'
import { formatCount } from '#util/format-count.ts'
import type { ClusterId } from '#util/ids.ts'
import { RestoreWorkspace } from './restore-workspace.ts'
import { createTakeoverPorts, type TakeoverFlags } from './takeover-ports.ts'

/**
 * The most attempts of a restore. It starts over if it finds damage and a running shop has changed the bucket
 * meanwhile.
 */
const attemptsMax = 3

type ProcessPorts = Omit<RestorePorts, 'erased' | 'storeImage'> & {
  /** Set while the shop that this restore replaces may still run. */
  readonly takeover?: TakeoverPorts | undefined
}
type Destination = { readonly data: string | null; readonly yes: boolean }
/** The lines of a restore's report, and the time of the newest state in its backup. */
type Report = { readonly facts: string[]; readonly atMs: number }

/**
 * The time of the newest state in a backup. For a bucket, `location` is the hash that identifies the bucket
 * in the shop's status.
 */
export type BackupDate = { readonly atMs: number; readonly location: string | null }

function formatAge(ms: number): string {
  const minutes = Math.max(0, Math.round(ms / minuteMs))
  const hours = Math.floor(minutes / 60)
  if (hours < 2) return formatCount(minutes, 'minute')
  return hours < 48 ? formatCount(hours, 'hour') : formatCount(Math.floor(hours / 24), 'day')
}

/** Describes what a backup contains and lacks, one statement per line. */
export function describeBackup(summary: Summary, nowMs: number): string[] {
  const { atMs, cluster, index, orders, newestOrder, accounts, carts, catalogVersion } = summary
  const { images, missingImages, unreached } = summary
  const age =
    atMs > nowMs + clockToleranceMs
      ? 'which is in the future by this clock'
      : `${formatAge(nowMs - atMs)} old`
  return [
    `a backup of ${formatMinute(atMs)}, ${age}, of cluster ${cluster} through log entry ${index}`,
    `orders: ${orders}, accounts: ${accounts}, carts: ${carts}, ` +
      `catalog version: ${catalogVersion}, images: ${images}`,
    newestOrder === null
      ? 'not in it: all orders, and whatever else changed after that time'
      : `not in it: orders after ${newestOrder}, and whatever else changed after that time`,
    unreached.length > 0 &&
      `not in it: changes of carts that were only on ${unreached.join(', ')}, which did not respond`,
    missingImages > 0 && `incomplete: images that are in use and that no live member had: ${missingImages}`,
  ].filter((text) => text !== false)
}

/**
 * Verifies a backup file and restores it into `directory` as a new cluster. With a null `directory`, only
 * verifies.
 * @throws A `SoukError` if the file is corrupt, `StorageError` if the directory is not empty.
 */
export async function restoreFile(
  path: string,
  directory: string | null,
  ports: ProcessPorts,
  key: BackupKey | null = null,
): Promise<Report> {
  using workspace = new RestoreWorkspace(directory)
  using files = new DisposableStack()
  const backup = verifyBackup(await openBackupFile({ path, key }, workspace, files))
  const facts = describeBackup(backup.summary, ports.nowMs)
  const { atMs } = backup.summary
  if (directory === null) return { facts, atMs }
  const { notes, ...later } = await readBesideFile(path, key)
  const storeImage = createImageWriter(getImageDirectory(workspace.directory))
  const stores = restore(backup, workspace.directory, { ...ports, ...later, storeImage })
  const fence = prepareFencing(stores, backup.summary, ports)
  const nextSteps = closeRestored(stores, later.erased.length)
  await fence()
  workspace.commit()
  return { facts: [...facts, ...notes, ...nextSteps], atMs }
}

/**
 * Returns a function that stops the old shop. The caller runs it last, so that a failed restore stops
 * nothing.
 */
function prepareFencing({ shop }: RestoringStores, { members }: Summary, { takeover }: ProcessPorts) {
  const replaced = { origin: shop.timelines.origin()!, members }
  const successor = shop.timelines.current()!
  return async () => takeover !== undefined && (await fenceShop(replaced, successor, takeover))
}

/** Closes the databases of a restore, and returns what the operator must know and do next. */
function closeRestored(stores: RestoringStores, erasedCount: number): string[] {
  const clusterId = stores.log.identity().clusterId
  const next = stores.shop.orders.newestNumber()
  const { isCopy } = stores.shop.timelines.current()!
  stores.close(true)
  const start = 'start this node as usual, and all others with empty directories'
  if (isCopy)
    return [
      `restored as cluster ${clusterId}, a copy: it sends nothing, takes ` +
        'no online payments and writes no backups',
      'it holds personal data that no later erasure reaches, so delete it when you are done',
      start,
    ]
  return [
    erasedCount > 0 &&
      `accounts, guests and orders that were noted as erased, and are erased again: ${erasedCount}`,
    `restored as cluster ${clusterId}; new orders come after ${next}, so that no number is given twice`,
    'compare the payments since that time with your payment provider: ' +
      'orders that are not in the backup may have been paid',
    'older orders wait at /admin/orders/review until staff release them; ' +
      'emails that were waiting are not sent',
    'API keys are refused until an owner confirms the staff and the keys at /admin/staff: ' +
      'first revoke again those that were revoked since that time',
    'old hosts stop by themselves only if this node starts with the same cluster secret and --backup-to',
    start,
  ].filter((text) => text !== false)
}

/**
 * Restores from one listing of the bucket. Returns null if the old shop was still running and this call has
 * stopped it. The old shop uploads its last changes as it stops, so the caller must then list the bucket
 * again and repeat the restore.
 */
async function restoreListed(
  bucket: Bucket,
  listing: Listing,
  choice: RestoreChoice & Destination,
  ports: ProcessPorts,
): Promise<Report | null> {
  const { data, yes, toMs } = choice
  using workspace = new RestoreWorkspace(data)
  const { directory, headDirectory, createFile } = workspace
  const isKept = data !== null && (toMs === null || yes)
  const storeImage = isKept ? createImageWriter(getImageDirectory(directory)) : () => undefined
  const { stores, summary, lostOrders, erasedCount, writtenAtMs, notes } = await restoreFromBucket(
    bucket,
    listing,
    choice,
    { ...ports, directory, headDirectory, createFile, storeImage },
  )
  const fence = prepareFencing(stores, summary, ports)
  const nextSteps = closeRestored(stores, erasedCount)
  const loss =
    `this restore loses ${formatCount(lostOrders.length, 'order')}, and later payments, ` +
    'shipments and other changes'
  const facts = [
    ...describeBackup(summary, ports.nowMs),
    ...notes,
    ...(toMs === null && lostOrders.length === 0 ? [] : [loss, ...lostOrders.map((line) => `  ${line}`)]),
  ]
  if (data === null) return { facts, atMs: writtenAtMs }
  if (!isKept)
    throw new SoukError(
      'needs-confirmation',
      `${facts.join('\n')}\nNothing was changed. To go back to that time, repeat with --yes`,
    )
  if (await fence()) return null
  workspace.commit()
  return { facts: [...facts, ...nextSteps], atMs: writtenAtMs }
}

async function restoreBucket(
  bucket: Bucket,
  choice: RestoreChoice & Destination,
  ports: ProcessPorts,
): Promise<Report> {
  // With `--to` or `--allow-incomplete`, also list old deleted backups. Such a restore may need a backup that
  // is older than every one that still exists.
  const isThorough = choice.toMs !== null || choice.allowIncomplete
  let listing = await listBucket(bucket, { withDeleted: true, isThorough })
  // A cluster whose clock was early has dated its changes in the future, and those times can be restored.
  const latestMs = Math.max(ports.nowMs, ...listing.timelines.map((timeline) => findSpan(timeline).endMs))
  if (choice.toMs !== null && choice.toMs > latestMs + clockToleranceMs)
    throw new UsageError(
      `--to: that time is in the future; this host’s clock says ${formatInstant(ports.nowMs)}`,
    )
  for (let attempt = 1; ; attempt += 1)
    try {
      const report = await restoreListed(bucket, listing, choice, ports)
      if (report !== null) return report
      break
    } catch (error) {
      if (!isSoukError(error) || error.data['isDamage'] !== true || attempt === attemptsMax) throw error
      const before = listing
      listing = await listBucket(bucket, { withDeleted: true, isThorough: true })
      if (isDeepStrictEqual(listing, before)) throw error
    }
  return await restoreBucket(bucket, choice, { ...ports, takeover: undefined })
}

/**
 * Runs `souk restore` for a file, a directory, a bucket or a recovery file, and returns the report's lines.
 * @throws `needs-confirmation` for `--to` without `--yes`, `conflict` for a takeover while the shop runs, or
 * another SoukError that names a missing or damaged object.
 */
export async function restoreFrom(
  source: string,
  flags: Omit<FlagValues<typeof restoreFlags>, 'force'> & S3Flags & Destination & TakeoverFlags,
  processPorts: ProcessPorts & Pick<TakeoverPorts, 'isListening'>,
): Promise<string[]> {
  const isCopy = flags.data === null || chooseCopy(flags)
  const opened = openSource(source, flags)
  const bucket = opened.kind === 'bucket' ? opened.bucket : isCopy ? null : tryOpenBucket(flags)
  const takeover = isCopy ? undefined : createTakeoverPorts(flags, bucket, source, processPorts.isListening)
  const ports = {
    ...processPorts,
    isCopy,
    takeover,
    cluster: processPorts.random.bytes(16).toHex() as ClusterId,
  }
  if (opened.kind === 'path') {
    if (flags.to !== null || flags.cluster !== null || flags.allowIncomplete)
      throw new UsageError(
        '--to, --cluster and --allow-incomplete need a bucket or a directory: a file holds one moment',
      )
    return (await restoreFile(opened.path, flags.data, ports, opened.key)).facts
  }
  const { facts } = await restoreBucket(opened.bucket, { ...flags, toMs: flags.to, checksAll: false }, ports)
  const note = 'deleted objects were not looked for, because the key or the server does not list versions'
  return opened.lacksVersions() ? facts.toSpliced(1, 0, note) : facts
}

/**
 * Runs `souk backup verify`: restores a bucket or a file into a temporary directory, as `souk restore` would.
 * Returns what the backup contains, and its date.
 * @throws As `restoreFrom` does.
 */
export async function verifyRestorable(
  source: string,
  flags: S3Flags & Pick<RestoreChoice, 'cluster'>,
  ports: ProcessPorts,
): Promise<Report & BackupDate> {
  const opened = openSource(source, flags)
  if (opened.kind === 'bucket') {
    const choice = {
      cluster: flags.cluster,
      toMs: null,
      allowIncomplete: false,
      checksAll: true,
      data: null,
      yes: false,
    }
    const location = hashBucketUrl((await opened.directory?.findId()) ?? opened.bucket.url)
    return { ...(await restoreBucket(opened.bucket, choice, ports)), location }
  }
  using workspace = new RestoreWorkspace(null)
  const { facts, atMs } = await restoreFile(opened.path, workspace.directory, ports, opened.key)
  const end = facts.findIndex((fact) => fact.startsWith('restored as'))
  return { facts: facts.slice(0, end), atMs, location: null }
}
