import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { ownerOnly } from '#node/core/sqlite/open.ts'
import { ownerOnlyDirectory } from '#node/core/state/storage.ts'
import type { BackupDirectory, Bucket, ListedObject, ListOptions } from '#node/ops/backup/bucket/port.ts'
import { batches } from '#util/batches.ts'
import { hourMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'
import { FileProcess } from './file-process.ts'

/**
 * The name of a subfolder that marks a directory as a backup directory. It holds the directory's id and the
 * files being written. If it disappears, the directory is probably an unmounted mount point. Syncthing uses
 * `.stfolder` in the same way.
 */
const markerName = '.souk-backups'
const defaultTimeoutMs = 30_000
const pageBounds = { countMax: 200, sizeBytesMax: Infinity }

type DirectoryOptions = {
  /**
   * A file on the node's own disk, which records that the backup directory has had its marker folder
   * (`markerName`).
   */
  readonly stateFile?: string
  /** The longest wait for one file operation. */
  readonly timeoutMs?: number
}

/** Returns whether a shop has used a directory as its bucket. It blocks, so only commands may call it. */
export function hasObjects(path: string): boolean {
  return existsSync(join(path, 'shops'))
}

/**
 * A directory that serves as a bucket, with one file per object. All file operations run in a child process.
 * If a network mount hangs, the methods fail after a timeout, and the rest of the node is unaffected.
 */
export class DirectoryBucket implements Bucket, BackupDirectory {
  readonly url: string
  readonly #marker: string
  readonly #stateFile: string | undefined
  readonly #files: FileProcess
  #wasMarked = false

  constructor(path: string, { stateFile, timeoutMs = defaultTimeoutMs }: DirectoryOptions = {}) {
    this.url = resolve(path)
    this.#marker = join(this.url, markerName)
    this.#stateFile = stateFile
    this.#files = new FileProcess(timeoutMs)
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    await this.identify()
    const path = join(this.url, key)
    const partial = join(this.#marker, `${randomUUID()}.part`)
    try {
      await this.#files.run('writeFile', partial, bytes, { mode: ownerOnly, flush: true })
      await this.#createFolder(dirname(path))
      await this.#files.run('rename', partial, path)
      await this.#files.run('fsync', dirname(path))
    } catch (error) {
      // Delete the partial file. If that fails too, `identify` deletes it later.
      this.#files.run('rm', partial, { force: true }).catch(() => undefined)
      throw error
    }
  }

  async get(key: string): Promise<Uint8Array | null> {
    const bytes = await this.#files.run('read', join(this.url, key))
    if (bytes === null) await this.#assertMounted()
    return bytes
  }

  async *list(prefix: string, options: ListOptions = {}): AsyncGenerator<ListedObject> {
    yield* this.#walk(prefix, options)
    await this.#assertMounted()
  }

  async delete(key: string): Promise<void> {
    await this.#files.run('rm', join(this.url, key), { force: true })
  }

  /** Returns the directory's id, or null if no node has used it. Writes nothing. */
  async findId(): Promise<string | null> {
    const names = [...(await this.#listNames(this.#marker))]
    // Take the first id in sort order, because nodes that start at the same time may each have created one.
    return names.filter((name) => name.startsWith('id-')).toSorted()[0] ?? null
  }

  async identify(): Promise<string> {
    const id = (await this.findId()) ?? (await this.#createId())
    if (this.#stateFile !== undefined && !(await this.#hasHadMarker()))
      // Record on the node's own disk that the directory has a marker. Ignore a failure, because a full data
      // disk must not stop the backup, and the next call tries again.
      await writeFile(this.#stateFile, this.url, { mode: ownerOnly, flush: true }).catch(() => undefined)
    // Delete partial files that a crash left more than an hour ago. They may hold personal data, which a
    // later erasure would miss.
    const names = [...(await this.#listNames(this.#marker))].filter((name) => name.endsWith('.part'))
    for (const { name, modifiedAtMs } of await this.#files.run('statAll', this.#marker, names))
      if (Math.abs(Date.now() - modifiedAtMs) > hourMs) await this.delete(join(markerName, name))
    return id
  }

  /** Ends the child process. It also ends with this process. */
  close(): void {
    this.#files.close()
  }

  async #createId(): Promise<string> {
    await this.#assertMounted()
    await this.#createFolder(this.#marker)
    const id = (await this.findId()) ?? `id-${randomUUID()}`
    await this.#files.run('writeFile', join(this.#marker, id), '', { mode: ownerOnly, flush: true })
    return (await this.findId()) ?? id
  }

  async #hasHadMarker(): Promise<boolean> {
    if (this.#stateFile === undefined) return false
    return (this.#wasMarked ||= (await readFile(this.#stateFile, 'utf8').catch(() => '')) === this.url)
  }

  /**
   * Throws if the directory once had its marker and is now empty, which means that it isn't mounted. Treating
   * it as an empty bucket would write the backups to the wrong disk.
   */
  async #assertMounted(): Promise<void> {
    if (!(await this.#hasHadMarker())) return
    if ((await this.#files.run('statAll', this.url, [markerName, 'shops'])).length > 0) return
    throw new SoukError(
      'storage-failed',
      `${this.url} is not mounted, or was replaced; mount it, or create the folder ${markerName} in it to ` +
        'start a new backup there',
    )
  }

  /** Creates a folder and its parents so that they survive a power cut. */
  async #createFolder(path: string): Promise<void> {
    const first = await this.#files.run('mkdir', path, { recursive: true, mode: ownerOnlyDirectory })
    if (first === undefined) return
    for (let folder = path; folder.startsWith(first); folder = dirname(folder))
      await this.#files.run('fsync', dirname(folder))
  }

  async #listNames(path: string): Promise<IteratorObject<string>> {
    return (await this.#files.run('joinNames', path)).matchAll(/[^/]+/g).map(([name]) => name)
  }

  async *#walk(prefix: string, { after = '', isShallow }: ListOptions): AsyncGenerator<ListedObject> {
    const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1)
    const path = join(this.url, folder)
    const isWanted = (name: string): boolean => (folder + name).startsWith(prefix) && folder + name > after
    for (const names of batches((await this.#listNames(path)).filter(isWanted), pageBounds, () => 0))
      for (const { name, sizeBytes, isFolder } of await this.#files.run('statAll', path, names)) {
        if (!isFolder) yield { key: folder + name, sizeBytes }
        else if (isShallow) yield { key: `${folder}${name}/`, sizeBytes }
        else if (name !== markerName) yield* this.#walk(`${folder}${name}/`, {})
      }
  }
}
