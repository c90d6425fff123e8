import { weighMember } from '#node/core/cluster/commands.ts'
import type { FailureDetector } from '#node/core/cluster/failure-detector.ts'
import type { Members } from '#node/core/cluster/members.ts'
import type { LogClient } from '#node/core/log/client.ts'
import type { Environment } from '#util/environment.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { OverloadDetector, type WeightChange } from './overload.ts'

/**
 * How often the primary samples the members' CPU load. Matches the interval of the heartbeats, which carry
 * it.
 */
const sampleIntervalMs = 1_000

type WeightControllerOptions = Environment & {
  failureDetector: FailureDetector
  log: LogClient
  members: Members
}

/** Runs on the primary: watches the load that members report and proposes changes to their weights. */
export class WeightController {
  readonly #options: WeightControllerOptions
  readonly #detector = new OverloadDetector()
  #sampledAtMs = Number.NEGATIVE_INFINITY
  #isChanging = false

  constructor(options: WeightControllerOptions) {
    this.#options = options
  }

  /** Discards all samples. Called while this node is not the primary. */
  reset(): void {
    this.#detector.reset()
  }

  /** Samples the load if a sample is due. Called on the primary, more often than the sample interval. */
  tick(): void {
    const { clock, members, failureDetector } = this.#options
    const nowMs = clock.monotonicMs()
    if (this.#isChanging || nowMs - this.#sampledAtMs < sampleIntervalMs) return
    this.#sampledAtMs = nowMs
    const watched = members.list().map(({ id, weight = 1 }) => ({
      id,
      alive: failureDetector.alive(id),
      loadPercent: failureDetector.get(id)?.loadPercent ?? 0,
      weight,
    }))
    const change = this.#detector.sample(watched, nowMs)
    if (change !== null) this.#change(change)
  }

  #change({ id, weight }: WeightChange): void {
    const { log, logger, members } = this.#options
    const data = { member: members.get(id)?.node ?? id, weight }
    this.#isChanging = true
    log
      .submit(weighMember, { id, weight })
      .then(
        () => logger.info(data, 'changed a member’s weight because of its load'),
        (error: unknown) => {
          rethrowUnexpected(error)
          logger.info({ ...data, reason: error.message }, 'could not change a member’s weight')
        },
      )
      .finally(() => {
        this.#isChanging = false
        // Discard the load samples, because they were taken before the member's weight changed.
        this.#detector.reset()
      })
  }
}
