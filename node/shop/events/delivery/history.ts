import { askPeers } from '#node/core/ask-peers.ts'
import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { Rpc } from '#node/core/network/messages.ts'
import { descending } from '#util/comparators.ts'
import { toExcerpt } from '#util/unicode.ts'
import { recentDeliveriesMax, type Delivery } from './delivery.ts'

/** Characters of a response retained for diagnosis. */
const responseLengthMax = 300

/** Retains each reader's recent delivery attempts in memory. */
export class DeliveryHistory<Attempt extends Delivery> {
  readonly #attempts = new Map<string, readonly Attempt[]>()

  /** Returns a reader's attempts, newest first. */
  list(name: string): readonly Attempt[] {
    return this.#attempts.get(name) ?? []
  }

  add(name: string, attempt: Attempt): void {
    this.#attempts.set(name, [attempt, ...this.list(name)].slice(0, recentDeliveriesMax))
  }

  /** Forgets the attempts of every reader that is not in `names`. */
  retainOnly(names: ReadonlySet<string>): void {
    for (const name of this.#attempts.keys()) if (!names.has(name)) this.#attempts.delete(name)
  }
}

/** Returns the `at` and `durationMs` of an attempt that ends now. `startedAtMs` is monotonic time. */
export function timeAttempt(
  { clock, clusterTime }: Pick<Core, 'clock' | 'clusterTime'>,
  startedAtMs: number,
): Pick<Delivery, 'at' | 'durationMs'> {
  const durationMs = Math.round(clock.monotonicMs() - startedAtMs)
  return { at: formatInstant(clusterTime.calendarMs()), durationMs }
}

/** Truncates a response to one line of well-formed text without control characters. */
export function sanitizeResponse(text: string): string {
  return toExcerpt(text, responseLengthMax).trim()
}

/**
 * Requests a delivery report from every live peer, and returns those that arrive. All peers are asked because
 * the primary has the current queue state, while former primaries still have their past attempts in memory.
 */
export async function collectReports<Request, Report>(
  core: Pick<Core, 'failureDetector' | 'rpc'>,
  reportRpc: Rpc<Request, Report>,
  request: NoInfer<Request>,
): Promise<Report[]> {
  const reports = await askPeers(core, reportRpc, request)
  return reports.filter((report) => report !== null)
}

/** Merges the deliveries of several reports, newest first. */
export function mergeDeliveries<Attempt extends Delivery>(
  reports: readonly { readonly deliveries: readonly Attempt[] }[],
): Attempt[] {
  return reports.flatMap(({ deliveries }) => deliveries).toSorted(descending(({ at }) => at))
}
