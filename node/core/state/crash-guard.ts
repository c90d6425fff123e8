/**
 * Stops a request that ends the primary's process, such as by using up the memory. That can't be caught, so
 * the primary notes each request before it runs it, and its next process finds the note.
 */

import { closeSync, constants, openSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { hourMs } from '../../util/durations.ts'
import type { Environment } from '../../util/environment.ts'
import { InvariantError } from '../../util/errors.ts'
import { crashesMax } from '../cluster/messages.ts'
import type { CommandRequest } from '../log/commands.ts'
import { translateError } from '../sqlite/connection.ts'
import { ignoreDiskFull } from '../sqlite/disk-full.ts'
import { ownerOnly } from '../sqlite/open.ts'
import type { LocalDatabase } from './local.ts'

/** One crash proves nothing, because a busy primary that is killed is often in the middle of a request. */
const crashesToRefuse = 2
/** After this time a request gets another chance, because the host may have more memory by then. */
const rememberedMs = hourMs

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

type CrashGuardOptions = Pick<Environment, 'clock' | 'logger'> & { readonly local: LocalDatabase }

/** Counts the processes that each request has ended on any member, and refuses it after the second. */
export class CrashGuard {
  readonly #options: CrashGuardOptions
  /** Returns what the other members report of `listOwn`. */
  listOthers: () => readonly number[] = () => []

  constructor(options: CrashGuardOptions) {
    this.#options = options
    const { clock, local, logger } = options
    ignoreDiskFull(logger, 'a request that ends the process may go unnoticed', () => {
      const fingerprint = local.running.read()
      local.running.write(0)
      if (fingerprint === 0) return
      logger.info({ fingerprint }, 'the previous process ended while it ran a command')
      local.setCrashes([...local.crashes(), { fingerprint, atMs: clock.wallMs() }].slice(-crashesMax))
    })
  }

  /** Returns the fingerprints of the requests during which a process of this node has lately ended. */
  listOwn(): number[] {
    const { clock, local } = this.#options
    const recent = local.crashes().filter(({ atMs }) => Math.abs(clock.wallMs() - atMs) < rememberedMs)
    return recent.map(({ fingerprint }) => fingerprint)
  }

  /**
   * Runs the rules of a request.
   * @throws InvariantError instead, if that has ended two processes.
   */
  run<T>({ fingerprint }: CommandRequest, rules: () => T): T {
    const { running } = this.#options.local
    const count = [...this.listOwn(), ...this.listOthers()].filter((other) => other === fingerprint).length
    if (count >= crashesToRefuse) throw new InvariantError(`this request has ended ${count} processes`)
    running.write(fingerprint)
    try {
      return rules()
    } finally {
      running.write(0)
    }
  }
}
