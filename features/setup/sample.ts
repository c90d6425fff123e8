/**
 * Distinguishes the sample content that a new shop starts with from the merchant's own content, and removes
 * the sample. A sample item that the merchant has edited counts as their own.
 */

import { hash } from 'node:crypto'
import { chunk } from 'es-toolkit/array'
import { z } from 'zod'
import { getDictionary, listLocales } from '#features/languages/language.ts'
import { languagesSetting } from '#features/languages/settings.ts'
import { writeEntries } from '#features/languages/write.ts'
import type { AppContext } from '#http/core/context.ts'
import { collectionPath } from '#http/core/paths.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import { readWelcome, updateWelcome } from '#http/shop/theme/welcome.ts'
import { catalogChangeItemsMax, type ProductChange } from '#node/shop/catalog/product.ts'
import { collectionRecords, type Collection } from '#node/shop/collections/collection.ts'
import { paymentSetting } from '#node/shop/orders/payment-methods.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import type { Seller } from '#node/shop/quotes/seller.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import { ignoreExpected, rethrowUnless } from '#util/errors.ts'
import type { Handle } from '#util/ids.ts'

/** The parts of the sample that live in settings. Their items are recognized by a hash of their content. */
const settingParts = ['home', 'seller', 'payments', 'shippingRates', 'taxRates', 'currencies'] as const
const contentParts = ['collections', ...settingParts] as const

/** The parts of the sample. */
export const sampleParts = ['products', 'discounts', ...contentParts, 'languages'] as const
/** A part of the sample. */
export type SamplePart = (typeof sampleParts)[number]
/**
 * The parts that the checklist's "Remove" button deletes. The shipping and tax rates are excluded, because
 * without them the shop would ship for free and charge no tax.
 */
export const partsExceptRates = sampleParts.filter((part) => part !== 'shippingRates' && part !== 'taxRates')

type ContentPart = (typeof contentParts)[number]

const versionsSchema = z.array(z.tuple([z.string(), z.int()])).optional()
const recordSchema = z.object({
  /** Handles with their catalog versions. */
  products: versionsSchema,
  /** Codes with their revisions. */
  discounts: versionsSchema,
  /** Locales with the revisions of their dictionaries. */
  languages: versionsSchema,
  ...Object.fromEntries(contentParts.map((key) => [key, z.array(z.string()).optional()])),
})
/**
 * The record of the sample content as it was loaded. Products, discounts and languages are listed with their
 * versions. Every other part lists the fingerprints (hashes) of its items.
 */
type SampleRecord = Readonly<z.output<typeof recordSchema> & Partial<Record<ContentPart, string[]>>>

/**
 * The setting that lists the sample content with which the shop started, so that it can be recognized and
 * removed later.
 */
export const sampleSetting: Setting<SampleRecord> = {
  name: 'sample',
  schema: recordSchema,
  initial: {},
}

const homeFields = ['heading', 'text', 'image', 'button'] as const
const methods = ['bankTransfer', 'onDelivery'] as const

const fingerprint = (item: unknown): string => hash('sha256', JSON.stringify(normalize(item))).slice(0, 16)

/**
 * Only this many collections, from the start of the list, are checked for being sample content. A sample
 * collection that staff move further down counts as their own.
 */
const sampleCollectionsMax = 50

function listFirstCollections({ node: { collections } }: AppContext): Collection[] {
  return collections.all
    .slice(0, sampleCollectionsMax)
    .flatMap(({ handle }) => collections.find(handle) ?? [])
}

/** Returns the further currencies that are switched on, with their rates. */
function listCurrencies({ node }: AppContext) {
  return node.currency
    .listFurther()
    .flatMap(({ code, rate, bookRate, isEnabled }) => (isEnabled ? { code, rate, bookRate } : []))
}

/** Returns the seller's whole address, which is one item of the sample. */
function joinAddress({ address, postalCode, city, region }: Seller): string {
  return [address, postalCode, city, region].filter(Boolean).join('\n')
}

/**
 * Returns the current items of a part. Each text field is a separate item, so that after the merchant edits
 * one field, the others are still recognized as sample content.
 */
function listItems(shop: AppContext, part: ContentPart): readonly unknown[] {
  const { node } = shop
  if (part === 'collections') return listFirstCollections(shop)
  const checkout = node.quotes.checkoutSettings
  const { seller } = checkout
  const items = {
    home: homeFields.map((name) => readWelcome(shop)[name]),
    seller: seller === null ? [] : [seller.name, joinAddress(seller), seller.taxId, seller.note],
    payments: methods.map((name) => node.payments.settings().value[name].instructions),
    shippingRates: checkout.shippingRates,
    taxRates: checkout.taxRates,
    currencies: listCurrencies(shop),
  }[part]
  return items.filter((item) => (item ?? '') !== '')
}

function createTest({ node }: AppContext, part: ContentPart): Test {
  const marked = new Set(node.settings.read(sampleSetting).value[part])
  // Normalize line breaks before hashing. Browsers submit them as CRLF, so saving a form would otherwise make
  // an unedited sample text look edited.
  return (item) => marked.size > 0 && marked.has(fingerprint(item))
}

function normalize(item: unknown): unknown {
  return typeof item === 'string' ? item.replaceAll('\r\n', '\n') : (item ?? null)
}

/** Returns how many items of a part are unedited sample content. */
export function countSampleItems(shop: AppContext, part: ContentPart): number {
  return listItems(shop, part).filter(createTest(shop, part)).length
}

/** Returns whether the checkout offers a payment method with the sample's instructions. */
export function offersSamplePayment(shop: AppContext): boolean {
  const isSample = createTest(shop, 'payments')
  const { value } = shop.node.payments.settings()
  return methods.some((name) => value[name].enabled && isSample(value[name].instructions))
}

function listProducts({ node }: AppContext): [handle: string, version: number][] {
  const { products = [] } = node.settings.read(sampleSetting).value
  return products.filter(
    ([handle, version]) => node.catalog.product(handle as Handle)?.catalogVersion === version,
  )
}

/**
 * Returns whether the shop has an active product that is not unedited sample content. It reads at most one
 * more product than the sample has. Await `search.preparingLists()` first.
 */
export function hasOwnProduct({ node }: AppContext): boolean {
  const versions = new Map(node.settings.read(sampleSetting).value.products)
  return node.search
    .activeHandles(0, versions.size + 1)
    .some((handle) => versions.get(handle) !== node.catalog.product(handle as Handle)?.catalogVersion)
}

/**
 * Returns the sample's discount codes that have not been edited. If no voter responds, it assumes that none
 * have been.
 */
async function listDiscounts({ node }: AppContext): Promise<[code: string, revision: number][]> {
  const { discounts = [] } = node.settings.read(sampleSetting).value
  const found = await Promise.all(discounts.map(([code]) => node.discounts.get(code))).catch(ignoreExpected)
  if (found === null) return discounts
  return discounts.filter(([, revision], index) => found[index]?.revision === revision)
}

/** Returns the sample's languages that the shop still has, and in which nobody has translated a text. */
function listLanguages(shop: AppContext): string[] {
  const revisions = new Map(shop.node.settings.read(sampleSetting).value.languages)
  return listLocales(shop).filter((locale) => revisions.get(locale) === getRevision(shop, locale))
}

function getRevision(shop: AppContext, locale: string): number {
  return shop.node.records.revision(getDictionary(shop, locale).kind)
}

/** The number of unedited sample items in each part. */
export type SampleCounts = { readonly [part in SamplePart]: number }

/** Counts what `removeSample` would remove. */
export async function countSample(shop: AppContext): Promise<SampleCounts> {
  const { seller } = shop.node.quotes.checkoutSettings
  return {
    products: listProducts(shop).length,
    discounts: (await listDiscounts(shop)).length,
    ...(Object.fromEntries(contentParts.map((part) => [part, countSampleItems(shop, part)])) as Record<
      ContentPart,
      number
    >),
    seller: fingerprint(clearSeller(seller, createTest(shop, 'seller'))) === fingerprint(seller) ? 0 : 1,
    languages: listLanguages(shop).length,
  }
}

/** A list of handles, codes or locales. */
const names = (countMax: number) => z.array(z.string().min(1).max(255)).max(countMax).optional()

/** The items to record as sample content. */
export const selectionBody = requestObject('SampleSelection', {
  products: names(1_000).describe('Handles'),
  discounts: names(10).describe('Codes'),
  collections: names(50).describe('Handles'),
  languages: names(10).describe('Locales'),
  settings: z.array(z.enum(settingParts)).max(settingParts.length).optional(),
})

/**
 * Marks the selected items, in their current state, as sample content. Parts that `selection` omits keep
 * their existing marks.
 * @throws the errors of writing a setting
 */
export async function markSample(shop: AppContext, selection: z.output<typeof selectionBody>): Promise<void> {
  const { catalog, discounts, settings } = shop.node
  const codes =
    selection.discounts && (await Promise.all(selection.discounts.map((code) => discounts.get(code))))
  const marks: SampleRecord = {
    ...(selection.products && {
      products: selection.products
        .flatMap((handle) => catalog.product(handle as Handle) ?? [])
        .map(({ handle, catalogVersion }) => [handle, catalogVersion]),
    }),
    ...(codes && {
      discounts: codes.filter((code) => code !== null).map(({ code, revision }) => [code, revision]),
    }),
    ...(selection.languages && {
      languages: selection.languages.map((locale) => [locale, getRevision(shop, locale)]),
    }),
    ...(selection.collections && {
      collections: selection.collections
        .flatMap((handle) => shop.node.collections.find(handle) ?? [])
        .map(fingerprint),
    }),
    ...Object.fromEntries(
      (selection.settings ?? []).map((part) => [part, listItems(shop, part).map(fingerprint)]),
    ),
  }
  await settings.update(sampleSetting, (record) => ({ ...record, ...marks }))
}

/**
 * Stops treating these parts as sample content, without changing them.
 * @throws the errors of writing a setting
 */
export async function keepSample({ node }: AppContext, parts: readonly SamplePart[]): Promise<void> {
  await node.settings.update(sampleSetting, (record) =>
    Object.fromEntries(Object.entries(record).filter(([name]) => !parts.includes(name as SamplePart))),
  )
}

type Test = (item: unknown) => boolean

/**
 * Returns the seller's details without the sample's texts, or null if nothing else is left. If the merchant
 * has edited any field, the sample's name is retained, because a seller must have a name.
 */
function clearSeller(seller: Seller | null, isSample: Test): Seller | null {
  if (seller === null) return null
  const clear = (text: string): string => (isSample(text) ? '' : text)
  const { postalCode: _postalCode, city: _city, region: _region, ...unplaced } = seller
  const kept = isSample(joinAddress(seller)) ? { ...unplaced, address: '' } : seller
  if (Object.values(kept).every((value = '') => clear(String(value)) === '')) return null
  return { ...kept, taxId: clear(seller.taxId), note: clear(seller.note) }
}

async function removeCollections(shop: AppContext, isSample: Test): Promise<void> {
  const removed = listFirstCollections(shop).filter(isSample)
  await updateWelcome(shop, (home) => ({
    ...home,
    button: removed.some((one) => collectionPath(one) === home.button?.href) ? null : home.button,
    collections: home.collections.filter((featured) => !removed.some(({ handle }) => handle === featured)),
  }))
  await shop.node.records.write((batch) => {
    for (const { handle } of listFirstCollections(shop).filter(isSample))
      batch.delete(collectionRecords, handle)
  })
}

async function removeWelcome(shop: AppContext, isSample: Test): Promise<void> {
  const empty = { heading: '', text: '', image: null, button: null }
  await updateWelcome(shop, (home) => {
    const cleared = homeFields.filter((name) => isSample(home[name]))
    return { ...home, ...Object.fromEntries(cleared.map((name) => [name, empty[name]])) }
  })
}

async function removeProducts(shop: AppContext, by: string): Promise<void> {
  const changes = listProducts(shop).map(([handle, ifMatch]): ProductChange => ({
    op: 'delete',
    handle: handle as Handle,
    ifMatch,
  }))
  for (const batch of chunk(changes, catalogChangeItemsMax)) await shop.node.catalog.change(batch, by)
}

async function removeDiscounts(shop: AppContext): Promise<void> {
  for (const [code, revision] of await listDiscounts(shop))
    await shop.node.discounts.delete(code, revision).catch((error: unknown) => {
      rethrowUnless(error, 'not-found', 'precondition-failed')
    })
}

/**
 * Removes the sample's languages. Their dictionaries stay if the shop has orders, which may be shown in them.
 */
async function removeLanguages(shop: AppContext): Promise<void> {
  const { orders, records, settings } = shop.node
  for (const locale of listLanguages(shop)) {
    const hasOrders = (await orders.list({ limit: 1 })).items.length > 0
    // Remove the language first. Deleting entries changes the dictionary's revision, so if that were
    // interrupted, the language would stay published, and count as the merchant's own.
    await settings.update(languagesSetting, (current) => ({
      ...current,
      languages: current.languages.filter((one) => one.locale !== locale),
    }))
    if (hasOrders) continue
    const { value: entries } = await records.readAll(getDictionary(shop, locale).kind)
    await writeEntries(
      shop,
      locale,
      entries.map((entry) => ({ ...entry, translation: '' })),
    )
  }
}

/** Deletes the sample's currencies, or switches them off if they have orders. */
async function removeCurrencies(shop: AppContext, isSample: Test): Promise<void> {
  const { currency } = shop.node
  for (const { code } of listCurrencies(shop).filter(isSample)) {
    const { isUsed, revision } = currency.findFurther(code)!
    await (isUsed ? currency.put({ code, isEnabled: false }, { revision }) : currency.delete(code, revision))
  }
}

async function removeContent(shop: AppContext, part: ContentPart): Promise<void> {
  const { settings, quotes } = shop.node
  const isSample = createTest(shop, part)
  if (part === 'collections') await removeCollections(shop, isSample)
  else if (part === 'home') await removeWelcome(shop, isSample)
  else if (part === 'currencies') await removeCurrencies(shop, isSample)
  else if (part === 'payments') {
    await settings.update(paymentSetting, (current) => {
      // Clear the sample's instructions and disable the payment method. Leave the method enabled if the
      // merchant has entered a real bank account for it.
      const clear = (method: (typeof current)['bankTransfer']) =>
        method.account === undefined ? { enabled: false, instructions: '' } : { ...method, instructions: '' }
      const cleared = methods.filter((name) => isSample(current[name].instructions))
      return {
        ...current,
        ...Object.fromEntries(cleared.map((name) => [name, clear(current[name])])),
      }
    })
  } else {
    await quotes.update((checkout): CheckoutSettings => {
      if (part === 'seller') return { ...checkout, seller: clearSeller(checkout.seller, isSample) }
      return { ...checkout, [part]: checkout[part].filter((rate) => !isSample(rate)) }
    })
  }
}

/**
 * Removes the unedited sample items of the given parts. Each write has a precondition, so an item that is
 * edited concurrently is not removed. The removal is not atomic, but a retry removes the rest. `by` is the
 * author's name for the catalog's change history.
 * @throws `no-primary`, `outcome-unknown`, `conflict`
 */
export async function removeSample(
  shop: AppContext,
  parts: readonly SamplePart[],
  by: string,
): Promise<void> {
  for (const part of parts) {
    if (part === 'products') await removeProducts(shop, by)
    else if (part === 'discounts') await removeDiscounts(shop)
    else if (part === 'languages') await removeLanguages(shop)
    else if (countSampleItems(shop, part) > 0) await removeContent(shop, part)
  }
  // Forget the fingerprints of the removed parts, so that an identical rate that the merchant enters later is
  // not mistaken for sample content. Retain the seller's fingerprints, because the sample's seller name may
  // still be in place.
  await keepSample(
    shop,
    parts.filter((part) => part !== 'seller'),
  )
}
