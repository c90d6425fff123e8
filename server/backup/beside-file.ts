/**
 * When a backup file is restored from a directory that also holds continuous backups, this reads what
 * happened after the file was written: later erasures, and later clusters.
 */

import { dirname } from 'node:path'
import { readFencingRecords } from '#node/ops/backup/bucket/fencing.ts'
import { plainSuffix } from '#node/ops/backup/bucket/keys.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { decodeObject, erasureSchema } from '#node/ops/backup/bucket/objects.ts'
import { BucketReader, listClusters } from '#node/ops/backup/bucket/reader.ts'
import type { RestorePorts } from '#node/restore/restore.ts'
import { closing } from '#util/closing.ts'
import type { ClusterId, OrderId, UserId } from '#util/ids.ts'
import type { BackupKey } from './backup-key.ts'
import { DirectoryBucket, hasObjects } from './directory-bucket.ts'
import { encryptBucket } from './encrypted-bucket.ts'

type Findings = Pick<RestorePorts, 'erased' | 'listReplaced'> & { readonly notes: readonly string[] }

/**
 * Returns the erasures that a restore of the file repeats, and the clusters that a takeover replaces. `notes`
 * tell the operator of erasures that can't be read.
 * @throws `storage-failed`
 */
export async function readBesideFile(path: string, key: BackupKey | null): Promise<Findings> {
  if (!hasObjects(dirname(path))) return { erased: [], notes: [] }
  using directory = closing(new DirectoryBucket(dirname(path)))
  const bucket = encryptBucket(directory, key)
  const { timelines } = await listBucket(bucket)
  const erased = new Set<UserId | OrderId>()
  const notes: string[] = []
  for (const list of timelines.flatMap((timeline) => timeline.erased)) {
    // Read an unencrypted list of erasures directly from the directory. Both the backup file and the erasure
    // may date from before encryption was turned on.
    const bytes = list.key.endsWith(plainSuffix)
      ? await new BucketReader(directory).read([{ ...list, key: list.key.slice(0, -plainSuffix.length) }])
      : await new BucketReader(bucket).read([list])
    if (typeof bytes === 'string') notes[0] ??= `incomplete: erased people may come back, because ${bytes}`
    else for (const { ids } of decodeObject(bytes, erasureSchema)) for (const id of ids) erased.add(id)
  }
  const clusters = new Map<ClusterId, ReturnType<typeof listClusters>>()
  for (const [origin, related] of Map.groupBy(timelines, (timeline) => timeline.origin))
    clusters.set(origin, listClusters(related, await readFencingRecords(bucket, origin)))
  return { erased: [...erased], listReplaced: (origin) => clusters.get(origin) ?? {}, notes }
}
