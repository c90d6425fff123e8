/** The narrow view of the shop that an extension gets. The response cache tracks each of its reads. */

import type { Context } from 'hono'
import { z } from 'zod'
import type { Batch, Line, Order, Product, Shop, WritableShop } from '../../../node/extension.ts'
import type { Product as StoredProduct } from '../../../node/shop/catalog/product.ts'
import { getCurrent } from '../../../node/shop/orders/ledger/current.ts'
import { getLedger } from '../../../node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { invalidField } from '../../../node/util/field-errors.ts'
import type { Handle } from '../../../node/util/ids.ts'
import { findImageNames } from '../../../node/util/image.ts'
import { trackValue } from '../../../node/util/read-set.ts'
import { actingAs, currentActor } from '../../core/auth/actor.ts'
import { type AppContext, defineService } from '../../core/context.ts'
import { check } from '../../core/routes/input.ts'
import { safeDescription } from '../../core/ui/description/sanitize.ts'
import { getAdminLanguage } from '../../core/ui/i18n/admin.ts'
import { toDay } from '../../core/ui/i18n/days.ts'
import { productImage } from '../../core/ui/image.ts'
import { productPath } from '../../shop/catalog/paths.ts'
import { requireSync, template, translate } from './content.ts'
import { type ExtensionRecords, requireRecords, type Row } from './records.ts'
import { runInScope, runOutsideScope, type Scope } from './scope.ts'

/** Every time zone's offset is a multiple of this. */
const quarterHourMs = 900_000

/** A public route's write counts once more against its rate limit for each of these. */
const chargedLength = 1_024
/** An extension may pass on what it has parsed from a request, whatever its type. */
const keySchema = z.string().default('')

const getToday = defineService(({ node, branding }) => {
  let known = { key: '', day: '' }
  return trackValue(() => {
    const startMs = Math.floor(node.clusterTime.calendarMs() / quarterHourMs) * quarterHourMs
    const { timeZone } = branding.i18n
    const key = `${startMs} ${timeZone}`
    if (key !== known.key) known = { key, day: toDay(new Date(startMs).toISOString(), timeZone) }
    return known.day
  })
})

/** Freezes a record, which all requests share. Its only nested value is the list of products. */
function freeze<Value extends object>(value: Value): Value {
  if (Object.isFrozen(value)) return value
  for (const field of Object.values(value)) Object.freeze(field)
  return Object.freeze(value)
}

/** Returns a product as an extension sees it. */
export function toProduct({ node }: AppContext, product: StoredProduct): Product {
  const { handle, title, vendor, category, tags, images } = product
  const variants = product.variants.map((variant) => ({
    sku: variant.sku,
    title: variant.title,
    price: variant.price.amount,
    // A getter, so that a cached page depends on the stock only if it shows it.
    get isSoldOut() {
      return node.stock.isSoldOut(variant.id)
    },
  }))
  const image = images[0]?.src ?? null
  return { handle, title, path: productPath(handle), vendor, category, tags: [...tags], image, variants }
}

/** Returns the lines of a cart or an order as an extension sees them. */
export function toLines(lines: readonly Line[]): Line[] {
  return lines.map(({ sku, title, quantity, unitPrice }) => ({ sku, title, quantity, unitPrice }))
}

/** Returns an order as an extension sees it, without personal data. */
export function toOrder(order: OrderRecord): Order {
  const { id, number, status } = order
  const { total, lines } = getCurrent(order)
  return { id, number, status, total, balance: getLedger(order).balance, lines: toLines(lines) }
}

/** Returns the shop for the extension `name`. `locale` is by default that of the storefront. */
export function createShop(shop: AppContext, name: string, locale = shop.i18n.locale): Shop {
  const { records, catalog } = shop.node
  return {
    name: shop.branding.brand.name,
    url: shop.shopUrl,
    locale,
    isCopy: shop.node.isCopy(),
    get today() {
      return getToday(shop)()
    },
    t: (text, values) => translate(text, locale, values),
    money: (amount) => shop.i18n.money(amount, catalog.currency().code),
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
      const { typed, idField } = requireRecords(list)
      const ids =
        filter && new Set(records.listIdsWithProduct(typed, check(keySchema, filter.product, 'product')))
      // Most products have no record, and their pages then need not follow the whole list.
      const all = ids?.size === 0 ? [] : records.list(typed)
      return all.filter((one) => ids?.has(one[idField] as string) ?? true).map(freeze) as never
    },
    listInvalid(list) {
      const { typed, untyped } = requireRecords(list)
      return records.listInvalid(typed).flatMap((id) => {
        const found = records.find(untyped, id)
        return found === null ? [] : { id, value: structuredClone(found.value), revision: found.revision }
      })
    },
    log: (message, fields) => shop.logger.info({ extension: name, fields }, message),
  }
}

/**
 * Admits a public route's write, and returns the function that charges for it. An API key has no limit.
 * @throws `too-many-requests`
 */
function admitWrite({ auth, clientIps, limiter }: AppContext, context: Context): (count: number) => void {
  const client = { address: clientIps.of(context) }
  if (limiter.waitMs('extensionWrites', client) > 0 && auth.tryAuthenticate(context).kind !== 'staff')
    limiter.require('extensionWrites', client)
  return (count) => limiter.charge('extensionWrites', client, count)
}

/**
 * Every node looks for each image that a record names, and a restore from a bucket refuses if one is missing.
 * @throws `invalid-request` if a field that is not for images names one that the record did not have.
 */
function refuseNewImages({ fields }: ExtensionRecords, value: Row, stored: Row = {}): void {
  const known = new Set(findImageNames(JSON.stringify(stored)))
  for (const [name, { type }] of Object.entries(fields))
    if (type !== 'image' && findImageNames(JSON.stringify(value[name])).some((one) => !known.has(one)))
      throw invalidField(name, 'must not contain the path of an image')
}

/**
 * Like `createShop`, with writes. For a request of `staff`, it has their language and their name in the audit
 * log. Otherwise the log names the extension. For a public request, pass that, so that it limits the writes.
 */
export function createWritableShop(shop: AppContext, scope: Scope, by?: 'staff' | Context): WritableShop {
  const { name } = scope
  const isStaff = by === 'staff'
  const actor = (isStaff ? currentActor() : undefined) ?? { kind: 'extension', name }
  const write = async <Result>(build: (batch: Batch) => Result): Promise<Result> => {
    const charge = isStaff || by === undefined ? null : admitWrite(shop, by)
    const commit = () =>
      shop.node.records.write((batch) => {
        // Each attempt is a log entry, even without changes.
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
    return (await runOutsideScope(() => actingAs(actor, commit))).value
  }
  return Object.assign(createShop(shop, name, isStaff ? getAdminLanguage() : undefined), { write })
}
