/** Compares what the product has stored with the model's books. */

import { sum, sumBy } from 'es-toolkit/math'
import { mapValues } from 'es-toolkit/object'
import { countRequested, findOutcome } from '#features/returns/node/returns.ts'
import { listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { listCardTransfers } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { getCashLedger, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listUnfinishedBusiness, type Business } from '#node/shop/orders/unfinished-business.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import { variantId } from '#test/fixtures/stores.ts'
import { getDebt, getTolerance } from './consequences.ts'
import type { ModelOrder } from './model-order.ts'
import { storeId } from './model-shop.ts'
import type { Stage } from './stage.ts'
import { demand, demandEqual } from './violation.ts'

/** Returns the sum of the counts of a variant's lines. */
function sumOfVariant({ lines }: OrderRecord, name: string, counts: readonly number[]): number {
  return sum(counts.filter((_count, line) => lines[line]!.variant === name))
}

function listVariants({ lines }: OrderRecord): string[] {
  return [...new Set(lines.map(({ variant }) => variant))]
}

function checkPlaces(order: OrderRecord, model: ModelOrder): void {
  const { stock: _stock, overshipped, ...places } = countPlaces(order)
  for (const [line, { quantity }] of order.lines.entries()) {
    const counts = Object.values(places).map((units) => units[line]!)
    demand(
      'places',
      Math.min(...counts) >= 0 && sum(counts) === quantity,
      `line ${line} has ${counts.join()}`,
    )
  }
  for (const name of listVariants(order)) {
    const expected = model.countPlaces(name)
    const counts = { ...places, overshipped }
    const actual = mapValues(expected, (_units, place) => sumOfVariant(order, name, counts[place]!))
    demandEqual('places', `the places of ${name} in ${order.id}`, actual, expected)
  }
  const shown = getCurrent(order).lines.map(({ variant, quantity }) => `${quantity} ${variant}`)
  const kept = [...model.lines].map(([name, { units }]) => `${units} ${name}`)
  demandEqual('places', 'the current items', shown.sort(), kept.sort())
}

function checkRequests({ shop }: Stage, order: OrderRecord, model: ModelOrder): void {
  if (model.requests.length === 0) return
  const stored = shop.voter.shop.withdrawals.listOfOrder(order.id)
  for (const { id, name, units, settledBy, end } of model.requests) {
    const request = stored.find((one) => one.id === id)!
    const outcome = name === null ? request.resolvedAt && 'closed' : findOutcome(request)
    demandEqual(
      'requests',
      `the outcome of ${id}`,
      outcome,
      end ?? (settledBy.length < units ? null : 'settled'),
    )
  }
  for (const name of listVariants(order)) {
    const claimed = sumOfVariant(order, name, countRequested(order, stored))
    demandEqual('requests', `the claimed units of ${name}`, claimed, model.countClaimed(name))
    demand('requests', claimed <= model.countWithCustomer(name), `the customer lacks a claimed ${name}`)
  }
}

function checkQuote({ lines, shipping, taxes, total, pricesIncludeTax }: Quote): void {
  const entered =
    sumBy(lines, (line) => line.amount - line.discount) + sumBy(shipping, ({ amount }) => amount)
  demandEqual(
    'sums',
    'the sum of the rates',
    sumBy(taxes, ({ net, tax }) => net + tax),
    total,
  )
  demandEqual(
    'sums',
    'the sum of the lines',
    entered,
    pricesIncludeTax ? total : sumBy(taxes, ({ net }) => net),
  )
}

/** The charges and the credits add up, and no line and no rate returns more than it was charged. */
function checkSums(order: OrderRecord): void {
  const quote = order.quote!
  const credits = listStoredCredits(order)
  checkQuote(quote)
  demandEqual('sums', 'the total', order.total, quote.total)
  const { total, taxes } = getCurrent(order).quote
  demandEqual('sums', 'the current total', total, order.total - sumBy(credits, (credit) => credit.total))
  demandEqual(
    'sums',
    'the sum of the current rates',
    sumBy(taxes, ({ net, tax }) => net + tax),
    total,
  )
  for (const [line, { amount, discount, quantity }] of quote.lines.entries()) {
    const own = credits.flatMap(({ lines }) => lines).filter((one) => one.line === line)
    demand('sums', sumBy(own, (one) => one.amount) <= amount - discount, `line ${line} is credited too much`)
    demand('sums', sumBy(own, (one) => one.quantity) <= quantity, `line ${line} has lost too many units`)
  }
  for (const { rate, net, tax } of quote.taxes) {
    const own = credits.flatMap((credit) => credit.taxes).filter((one) => one.rate === rate)
    demand('sums', sumBy(own, (one) => one.net + one.tax) <= net + tax, `${rate}% is credited too much`)
  }
}

function checkMoney({ shop }: Stage, order: OrderRecord, model: ModelOrder): void {
  const { credited, paid, refunded, balance } = getCashLedger(order)
  const owed = order.total - credited
  const isClose = Math.abs(owed - model.owed) < getTolerance(order, model)
  demand('money', isClose, `${owed} are owed for ${order.id}, not ${model.owed}`)
  demandEqual('money', `the money of ${order.id}`, paid - refunded, model.held)
  demandEqual('money', `the balance of ${order.id}`, balance, getDebt(order, model) - model.writtenOff)
  const byCards = (kind: 'paid' | 'refunded'): number =>
    sumBy(listCardTransfers(order, kind), (share) =>
      share.isStoreCredit && !share.replaces ? 0 : share.amount,
    )
  demandEqual(
    'cards',
    'what cards have paid',
    byCards('paid') - byCards('refunded'),
    sum([...model.cardShares.values()]),
  )
  if (order.withheldDocuments !== undefined && order.withheldDocuments.length > 0) return
  const documents = shop.listDocuments(order.id)
  const billed = sumBy(documents, ({ kind, total }) => (kind === 'invoice' ? total : -total))
  demandEqual('sums', 'the documents', billed, documents.length > (order.voidedDocuments ?? 0) ? owed : 0)
}

/** A hold for a dispute can also come from a related order or from a card, so the model knows only its bounds. */
function checkHolds(order: OrderRecord, model: ModelOrder): void {
  const isDisputed = model.doubts.values().some((doubt) => doubt !== 'overshipped')
  demand('business', hasHold(order, 'disputed') || !isDisputed, 'a disputed order is not on hold')
  demandEqual(
    'business',
    'the hold overshipped',
    hasHold(order, 'overshipped'),
    model.doubts.has('overshipped'),
  )
  demandEqual('business', 'the review', hasHold(order, 'restored'), model.isInReview)
}

function listBusiness(order: OrderRecord, model: ModelOrder): Business[] {
  const debt = getDebt(order, model)
  const balance = debt - model.writtenOff
  const hasMoney = model.held + getCashLedger(order).offset > 0
  // A shop without a payment method is paid outside of Souk, unless staff have recorded a part.
  const isAsked = order.paymentMethod !== undefined || hasMoney || !model.isSale
  const isUnfinished: Record<Business, boolean> = {
    delivery: model.isOpen,
    pickup: model.lines.keys().some((name) => model.countAtCounter(name) > 0),
    return: model.credited.some(({ place }) => place === 'awaited'),
    payment: balance > 0 && isAsked,
    refund: balance < 0,
    request: model.listOpenRequests().length > 0,
    dispute: model.doubts.size > 0 || hasHold(order, 'disputed') || hasHold(order, 'possible-duplicate'),
    invoice: model.isInReview && order.withheldDocuments?.[0] === 0,
  }
  return (Object.keys(isUnfinished) as Business[]).filter((business) => isUnfinished[business])
}

/** Checks an order's unfinished business, and that an erasure waits exactly for it. */
function checkBusiness({ shop }: Stage, order: OrderRecord, model: ModelOrder): void {
  const business = listBusiness(order, model)
  if (model.erasure === 'requested' && business.length === 0) model.erasure = 'done'
  demandEqual(
    'business',
    `the business of ${order.id}`,
    listUnfinishedBusiness(shop.voter.shop, order),
    business,
  )
  demandEqual(
    'erasure',
    `whether ${order.id} is erased`,
    order.contact === undefined,
    model.erasure === 'done',
  )
}

/** Checks all invariants of one order, except that of its past. */
export function checkOrder(stage: Stage, order: OrderRecord, model: ModelOrder): void {
  checkPlaces(order, model)
  checkRequests(stage, order, model)
  checkSums(order)
  checkMoney(stage, order, model)
  checkHolds(order, model)
  checkBusiness(stage, order, model)
}

/** The offsets of an order and its exchanges cancel each other, and only a bank takes more than was paid. */
export function checkFamily(stage: Stage, family: readonly ModelOrder[]): void {
  demandEqual(
    'money',
    'the sum of the offsets',
    sumBy(family, ({ id }) => getCashLedger(stage.seen.get(id)!).offset),
    0,
  )
  demand('money', sumBy(family, ({ held, taken }) => held + taken) >= 0, 'more was refunded than paid')
}

export function checkStock({ shop, books, isFinalized }: Stage): void {
  const variants = [...books.supplied.keys()].map(variantId)
  for (const stock of books.hasStore ? [undefined, storeId] : [undefined])
    for (const { variant, level, committed } of shop.voter.shop.stock.list(variants, stock)) {
      const what = `${variant} in ${stock ?? 'the main stock'}`
      demandEqual('stock', `the quantity of ${what}`, level?.quantity, books.countOnShelf(variant, stock))
      const expected = isFinalized ? books.countCommitted(variant, stock) : undefined
      demandEqual('stock', `the committed units of ${what}`, committed, expected)
    }
}

/**
 * A card has what the orders have left on it. It loses more only by being closed, or by a credit of its
 * purchase, which is taken off that purchase's cards as far as they are unspent.
 */
export function checkCardBooks(stage: Stage): void {
  const { giftCards } = stage.shop.voter.shop
  const cards = [...stage.books.cards].map(([id, model]) => ({ id, model, stored: giftCards.get(id)! }))
  for (const { id, model, stored } of cards) {
    const lost = model.isClosed || model.purchase ? (stored.revoked ?? 0) + giftCards.sumLost(id) : 0
    demandEqual('cards', `the balance of ${id}`, stored.balance, model.balance - lost)
    demand('cards', stored.balance >= 0, `${id} is overdrawn`)
  }
  for (const [purchase, own] of Map.groupBy(cards, ({ model }) => model.purchase)) {
    if (purchase === undefined) continue
    const untaken =
      getLedger(stage.seen.get(purchase.id)!).credited - sumBy(own, ({ stored }) => stored.revoked ?? 0)
    const spendable = sumBy(own, ({ stored }) => (stored.isClosed ? 0 : stored.balance))
    demand('cards', untaken >= 0, `the cards of ${purchase.id} have lost more than was credited`)
    demand('cards', untaken === 0 || spendable === 0, `the cards of ${purchase.id} keep what was credited`)
  }
}
