import type { OrderId } from '#util/ids.ts'

/**
 * The most orders proposed at once: enough to fill the log's batches, few enough to share one network stream.
 */
export const sendsInFlightMax = 256

/** The scheduling state of an order in the outbox. */
export type OutboxEntry = {
  readonly order: OrderId
  /**
   * - `open`: waiting to be proposed or retried
   * - `proposing`: being proposed
   * - `committed`: committed; the cart is still to be updated and the row deleted
   * - `completing`: the cart is being updated
   */
  stage: 'open' | 'proposing' | 'committed' | 'completing'
  /** Monotonic time of the next attempt. */
  dueAtMs: number
  /** True while a shopper's request waits for the result. */
  urgent: boolean
}

type OutboxPlan = {
  readonly send: readonly OrderId[]
  readonly complete: readonly OrderId[]
  /** When to call `planOutbox` again at the latest, or null if no order is waiting for a retry. */
  readonly wakeAtMs: number | null
}

/** Chooses the orders to propose and to finish now. Urgent orders go first, then the oldest. */
export function planOutbox(entries: Iterable<OutboxEntry>, nowMs: number): OutboxPlan {
  const ready: OutboxEntry[] = []
  const complete: OrderId[] = []
  let inFlight = 0
  let wakeAtMs: number | null = null
  for (const entry of entries) {
    if (entry.stage === 'completing') continue
    if (entry.stage === 'proposing') inFlight += 1
    else if (entry.dueAtMs > nowMs) wakeAtMs = Math.min(wakeAtMs ?? entry.dueAtMs, entry.dueAtMs)
    else if (entry.stage === 'open') ready.push(entry)
    else complete.push(entry.order)
  }
  const first = [...ready.filter(({ urgent }) => urgent), ...ready.filter(({ urgent }) => !urgent)]
  const freeSlots = Math.max(0, sendsInFlightMax - inFlight)
  return { send: first.slice(0, freeSlots).map((entry) => entry.order), complete, wakeAtMs }
}
