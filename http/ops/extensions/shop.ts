/**
 * Builds the `shop` object, the restricted view of the shop that an extension gets. The response cache tracks
 * each of its reads.
 */

import type { Context } from 'hono'
import { z } from 'zod'
import { actingAs, currentActor } from '#http/core/auth/actor.ts'
import type { AppContext } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { inLanguage, listLanguages } from '#http/core/languages.ts'
import { check } from '#http/core/routes/input.ts'
import { computeClientId } from '#http/core/server/client-ip.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { getAdminLanguage } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import { readFields } from '#http/shop/carts/fields.ts'
import { withVendorAttributes } from '#http/shop/catalog/attributes.ts'
import { productPath } from '#http/shop/catalog/paths.ts'
import { toShownProduct } from '#http/shop/catalog/shown-prices.ts'
import type { Batch, Line, Order, Product, Shop, WritableShop, Shopper } from '#node/extension.ts'
import { translateVariantTitle } from '#node/shop/catalog/line-title.ts'
import type { Product as StoredProduct } from '#node/shop/catalog/product.ts'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { priceFee } from '#node/shop/currency/prices.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getLedger, isSale } from '#node/shop/orders/ledger/ledger.ts'
import { getStaffMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { toComparableEmail } from '#util/email.ts'
import { invalidField } from '#util/field-errors.ts'
import { type Handle, isGuest, type UserId, type VariantId } from '#util/ids.ts'
import { findImageNames } from '#util/image.ts'
import type { Metadata } from '#util/metadata.ts'
import { toProductContext } from '#util/text-contexts.ts'
import { noPrimary } from '#util/timing.ts'
import { callApi } from './api.ts'
import { requireSync, template, translate } from './content.ts'
import { findOrder, queueMail } from './mail.ts'
import { type ExtensionRecords, requireRecords, type Row } from './records.ts'
import { runInScope, runOutsideScope, type Scope } from './scope.ts'
import { translateForShopper } from './texts.ts'
import { createTokens } from './tokens.ts'

/**
 * Large writes from a public route cost more: each this many characters count as one additional write against
 * the rate limit.
 */
const chargedLength = 1_024
/**
 * An email counts as this many writes against the rate limit. That keeps one IP address from queueing
 * emails faster than they expire from the mail queue.
 */
const chargedPerMail = 40
/** Validates an id or handle from an extension, which may pass on unchecked request input of any type. */
const keySchema = z.string().default('')

/**
 * Freezes a record and its fields, because all requests share the same object. One level is enough: the only
 * nested value is a list of product handles.
 */
function freeze<Value extends object>(value: Value): Value {
  if (Object.isFrozen(value)) return value
  for (const field of Object.values(value)) Object.freeze(field)
  return Object.freeze(value)
}

/** Returns a page's product with the prices that a page in the shop's own currency shows. */
function inOwnCurrency(shop: AppContext, product: StoredProduct): StoredProduct {
  const { catalog } = shop.node
  if (product.variants.every(({ price }) => price.currency === catalog.currency().code)) return product
  const ids = new Set(product.variants.map((variant) => variant.id))
  const variants = catalog.product(product.handle)?.variants.filter(({ id }) => ids.has(id)) ?? []
  return toShownProduct({ ...shop, currencyCode: undefined }, { ...product, variants })
}

/**
 * Maps the prices that an extension has been given to those that the page shows. The second can't be computed
 * from the first, because tax is added after the conversion, and a gift card has no price ending.
 */
export type ShownPrices = Map<number, number>

/**
 * Returns a product as an extension sees it, and adds its prices to `prices`. Its titles are in the language
 * of the context.
 */
export function toProduct(shop: AppContext, given: StoredProduct, prices?: ShownPrices): Product {
  const { node, i18n } = shop
  const product = inOwnCurrency(shop, given)
  for (const [index, { price }] of product.variants.entries())
    prices?.set(price.amount, given.variants[index]!.price.amount)
  const { handle, vendor, category, tags, images } = product
  const title = i18n.translate(product.title, toProductContext(product))
  const variants = product.variants.map((variant) => ({
    id: variant.id,
    sku: variant.sku,
    title: translateVariantTitle(i18n, variant, toProductContext(product)),
    price: variant.price.amount,
    // Use a getter, so that a cached page depends on the stock only if the extension reads this property.
    get isSoldOut() {
      return node.stock.isSoldOut(variant.id)
    },
  }))
  const image = images[0]?.src ?? null
  return {
    handle,
    title,
    path: productPath(handle),
    vendor,
    category,
    tags: [...tags],
    image,
    variants,
    // Use a getter here too, so that a cached page does not depend on the vendors without need.
    get attributes() {
      return structuredClone(withVendorAttributes(node, product).attributes)
    },
  }
}

type StoredLine = Pick<Line, 'sku' | 'title' | 'quantity' | 'unitPrice'> & {
  readonly variant: VariantId
  readonly shippingClass?: string | undefined
  readonly metadata?: Metadata | undefined
}

/**
 * Returns the lines of a cart or an order as the extension `name` sees them. `getPrice` returns a line's price
 * in the shop's own currency. By default that is the catalog's price, because a cart may be converted.
 */
export function toLines(
  shop: AppContext,
  name: string,
  lines: readonly StoredLine[],
  getPrice = (line: StoredLine) => shop.node.catalog.variant(line.variant)?.price ?? 0,
  getClass = (line: StoredLine) => shop.node.shippingClasses.findForVariant(line.variant),
): Line[] {
  const { catalog, quotes } = shop.node
  return lines.map(({ variant, sku, title, quantity, metadata }, index) => ({
    sku,
    title,
    quantity,
    unitPrice: getPrice(lines[index]!),
    variant,
    product: catalog.variant(variant)?.handle ?? null,
    weightGrams: quotes.weightGrams(variant),
    requiresShipping: quotes.requiresShipping({ items: [{ variant }] }),
    shippingClass: getClass(lines[index]!) ?? null,
    fields: readFields(shop, 'line', name, metadata),
  }))
}

/** Returns an order as the extension `name` sees it, without its contact. */
export function toOrder(shop: AppContext, name: string, order: OrderRecord): Order {
  const { id, number, status, createdAt, currency, conversion } = order
  const { total, lines } = getCurrent(order)
  const { balance } = getLedger(order)
  return {
    id,
    number,
    status,
    createdAt,
    total: toBookAmount(total, conversion),
    locale: order.locale ?? null,
    balance: toBookAmount(balance, conversion),
    charged: { currency, total, balance },
    lines: toLines(
      shop,
      name,
      lines,
      ({ unitPrice }) => toBookAmount(unitPrice, conversion),
      (line) => line.shippingClass,
    ),
    isPaid: isSale(status) && balance <= 0 && !order.holds?.length && !shop.node.orders.awaitsDownload(order),
    fields: readFields(shop, 'checkout', name, getStaffMetadata(order)),
  }
}

/**
 * Returns a user's account as an extension sees it, or null for a guest.
 * @throws `no-primary`
 */
export async function findShopper({ node }: AppContext, user: UserId | undefined): Promise<Shopper | null> {
  if (user === undefined || isGuest(user)) return null
  const { email, name, isEmailVerified } = (await runOutsideScope(() => node.users.describe(user))).user
  if (email === undefined) throw noPrimary('no primary is known')
  return {
    id: user,
    email: toComparableEmail(email),
    name: name ?? null,
    isVerified: isEmailVerified === true,
  }
}

/** Returns the shop for the extension `name`. Pass `staffLocale` for a page of the admin. */
export function createShop(shop: AppContext, name: string, staffLocale?: string): Shop {
  const { records, catalog } = shop.node
  return {
    name: shop.branding.brand.name,
    url: shop.shopUrl,
    locale: staffLocale ?? shop.i18n.locale,
    isCopy: shop.node.isCopy(),
    get today() {
      return shop.node.orders.today()
    },
    t: (text, values) =>
      staffLocale === undefined
        ? translateForShopper(shop.i18n, text, values)
        : translate(text, staffLocale, values),
    money: (amount, currency = catalog.currency().code) => shop.i18n.money(amount, currency),
    richText: (value) => template`<div class="description">${safeDescription(value) as string}</div>`,
    image: (src, alt, size = 'card') => template`${productImage(src, alt, size) as string}`,
    product(handle) {
      const product = catalog.product(check(keySchema, handle, 'handle') as Handle)
      return product?.status === 'active' ? toProduct(shop, product) : null
    },
    find(list, id) {
      const found = records.find(requireRecords(list).typed, check(keySchema, id, 'id'))
      return found && { value: freeze(found.value) as never, revision: found.revision }
    },
    list(list, filter) {
      const { typed } = requireRecords(list)
      const found = filter
        ? records.listWithProduct(typed, check(keySchema, filter.product, 'product'))
        : records.list(typed)
      return found.map(freeze) as never
    },
    listInvalid(list) {
      const { typed, untyped } = requireRecords(list)
      return records.listInvalid(typed).flatMap((id) => {
        const found = records.find(untyped, id)
        return found === null ? [] : { id, value: structuredClone(found.value), revision: found.revision }
      })
    },
    log: (message, fields) => shop.logger.info({ extension: name, fields }, message),
    ...createTokens(shop, name),
  }
}

/**
 * Like `createShop`, for a part that stands among the shopper's prices. Its `money` converts an amount that
 * names no currency like those prices.
 */
export function createPricedShop(shop: AppContext, name: string, prices?: ShownPrices): Shop {
  const money: Shop['money'] = (amount, code) => {
    const shown = getCurrency(shop)
    return shop.i18n.money(
      code === undefined ? (prices?.get(amount) ?? priceFee(amount, { currency: shown })) : amount,
      code ?? shown.code,
    )
  }
  return Object.assign(createShop(shop, name), { money })
}

/**
 * Checks the rate limit for a write from a public route, and returns the function that charges the client.
 * Requests with an API key are exempt.
 * @throws `too-many-requests`
 */
function admitWrite({ auth, clientIps, limiter }: AppContext, context: Context): (count: number) => void {
  const client = { address: clientIps.of(context) }
  if (limiter.waitMs('extensionWrites', client) > 0 && auth.tryAuthenticate(context).kind !== 'staff')
    limiter.require('extensionWrites', client)
  return (count) => limiter.charge('extensionWrites', client, count)
}

/**
 * Rejects a visitor's write if a field that is not an image field contains a new path of an uploaded image. A
 * made-up path would do harm: every node tries to fetch each image that a record names, and a restore from a
 * bucket fails if an image is missing.
 * @throws `invalid-request`
 */
function refuseNewImages({ fields }: ExtensionRecords, value: Row, stored: Row = {}): void {
  const known = new Set(findImageNames(JSON.stringify(stored)))
  for (const [name, { type }] of Object.entries(fields))
    if (type !== 'image' && findImageNames(JSON.stringify(value[name])).some((one) => !known.has(one)))
      throw invalidField(name, 'must not contain the path of an image')
}

/**
 * Like `createShop`, with functions that write. `by` says who causes the writes:
 * - `'staff'`: the audit log names the staff member. Texts are in the admin's language, unless `isForStaff`
 *   is false.
 * - A public request's context: writes are rate-limited. Record writes stay out of the audit log, which
 *   anybody could otherwise flood.
 * - Omitted: the audit log names the extension.
 */
export function createWritableShop(
  shop: AppContext,
  scope: Scope,
  by?: 'staff' | Context,
  isForStaff = by === 'staff',
): WritableShop {
  const { name } = scope
  const isStaff = by === 'staff'
  const actor = (isStaff ? currentActor() : undefined) ?? { kind: 'extension', name }
  const visit = isStaff ? undefined : by
  const admit = () => (visit === undefined ? null : admitWrite(shop, visit))
  const write = async <Result>(build: (batch: Batch) => Result): Promise<Result> => {
    const charge = admit()
    const commit = () =>
      shop.node.records.write((batch) => {
        // Charge for every attempt, because each appends a log entry even if it changes nothing.
        charge?.(1)
        const own: Batch = {
          put(given, unchecked, revision) {
            const list = requireRecords(given)
            const value = check(list.writeSchema, unchecked, 'record')
            if (charge !== null) {
              refuseNewImages(list, value, batch.get(list.untyped, value[list.idField] as string))
              charge(Math.floor(JSON.stringify(value).length / chargedLength))
            }
            batch.put(list.untyped, value, { revision })
          },
          delete: (list, id, revision) =>
            void batch.delete(requireRecords(list).untyped, check(keySchema, id, 'id'), revision),
        }
        return runInScope(scope, () => requireSync('the function of shop.write', build(own)))
      })
    return (await runOutsideScope(() => (visit === undefined ? actingAs(actor, commit) : commit()))).value
  }
  const writable: Omit<WritableShop, keyof Shop> = {
    write,
    inLanguage(locale) {
      const language =
        listLanguages(shop).find(({ i18n }) => i18n.locale === locale) ?? inLanguage(shop, null)
      return createWritableShop(language, scope, by, false)
    },
    async api(method, path, options) {
      if (method !== 'GET') admit()?.(1)
      return await callApi(shop, scope, method, path, options)
    },
    async mail(mail) {
      admit()?.(chargedPerMail + Math.floor(JSON.stringify(mail).length / chargedLength))
      const client = visit && computeClientId(shop.signer, shop.clientIps.of(visit))
      return await runOutsideScope(() => queueMail(shop, name, mail, client))
    },
    async order(id) {
      const order = await runOutsideScope(() => findOrder(shop, id))
      if (order === null) return null
      // Withhold the email address once the customer has requested the erasure of their data, even if the
      // order is still open. The extension might store the address in a new record, which that erasure would
      // miss.
      const email = order.erasure === undefined ? (order.contact?.email ?? null) : null
      return { ...toOrder(shop, name, order), email }
    },
  }
  return Object.assign(createShop(shop, name, isForStaff ? getAdminLanguage() : undefined), writable)
}
