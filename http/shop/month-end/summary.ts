import { addMonths, type MonthSummary } from '../../../node/shop/invoices/month.ts'
import type { Balances } from '../../../node/shop/orders/balances.ts'
import type { AppContext } from '../../core/context.ts'
import { toDay, toStartOfDay } from '../../core/ui/i18n/days.ts'

/** A month's sums, and the open balances as of now. */
export type MonthEnd = MonthSummary & { readonly balances: Balances }

/** Returns the current month (`YYYY-MM`) in the shop's time zone. */
export function getCurrentMonth(shop: AppContext): string {
  return toDay(new Date(shop.now()).toISOString(), shop.i18n.timeZone).slice(0, 7)
}

/** Returns how many documents a month has. */
export function countDocuments({ documents: { sales, refunds, reissues } }: MonthSummary): number {
  return sales + refunds + reissues
}

/** Reads a month's sums and the open balances. @throws `no-primary`, `overloaded` */
export async function loadMonthEnd(shop: AppContext, month = getCurrentMonth(shop)): Promise<MonthEnd> {
  const toStart = (count: number): string => toStartOfDay(`${addMonths(month, count)}-01`, shop.i18n.timeZone)
  const [summary, balances] = await Promise.all([
    shop.node.invoices.summarizeMonth(month),
    shop.node.balances.get({ from: toStart(0), to: toStart(1) }),
  ])
  return { ...summary, balances }
}
