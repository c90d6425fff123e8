/** Opens what `--backup-to` names. */

import { randomUUID } from 'node:crypto'
import { listBucket } from '../shop/backup/bucket/keys.ts'
import type { BackupPorts } from '../shop/backup/module.ts'
import { compareWithBucket, type BackupComparison, type SurvivorPosition } from '../shop/bucket-catch-up.ts'
import { SoukError } from '../util/errors.ts'
import { BackupDirectory, findAbandonedFiles } from './backup-directory.ts'
import { parseBucketUrl, type BucketAddress, type S3Flags } from './backup-flags.ts'
import { UsageError } from './command-line.ts'
import type { NodeFlags } from './flags.ts'
import { S3Bucket } from './s3-bucket.ts'
import { readS3Credentials } from './s3-credentials.ts'

/** Returns a client of a bucket. @throws UsageError without credentials. */
export function openBucket(address: BucketAddress, flags: S3Flags): S3Bucket {
  return new S3Bucket(address, flags, readS3Credentials(flags.s3CredentialsFile))
}

/** The backup ports of a node. `reload` reads the credentials again, and throws UsageError if they are invalid. */
export type BackupTarget = { readonly ports: BackupPorts; readonly reload?: () => void }

/** Returns a node's directory or bucket, without touching it. */
export function openBackupTarget(flags: NodeFlags): BackupTarget {
  if (flags.backups === null) return { ports: {} }
  const { to, ...settings } = flags.backups
  if (typeof to === 'string')
    return { ports: { schedule: { ...settings, storage: new BackupDirectory(to, flags.nodeConfig.node) } } }
  const bucket = openBucket(to, flags)
  const reload = (): void => bucket.replaceCredentials(readS3Credentials(flags.s3CredentialsFile))
  return { ports: { continuous: { ...settings, bucket } }, reload }
}

/** The flags by which a command finds the shop's backups. */
export type BackupSource = S3Flags & { readonly backupTo: string | null }

/** Compares a survivor with the bucket or the directory that `--backup-to` names. */
export async function compareWithBackup(flags: BackupSource, survivor: SurvivorPosition): Promise<BackupComparison> {
  const address = parseBucketUrl(flags.backupTo!)
  if (address !== null) return await compareWithBucket(openBucket(address, flags), survivor)
  const reachIndex = survivor.committedIndex ?? 0
  const covered = { ...survivor.replaces, [survivor.cluster]: reachIndex }
  const lacks = findAbandonedFiles(flags.backupTo!, survivor.origin, covered)
  return { reachIndex, clusters: {}, lacks, catchUp: async () => undefined }
}

/**
 * Checks that objects in `--backup-to` can be listed, written, read and deleted, and returns whether it holds a shop.
 * @throws UsageError, or a SoukError that says what to fix.
 */
export async function checkBucket(
  flags: BackupSource,
): Promise<{ hasShop: boolean }> {
  const address = parseBucketUrl(flags.backupTo ?? '')
  if (address === null) throw new UsageError('--backup-to names no bucket')
  const bucket = openBucket(address, flags)
  const { timelines } = await listBucket(bucket)
  const key = `check-${randomUUID()}`
  await bucket.put(key, Buffer.from(key))
  const stored = await bucket.get(key).finally(() => bucket.delete(key))
  if (stored?.toString() !== key)
    throw new SoukError('storage-failed', 'the bucket does not return what was written to it')
  return { hasShop: timelines.length > 0 }
}
