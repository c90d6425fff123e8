import { clockToleranceMs } from '#node/core/log/calendar.ts'
import { formatDuration } from '#util/durations.ts'
import { withValues } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'

/** How far this node's wall clock is ahead of other clocks. Negative if it is behind. */
export type ClockLeads = {
  /** One for each live member. */
  readonly peersMs: readonly number[]
  /** One for each outside service that has responded lately, such as a payment provider. */
  readonly servicesMs: readonly number[]
}

/** A skew must last this long, because the heartbeats that a paused process reads first are old. */
const confirmAfterMs = 10_000

/** Decides whether one node's wall clock is wrong. It reads no clock. */
export class ClockSkew {
  readonly #node: string
  #wrongSinceMs: number | null = null

  constructor(node: string) {
    this.#node = node
  }

  /**
   * Returns a trouble if every service contradicts the clock, or if it agrees with no majority of the
   * members. Of two members that disagree, both are named. `nowMs` is monotonic time.
   */
  check({ peersMs, servicesMs }: ClockLeads, nowMs: number): Trouble[] {
    const toleranceMs = this.#wrongSinceMs === null ? clockToleranceMs : clockToleranceMs / 2
    const isOff = (leadMs: number): boolean => Math.abs(leadMs) > toleranceMs
    const isByServices = servicesMs.length > 0 && servicesMs.every(isOff)
    const leadsMs = isByServices ? servicesMs : peersMs.filter(isOff)
    const isWrong = isByServices || 2 * leadsMs.length > peersMs.length
    this.#wrongSinceMs = isWrong ? (this.#wrongSinceMs ?? nowMs) : null
    if (this.#wrongSinceMs === null || nowMs - this.#wrongSinceMs < confirmAfterMs) return []
    const values = { node: this.#node, skew: formatDuration(Math.min(...leadsMs.map(Math.abs))) }
    const sentence = isByServices
      ? withValues('The clock of {node} differs by {skew} from the services that it calls.', values)
      : withValues('The clock of {node} differs by {skew} from the other hosts.', values)
    const remedy = 'Check the time on all hosts, and turn on NTP.'
    return [{ kind: 'clock-skew', nodes: [this.#node], sentence, remedy }]
  }
}
