import { open, type FileHandle } from 'node:fs/promises'
import Database from 'better-sqlite3'
import { translateError, type Connection } from '#node/core/sqlite/connection.ts'
import { flushWhile, removeInSteps } from '#node/core/state/large-files.ts'
import type { Layout } from '#node/core/state/layout.ts'
import { closing } from '#util/closing.ts'
import { stripSnapshot, type CopyKind, type SnapshotMetadata } from './copy.ts'
import { splitIntoBlocks, compressBlocks } from './format.ts'
import {
  removeSnapshotFiles,
  removeWorkFiles,
  toDatabasePath,
  type CreatedSnapshot,
  type MakeJob,
} from './jobs.ts'
import { copyPublicRows } from './public-rows.ts'
import type { SnapshotThreads } from './thread.ts'

/** A consistent snapshot of `shop.db`, readable in chunks until it is closed. */
export type SnapshotSource = SnapshotMetadata & {
  readonly sizeBytes: number
  read(offset: number, sizeBytesMax: number): Promise<Uint8Array>
  close(): Promise<void>
}

/** Creates a snapshot of an in-memory database. */
export function memorySnapshot(connection: Connection, layout: Layout, kind: CopyKind): SnapshotSource {
  using copy = closing(
    kind === 'catalog'
      ? copyPublicRows(connection.database, layout, ':memory:')
      : new Database(connection.serialize()),
  )
  const metadata = stripSnapshot(copy, layout, kind)
  const bytes = Buffer.concat([...compressBlocks(splitIntoBlocks(copy.serialize()))])
  return {
    ...metadata,
    sizeBytes: bytes.byteLength,
    read: async (offset, sizeBytesMax) => bytes.subarray(offset, offset + sizeBytesMax),
    close: async () => undefined,
  }
}

async function createFile(
  job: MakeJob,
  threads: SnapshotThreads,
): Promise<CreatedSnapshot & { file: FileHandle }> {
  const { path } = job
  try {
    const created = await flushWhile(toDatabasePath(path), threads.make(job))
    await removeWorkFiles(path)
    return { ...created, file: await open(path, 'r') }
  } catch (error) {
    // Delete the temporary files, unless the node has stopped. By then the directory may belong to the node's
    // next run, which uses the same file names.
    if (!threads.isClosed) await removeSnapshotFiles(path)
    throw translateError(path, error)
  }
}

/** Creates a snapshot in a temporary file, which is deleted on failure, on `close`, or at the next start. */
export async function fileSnapshot(job: MakeJob, threads: SnapshotThreads): Promise<SnapshotSource> {
  const { path } = job
  const { state, sizeBytes, file } = await createFile(job, threads)
  return {
    ...state,
    sizeBytes,
    read: async (offset, sizeBytesMax) => {
      const bytes = Buffer.alloc(Math.max(0, Math.min(sizeBytesMax, sizeBytes - offset)))
      try {
        return bytes.subarray(0, (await file.read(bytes, 0, bytes.length, offset)).bytesRead)
      } catch (error) {
        throw translateError(path, error)
      }
    },
    close: async () => {
      await file.close()
      await removeInSteps(path)
    },
  }
}
