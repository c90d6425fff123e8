import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { itemTitle } from '#http/shop/carts/storefront/components.ts'
import { discountRefusalText } from '#http/shop/quotes/codes.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { shortageText, unpaidLimitText } from './explanations.ts'

/** Returns what is known about a refusal besides its reason, such as the items that sold out. */
export function listRefusalDetails(i18n: I18n, order: OrderRecord): string[] {
  const { shortages = [], discountRefusal, unpaidLimit, newTotal, unshippable, lines, currency } = order
  if (discountRefusal !== undefined) return [discountRefusalText(i18n, discountRefusal, currency)]
  if (unpaidLimit !== undefined) return [unpaidLimitText(i18n, unpaidLimit)]
  if (newTotal !== undefined) return [i18n.t('order.newTotal', { total: i18n.money(newTotal, currency) })]
  const titled = new Map(lines.map((line) => [line.variant, line]))
  if (unshippable !== undefined) {
    const items = unshippable.map((variant) => itemTitle(i18n, titled.get(variant))).join(', ')
    return [i18n.t('order.unshippable', { items })]
  }
  return shortages
    .filter(({ available, requested }) => (available ?? 0) < requested)
    .map((shortage) => shortageText(i18n, itemTitle(i18n, titled.get(shortage.variant)), shortage))
}
