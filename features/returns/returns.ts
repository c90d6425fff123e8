/** What the pages, endpoints and emails of returns share. */

import { hash } from 'node:crypto'
import type { z } from 'zod'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { inLanguage } from '#http/core/languages.ts'
import type { MessageKey } from '#http/core/ui/i18n/messages.ts'
import { translateItemTitle } from '#http/shop/catalog/titles.ts'
import { translateOrder } from '#http/shop/orders/language.ts'
import { loadOrders } from '#http/shop/orders/shipping/ready.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import { canSell } from '#node/shop/stock/stock.ts'
import { invalidField } from '#util/field-errors.ts'
import type { VariantId } from '#util/ids.ts'
import { truncate } from '#util/unicode.ts'
import { countOffered } from './node/returns.ts'
import {
  linkedMax,
  statementLengthsMax,
  type RequestedItem,
  type Withdrawal,
  type WithdrawalQuery,
} from './node/withdrawal.ts'
import { returnsSetting, type returnBody } from './schemas.ts'
import { withdrawalsOf } from './service.ts'

/** The most variants that all lines of an order together offer for an exchange. Each line has an equal share. */
const exchangeChoicesMax = 2_500

/** Returns where to send a parcel, in the language of `shop`. */
export function getReturnAddress({ node, i18n }: AppContext): string {
  return i18n.translate(node.settings.read(returnsSetting).value.address, 'shipping')
}

/** Returns all withdrawals of an order, newest first. */
export async function listOfOrder(shop: AppContext, { id }: OrderRecord, stale = false) {
  const all: Withdrawal[] = []
  let cursor: string | undefined
  do {
    const { items, next } = await withdrawalsOf(shop).list({ order: id, limit: linkedMax, cursor }, { stale })
    all.push(...items)
    cursor = next ?? undefined
  } while (cursor !== undefined)
  return all
}

/** A return with its order, which alone knows what has become of the settled units. */
export type ListedReturn = { readonly one: Withdrawal; readonly order: OrderRecord }

/** Returns a page of returns, newest first, each with its order. */
export async function listReturns(shop: AppContext, query: Omit<WithdrawalQuery, 'kind'>) {
  const { items, next } = await withdrawalsOf(shop).list({ ...query, kind: 'return' })
  const ids = items.map(({ order }) => order!.id)
  const orders = new Map((await loadOrders(shop, ids)).map((order) => [order.id, order]))
  return { items: items.map((one): ListedReturn => ({ one, order: orders.get(one.order!.id)! })), next }
}

/**
 * Returns the other variants of a line's product, if the line can be exchanged. If the
 * product has more than the line's share, only those count that it lists closest to the line's own variant.
 */
function listSizes(shop: AppContext, { lines }: OrderRecord, line: number): VariantId[] {
  const { variant, isGift } = lines[line]!
  const { catalog } = shop.node
  if (isGift || catalog.variant(variant)?.status !== 'active') return []
  const variants = catalog.lines.listSiblings(variant)
  const share = Math.floor(exchangeChoicesMax / lines.length)
  const centered = variants.findIndex(({ id }) => id === variant) - Math.floor(share / 2)
  const start = Math.max(0, Math.min(centered, variants.length - 1 - share))
  return variants.slice(start, start + share + 1).flatMap(({ id }) => (id === variant ? [] : id))
}

/** Returns the `listSizes` of each line that the order's stock has. It yields, because a product may be large. */
async function listSizesInStock(shop: AppContext, order: OrderRecord, lines: readonly { line: number }[]) {
  const { stock } = shop.node
  const store = stock.listStores().find(({ id }) => id === getStore(order))?.id
  const sizes = await shop.node
    .createTimeSlice()
    .map(lines, ({ line }) =>
      listSizes(shop, order, line).filter((id) => store !== undefined || !stock.isSoldOut(id)),
    )
  if (store === undefined) return sizes
  // Only the voters can tell a variant that a store lacks from one that is not tracked.
  const variants = [...new Set(sizes.flat())]
  const levels = await stock.getLevels(variants, { store })
  const inStock = new Set(variants.filter((_id, at) => canSell(levels[at]!.level)))
  return sizes.map((ids) => ids.filter((id) => inStock.has(id)))
}

/** Returns the lines that can be returned, with their units. `withdrawals` are those of the order. */
export function listReturnable(shop: AppContext, order: OrderRecord, withdrawals: readonly Withdrawal[]) {
  const { settings, clusterTime } = shop.node
  const { days } = settings.read(returnsSetting).value
  if (days === 0) return []
  return countOffered(order, withdrawals, days, clusterTime.calendarMs()).flatMap((quantity, line) =>
    quantity > 0 ? { line, quantity } : [],
  )
}

/** Like `listReturnable`, with each line's other sizes. */
export async function listOffered(shop: AppContext, order: OrderRecord, withdrawals: readonly Withdrawal[]) {
  const lines = listReturnable(shop, order, withdrawals)
  const sizes = await listSizesInStock(shop, order, lines)
  return lines.map((one, at) => ({ ...one, exchangeFor: sizes[at]! }))
}

/** Returns today's photo of an item's variant, if it has one. */
export function findItemImage({ node }: AppContext, order: OrderRecord, { line }: RequestedItem) {
  return node.catalog.variant(order.lines[line]!.variant)?.image
}

/** Returns the text of a choice: a refund, or an exchange for `variant`. */
export function describeWish(shop: AppContext, variant?: VariantId, { i18n } = shop): string {
  if (variant === undefined) return i18n.t('withdraw.wantRefund')
  const title = translateItemTitle(shop, { variant, ...shop.node.catalog.variantLabel(variant) })
  return i18n.t('withdraw.wantExchange', { title })
}

/**
 * Returns a label and a value for each item, such as "1 × Sock" and "Too small · Refund". `texts` has the
 * language of Souk's own texts, if that is not the language of `shop`. An item's `result` replaces its wish.
 */
export function describeItems(
  shop: AppContext,
  order: OrderRecord,
  items: readonly (RequestedItem & { result?: MessageKey })[],
  texts = shop,
): [string, string][] {
  const { lines } = shop.inOwnLanguage ? translateOrder(shop, order) : order
  shop.node.catalog.lines.preload(items.flatMap(({ exchangeFor: variant }) => (variant ? { variant } : [])))
  return items.map(({ line, quantity, reason, exchangeFor, result }) => [
    `${quantity} × ${lines[line]?.title}`,
    `${texts.i18n.t(`withdraw.reason.${reason}`)} · ${result ? texts.i18n.t(result) : describeWish(shop, exchangeFor, texts)}`,
  ])
}

/**
 * Records a return of the visitor's order, and returns its id. The same `items` with the same idempotency `key`
 * are the same return. The statement has no typed text, and its email goes only to the order's address.
 * @throws `too-many-requests`, `invalid-request` for a size that is not offered, and the errors of
 * `withdrawals.requestReturn`
 */
export async function submitReturn(
  { shop, context }: AppRequest,
  order: OrderRecord,
  { items }: z.output<typeof returnBody>,
  key: string,
): Promise<string> {
  shop.attempts.count('withdrawalsPerHour', shop.clientIps.of(context))
  const id = `o${hash('sha256', JSON.stringify([order.id, key, items])).slice(0, 32)}`
  // Answer a retry before checking the sizes, because one may have sold out since the first request.
  if ((await listOfOrder(shop, order)).some((one) => one.id === id)) return id
  const exchanged = items.filter(({ line, exchangeFor }) => exchangeFor && order.lines[line])
  const sizes = await listSizesInStock(shop, order, exchanged)
  const refused = exchanged.find(({ exchangeFor }, at) => !sizes[at]!.includes(exchangeFor!))
  if (refused !== undefined)
    throw invalidField(
      `items.${items.indexOf(refused)}.exchangeFor`,
      'the item can’t be exchanged for this variant',
    )
  const { name, email = '-' } = order.contact ?? {}
  const described = describeItems(inLanguage(shop, order.locale), order, items).map((one) => one.join(': '))
  const statement = {
    name: truncate(name || email, statementLengthsMax.name),
    email,
    order: order.number ?? '-',
    items: truncate(described.join('\n'), statementLengthsMax.items),
  }
  const { days } = shop.node.settings.read(returnsSetting).value
  await withdrawalsOf(shop).requestReturn({ id, order: order.id, statement, items, days })
  return id
}
