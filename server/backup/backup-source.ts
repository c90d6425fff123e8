/** Finds the backup that a command names: a bucket, a file, a directory, or that of a recovery file. */

import { closeSync, createReadStream, openSync, readSync, statSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { createFileReader } from '#node/core/state/snapshots/jobs.ts'
import type { Bucket } from '#node/ops/backup/bucket/port.ts'
import { startsLikeBackup, type OpenFile } from '#node/ops/backup/file.ts'
import { parseBucketUrl, type S3Flags } from '#server/flags/backup-flags.ts'
import { UsageError } from '#server/flags/command-line.ts'
import { trustAuthorities } from '#server/network/extra-ca.ts'
import type { RestoreWorkspace } from '#server/recovery/restore-workspace.ts'
import { requireFound, rethrowUnless } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { ageMagic, readBackupKey, type BackupKey } from './backup-key.ts'
import { DirectoryBucket } from './directory-bucket.ts'
import { encryptBucket } from './encrypted-bucket.ts'
import { isRecoveryFile, readRecoveryFile } from './recovery-file.ts'
import { S3Bucket } from './s3-bucket.ts'
import { parseS3Credentials, readS3Credentials } from './s3-credentials.ts'

const readSizeBytes = 1024 * 1024

/** An S3 bucket, or a directory that is used as a bucket. */
type BucketSource = {
  readonly kind: 'bucket'
  readonly bucket: Bucket
  /**
   * Returns whether the access key or the server has refused to list object versions. This is known only
   * after a listing.
   */
  lacksVersions(): boolean
  readonly directory?: DirectoryBucket
}
/** A backup file. */
type PathSource = { readonly kind: 'path'; readonly path: string; readonly key: BackupKey | null }

function openPath(path: string, key: BackupKey | null): BucketSource | PathSource {
  const stats = requireFound(statSync(path, { throwIfNoEntry: false }), `there is no backup at ${path}`)
  if (!stats.isDirectory()) return { kind: 'path', path, key }
  const directory = new DirectoryBucket(path)
  return { kind: 'bucket', bucket: encryptBucket(directory, key), lacksVersions: () => false, directory }
}

/**
 * Opens a backup. The settings of a recovery file apply where no flag is given.
 * @throws UsageError, or `not-found` for a path that does not exist.
 */
export function openSource(source: string, flags: S3Flags): BucketSource | PathSource {
  const isRecovery = isRecoveryFile(source)
  const settings = isRecovery ? readRecoveryFile(source) : {}
  const location = isRecovery ? settings['SOUK_BACKUP_TO'] : source
  if (location === undefined)
    throw new UsageError(`${source} was written before the shop had --backup-to; name the backup, too`)
  trustAuthorities(settings['NODE_EXTRA_CA_CERTS'])
  const key = readBackupKey(isRecovery ? source : flags.backupKeyFile)
  const address = parseBucketUrl(location)
  if (address === null) return openPath(location, key)
  const service = {
    s3Endpoint: flags.s3Endpoint ?? settings['SOUK_S3_ENDPOINT'] ?? null,
    s3Region: flags.s3Region ?? settings['SOUK_S3_REGION'] ?? null,
  }
  const stored = flags.s3CredentialsFile === null ? settings['SOUK_S3_CREDENTIALS_FILE'] : undefined
  const credentials =
    stored === undefined ? readS3Credentials(flags.s3CredentialsFile) : parseS3Credentials(stored, source)
  const bucket = new S3Bucket(address, service, credentials)
  return { kind: 'bucket', bucket: encryptBucket(bucket, key), lacksVersions: () => !bucket.listsVersions }
}

/** Returns whether a file begins like a backup that is unencrypted, or is encrypted with `key`. */
export async function isBackupFile(path: string, key: BackupKey | null): Promise<boolean> {
  const start = await buffer(createReadStream(path, { end: ageMagic.length - 1 }))
  if (key === null || !start.equals(ageMagic)) return startsLikeBackup(start)
  try {
    for await (const piece of key.decrypt(createReadStream(path))) return startsLikeBackup(piece)
  } catch (error) {
    rethrowUnless(error, 'invalid-request')
  }
  return false
}

/**
 * Returns a function that opens a backup file for reading. `files` closes the descriptors. An encrypted file
 * is first decrypted into `workspace`.
 * @throws `invalid-request` if the file is encrypted and the key is missing or wrong, or if it is damaged.
 */
export async function openBackupFile(
  { path, key }: Omit<PathSource, 'kind'>,
  workspace: Pick<RestoreWorkspace, 'createFile'>,
  files: DisposableStack,
): Promise<OpenFile> {
  const open = (): number => files.adopt(openSync(path, 'r'), closeSync)
  const start = Buffer.alloc(ageMagic.length)
  readSync(open(), start)
  if (!start.equals(ageMagic)) return () => createFileReader(open())
  if (key === null) throw invalidRequest(`${path} is encrypted; add --backup-key-file with the recovery file`)
  const plain = workspace.createFile()
  for await (const piece of key.decrypt(createReadStream(path, { highWaterMark: readSizeBytes })))
    plain.append(piece)
  return plain.open
}
