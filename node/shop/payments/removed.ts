/**
 * Gives up the sessions of a gateway that was removed from the shop's configuration, so that their orders can
 * expire.
 */

import { dayMs, hourMs } from '#util/durations.ts'
import { repeatingTask } from '#util/timing.ts'
import { giveUpSession } from './commands.ts'
import { isActive, type Session } from './payment.ts'
import type { PaymentContext } from './payments-table.ts'
import { sessionLifetimeMs, toSessionKey } from './reconciler.ts'

const intervalMs = 60_000
/**
 * How long the primary must have lacked a gateway before the gateway counts as removed. A shorter absence may
 * be a mistake in one node's flags.
 */
const absenceMs = hourMs
/** How long to wait for a `processing` payment. A direct debit has its outcome by then. */
const processingLifetimeMs = 14 * dayMs
const pageSize = 200

function isOverdue(session: Session, nowMs: number): boolean {
  if (!isActive(session)) return session.status === 'paid' && !session.hasListedRefunds
  return nowMs - session.createdMs > (session.status === 'open' ? sessionLifetimeMs : processingLifetimeMs)
}

/** While this node is the primary of the live shop, gives up old sessions of the gateways that it lacks. */
export function watchRemovedGateways(context: PaymentContext, isPresent: (gateway: string) => boolean): void {
  const { clusterTime, failedItems, fence, log, shop } = context
  let absent = new Map<string, { readonly sinceMs: number; after: string }>()
  const check = async (): Promise<void> => {
    const nowMs = clusterTime.nowMs()
    const open = log.mayRunJobs() && !fence.isCopy() ? shop.payments.countOpen() : []
    const ids = open.map(({ gateway }) => gateway).filter((gateway) => !isPresent(gateway))
    absent = new Map(ids.map((id) => [id, absent.get(id) ?? { sinceMs: nowMs, after: '' }]))
    for (const [gateway, progress] of absent) {
      if (nowMs - progress.sinceMs < absenceMs) continue
      const page = shop.payments.listOpen(gateway, progress.after, pageSize)
      progress.after = page[pageSize - 1]?.order ?? ''
      for (const record of page.map(({ order }) => shop.payments.get(order)))
        for (const session of record.sessions)
          if (session.gateway === gateway && isOverdue(session, nowMs))
            await failedItems.attemptAsync(`payment: ${record.order}`, () =>
              log.submit(giveUpSession, toSessionKey(record, session)),
            )
    }
  }
  repeatingTask(context, intervalMs, check, 'failed to give up the sessions of a removed gateway; retrying')
}
