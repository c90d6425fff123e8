/** The email that delivers a card. */

import { opening, paragraph, button, type MailRule } from '#http/core/ui/mail/content.ts'
import type { ShopEvent } from '#node/api.ts'
import { revealCode } from './codes.ts'
import type { giftCardsModule } from './node/module.ts'
import { balancePath, describeCard, toCardHref } from './storefront.ts'

/** The email with a card's code. The admin's preview hides the code. */
export const giftCardMail: MailRule<ShopEvent<typeof giftCardsModule>> = {
  on: 'gift-card.delivery-requested',
  to: 'customer',
  findLocale: (_shop, { giftCard }) => giftCard?.locale,
  async draft(shop, { giftCard: card }, purpose) {
    if (card?.recipient === undefined) return null
    const { i18n, shopUrl, branding } = shop
    const code =
      purpose === 'preview' ? `••••-••••-••••-${card.last4 ?? '••••'}` : await revealCode(shop, card.id)
    const { amount, greeting, advice } = describeCard(shop, card)
    const name = card.origin === 'credited' ? 'storeCredit' : 'giftCard'
    const rows = [
      { label: i18n.t('giftCard.balance'), value: amount },
      { label: i18n.t('giftCard.code'), value: code ?? '' },
    ]
    return {
      ...opening(i18n, name, { shop: branding.brand.name, amount }),
      customer: card.recipient.email,
      // A card has no code to send once it was used or closed, and no balance once its refund was voided.
      isObsolete: code === null || card.balance === 0,
      blocks: [
        { kind: 'panel', blocks: [...greeting.flatMap(paragraph), { kind: 'facts', rows }] },
        ...paragraph(advice),
        button(i18n.t('giftCard.shop'), shopUrl + toCardHref(shop, card, i18n.toPath('/'))),
        { kind: 'link', label: i18n.t('giftCard.checkOrPrint'), url: shopUrl + i18n.toPath(balancePath) },
      ],
    }
  },
}
