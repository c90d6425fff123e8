/** Finds out how old a backup is, for `souk backup verify`. */

import { statSync } from 'node:fs'
import { listBucket } from '../../ops/backup/bucket/listing.ts'
import { selectNamed } from '../../ops/backup/bucket/reader.ts'
import { hashBucketUrl } from '../../ops/backup/bucket/status.ts'
import { verifyBackup } from '../../ops/backup/file.ts'
import { listHistories } from '../../ops/backup/history/histories.ts'
import type { S3Flags } from '../flags/backup-flags.ts'
import { RestoreWorkspace } from '../recovery/restore-workspace.ts'
import { openBackupFile, openSource } from './backup-source.ts'
import { findNewestBackupAtMs } from './old-files.ts'

/**
 * The time of the newest state in a backup. A bucket has the `location` that the status of its shop shows.
 */
export type BackupDate =
  | { readonly kind: 'file' | 'directory'; readonly atMs: number }
  | { readonly kind: 'bucket'; readonly atMs: number; readonly location: string }

/**
 * Returns the date of a backup that can be restored.
 * @throws As `souk restore` does.
 */
export async function readBackupDate(
  source: string,
  flags: S3Flags & { readonly cluster: string | null },
): Promise<BackupDate> {
  const opened = openSource(source, flags)
  if (opened.kind === 'path') {
    const { path } = opened
    if (statSync(path).isDirectory()) return { kind: 'directory', atMs: findNewestBackupAtMs(path) }
    using workspace = new RestoreWorkspace(null)
    using files = new DisposableStack()
    return { kind: 'file', atMs: verifyBackup(await openBackupFile(opened, workspace, files)).summary.atMs }
  }
  const { timelines } = await listBucket(opened.bucket, { withDeleted: true })
  let atMs = 0
  for (const { full, log } of selectNamed(await listHistories(opened.bucket, timelines), flags.cluster)) {
    for (const backup of full) atMs = Math.max(atMs, backup.atMs, backup.changedAtMs)
    for (const segment of log) atMs = Math.max(atMs, segment.atMs)
  }
  const location = hashBucketUrl((await opened.directory?.findId()) ?? opened.bucket.url)
  return { kind: 'bucket', atMs, location }
}
