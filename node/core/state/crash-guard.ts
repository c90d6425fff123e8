/**
 * Stops a request that ends the primary's process, such as by using up the memory. That can't be caught, so
 * the primary notes each request before it runs it, and its next process finds the note.
 */

import { crashesMax } from '#node/core/cluster/messages.ts'
import type { CommandRequest } from '#node/core/log/commands.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import { hourMs } from '#util/durations.ts'
import type { Environment } from '#util/environment.ts'
import { InvariantError } from '#util/errors.ts'
import type { LocalDatabase } from './local.ts'

/** One crash proves nothing, because a busy primary that is killed is often in the middle of a request. */
const crashesToRefuse = 2
/** After this time a request gets another chance, because the host may have more memory by then. */
const rememberedMs = hourMs

type CrashGuardOptions = Pick<Environment, 'clock' | 'logger'> & {
  local: LocalDatabase
  /** Returns what the other members report of their `listOwn`. */
  listPeerCrashes: () => readonly number[]
}

/** Counts the processes that each request has ended on any member, and refuses it after the second. */
export class CrashGuard {
  readonly #options: CrashGuardOptions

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
    const { local, listPeerCrashes } = this.#options
    const count = [...this.listOwn(), ...listPeerCrashes()].filter((other) => other === fingerprint).length
    if (count >= crashesToRefuse) throw new InvariantError(`this request has ended ${count} processes`)
    local.running.write(fingerprint)
    try {
      return rules()
    } finally {
      local.running.write(0)
    }
  }
}
