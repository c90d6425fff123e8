/** Opens what `--backup-to` names. */

import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { checkEncryption } from '#node/ops/backup/bucket/keys.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { isRefused, type Bucket } from '#node/ops/backup/bucket/port.ts'
import type { BackupPorts } from '#node/ops/backup/module.ts'
import {
  compareWithBucket,
  type BackupComparison,
  type SurvivorPosition,
} from '#node/restore/bucket-catch-up.ts'
import type { S3Flags } from '#server/flags/backup-flags.ts'
import { UsageError } from '#server/flags/command-line.ts'
import type { NodeFlags } from '#server/flags/flags.ts'
import { SoukError } from '#util/errors.ts'
import { readBackupKey } from './backup-key.ts'
import { openSource } from './backup-source.ts'
import { DirectoryBucket, hasObjects } from './directory-bucket.ts'
import { encryptBucket } from './encrypted-bucket.ts'
import { S3Bucket } from './s3-bucket.ts'
import { readS3Credentials } from './s3-credentials.ts'

/**
 * The backup ports of a node. `reload` reads the credentials again, and throws UsageError if they are
 * invalid.
 */
export type BackupTarget = { readonly ports: BackupPorts; readonly reload?: () => void }

/** Returns a node's directory or bucket, without touching it. */
export function openBackupTarget(flags: NodeFlags): BackupTarget {
  if (flags.backups === null) return { ports: {} }
  const { to, ...settings } = flags.backups
  const key = readBackupKey(flags.backupKeyFile)
  if (typeof to === 'string') {
    const directory = new DirectoryBucket(to, { stateFile: join(flags.data, 'backup-directory') })
    return { ports: { continuous: { ...settings, directory, bucket: encryptBucket(directory, key) } } }
  }
  const bucket = new S3Bucket(to, flags, readS3Credentials(flags.s3CredentialsFile))
  const reload = (): void => bucket.replaceCredentials(readS3Credentials(flags.s3CredentialsFile))
  return { ports: { continuous: { ...settings, bucket: encryptBucket(bucket, key) } }, reload }
}

/** The flags that tell a command where the shop's backups are. */
export type BackupSource = S3Flags & { readonly backupTo: string | null }

/** Compares the node that `souk recover` runs on with the bucket or directory that `--backup-to` names. */
export async function compareWithBackup(
  flags: BackupSource,
  survivor: SurvivorPosition,
): Promise<BackupComparison> {
  const bucket = openBucket(flags)
  if (!bucket.url.startsWith('s3:') && !hasObjects(bucket.url))
    throw new SoukError('storage-failed', `${bucket.url} holds no backup, so it may not be mounted`)
  return await compareWithBucket(bucket, survivor)
}

/**
 * Returns the bucket of `--backup-to`.
 * @throws UsageError if it names none.
 */
export function openBucket(flags: BackupSource): Bucket {
  const source = flags.backupTo === null ? null : openSource(flags.backupTo, flags)
  if (source?.kind !== 'bucket') throw new UsageError('--backup-to names no bucket')
  return source.bucket
}

/** Returns the bucket of `--backup-to`, or null if that flag is not set or the bucket can't be opened. */
export function tryOpenBucket({ backupTo = null, ...flags }: S3Flags & Partial<BackupSource>): Bucket | null {
  try {
    return openBucket({ ...flags, backupTo })
  } catch {
    return null
  }
}

/**
 * Checks that objects in `--backup-to` can be listed, written and read. Returns whether it holds a shop, and
 * whether the key may delete.
 * @throws UsageError, or a SoukError that says what to fix.
 */
export async function checkBucket(flags: BackupSource): Promise<{ hasShop: boolean; canDelete: boolean }> {
  const bucket = openBucket(flags)
  const listing = await listBucket(bucket)
  checkEncryption(listing.timelines, listing.images)
  const key = `check-${randomUUID()}`
  let canDelete = true
  const remove = (): Promise<void> =>
    bucket.delete(key).catch((error: unknown) => {
      if (!isRefused(error)) throw error
      canDelete = false
    })
  await bucket.put(key, Buffer.from(key))
  const stored = await bucket.get(key).finally(remove)
  if (Buffer.from(stored ?? []).toString() !== key)
    throw new SoukError('storage-failed', 'the bucket does not return what was written to it')
  return { hasShop: listing.timelines.length > 0, canDelete }
}
