import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { parseInstant, failed, formatInstant, succeeded } from '#node/core/log/outcome.ts'
import { updateHold } from '#node/shop/orders/changes/marks.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { isPaidOrShipped } from '#node/shop/orders/ledger/lifecycle.ts'
import { findShippedAt, listShipments } from '#node/shop/orders/shipments/shipments.ts'
import { named } from '#util/audit.ts'
import { dayMs, hourMs } from '#util/durations.ts'
import { orderIdSchema, text, userIdSchema } from '#util/id-schemas.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { recordInOrder } from './order-link.ts'
import { countUnrequested, findPeriodEndMs, listUnsettled } from './returns.ts'
import { linkedMax, statementSchema, withdrawalIdSchema, type Withdrawal } from './withdrawal.ts'
import type { WithdrawalRows } from './withdrawals-table.ts'

/**
 * The maximum number of receipts (confirmation emails) of each kind that one email address gets in 24
 * hours.
 */
const dailyReceiptsMax = { full: 5, short: 2 } as const
/**
 * The maximum number of short receipts per hour, across all addresses. A short receipt goes to an address
 * that matches no paid or shipped order.
 */
const hourlyShortReceiptsMax = 20

/**
 * The withdrawal period in days. The command's body carries it, because the state machine does not read the
 * merchant's legal settings.
 */
export const periodDaysSchema = z.int().min(0).max(365)

type Link = Pick<Withdrawal, 'order' | 'isLate'>

/**
 * Returns the fields that link a withdrawal to an order, including whether the withdrawal is late. The
 * withdrawal period is that of the last shipment.
 */
function linkOrder(rows: WithdrawalRows, id: OrderId | null, receivedAtMs: number, periodDays: number): Link {
  const order = id === null ? null : rows.orders.get(id)
  if (order === null || order.number === null || rows.withdrawals.listOfOrder(order.id).length >= linkedMax)
    return { order: null, isLate: false }
  const at = findShippedAt(order)
  const isLate =
    at !== null && receivedAtMs > findPeriodEndMs(order, listShipments(order).at(-1) ?? { at }, periodDays)
  return { order: { id: order.id, number: order.number }, isLate }
}

/**
 * Returns `kind` if another receipt of that kind may be emailed, or `none` if a limit is reached. Full and
 * short receipts are counted separately, so a flood of anonymous statements can't suppress a real customer's
 * receipt.
 */
export function limitReceipt(
  { withdrawals }: WithdrawalRows,
  kind: 'full' | 'short',
  emailKey: string,
  atMs: number,
): Withdrawal['receipt'] {
  const isBelow = (key: string | null, periodMs: number, max: number): boolean =>
    withdrawals.countReceipts(kind, key, atMs - periodMs) < max
  if (!isBelow(emailKey, dayMs, dailyReceiptsMax[kind])) return 'none'
  return kind === 'full' || isBelow(null, hourMs, hourlyShortReceiptsMax) ? kind : 'none'
}

/**
 * Puts an order and its exchanges on hold while the order has an open withdrawal, and ends the hold
 * otherwise. Marks the order if each of those withdrawals names items, because it is then still to be paid.
 * A return holds nothing, because it names only units that have shipped.
 */
function holdWithdrawn(rows: WithdrawalRows, id: OrderId | undefined, index: LogIndex): void {
  if (id === undefined) return
  const listOpen = (order: OrderId) =>
    rows.withdrawals.listOfOrder(order).filter((one) => one.resolvedAt === null && !one.return)
  updateHold(rows, id, 'withdrawn', (order) => listOpen(order).length > 0, index)
  const open = listOpen(id)
  const isPartial = open.length > 0 && open.every(({ statement }) => statement?.items !== undefined)
  const { isWithdrawalPartial = false, ...order } = rows.orders.get(id)!
  if (isPartial !== isWithdrawalPartial)
    rows.orders.rewrite(isPartial ? { ...order, isWithdrawalPartial: true } : order, null)
}

/**
 * Records a withdrawal, and returns the time at which it was received. Repeating the command with the same id
 * returns the original time. The command never fails.
 */
export const receiveWithdrawal = command('withdrawal.receive', {
  level: 1,
  /**
   * The proposing node computes `emailKey` and finds the matching `order`. Comparing email addresses depends
   * on the runtime's Unicode version, so the state machine must not do it.
   */
  body: z.object({
    id: withdrawalIdSchema,
    statement: statementSchema,
    emailKey: text().max(1_000),
    order: orderIdSchema.nullable(),
    account: userIdSchema.nullable(),
    periodDays: periodDaysSchema,
  }),
  result: z.object({ receivedAt: text() }),
  apply(rows: WithdrawalRows, { id, statement, emailKey, order, account, periodDays }, { atMs, index }) {
    const { withdrawals, accounts, orders } = rows
    const earlier = withdrawals.get(id)
    if (earlier !== null) return succeeded({ receivedAt: earlier.receivedAt })
    const receivedAtMs = Math.floor(atMs)
    const link = linkOrder(rows, order, receivedAtMs, periodDays)
    const isOfAccount =
      link.order === null &&
      account !== null &&
      accounts.get(account) !== null &&
      withdrawals.countOfAccount(account) < linkedMax
    const isVerified = link.order !== null && isPaidOrShipped(orders.read(link.order.id))
    const receipt = limitReceipt(rows, isVerified ? 'full' : 'short', emailKey, receivedAtMs)
    const receivedAt = formatInstant(receivedAtMs)
    const withdrawal = { id, receivedAt, statement, ...link, receipt, resolvedAt: null }
    withdrawals.insert(withdrawal, emailKey, isOfAccount ? account : null)
    holdWithdrawn(rows, link.order?.id, index)
    return succeeded({ receivedAt })
  },
})

/**
 * Returns a resolved return as it was before it ended. Returns null if it can't be reopened: all its
 * units are settled, or the others have since been credited or requested in another return.
 */
function reopenReturn({ withdrawals, orders }: WithdrawalRows, resolved: Withdrawal): Withdrawal | null {
  const { statement, order } = resolved
  const { items } = resolved.return!
  const free = countUnrequested(orders.read(order!.id), withdrawals.listOfOrder(order!.id))
  const left = listUnsettled(items)
  if (left.length === 0 || left.some(({ line, quantity }) => quantity > free[line]!)) return null
  return { ...resolved, statement: statement && { ...statement, reply: undefined }, return: { items } }
}

/** The revision of an order from which its returns can't be reopened. That stops a client that is stuck in a loop. */
const reopenedRevisionMax = 400

/** Resolves or reopens a withdrawal, or assigns its order. Absent fields stay as they are. */
export const updateWithdrawal = command('withdrawal.update', {
  level: 1,
  body: z.object({
    id: withdrawalIdSchema,
    isResolved: z.boolean().optional(),
    order: orderIdSchema.nullable().optional(),
    periodDays: periodDaysSchema,
  }),
  apply(rows: WithdrawalRows, { id, isResolved, order, periodDays }, position) {
    const { atMs, index } = position
    const before = rows.withdrawals.get(id)
    if (before === null) return failed('not-found', 'there is no such withdrawal')
    const isReturn = before.return !== undefined
    const isToggled = isResolved !== undefined && isResolved !== (before.resolvedAt !== null)
    let after = isReturn && isToggled && !isResolved ? reopenReturn(rows, before) : before
    if (after === null)
      return failed('conflict', 'the units of this return are settled, or in another return')
    if (
      isReturn &&
      isToggled &&
      !isResolved &&
      getRevision(rows.orders.read(before.order!.id)) >= reopenedRevisionMax
    )
      return failed(
        'conflict',
        withValues('an order has at most {count} changes', { count: reopenedRevisionMax }),
      )
    if (order !== undefined && order !== (before.order?.id ?? null)) {
      if (isReturn) return failed('conflict', 'a return can’t be assigned to another order')
      after = { ...after, ...linkOrder(rows, order, parseInstant(before.receivedAt), periodDays) }
      if (order !== null && after.order === null)
        return failed(
          'conflict',
          'the withdrawal can’t be assigned to this order, which was never placed or has too many withdrawals',
        )
    }
    if (isToggled) after = { ...after, resolvedAt: isResolved ? formatInstant(atMs) : null }
    if (after !== before) rows.withdrawals.update(after)
    if (isReturn && isToggled)
      recordInOrder(rows, after, isResolved ? 'return-closed' : 'return-reopened', position)
    if (isReturn && isToggled && isResolved && rows.supports({ level: 5 }))
      rows.withdrawals.publishClosing(id)
    // Update the hold on both the old and the new order.
    //
    // Both orders then change at the same log index. Other nodes fetch changed orders in pages by log index,
    // so they may miss one of the two. That is harmless: they use those pages only to update carts, and a
    // hold affects no cart.
    for (const linked of new Set(isReturn ? [] : [before.order?.id, after.order?.id]))
      holdWithdrawn(rows, linked, index)
    return succeeded(null)
  },
  audit: (_rows, { id }) => named('withdrawal.updated', id),
})
