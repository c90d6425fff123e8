/** Keeps a return and its order in step: the order's history has the request, and the entries that settle it. */

import { sumBy } from 'es-toolkit/math'
import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { Claim, HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { getLatest, listEvents } from '#node/shop/orders/ledger/events.ts'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { ReturnHint, ReturnHooks } from '#node/shop/orders/return-hooks.ts'
import { descending } from '#util/comparators.ts'
import { countRequested, countSettled, listUnsettled, type ReturnItem } from './returns.ts'
import type { Withdrawal } from './withdrawal.ts'
import type { WithdrawalRows, WithdrawalTable } from './withdrawals-table.ts'

/** Adds a step of a return to its order's history. Below feature level 5, only the return itself has it. */
export function recordInOrder(
  rows: WithdrawalRows,
  { id, order, return: request }: Withdrawal,
  kind: Extract<HistoryEntry, { claim: Claim }>['kind'],
  { atMs, index }: EntryPosition,
): void {
  if (!rows.supports({ level: 5 })) return
  const lines = listUnsettled(request!.items).map(({ line, quantity }) => ({ line, quantity }))
  const by = kind === 'return-requested' || kind === 'return-cancelled' ? 'user' : 'admin'
  const entry = { kind, at: formatInstant(atMs), by, claim: { id, lines } } as const
  rows.orders.rewrite(withEntry(rows.orders.read(order!.id), entry), index)
}

/**
 * Divides the units that an order's latest entry has credited among its `open` returns, which are given oldest
 * first. The return that staff have named comes first, then those that have asked for what staff did, and then the
 * oldest.
 */
function planSettlement(
  open: readonly Withdrawal[],
  credited: number[],
  { settles, replacements = [] }: ReturnHint,
): Claim[] {
  const isAsked = ({ exchangeFor }: ReturnItem): boolean =>
    exchangeFor ? replacements.some(({ variant }) => variant === exchangeFor) : replacements.length === 0
  const countAsked = (one: Withdrawal): number =>
    sumBy(listUnsettled(one.return!.items).filter(isAsked), ({ line, quantity }) =>
      Math.min(quantity, credited[line]!),
    )
  const rank = (one: Withdrawal): number => (one.id === settles ? Number.MAX_SAFE_INTEGER : countAsked(one))
  return open.toSorted(descending(rank)).flatMap(({ id, return: request }) => {
    const lines = listUnsettled(request!.items).flatMap(({ line, quantity: wanted }) => {
      const quantity = Math.min(credited[line]!, wanted)
      credited[line]! -= quantity
      return quantity > 0 ? { line, quantity } : []
    })
    return lines.length === 0 ? [] : { id, lines }
  })
}

/** Returns a return with the credits that its order now has for it. It is resolved while all its units are settled. */
function withCredits(one: Withdrawal, order: OrderRecord, atMs: number): Withdrawal {
  const latest = getLatest(order)
  const settled = ('settles' in latest && latest.settles?.find(({ id }) => id === one.id)?.lines) || []
  const items = one.return!.items.map((item) => {
    const kept = item.credits.filter(
      ({ entry }) => entry !== latest.index && !listEvents(order)[entry]!.isVoided,
    )
    const added = settled.flatMap(({ line, quantity }) =>
      line === item.line ? { entry: latest.index, quantity } : [],
    )
    return { ...item, credits: [...kept, ...added] }
  })
  if (JSON.stringify(items) === JSON.stringify(one.return!.items)) return one
  // A return that has ended with unsettled units loses its voided credits too, but stays ended.
  const isEnded = one.resolvedAt !== null && listUnsettled(one.return!.items).length > 0
  const resolvedAt = listUnsettled(items).length === 0 ? formatInstant(atMs) : null
  return { ...one, return: { ...one.return, items }, ...(!isEnded && { resolvedAt }) }
}

/** Returns the hooks through which orders reach their returns. */
export function createHooks(table: WithdrawalTable): ReturnHooks {
  const list = (order: OrderRecord['id']): Withdrawal[] =>
    table.listOfOrder(order).filter((one) => one.return)
  const listOpen = (order: OrderRecord['id']): Withdrawal[] =>
    list(order).filter((one) => one.resolvedAt === null)
  return {
    isOpen: (order, id) => listOpen(order).some((one) => one.id === id),
    countRequested: (order) => countRequested(order, list(order.id)),
    planSettlement(before, after, hint) {
      const open = listOpen(after.id).reverse()
      return open.length === 0 ? [] : planSettlement(open, countSettled(before, after), hint)
    },
    settle(order, atMs) {
      for (const one of list(order.id).reverse()) {
        const settled = withCredits(one, order, atMs)
        if (settled !== one) table.update(settled)
      }
    },
  }
}
