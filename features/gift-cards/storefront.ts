/** The pages that show a card, ready to print: to whoever has its code, and to its buyer. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { nameCurrency, withCurrency } from '#http/core/currencies.ts'
import { bestEffort, seeOther, visitors, type Visit } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { coreAssets } from '#http/core/ui/assets/sources.ts'
import {
  buttonLink,
  narrowView,
  paragraph,
  quietNotice,
  textLink,
  smallText,
} from '#http/core/ui/components.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { shopperForm, shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { storefrontNavigation } from '#http/core/ui/layouts/slots.ts'
import { hasLink, spacePeriods } from '#http/shop/carts/fields.ts'
import { shopperOrderNotices, shopperOrderTasks } from '#http/shop/orders/slots.ts'
import { forCustomer, mayChange, orderPath, type OrderAccess } from '#http/shop/orders/storefront/access.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { requireFound } from '#util/errors.ts'
import { revealCode } from './codes.ts'
import { findByCode } from './guesses.ts'
import type { GiftCard } from './node/gift-card.ts'
import { giftCardsOf } from './service.ts'

/** The path of the page that checks a card's balance. */
export const balancePath = '/gift-card'

/** Returns the texts of a card, for its page and its email. A text with a link is left out, as possible spam. */
export function describeCard({ i18n, branding }: AppContext, card: GiftCard) {
  const { message, from } = card.recipient ?? {}
  const [text, name] = [message, from]
    .map((typed = '') => spacePeriods(typed))
    .map((one) => (hasLink(one) ? '' : one))
  return {
    amount: i18n.money(card.balance, card.currency),
    greeting: [text!, name ? i18n.t('giftCard.from', { name }) : ''].filter((text) => text !== ''),
    advice: i18n.t(card.balance === 0 ? 'giftCard.empty' : 'giftCard.use', { shop: branding.brand.name }),
  }
}

/** Returns a link that opens the shop in a card's currency, because the card pays in no other. */
export function toCardHref(shop: AppContext, card: GiftCard, path: string): string {
  return nameCurrency(withCurrency(shop, card.currency), path)
}

/** Renders a card. `code` is null if it can't be shown any more. */
function cardHtml(shop: AppContext, card: GiftCard, code: string | null): Html {
  const { i18n } = shop
  const { amount, greeting, advice } = describeCard(shop, card)
  return html`<section class="gift-card breakable">
    <h2>${shop.branding.brand.name}</h2>
    <p class="amount">${smallText(i18n.t('giftCard.balance'))} ${amount}</p>
    ${greeting.map((text) => paragraph(text))} ${paragraph(code ?? `…${card.last4 ?? ''}`, 'code')}
    <small>${card.status === 'active' ? advice : i18n.t('giftCard.blocked')}<br />${shop.shopUrl}</small>
  </section>`
}

function cardsView({ i18n }: AppContext, cards: Content, back: Html): View {
  const content = html`${cards}
    <p class="toolbar no-print">
      <button class="print secondary" hidden>${i18n.t('order.print')}</button> ${back}
    </p>`
  const view = narrowView(i18n.t('giftCard.title'), content)
  return { ...view, scripts: [coreAssets.printScript] }
}

const balanceForm = shopperForm({
  inputs: (input, i18n) => {
    const [missing, invalid] = [i18n.t('cart.field.missing'), i18n.t('giftCard.unknown')]
    return { code: input.text(i18n.t('giftCard.code'), { lengthMax: 100, missing, invalid }) }
  },
  errors: {
    'not-found': ['code', 'giftCard.unknown'],
    'too-many-requests': 'giftCard.often',
    'no-primary': 'discount.later',
  },
  async run({ code }, visit) {
    const { shop, shopper } = visit
    const { card } = await findByCode(visit, shopper?.claims.user, code)
    const found = requireFound(card, 'no gift card has this code')
    const shown = cardHtml(shop, found, code.toUpperCase())
    return cardsView(shop, shown, textLink(toCardHref(shop, found, '/'), shop.i18n.t('giftCard.shop')))
  },
  view: ({ code }, { shop: { i18n }, message }) =>
    narrowView(
      i18n.t('giftCard.check'),
      html`${message} ${shopperFormHtml(balancePath, i18n.t('giftCard.show'), code)}`,
    ),
})

/** Shows the cards that an order has bought, so that its buyer can hand them over. */
async function showPurchase({ shop }: Visit, access: OrderAccess): Promise<View | Response> {
  const { order } = access.found
  if (!isCardPurchase(order)) return seeOther(shop, `/orders/${order.id}`)
  const { items } = await giftCardsOf(shop).list({ order: order.id, limit: 100 })
  // A replaced card belongs to whoever got its new code, so the buyer doesn't see it.
  const own = items.filter(({ isReplaced }) => !isReplaced)
  const cards = await Promise.all(
    own.map(async (card) => cardHtml(shop, card, await revealCode(shop, card.id))),
  )
  const back = textLink(orderPath(access), shop.i18n.t('order.titleNumber', { number: order.number ?? '' }))
  return cardsView(shop, cards, back)
}

/** The page that checks a balance, and the page with the cards of an order. */
export const giftCardPages = [
  visitors.get(balancePath, costs.local, balanceForm.show),
  visitors.post(balancePath, costs.remote, balanceForm.submit),
  visitors.get('/orders/:id/gift-cards', costs.orderList, forCustomer(showPurchase)),
]

/** The links to those pages. The page of a purchase also leads to the goods that have stayed in the cart. */
export const giftCardLinks = [
  storefrontNavigation.fill({
    read: ({ node, i18n }) =>
      node.settings.read(giftCardSetting).value.isMultiPurpose
        ? { footerLinks: [{ label: i18n.t('giftCard.check'), href: balancePath }] }
        : {},
  }),
  shopperOrderTasks.fill({
    async read({ i18n }, access) {
      const { order } = access.found
      const canPrint = isCardPurchase(order) && mayChange(access) && order.payment === 'paid'
      const print = canPrint ? buttonLink(orderPath(access, '/gift-cards'), i18n.t('giftCard.print')) : ''
      return { cards: '', hasNextAction: canPrint, actions: print }
    },
  }),
  shopperOrderNotices.fill({
    async render({ i18n, node }, access) {
      const { order } = access.found
      if (!isCardPurchase(order) || !mayChange(access)) return ''
      const isOwnConfirmation = access.isConfirmation && access.link === null
      const cart = isOwnConfirmation ? await bestEffort(node.carts.view(order.user)) : null
      return cart?.items.length ? quietNotice(textLink('/cart', i18n.t('giftCard.rest'))) : ''
    },
  }),
]
