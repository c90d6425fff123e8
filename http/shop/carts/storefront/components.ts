import { sumBy } from 'es-toolkit/math'
import type { Context } from 'hono'
import { html } from 'hono/html'
import { itemCountCookieName } from '#http/core/auth/cookies.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { sessionLifetimeMs } from '#http/core/limits.ts'
import {
  buttonLink,
  paragraph,
  quietNotice,
  smallText,
  strongText,
  outlineLink,
} from '#http/core/ui/components.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { privateThumbnail, productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { countryName } from '#http/shop/addresses/countries.ts'
import type { VariantSelector } from '#http/shop/carts/actions.ts'
import { findBackorder } from '#http/shop/carts/backorders.ts'
import { describeBlockage } from '#http/shop/carts/blockage.ts'
import { metadataHtml } from '#http/shop/carts/metadata.ts'
import { listGifts } from '#http/shop/carts/promotions.ts'
import { isAvailable } from '#http/shop/carts/serializers.ts'
import { listShortages } from '#http/shop/carts/shortages.ts'
import { additionNotices } from '#http/shop/carts/slots.ts'
import { isPickupOnly, listItemStores } from '#http/shop/carts/stores.ts'
import { describePreorder } from '#http/shop/catalog/backorders.ts'
import { toShownItems } from '#http/shop/catalog/shown-prices.ts'
import { unitPriceNote } from '#http/shop/catalog/storefront/price-notes.ts'
import { nameStores } from '#http/shop/catalog/stores.ts'
import { translateItemTitle } from '#http/shop/catalog/titles.ts'
import { readSavedCode } from '#http/shop/discounts/link.ts'
import { isPricedByAddress } from '#http/shop/quotes/hooks.ts'
import type { CartQuote } from '#http/shop/quotes/serializers.ts'
import { totalsHtml } from '#http/shop/quotes/totals.ts'
import type { CartItemView, CartLineView, CartView } from '#node/shop/carts/cart.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import type { Shortage } from '#node/shop/stock/stock.ts'

type LineSelector = VariantSelector & Pick<CartItemView, 'metadata'>

/**
 * Returns the cart item with the variant (or SKU) and the metadata in `selector`. If several items share the
 * SKU, one that is for sale is preferred.
 */
export function findItem(cart: CartView, selector: LineSelector): CartItemView | undefined {
  const wanted = JSON.stringify(selector.metadata)
  const items = cart.items.filter(({ metadata }) => JSON.stringify(metadata) === wanted)
  if ('variant' in selector) return items.find((item) => item.variant === selector.variant)
  const named = items.filter(({ sku }) => sku === selector.sku)
  return named.find(({ forSale }) => forSale) ?? named[0]
}

/**
 * Returns an item's title, or a placeholder if its variant was deleted so long ago that the title is lost.
 */
export function itemTitle(i18n: I18n, item: { readonly title: string } | undefined): string {
  return item?.title || i18n.t('cart.unknownItem')
}

/** Like `itemTitle`, for an item of a cart, whose title is translated from the catalog. */
export function cartItemTitle(
  shop: AppContext,
  item: Pick<CartItemView, 'variant' | 'title'> | undefined,
): string {
  return itemTitle(shop.i18n, item && { title: translateItemTitle(shop, item) })
}

/** Renders an item's price per unit of measure, such as per kilogram, if its variant has a measurement. */
export function itemUnitPrice({ i18n, node }: AppContext, item: CartItemView, currency: string): Html | '' {
  return unitPriceNote(i18n, { amount: item.unitPrice, currency }, node.quotes.measurement(item.variant))
}

/**
 * Renders when and how an item can be had, unless it ships at once. An order from a `store` has no backorder.
 */
function backorderRemark(shop: AppContext, item: CartItemView | undefined, store?: string): Html | '' {
  const release = item && shop.node.orders.findRelease(item.variant)
  if (release) return remark(describePreorder(shop.i18n, release))
  if (item && isPickupOnly(shop, item))
    return remark(shop.i18n.t('product.pickupAt', { stores: nameStores(listItemStores(shop, item)) }))
  const extent = item && store === undefined && findBackorder(shop, item)
  return extent ? remark(shop.i18n.t(`backorder.${extent}`)) : ''
}

function remark(text: string): Html {
  return smallText(text, 'remark subline')
}

/** Renders a remark if too few units are left for this item and the earlier lines of its variant. */
function shortageRemark(
  i18n: I18n,
  item: CartItemView | undefined,
  shortages: readonly Shortage[],
): Html | '' {
  const shortage = shortages.find(({ variant }) => variant === item?.variant)
  if (item === undefined || shortage === undefined) return ''
  const { available } = shortage
  if (available === null) return remark(i18n.t('cart.leftFewer'))
  return (item.unitsBefore ?? 0) + item.quantity > available ? remark(i18n.t('cart.left', { available })) : ''
}

/** Renders the remark on an item that is unavailable, short or on backorder, or whose price has changed. */
export function itemRemark(
  shop: AppContext,
  { currency, complete }: CartView,
  item: CartItemView,
  { shortages, quoted }: { readonly shortages: readonly Shortage[]; readonly quoted: CartQuote },
): Html | '' {
  const { i18n } = shop
  // The server of an incomplete cart may not know of a product that is on sale.
  if (!item.forSale) return remark(i18n.t(complete ? 'cart.gone' : 'cart.unchecked'))
  if (!isAvailable(shop, item)) return remark(i18n.t('cart.soldOut'))
  const stock = html`${backorderRemark(shop, item, getStore(quoted))}${findBackorder(shop, item) ? '' : shortageRemark(i18n, item, shortages)}`
  if (item.previousPrice === undefined) return stock
  const price = i18n.money(item.previousPrice, currency)
  return html`${stock}${remark(i18n.t('cart.priceWas', { price }))}`
}

/** Lists lines in a sentence, as in "2 × Mug, 1 × Lamp". */
export function linesText(shop: AppContext, lines: readonly CartLineView[]): string {
  return lines.map((line) => `${line.quantity} × ${cartItemTitle(shop, line)}`).join(', ')
}

/** Renders the notice about items that came from another device, or from the account's cart at a login. */
export function mergedNotice(shop: AppContext, { merged }: CartView): Html | '' {
  return merged.length === 0
    ? ''
    : quietNotice(shop.i18n.t('cart.merged', { items: linesText(shop, merged) }))
}

/** Renders a list item for each gift that an order of the cart would get. */
export function giftRows(shop: AppContext, quoted: CartQuote): Html[] {
  return listGifts(shop, quoted).map(
    ({ image, title, promotion }) =>
      html`<li class="gift">
        <span class="thumb">${privateThumbnail(image)}</span>
        <span class="item-details breakable">${title}${smallText(promotion, 'subline')}</span>
        <span class="sum">${shop.i18n.t('totals.gift')}</span>
      </li>`,
  )
}

/** Renders how much more the shopper must spend to get free shipping, or nothing if that doesn't apply. */
export function freeShippingHint(i18n: I18n, quoted: CartQuote, currency: string): Html | '' {
  if (quoted.missingForFreeShipping === null) return ''
  const amount = strongText(i18n.money(quoted.missingForFreeShipping, currency))
  return paragraph(i18n.write('cart.freeShipping', { amount }), 'free-shipping')
}

/**
 * Renders a cart's total. If tax or shipping depend on the address, the total is labeled as an estimate, and
 * names the `country` that it assumes, which is the shop's own by default.
 */
export function estimateHtml(shop: AppContext, cart: CartView, estimate: CartQuote, country?: string): Html {
  const { i18n, node } = shop
  const settings = node.quotes.checkoutSettings
  const { quote } = estimate
  if (!isPricedByAddress(shop)) return totalsHtml(i18n, quote, cart.currency, undefined, 'total')
  const note =
    quote.shippingMethod === null
      ? i18n.t('cart.estimateLater')
      : i18n.t('cart.estimateFor', { country: countryName(i18n, country ?? settings.country ?? '') })
  const blocked = estimate.shippingProblem === 'no-rate' && describeBlockage(shop, estimate, country)
  return html`${blocked ? paragraph(blocked, 'notice') : freeShippingHint(i18n, estimate, cart.currency)}
    <div>
      ${totalsHtml(i18n, quote, cart.currency, i18n.t('cart.estimate'), 'total')} ${smallText(note, 'muted')}
    </div>`
}

/**
 * Returns the Set-Cookie value with the cart's item count, which a script shows in the page header. Pages
 * therefore don't have to fetch the cart from the node that stores it, and their HTML is identical for all
 * shoppers.
 */
export function itemCountCookie(shop: AppContext, context: Context, cart: Pick<CartView, 'items'>): string {
  const count = sumBy(cart.items, ({ quantity }) => quantity)
  return shop.cookies.create(context, itemCountCookieName, String(count), {
    httpOnly: false,
    sameSite: 'Lax',
    maxAge: sessionLifetimeMs / 1_000,
  })
}

/** Responds with the fragment that the cart script shows after "Add to cart", without leaving the page. */
export async function noticeFragment({ responses, i18n }: AppContext, content: Html): Promise<Response> {
  const text = await html`<div class="added">
    ${content}
    <button class="close" type="button" aria-label="${i18n.t('cart.close')}">×</button>
  </div>`
  return responses.html(text.toString())
}

/** Responds with the fragment that confirms an addition to the cart. */
export async function addedNotice(
  request: AppRequest,
  cart: CartView,
  selector: LineSelector,
  quantity: number,
) {
  const { shop } = request
  const { i18n } = shop
  const hasCode = readSavedCode(request) !== undefined
  const item = findItem(cart, selector)
  const title = cartItemTitle(shop, item)
  const shortages = await listShortages(shop, cart)
  const { quote, items } = shop.node.quotes.estimate(cart, {}, await shop.node.quotes.findGroup(cart.user))
  const isSubtotal = isPricedByAddress(shop) || quote.discount > 0 || hasCode
  const totalKey = isSubtotal ? 'cart.subtotalNow' : 'cart.totalNow'
  const total = sumBy(toShownItems(shop.node, { ...cart, items }), ({ lineTotal }) => lineTotal)
  const content = html`${productImage(item?.image, '', 'thumbnail')}
    <p>
      ${strongText(i18n.t('cart.added'))}<br />
      ${quantity} × ${title}<br />
      ${metadataHtml(shop, item)} ${backorderRemark(shop, item)} ${shortageRemark(i18n, item, shortages)}
      ${smallText(i18n.t(totalKey, { total: i18n.money(total, cart.currency) }))}
    </p>
    <div class="next">
      ${outlineLink('/cart', i18n.t('cart.show'))} ${buttonLink('/checkout', i18n.t('cart.checkout'))}
    </div>`
  return await noticeFragment(shop, html`${content}${additionNotices.render(shop, { cart, item, quantity })}`)
}
