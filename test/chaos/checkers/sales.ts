/** Follows the orders that shoppers saw confirmed: whether they still exist, and how steadily they came. */

import type { Attempt, History } from '#test/chaos/history.ts'
import type { Timeline } from '#test/chaos/timeline.ts'
import { finalOrders, getOrder, wasPlaced } from './orders.ts'
import type { Checker } from './violation.ts'

/** The client that looks confirmed orders up after a failover, with a linearizable read. */
export const auditor = 'auditor'

/** What happened to the sales of a run. */
export type Sales = {
  readonly confirmed: number
  readonly lost: number
  /** The longest time under faults in which no new order was confirmed. */
  readonly gapMs: number
  /** The same, counting only the time in which a majority of the voters was up and connected. */
  readonly gapWithMajorityMs: number
}

/** Returns the first 201 of each order, oldest first. */
function listConfirmations({ attempts }: History): Attempt[] {
  const confirmed = attempts.filter(({ kind, status }) => kind === 'order.place' && status === 201)
  return [...Map.groupBy(confirmed, getOrder).values()].map(([first]) => first as Attempt)
}

function findFailedLookup({ attempts }: History, confirmation: Attempt): Attempt | undefined {
  return attempts.find(
    ({ process, status, input, calledMs }) =>
      process === auditor &&
      status === 404 &&
      input.order === getOrder(confirmation) &&
      calledMs >= confirmation.returnedMs,
  )
}

function measureGaps(history: History, timeline: Timeline): Pick<Sales, 'gapMs' | 'gapWithMajorityMs'> {
  const fromMs = history.faults[0]?.atMs ?? 0
  // The nodes are polled for as long as the clients work.
  const toMs = history.views.at(-1)?.atMs ?? 0
  const salesMs = new Set(listConfirmations(history).map(({ returnedMs }) => returnedMs))
  const momentsMs = [...salesMs, ...timeline.changesMs, toMs].filter((atMs) => atMs > fromMs && atMs <= toMs)
  const longest = { gapMs: 0, gapWithMajorityMs: 0 }
  let previousMs = fromMs
  let gapMs = 0
  let gapWithMajorityMs = 0
  for (const atMs of momentsMs.toSorted((a, b) => a - b)) {
    gapMs += atMs - previousMs
    if (timeline.hasMajorityAt(previousMs)) gapWithMajorityMs += atMs - previousMs
    longest.gapMs = Math.max(longest.gapMs, gapMs)
    longest.gapWithMajorityMs = Math.max(longest.gapWithMajorityMs, gapWithMajorityMs)
    if (salesMs.has(atMs)) {
      gapMs = 0
      gapWithMajorityMs = 0
    }
    previousMs = atMs
  }
  return longest
}

/** Counts the confirmed orders and those that are known to be lost, and measures the gaps between them. */
export function measureSales(history: History, timeline: Timeline): Sales {
  const confirmations = listConfirmations(history)
  const stored = finalOrders(history)
  const hasFinalOrders = history.final('orders').length > 0
  const isLost = (confirmation: Attempt): boolean => {
    if (findFailedLookup(history, confirmation) !== undefined) return true
    const order = stored.get(getOrder(confirmation))
    return hasFinalOrders && (order === undefined || !wasPlaced(order))
  }
  return {
    confirmed: confirmations.length,
    lost: confirmations.filter(isLost).length,
    ...measureGaps(history, timeline),
  }
}

/** Checks P2 without the final state, which a cluster that has lost log entries may never reach. */
export const sales: Checker = {
  name: 'sales',
  check: (history) =>
    listConfirmations(history).flatMap((confirmation) => {
      const lookup = findFailedLookup(history, confirmation)
      if (lookup === undefined) return []
      const text =
        `${confirmation.node} confirmed order ${confirmation.output.order?.number} to a shopper, ` +
        'but the shop no longer has it after the failover'
      return [{ guarantee: 'P2', text, atMs: lookup.returnedMs }]
    }),
}
