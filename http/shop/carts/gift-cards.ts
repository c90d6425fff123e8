/** The slot through which a cart is paid with gift cards, and what the cart, the checkout and their API share. */

import { z } from '@hono/zod-openapi'
import { sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import { strongText } from '#http/core/ui/components.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import type { OrderId, UserId } from '#util/ids.ts'

/** A gift card's code in a request, as it was typed. */
export const cardCodeField = z.string().max(100)
/** Matches a text that contains a code as Souk prints it, even a mistyped or shortened one, but no UUID. */
export const printedCardCode = /(?<![\w-])([\dA-HJKMNP-TV-Z]{4}-){3}\w/i
/** Why a gift card pays nothing for a cart. */
export const cardRefusalSchema = z.enum(['unknown', 'empty', 'blocked', 'other-currency', 'buys-cards'])

/** The hash of a card's code, and what the card pays. The hash is as secret as the code. */
export type CardPayment = { readonly hash: string; readonly amount: number }

/** What a card would pay for a cart, and keep. `remaining` is in the card's `currency`. */
export type PlannedCard = CardPayment & {
  readonly id: string
  readonly last4: string
  readonly currency: string
  readonly remaining: number
  readonly refusal: z.output<typeof cardRefusalSchema> | null
}

/** What a form asks for: a `code` to add, and the `step` of its button, which may remove a card. */
type Entry = { readonly code?: string | undefined; readonly step?: string | undefined }

/** The cards that a shopper has entered. `error` says why the entry's code was not added. */
export type EnteredCards = {
  readonly cards: readonly PlannedCard[]
  readonly error: string | null
  readonly cookies: string[]
}

type Tender = {
  readonly isInUse: (shop: AppContext) => boolean
  /** `entry.code` must just have been refused as an unknown discount code. */
  readonly planEntered: (
    request: AppRequest,
    cart: CartView,
    total: number,
    entry: Entry,
  ) => Promise<EnteredCards>
  readonly planCodes: (
    request: AppRequest,
    cart: CartView,
    total: number,
    codes: string[],
  ) => Promise<PlannedCard[]>
  /** Returns undefined for a text that can't be a code. */
  readonly findHash: (request: AppRequest, user: UserId, code: string) => Promise<string | undefined>
  /** Returns the admin's page of the card with this code. It is for staff, so it does not limit guessing. */
  readonly findAdminHref: (shop: AppContext, code: string) => Promise<string | null>
  /** True for every card's code. It compares only endings, so it confirms no guess. */
  readonly endsLikeCode: (shop: AppContext, text: string) => Promise<boolean>
  readonly previewRefund: (shop: AppContext, order: OrderId, amount: number) => Promise<CardShare[]>
  /** Returns the Set-Cookie values that remove the entered cards. */
  readonly forget: (request: AppRequest) => string[]
}

/** A slot for the feature that has the cards. Its methods that take codes limit guessing. */
export const giftCardTenders = defineSlot<Tender>()

/** Returns the feature that has the cards, unless the shop has never issued one. */
export function findTender(shop: AppContext): Tender | undefined {
  return giftCardTenders.list(shop).find(({ isInUse }) => isInUse(shop))
}

/** Returns what the shopper's cards pay of `total`. Without cards in the shop, an entry's code is unknown. */
export async function planEnteredCards(
  request: AppRequest,
  cart: CartView,
  total: number,
  entry: Entry = {},
): Promise<EnteredCards> {
  const { shop } = request
  const error = entry.code === undefined ? null : shop.i18n.t('discount.unknown')
  return (
    (await findTender(shop)?.planEntered(request, cart, total, entry)) ?? { cards: [], error, cookies: [] }
  )
}

/** Returns the `step` of the button that removes a card. */
export const toRemovalStep = ({ id }: Pick<PlannedCard, 'id'>): string => `remove-${id}`

/** Returns what is left to pay of `total`. */
export function getRest(total: number, cards: readonly CardPayment[] = []): number {
  return total - sumBy(cards, (card) => card.amount)
}

/** Returns what a card is called, and what it keeps or why it pays nothing. */
function describeCard(i18n: I18n, { last4, currency, remaining, refusal }: PlannedCard) {
  const detail = refusal
    ? i18n.t(`giftCard.${refusal}`, { currency })
    : i18n.t('giftCard.remaining', { amount: i18n.money(remaining, currency) })
  return { title: i18n.t('giftCard.named', { last4 }), detail }
}

/** Renders what each card pays, with a button that sends its form to `action`, and what is left to pay. */
export function cardsHtml(
  i18n: I18n,
  { total, currency }: { readonly total: number; readonly currency: string },
  cards: readonly PlannedCard[],
  action: string,
  isEstimate: boolean,
): Html | '' {
  if (cards.length === 0) return ''
  const row = (card: PlannedCard): Html => {
    const { title, detail } = describeCard(i18n, card)
    const label = i18n.t('cart.removeItem', { title })
    return html`<div>
      <dt>
        ${title}
        <small class="subline">
          ${detail}
          <button
            class="link"
            name="step"
            value="${toRemovalStep(card)}"
            formaction="${action}"
            aria-label="${label}"
          >
            ${i18n.t('cart.remove')}
          </button>
        </small>
      </dt>
      <dd>${card.amount !== 0 && `−${i18n.money(card.amount, currency)}`}</dd>
    </div>`
  }
  return html`<dl class="totals">${cards.map(row)}</dl>
    <p class="total">
      ${i18n.t(isEstimate ? 'cart.estimateDue' : 'pay.due')}
      ${strongText(i18n.money(getRest(total, cards), currency))}
    </p>`
}
