import { clockToleranceMs } from '#node/core/log/calendar.ts'
import { formatDuration } from '#util/durations.ts'
import { withValues } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'

/** How far this node's wall clock is ahead of other clocks. Negative if it is behind. */
export type ClockLeads = {
  /** The lead over each live member's clock. */
  readonly peersMs: readonly number[]
  /**
   * The lead over the clock of each outside service that has responded recently, such as a payment provider.
   */
  readonly servicesMs: readonly number[]
}

/**
 * How long a clock skew must last before it is reported. After a process pause, the first heartbeats that it
 * reads are old, and look like a skew.
 */
const confirmAfterMs = 10_000

/** Decides whether one node's wall clock is wrong. The caller passes in all times. */
export function createClockSkew(node: string) {
  let wrongSinceMs: number | null = null

  return {
    /**
     * Returns a trouble if the clock differs from those of all outside services, or from those of more than
     * half of the other members. In a cluster of two that disagree, both nodes report one. `nowMs` is
     * monotonic time.
     */
    check({ peersMs, servicesMs }: ClockLeads, nowMs: number): Trouble[] {
      const toleranceMs = wrongSinceMs === null ? clockToleranceMs : clockToleranceMs / 2
      const isOff = (leadMs: number): boolean => Math.abs(leadMs) > toleranceMs
      const isByServices = servicesMs.length > 0 && servicesMs.every(isOff)
      const leadsMs = isByServices ? servicesMs : peersMs.filter(isOff)
      const isWrong = isByServices || 2 * leadsMs.length > peersMs.length
      wrongSinceMs = isWrong ? (wrongSinceMs ?? nowMs) : null
      if (wrongSinceMs === null || nowMs - wrongSinceMs < confirmAfterMs) return []
      const values = { node, skew: formatDuration(Math.min(...leadsMs.map(Math.abs))) }
      const sentence = isByServices
        ? withValues('The clock of {node} differs by {skew} from the services that it calls.', values)
        : withValues('The clock of {node} differs by {skew} from the other hosts.', values)
      const remedy = 'Check the time on all hosts, and turn on NTP.'
      return [{ kind: 'clock-skew', nodes: [node], sentence, remedy }]
    },
  }
}
