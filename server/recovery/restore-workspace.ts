import {
  appendFileSync,
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ownerOnly, syncDirectory } from '#node/core/sqlite/open.ts'
import { claimForRestore } from '#node/core/state/restore.ts'
import { createFileReader } from '#node/core/state/snapshots/jobs.ts'
import { makeDirectory, type DirectoryStorage } from '#node/core/state/storage.ts'
import type { ReplayPorts } from '#node/restore/bucket-replay.ts'
import { application } from '#server/modules.ts'

const lockName = 'lock.db'
const stopSignals = ['SIGINT', 'SIGTERM'] as const

function remove(path: string): void {
  rmSync(path, { recursive: true, force: true })
}

/**
 * The temporary files of a restore. They are in the target data directory, which has space for a shop.
 * Without a target, they are in the system's temporary directory. If the workspace is disposed before
 * `commit`, the data directory is left as it was.
 */
export class RestoreWorkspace implements Disposable {
  /** Where to create the node. */
  readonly directory: string
  readonly headDirectory: string
  readonly #root: string
  readonly #target: DirectoryStorage | null
  readonly #cleanup = new DisposableStack()
  #files = 0
  #isTouched = false

  /** @throws StorageError if `target` holds a node, or can't be used. */
  constructor(target: string | null) {
    const isNew = target !== null && !existsSync(target)
    const storage = target === null ? null : claimForRestore(application, target)
    this.#target = storage
    this.#root =
      target === null ? mkdtempSync(join(tmpdir(), 'souk-restore-')) : join(target, 'restoring-files')
    this.directory = join(this.#root, 'node')
    this.headDirectory = join(this.#root, 'head')
    if (target !== null) remove(this.#root)
    makeDirectory(this.#root)
    this.#cleanup.defer(() => {
      remove(this.#root)
      if (!this.#isTouched) storage?.unmark('restoring')
      storage?.release()
      if (target !== null && !this.#isTouched) remove(isNew ? target : join(target, lockName))
    })
    // Clean up on SIGINT and SIGTERM too, because the temporary files hold personal data.
    const interrupt = (signal: NodeJS.Signals): void => {
      this.#cleanup.dispose()
      process.kill(process.pid, signal)
    }
    for (const signal of stopSignals) {
      process.on(signal, interrupt)
      this.#cleanup.defer(() => void process.off(signal, interrupt))
    }
  }

  readonly createFile: ReplayPorts['createFile'] = () => {
    const path = join(this.#root, `${(this.#files += 1)}.backup`)
    return {
      append: (bytes) => appendFileSync(path, bytes, { mode: ownerOnly }),
      open: () => createFileReader(this.#cleanup.adopt(openSync(path, 'r'), closeSync)),
    }
  }

  /**
   * Moves the restored node's files, which must be closed, into the data directory. No node can start there
   * until the move is complete.
   */
  commit(): void {
    const target = this.#target!
    this.#isTouched = true
    for (const entry of readdirSync(this.directory, { withFileTypes: true })) {
      if (entry.name === lockName) continue
      const from = join(this.directory, entry.name)
      const to = join(target.directory, entry.name)
      if (!entry.isDirectory()) {
        renameSync(from, to)
        continue
      }
      makeDirectory(to)
      for (const name of readdirSync(from)) renameSync(join(from, name), join(to, name))
      syncDirectory(to)
    }
    remove(this.#root)
    syncDirectory(target.directory)
    target.unmark('restoring')
  }

  [Symbol.dispose](): void {
    this.#cleanup.dispose()
  }
}
