import type { ProductPrice } from '../../common/price.ts'
import type { I18n } from '../../i18n/messages.ts'

/** Formats a list price, as "from X" if the variants differ in price. */
export function formatListPrice(i18n: I18n, { price, hasOtherPrices }: ProductPrice): string {
  const money = i18n.money(price.amount, price.currency)
  return hasOtherPrices ? i18n.t('catalog.over', { price: money }) : money
}
