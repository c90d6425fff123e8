import { closeSync, constants, openSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { translateError } from '#node/core/sqlite/connection.ts'
import { ownerOnly } from '#node/core/sqlite/open.ts'

/**
 * The file `running` of a data directory, with the fingerprint of the request that is running, or 0. It has
 * to outlast only the process, so it needs no fsync. A row of `local.db` would cost as much as the request.
 */
export class RunningNote {
  readonly #path: string | null
  #descriptor: number | null = null

  /** A null `directory` means memory, where nothing outlasts the process. */
  constructor(directory: string | null) {
    this.#path = directory === null ? null : join(directory, 'running')
  }

  /** Returns what the previous process has left. Call it once, before `write`. */
  read(): number {
    const bytes = this.#use((descriptor) => readFileSync(descriptor))
    return bytes?.length === 4 ? bytes.readUInt32BE() : 0
  }

  /** @throws `disk-full`, StorageError */
  write(fingerprint: number): void {
    const bytes = Buffer.allocUnsafe(4)
    bytes.writeUInt32BE(fingerprint)
    this.#use((descriptor) => writeSync(descriptor, bytes, 0, bytes.length, 0))
  }

  close(): void {
    if (this.#descriptor !== null) closeSync(this.#descriptor)
    this.#descriptor = null
  }

  #use<T>(work: (descriptor: number) => T): T | null {
    if (this.#path === null) return null
    try {
      this.#descriptor ??= openSync(this.#path, constants.O_RDWR | constants.O_CREAT, ownerOnly)
      return work(this.#descriptor)
    } catch (error) {
      throw translateError(this.#path, error)
    }
  }
}
