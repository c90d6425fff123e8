/**
 * Pays for a cart with gift cards. The cards that a shopper has entered stay in a signed cookie, which has the
 * hashes of their codes.
 */

import { sum } from 'es-toolkit/math'
import { z } from 'zod'
import { signToken, verifyToken } from '#http/core/auth/tokens.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { giftCardTenders, toRemovalStep, type PlannedCard } from '#http/shop/carts/gift-cards.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { cardPaymentsMax } from '#node/shop/orders/order.ts'
import { ignoreNotFound, rethrowUnexpected } from '#util/errors.ts'
import { requireCard } from './actions.ts'
import { cardHref } from './admin/card.ts'
import { endsLikeCode, findByCode } from './guesses.ts'
import { allocate, type GiftCard } from './node/gift-card.ts'
import { findRestMin } from './rest.ts'
import { giftCardsOf } from './service.ts'

const cookieName = 'souk_gift_cards'
/** How long the cookie lasts. That is short, because a computer may be shared. */
const savedSeconds = 3_600

/** The cookie repeats what was last known of each card, so that an order can wait for a primary. */
const enteredSchema = z.object({
  id: z.string(),
  hash: z.string(),
  last4: z.string().default(''),
  currency: z.string(),
  balance: z.int(),
  status: z.string(),
})
type Entered = z.output<typeof enteredSchema>

const toEntered = (hash: string | undefined, card: GiftCard | null): Entered | null =>
  card && enteredSchema.parse({ ...card, hash })

/** Returns why a card can't pay for a cart, or null if it can. */
function findRefusal({ node }: AppContext, cart: CartView, card: Entered | null): PlannedCard['refusal'] {
  if (card === null) return 'unknown'
  if (node.quotes.buysGiftCards(cart)) return 'buys-cards'
  if (card.status !== 'active') return 'blocked'
  if (card.currency !== cart.currency) return 'other-currency'
  return card.balance === 0 ? 'empty' : null
}

/** Returns what each card pays of `total`. A repeated card pays only once. */
function planPayments(shop: AppContext, cart: CartView, total: number, cards: readonly (Entered | null)[]) {
  const refusals = cards.map((card) => findRefusal(shop, cart, card))
  const balances = cards.map((card, index) =>
    refusals[index] === null && cards.findIndex((one) => one?.hash === card!.hash) === index
      ? card!.balance
      : 0,
  )
  const amounts = allocate(balances, total, findRestMin(shop, cart.currency, total, total - sum(balances)))
  return cards.map((card, index): PlannedCard => {
    const { id = '', hash = '', last4 = '', balance = 0, currency = cart.currency } = card ?? {}
    const amount = amounts[index]!
    return { id, hash, last4, currency, amount, remaining: balance - amount, refusal: refusals[index]! }
  })
}

function readCookie({ shop, context }: AppRequest): Entered[] {
  const claims = verifyToken(shop.signer, 'order', shop.cookies.read(context, cookieName) ?? '')
  return z.object({ giftCards: z.array(enteredSchema) }).safeParse(claims).data?.giftCards ?? []
}

function saveCards({ shop, context }: AppRequest, giftCards: readonly Entered[]): string[] {
  const [value, maxAge] =
    giftCards.length === 0 ? ['', 0] : [signToken(shop.signer, 'order', { giftCards }), savedSeconds]
  if (value === (shop.cookies.read(context, cookieName) ?? '')) return []
  return [shop.cookies.create(context, cookieName, value, { sameSite: 'Lax', maxAge })]
}

/** Reads the current state of the cards. A card whose code was replaced is left out. */
async function refresh(shop: AppContext, cards: Entered[]): Promise<Entered[]> {
  const read = async ({ hash }: Entered) => toEntered(hash, await giftCardsOf(shop).find(hash)) ?? []
  return cards.length === 0 ? cards : ((await bestEffort(Promise.all(cards.map(read))))?.flat() ?? cards)
}

/** Adds the card of a code to `cards`. Returns null, or else why the card was not added. */
async function enter(request: AppRequest, cart: CartView, cards: Entered[], code: string) {
  const { shop, context } = request
  const { i18n } = shop
  // The code has just counted as a wrong discount code. Undo that, because the lookup counts it if it is wrong.
  shop.limiter.charge('discountCodes', { address: shop.clientIps.of(context), user: cart.user }, -1)
  try {
    const found = await findByCode(request, cart.user, code)
    const card = toEntered(found.hash, found.card)
    const refusal = findRefusal(shop, cart, card)
    if (refusal !== null) return i18n.t(`giftCard.${refusal}`, { currency: card?.currency ?? '' })
    if (cards.some(({ hash }) => hash === found.hash)) return null
    if (cards.length === cardPaymentsMax) return i18n.t('giftCard.tooMany', { max: cardPaymentsMax })
    cards.push(card!)
    return null
  } catch (error) {
    rethrowUnexpected(error)
    return i18n.t(error.code === 'too-many-requests' ? 'giftCard.often' : 'discount.later')
  }
}

/** Lets the cart, the checkout and their API take gift cards. */
export const giftCardTender = giftCardTenders.fill({
  isInUse: (shop) => giftCardsOf(shop).hasAny(),
  forget: (request) => saveCards(request, []),
  findHash: async (request, user, code) => (await findByCode(request, user, code)).hash,
  findAdminHref: (shop, code) =>
    requireCard(shop, code).then(({ card }) => cardHref(card.id), ignoreNotFound),
  endsLikeCode,
  previewRefund: (shop, order, amount) => giftCardsOf(shop).previewRefund(order, amount),
  async planEntered(request, cart, total, { code, step }) {
    const kept = readCookie(request).filter((card) => toRemovalStep(card) !== step)
    const cards = await refresh(request.shop, kept)
    const error = code === undefined ? null : await enter(request, cart, cards, code)
    // A gift card can't buy gift cards. Keep the entered cards in the cookie, for the next order of goods.
    const isIdle = cards.length === 0 || request.shop.node.quotes.buysGiftCards(cart)
    return {
      cards: isIdle ? [] : planPayments(request.shop, cart, total, cards),
      error,
      cookies: saveCards(request, cards),
    }
  },
  async planCodes(request, cart, total, codes) {
    const found = await Array.fromAsync(codes, (code) => findByCode(request, cart.user, code))
    const cards = found.map(({ hash, card }) => toEntered(hash, card))
    return planPayments(request.shop, cart, total, cards)
  },
})
