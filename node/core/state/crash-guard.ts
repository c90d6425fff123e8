/**
 * Protects the cluster from a request that crashes the primary's process, such as by exhausting its memory.
 * Such a crash can't be caught. So the primary records each request's fingerprint before running it, and
 * after a restart the leftover fingerprint identifies the request.
 */

import { crashesMax } from '#node/core/cluster/messages.ts'
import type { CommandRequest } from '#node/core/log/commands.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import { hourMs } from '#util/durations.ts'
import type { Environment } from '#util/environment.ts'
import { InvariantError } from '#util/errors.ts'
import type { LocalDatabase } from './local.ts'

/**
 * A request is refused after this many crashes. One crash proves nothing, because a busy primary that is
 * killed for another reason is often in the middle of a request.
 */
const crashesToRefuse = 2
/**
 * How long a crash counts against a request. Afterwards the request may run again, because the host may have
 * more memory by then.
 */
const rememberedMs = hourMs

type CrashGuardOptions = Pick<Environment, 'clock' | 'logger'> & {
  local: LocalDatabase
  /** Returns the fingerprints that the other members report from their own `CrashGuard.listOwn`. */
  listPeerCrashes: () => readonly number[]
}

/**
 * Counts the crashes that each request has caused on any member, and refuses the request after the second.
 */
export class CrashGuard {
  readonly #options: CrashGuardOptions

  constructor(options: CrashGuardOptions) {
    this.#options = options
    const { clock, local, logger } = options
    ignoreDiskFull(logger, 'a request that crashes the process may go unnoticed', () => {
      const fingerprint = local.running.read()
      local.running.write(0)
      if (fingerprint === 0) return
      logger.info({ fingerprint }, 'the previous process ended while it ran a command')
      local.setCrashes([...local.crashes(), { fingerprint, atMs: clock.wallMs() }].slice(-crashesMax))
    })
  }

  /** Returns the fingerprints of the requests that were running when this node crashed in the last hour. */
  listOwn(): number[] {
    const { clock, local } = this.#options
    const recent = local.crashes().filter(({ atMs }) => Math.abs(clock.wallMs() - atMs) < rememberedMs)
    return recent.map((crash) => crash.fingerprint)
  }

  /**
   * Runs `rules`, the request's command, and records meanwhile which request is running.
   * @throws InvariantError without running it, if the request has already crashed two processes.
   */
  run<T>({ fingerprint }: CommandRequest, rules: () => T): T {
    const { local, listPeerCrashes } = this.#options
    const count = [...this.listOwn(), ...listPeerCrashes()].filter((other) => other === fingerprint).length
    if (count >= crashesToRefuse)
      throw new InvariantError(`this request has already crashed ${count} processes`)
    local.running.write(fingerprint)
    try {
      return rules()
    } finally {
      local.running.write(0)
    }
  }
}
