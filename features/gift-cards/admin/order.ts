/** The gift cards on an order's admin page: those that it has issued, and the form that pays with one. */

import { html } from 'hono/html'
import { payWithCard } from '#features/gift-cards/actions.ts'
import { giftCardsOf } from '#features/gift-cards/service.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import { adminPage } from '#http/core/routes/admin-page.ts'
import { bestEffort, readForm, seeOther } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { hiddenWithKey, itemList, textLink } from '#http/core/ui/components.ts'
import { blankForm, field, section } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { orderCards } from '#http/shop/orders/slots.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderId } from '#util/ids.ts'
import { cardHref, nameCard } from './card.ts'

function payForm(order: OrderId): Html {
  const code = field(blankForm, { name: 'code', label: t('Gift card code'), lengthMax: 100 })
  const fields = [hiddenWithKey(), code]
  return buttonForm(`${orderHref(order)}/gift-card`, t('Pay with gift card'), 'secondary', fields)
}

/** Links to the cards that an order has bought, used or been refunded to, and offers to pay with a card. */
export const orderGiftCards = orderCards.fill({
  permission: 'finances:read',
  async render({ shop, staff }, { order }) {
    const giftCards = giftCardsOf(shop)
    if (!giftCards.hasAny()) return ''
    const isPurchase = isCardPurchase(order)
    const used = listEventsOf(order, 'paid', 'refunded').flatMap((event) => event.giftCards ?? [])
    const mayHaveIssued = isPurchase || used.length > 0
    const issued = mayHaveIssued ? await bestEffort(giftCards.list({ order: order.id, limit: 100 })) : null
    const cards = new Map([...used, ...(issued?.items ?? [])].map((item) => [item.id, item]))
    const links = Array.from(cards.values(), (card) => textLink(cardHref(card.id), nameCard(card)))
    const canPay = !isPurchase && getAmountDue(order) > 0 && hasPermission(staff, 'payments:write')
    if (links.length === 0 && !canPay) return ''
    return section(t('Gift cards'), [itemList(links, 'plain-list'), canPay ? payForm(order.id) : ''])
  },
})

/** Pays what is due of an order with a card, as far as its balance goes. */
export const payPage = adminPage('payments:write').post(
  '/admin/orders/:id/gift-card',
  async ({ shop, context, staff }) => {
    const order = pathOrder(context)
    const { key, code = '' } = await readForm(context)
    const title = t('Pay with gift card')
    return await attempt(
      async () => {
        await payWithCard(shop, code, { order, by: staff.name }, key)
        return seeOther(shop, orderHref(order))
      },
      (message) => ({
        title,
        body: html`${breadcrumb(orderHref(order), t('Back'))} ${pageHead(title)} ${message} ${payForm(order)}`,
      }),
    )
  },
)
