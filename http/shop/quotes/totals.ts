import { sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import { strongText, type Fact, factList } from '#http/core/ui/components.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { listCurrentPromotions, listCurrentSurcharges, type Quote } from '#node/shop/quotes/quote.ts'
import { sumSurcharges } from '#node/shop/quotes/shipping-classes.ts'
import { getAdjustment, listNamedTaxes } from '#node/shop/quotes/totals.ts'

/** The admin omits `translate`, because staff read the stored names of taxes and shipping methods. */
type Formats = Pick<I18n, 't' | 'money' | 'percent'> & Partial<Pick<I18n, 'translate'>>
type Amount = { readonly label: string; readonly value: string }

/**
 * Returns the rows to show around a quote's total. `before` has the rows above the total: subtotal, discounts,
 * shipping and added taxes. It is empty if the total is just the sum of the lines. `included` has the taxes
 * that the prices already include. A gift has no row, because it is listed among the items.
 */
export function listTotals(
  i18n: Formats,
  quote: Quote,
  currency: string,
): { before: Amount[]; included: Amount[] } {
  const { pricesIncludeTax, shippingMethod } = quote
  const code = quote.discountCode ?? quote.inheritedCode
  const { translate = (name: string) => name } = i18n
  const money = (amount: number): string => i18n.money(amount, currency)
  const minus = (amount: number): string => `−${money(amount)}`
  const taxes = listNamedTaxes(quote.taxes)
    .filter(({ rate, net }) => rate !== '0' && (net !== 0 || quote.total === 0))
    .map(({ name, rate, tax }) => {
      const key = pricesIncludeTax ? 'taxIncluded' : 'tax'
      const label = i18n.t(name === '' ? `totals.${key}` : `totals.${key}Named`, {
        name: translate(name, 'tax'),
        rate: i18n.percent(rate),
      })
      return { label, value: money(tax) }
    })
  const promotions = listCurrentPromotions(quote).filter(({ type }) => type !== 'gift')
  const added = promotions.map(({ code: name, title, amount }): Amount => {
    const label = title === name ? i18n.t('totals.discount', { code: name }) : title
    return { label, value: amount === 0 ? i18n.t('totals.freeShipping') : minus(amount) }
  })
  const reduction = code ? sumBy(quote.lines, (line) => line.reduction ?? 0) : quote.discount
  const given = quote.discount - reduction
  if (code && (given > 0 || (code.value.type === 'free-shipping' && quote.lines.length > 0))) {
    const unwaived = quote.waivedShipping && quote.surcharges ? 'totals.onlySurcharge' : 'totals.noEffect'
    const withoutAmount = shippingMethod?.price === 0 ? 'totals.freeShipping' : unwaived
    const value = given === 0 ? i18n.t(withoutAmount) : minus(given)
    added.push({ label: i18n.t('totals.discount', { code: code.code }), value })
  }
  const byStaff = reduction - sumBy(promotions, (promotion) => promotion.amount)
  if (byStaff > 0) added.push({ label: i18n.t('sheet.reduction'), value: minus(byStaff) })
  if (shippingMethod !== null) {
    const name = translate(shippingMethod.name, 'shipping')
    const surcharges = listCurrentSurcharges(quote)
    const price = sumBy(quote.shipping, ({ amount }) => amount) - sumSurcharges(surcharges)
    const value = price === 0 ? i18n.t('totals.free') : money(price)
    // The surcharges have rows of their own, so that a shopper sees why an order above the threshold pays.
    if (surcharges.length === 0 || price > 0)
      added.push({ label: i18n.t('totals.shipping', { name }), value })
    for (const one of surcharges) {
      const values = { method: name, name: translate(one.name, 'shipping') }
      added.push({ label: i18n.t('totals.surcharge', values), value: money(one.amount) })
    }
  }
  const adjustment = getAdjustment(quote)
  if (adjustment < 0) added.push({ label: i18n.t('pay.credited'), value: minus(-adjustment) })
  if (adjustment > 0) added.push({ label: i18n.t('sheet.fee'), value: money(adjustment) })
  if (!pricesIncludeTax) added.push(...taxes)
  const subtotal = { label: i18n.t('totals.subtotal'), value: money(quote.subtotal) }
  return { before: added.length === 0 ? [] : [subtotal, ...added], included: pricesIncludeTax ? taxes : [] }
}

/** Converts a row of amounts to a row of a `factList`. */
export function toFact({ label, value }: Amount): Fact {
  return [label, value]
}

/** Renders a quote's total with the rows of `listTotals`. `totalId` is the id of the total's element. */
export function totalsHtml(
  i18n: Formats,
  quote: Quote,
  currency: string,
  totalLabel = i18n.t('cart.total'),
  totalId?: string,
): Html {
  const { before, included } = listTotals(i18n, quote, currency)

  const total = i18n.money(quote.total, currency)
  const amount = totalId === undefined ? strongText(total) : html`<strong id="${totalId}">${total}</strong>`
  return html`${factList('totals', before.map(toFact))}
    <p class="total">${totalLabel} ${amount}</p>
    ${factList('totals included', included.map(toFact))}`
}
