/** Tells staff of the balances that a person has, before that person is erased. */

import { giftCardsOf } from '#features/gift-cards/service.ts'
import { itemList, textLink, warningNotice } from '#http/core/ui/components.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { erasureWarnings } from '#http/shop/erasure/slots.ts'
import { cardHref, nameCard } from './card.ts'

/** The most cards of a person that the preview examines, newest first. */
const examinedMax = 100

/** Lists the person's gift cards and store credit that have a balance. */
export const unspentCardsWarning = erasureWarnings.fill({
  permission: 'finances:read',
  async render({ shop }, email) {
    const { items, next } = await giftCardsOf(shop).list({ email, limit: examinedMax })
    const cards = items
      .filter(({ balance }) => balance > 0)
      .map((card) => [
        textLink(cardHref(card.id), card.origin === 'credited' ? t('Store credit') : nameCard(card)),
        ` · ${shop.i18n.money(card.balance, card.currency)}`,
      ])
    if (cards.length === 0 && next === null) return ''
    const text = t(
      'These gift cards and store credit keep their balances, and their codes still work. But you can no longer find them by this address, so make sure that the customer has the codes.',
    )
    return [warningNotice(text), itemList(next === null ? cards : [...cards, '…'])]
  },
})
