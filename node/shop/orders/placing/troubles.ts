import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { minuteMs } from '#util/durations.ts'
import { withValues } from '#util/message.ts'

/** Reports an order that stays pending for a minute although there is a primary. */
export function watchOutbox({ clock, log, nodeConfig: { node }, stores, troubles }: OrderContext): void {
  let oldest: { readonly atMs: number | null; readonly sinceMs: number } = { atMs: null, sinceMs: 0 }
  troubles.addLocal(() => {
    // Report nothing while there is no primary. The cluster already reports the missing primary, which
    // explains why orders wait.
    const atMs = log.primary() === null ? null : stores.local.outbox.summary().oldestAtMs
    if (atMs !== oldest.atMs) oldest = { atMs, sinceMs: clock.monotonicMs() }
    if (atMs === null || clock.monotonicMs() - oldest.sinceMs < minuteMs) return []
    const sentence = withValues('Orders stay pending at {node}, although there is a primary.', { node })
    const remedy = 'Check its link to the primary, and read the logs of both. No order is lost.'
    return [{ kind: 'orders-pending', nodes: [node], sentence, remedy }]
  })
}
