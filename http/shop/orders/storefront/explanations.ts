/** The texts that tell a shopper about delivery times, stock and discount codes. */

import type { DiscountRefusal } from '../../../../node/shop/discounts/discount.ts'
import type { UnpaidLimit } from '../../../../node/shop/orders/order.ts'
import type { Shortage } from '../../../../node/shop/stock/stock.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'

/** Returns why a code does not apply. */
export function discountRefusalText(i18n: I18n, refusal: DiscountRefusal, currency: string): string {
  const { reason, subtotalMin = 0, startsAt } = refusal
  const time = startsAt === undefined ? '' : i18n.time(startsAt)
  return i18n.t(`discount.${reason}`, { amount: i18n.money(subtotalMin, currency), time })
}

/** Returns how much is left of an item. */
export function shortageText(i18n: I18n, title: string, { available }: Pick<Shortage, 'available'>): string {
  return available === null
    ? i18n.t('checkout.leftFewer', { title })
    : i18n.t('checkout.left', { title, available })
}

/** Returns which limit on unpaid orders an order would exceed, and what to do. */
export function unpaidLimitText(i18n: I18n, { limit, max }: UnpaidLimit): string {
  return i18n.t(`checkout.unpaid.${limit}`, { max })
}
