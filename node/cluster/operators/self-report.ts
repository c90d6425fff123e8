/** A node reports on itself in each presence message, so that the others can tell operators why something happened. */
import type { Environment } from '../../kit/environment.ts'
import type { Consensus } from '../../log/driver.ts'
import type { Draining } from '../draining.ts'
import type { Presence } from '../presence.ts'
import type { SelfReport } from './event.ts'

type ReporterOptions = Environment & {
  readonly consensus: Pick<Consensus, 'handedOver' | 'stoodStill'>
  readonly draining: Pick<Draining, 'ownTrouble'>
  readonly presence: Pick<Presence, 'announce' | 'says'>
}

export class SelfReporter {
  readonly #options: ReporterOptions
  #standstills = 0
  #lastStandstillMs = 0
  #handedOverTerm = 0
  #isDamaged = (): boolean => false

  constructor(options: ReporterOptions) {
    this.#options = options
    const { consensus, presence } = options
    consensus.stoodStill.on((lastedMs) => {
      this.#standstills += 1
      this.#lastStandstillMs = Math.round(lastedMs)
      presence.announce()
    })
    consensus.handedOver.on((term) => {
      this.#handedOverTerm = term
      presence.announce()
    })
    presence.says(() => ({ report: this.#report() }))
  }

  /** Reports the trouble `damaged` while `isDamaged` returns true. The node stays in service, because no other can replace it. */
  watchDamage(isDamaged: () => boolean): void {
    this.#isDamaged = isDamaged
  }

  #report(): SelfReport {
    return {
      trouble: this.#options.draining.ownTrouble() ?? (this.#isDamaged() ? 'damaged' : null),
      standstills: this.#standstills,
      lastStandstillMs: this.#lastStandstillMs,
      repairs: this.#options.counters.value('catalog_repairs_total'),
      failedBackups: this.#options.counters.value('backups_failed_total'),
      handedOverTerm: this.#handedOverTerm,
    }
  }
}
