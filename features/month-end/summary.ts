import type { AppContext } from '#http/core/context.ts'
import { toDay, toLastDay, toStartOfDay } from '#http/core/ui/i18n/days.ts'
import { addMonths, toMonths, type MonthSummary } from '#node/shop/invoices/month.ts'
import { endOfTime } from '#node/shop/invoices/retention.ts'
import type { Balances } from '#node/shop/orders/balances/balances.ts'
import type { Currency } from '#util/currencies.ts'
import { invalidField } from '#util/field-errors.ts'
import { loadCardDebts, type CardDebt } from './gift-cards.ts'
import type { MonthEndQuery } from './schemas.ts'

/** The sums of a month or a year, and the open balances at the end of the day `asOf`. */
export type MonthEnd = MonthSummary & {
  readonly giftCards: CardDebt[]
  readonly balances: Balances & { readonly asOf: string }
}

/** Returns the current day (`YYYY-MM-DD`) in the shop's time zone. */
export function getToday(shop: AppContext): string {
  return toDay(new Date(shop.now()).toISOString(), shop.i18n.timeZone)
}

/** Returns the current month (`YYYY-MM`) in the shop's time zone. */
export function getCurrentMonth(shop: AppContext): string {
  return getToday(shop).slice(0, 7)
}

/** Returns the currency of a row of sums, in which null stands for the shop's own. */
export function getCurrency({ node }: AppContext, code?: string | null): Currency {
  return code ? node.currency.resolve(code) : node.currency.own()
}

/** Returns how many documents a month has. */
export function countDocuments({ documents }: MonthSummary): number {
  const { sales, refunds, reissues, giftCards = 0 } = documents
  return sales + refunds + reissues + giftCards
}

/**
 * Resolves a query to its `period` (a month or a year), the instants `from` and `to` that bound the period,
 * the day `asOf` of the balances, and the instant `before` at which that day ends.
 * @throws `invalid-request` if the query has both a month and a year
 */
export function resolveQuery(shop: AppContext, { month, year, asOf: chosen }: MonthEndQuery) {
  if (month !== undefined && year !== undefined) throw invalidField('year', 'choose either a month or a year')
  const { timeZone } = shop.i18n
  const period = year ?? month ?? getCurrentMonth(shop)
  const [first, last] = toMonths(period)
  const from = toStartOfDay(`${first}-01`, timeZone)
  const to = toStartOfDay(`${addMonths(last, 1)}-01`, timeZone)
  const day = chosen ?? toLastDay(to, timeZone)
  const today = getToday(shop)
  // For today, set no cutoff time. The balances then include changes that are dated in the future because a
  // server's clock ran ahead.
  const [asOf, before] = day < today ? [day, toStartOfDay(day, timeZone, 1)] : [today, endOfTime]
  return { period, from, to, asOf, before }
}

/**
 * Reads the sums of a month or a year, and the open balances.
 * @throws `invalid-request`, `no-primary`, `overloaded`
 */
export async function loadMonthEnd(shop: AppContext, query: MonthEndQuery): Promise<MonthEnd> {
  const { period, asOf, ...instants } = resolveQuery(shop, query)
  const [summary, balances, giftCards] = await Promise.all([
    shop.node.invoices.summarizeMonth(period),
    shop.node.balances.get(instants),
    loadCardDebts(shop, instants),
  ])
  return { ...summary, giftCards, balances: { asOf, ...balances } }
}
