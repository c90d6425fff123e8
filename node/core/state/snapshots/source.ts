import { open, rm } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import Database from 'better-sqlite3'
import { assert } from '../../../util/errors.ts'
import type { LogIndex } from '../../../util/ids.ts'
import type { AppliedState } from '../../log/rows.ts'
import type { CatalogState } from '../../../shop/catalog/versions-table.ts'
import { translateError } from '../../sqlite/connection.ts'
import type { Connection } from '../../sqlite/connection.ts'
import { stripSnapshot } from './copy.ts'
import type { CopyKind, SnapshotMetadata, ShopContents } from './copy.ts'
import { splitIntoBlocks, compressBlocks } from './format.ts'
import { copyPublicRows } from './public-rows.ts'
import type { SnapshotThreads } from './thread.ts'

/** A consistent snapshot of `shop.db`, readable in chunks until it is closed. */
export abstract class SnapshotSource {
  readonly applied: AppliedState
  readonly catalog: CatalogState
  readonly membersVersion: LogIndex
  readonly contents: ShopContents
  readonly sizeBytes: number

  constructor(state: SnapshotMetadata, sizeBytes: number) {
    this.applied = state.applied
    this.catalog = state.catalog
    this.membersVersion = state.membersVersion
    this.contents = state.contents
    this.sizeBytes = sizeBytes
  }

  abstract read(offset: number, sizeBytesMax: number): Promise<Uint8Array>
  abstract close(): Promise<void>
}

class BytesSource extends SnapshotSource {
  readonly #bytes: Uint8Array

  constructor(state: SnapshotMetadata, bytes: Uint8Array) {
    super(state, bytes.byteLength)
    this.#bytes = bytes
  }

  async read(offset: number, sizeBytesMax: number): Promise<Uint8Array> {
    return this.#bytes.slice(offset, offset + sizeBytesMax)
  }

  async close(): Promise<void> {
    // Nothing to release.
  }
}

/** Reads a temporary file, which is deleted on `close` or, after a crash, at the next start. */
class FileSource extends SnapshotSource {
  readonly #path: string
  #file: FileHandle | null

  constructor(state: SnapshotMetadata, sizeBytes: number, path: string, file: FileHandle) {
    super(state, sizeBytes)
    this.#path = path
    this.#file = file
  }

  async read(offset: number, sizeBytesMax: number): Promise<Uint8Array> {
    assert(this.#file !== null, 'a closed snapshot is not read')
    try {
      const bytes = Buffer.alloc(Math.max(0, Math.min(sizeBytesMax, this.sizeBytes - offset)))
      const { bytesRead } = await this.#file.read(bytes, 0, bytes.length, offset)
      return bytes.subarray(0, bytesRead)
    } catch (error) {
      throw translateError(this.#path, error)
    }
  }

  async close(): Promise<void> {
    const file = this.#file
    if (file === null) return
    this.#file = null
    await file.close()
    await rm(this.#path, { force: true })
  }
}

/** Creates a snapshot of an in-memory database. */
export function memorySnapshot(connection: Connection, kind: CopyKind): SnapshotSource {
  const copy =
    kind === 'catalog'
      ? copyPublicRows(connection.database, ':memory:')
      : new Database(connection.serialize())
  try {
    const state = stripSnapshot(copy, kind)
    return new BytesSource(state, Buffer.concat([...compressBlocks(splitIntoBlocks(copy.serialize()))]))
  } finally {
    copy.close()
  }
}

/** Creates a snapshot of `shopFile` in the new file `path`. Removes its files on failure. */
export async function fileSnapshot(
  shopFile: string,
  kind: CopyKind,
  path: string,
  threads: SnapshotThreads,
): Promise<SnapshotSource> {
  const { state, sizeBytes } = await threads.make({ kind: 'make', snapshot: kind, shopFile, path })
  try {
    return new FileSource(state, sizeBytes, path, await open(path, 'r'))
  } catch (error) {
    await rm(path, { force: true })
    throw translateError(path, error)
  }
}
