import type { Environment } from '../../../util/environment.ts'
import type { RaftDriver } from '../../log/driver.ts'
import type { DrainTracker } from '../draining.ts'
import type { FailureDetector } from '../failure-detector.ts'
import type { SelfReport } from './event.ts'

type ReporterOptions = Environment & {
  readonly raftDriver: Pick<RaftDriver, 'handedOver' | 'stoodStill'>
  readonly draining: Pick<DrainTracker, 'ownTrouble'>
  readonly failureDetector: Pick<FailureDetector, 'announce' | 'report'>
}

/** Adds this node's self-report to its heartbeat, so that other members can explain events to operators. */
export class SelfReporter {
  readonly #options: ReporterOptions
  #stalls = 0
  #lastStallMs = 0
  #handedOverTerm = 0
  #isDamaged = (): boolean => false

  constructor(options: ReporterOptions) {
    this.#options = options
    const { raftDriver, failureDetector } = options
    raftDriver.stoodStill.on((lastedMs) => {
      this.#stalls += 1
      this.#lastStallMs = Math.round(lastedMs)
      failureDetector.announce()
    })
    raftDriver.handedOver.on((term) => {
      this.#handedOverTerm = term
      failureDetector.announce()
    })
    failureDetector.report(() => ({ report: this.#report() }))
  }

  /** Reports `damaged` while `isDamaged` returns true. The node stays in service, because no other node can replace it. */
  watchDamage(isDamaged: () => boolean): void {
    this.#isDamaged = isDamaged
  }

  #report(): SelfReport {
    return {
      trouble: this.#options.draining.ownTrouble() ?? (this.#isDamaged() ? 'damaged' : null),
      standstills: this.#stalls,
      lastStandstillMs: this.#lastStallMs,
      repairs: this.#options.counters.value('catalog_repairs_total'),
      failedBackups: this.#options.counters.value('backups_failed_total'),
      handedOverTerm: this.#handedOverTerm,
    }
  }
}
