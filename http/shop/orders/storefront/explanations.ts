/** The texts that tell a shopper why an order was refused: too little stock, or a limit on unpaid orders. */

import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { UnpaidLimit } from '#node/shop/orders/order.ts'
import type { Shortage } from '#node/shop/stock/stock.ts'

/** Returns the message that says how many of an item are left in stock. */
export function shortageText(i18n: I18n, title: string, { available }: Pick<Shortage, 'available'>): string {
  return available === null
    ? i18n.t('checkout.leftFewer', { title })
    : i18n.t('checkout.left', { title, available })
}

/** Returns which limit on unpaid orders an order would exceed, and what to do. */
export function unpaidLimitText(i18n: I18n, { limit, max }: UnpaidLimit): string {
  return i18n.t(`checkout.unpaid.${limit}`, { max })
}
