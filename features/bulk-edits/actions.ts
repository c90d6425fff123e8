/**
 * Bulk product changes. A bulk change skips each product that was modified after the request's
 * `catalogVersion`. So a retry can't change a product twice, such as by taking another 10% off its price.
 */

import { randomUUID, hash } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import { uniqBy } from 'es-toolkit/array'
import { isEqual } from 'es-toolkit/predicate'
import { ImportTally, sendAll } from '#features/imports/batches.ts'
import { type ImportReport, importResponse } from '#features/imports/schemas.ts'
import { regularPriceWarning } from '#features/imports/warnings.ts'
import type { AppContext } from '#http/core/context.ts'
import { priceBody } from '#http/core/routes/money.ts'
import { requireVersion } from '#http/core/routes/versions.ts'
import { listMatchingHandles } from '#http/shop/catalog/filter.ts'
import {
  tagsField,
  attributeField,
  handleField,
  filterText,
  filterName,
  saleEndField,
  saleTimeField,
  taxClassField,
} from '#http/shop/catalog/schemas.ts'
import { addTax, findAddedRate, needsPriorPrice, removeTax } from '#http/shop/catalog/shown-prices.ts'
import { setAttributes } from '#node/shop/catalog/attributes.ts'
import { tagsMax, productStatusSchema, type Product, type ProductPatch } from '#node/shop/catalog/product.ts'
import {
  deliveryFields,
  describeVariant,
  findFormerPrice,
  shippingClassIdSchema,
  type Variant,
  type VariantPatch,
} from '#node/shop/catalog/variant.ts'
import { getAmountStep } from '#util/currencies.ts'
import { invalidField } from '#util/field-errors.ts'
import { isMessage, withValues, type Message } from '#util/message.ts'
import { priceAmountMax, type Money } from '#util/money.ts'
import { changeCollection } from './collections.ts'
import { deleteProducts } from './deletion.ts'
import { readTargets, type BulkRun } from './selection.ts'

const differenceSchema = importResponse.shape.diff.unwrap().element

/** The response schema of a bulk edit. */
export const bulkResponse = importResponse
  .pick({
    created: true,
    updated: true,
    unchanged: true,
    catalogVersion: true,
    warnings: true,
    variantsUntaxed: true,
  })
  .extend({
    matched: z.int().describe('Products that match the filter or the handles'),
    deleted: z.int().optional().describe('Only for the kind `delete`'),
    madeFree: z.int().optional().describe('Products in which a price becomes zero. Absent if there are none'),
    diff: z
      .array(differenceSchema.extend({ change: z.enum(['created', 'updated', 'deleted']) }))
      .optional()
      .describe('For a dry run: the changes to the first 1,000 products'),
    rejected: z.array(z.object({ handle: z.string(), reason: z.string() })),
  })
  .openapi('BulkAnswer')
/** The result of a bulk edit. */
export type BulkReport = Omit<z.output<typeof bulkResponse>, 'rejected' | 'warnings'> &
  Pick<ImportReport, 'warnings'> & { rejected: { handle: string; reason: Message }[] }

/** A price change in percent. It has at most two decimals, because prices are computed in basis points. */
const percent = z
  .number()
  .min(-100)
  .max(1_000)
  .refine((value) => Math.abs(value * 100 - Math.round(value * 100)) < 1e-6, 'at most two decimal places')
const nameOrNone = filterName.unwrap().trim().describe('An empty text removes it')
const signedAmount = z.int().min(-priceAmountMax).max(priceAmountMax)

/** The request body of a bulk change: which products (handles or a filter), and what to change. */
export const bulkBody = z
  .strictObject({
    handles: z.array(handleField).min(1).max(10_000).optional(),
    filter: z
      .strictObject({
        q: filterText,
        category: filterName,
        tag: filterName,
        vendor: filterName,
        minPrice: priceBody.shape.amount.optional(),
        maxPrice: priceBody.shape.amount.optional(),
        status: productStatusSchema.optional(),
        untaxed: z.boolean().optional(),
      })
      .optional()
      .describe('The filters of the product list; `{}` matches all products'),
    change: z.discriminatedUnion('kind', [
      z.strictObject({ kind: z.literal('status'), status: productStatusSchema }),
      attributeField
        .extend({ kind: z.literal('attribute') })
        .describe('Replaces the values of one attribute. Without values, the attribute is removed'),
      z
        .strictObject({ kind: z.enum(['tags-add', 'tags-remove']), tags: tagsField.min(1) })
        .describe('Keeps the other tags. Tags that differ only in case count as one'),
      z.strictObject({ kind: z.literal('category'), category: nameOrNone }),
      z.strictObject({ kind: z.literal('vendor'), vendor: nameOrNone }),
      z
        .strictObject({
          kind: z.enum(['collection-add', 'collection-remove']),
          collection: z.string().min(1).max(255),
        })
        .describe('`collection` is the handle of a collection of chosen products'),
      z.strictObject({ kind: z.literal('release-date'), releaseDate: deliveryFields.releaseDate.nullable() }),
      z.strictObject({ kind: z.literal('delete') }),
      z.strictObject({ kind: z.literal('tax-class'), taxClass: taxClassField }),
      z.strictObject({ kind: z.literal('shipping-class'), shippingClass: shippingClassIdSchema.nullable() }),
      z.strictObject({ kind: z.literal('taxable'), taxable: z.boolean() }),
      z.strictObject({
        kind: z.literal('price-percent'),
        percent: percent.describe(
          'Applied to every variant’s regular price and sale prices, rounded half up to a minor unit',
        ),
      }),
      z.strictObject({ kind: z.literal('price-add'), amount: signedAmount.describe('Minor units') }),
      z.strictObject({ kind: z.literal('price-set'), amount: priceBody.shape.amount }),
      z.strictObject({
        kind: z.literal('sale-start'),
        percent: percent
          .refine((value) => value > 0 && value <= 100, 'above 0 and at most 100')
          .describe('The discount on the regular price, which becomes the compare-at price'),
        startsAt: saleTimeField.optional().describe('Schedules the sale. By default, it starts at once'),
        endsAt: saleEndField
          .optional()
          .describe('When the regular price returns. Null is never. By default, the sale keeps its end'),
        priceEnding: z
          .int()
          .min(0)
          .max(999)
          .optional()
          .describe(
            'Rounds down to a price that ends in these minor units, such as 99, ' +
              'unless that takes off over a tenth',
          ),
      }),
      z
        .strictObject({ kind: z.literal('sale-end') })
        .describe('Restores the regular price, and clears the compare-at price'),
      z.strictObject({ kind: z.literal('sale-cancel') }).describe('Cancels the scheduled sale'),
    ]),
    skipsFree: z.boolean().optional().describe('Skips the products in which a price would become zero'),
    catalogVersion: z
      .int()
      .min(0)
      .optional()
      .describe(
        'The catalog version that you reviewed. Products changed since then are skipped. ' +
          'Required for price changes and for `delete`, except in a dry run',
      ),
  })
  .refine(
    ({ handles, filter }) => (handles === undefined) !== (filter === undefined),
    'either handles or filter',
  )
  .openapi('BulkChange')
type BulkBody = z.output<typeof bulkBody>
/** What a bulk change does to each product. */
export type BulkChange = BulkBody['change']
/** A change of the products' own fields, or of their variants. */
type FieldChange = Exclude<BulkChange, { kind: 'delete' } | { collection: string }>
type VariantChange = Exclude<
  FieldChange,
  { kind: 'status' | 'attribute' | 'category' | 'vendor' } | { tags: string[] }
>
type PriceChange = Extract<VariantChange, { kind: `price-${string}` }>

/** Returns the changed price in minor units, rounding percentages half up, or null if it is out of range. */
export function applyPriceChange(amount: number, change: PriceChange): number | null {
  const wanted = computeAmount(amount, change)
  return wanted >= 0 && wanted <= priceAmountMax ? wanted : null
}

function computeAmount(amount: number, change: PriceChange): number {
  if (change.kind === 'price-set') return change.amount
  if (change.kind === 'price-add') return amount + change.amount
  // A price (at most 10^9) times a factor in basis points (below 10^6) is still a safe integer.
  const scaled = amount * (10_000 + Math.round(change.percent * 100))
  return Math.floor((scaled + 5_000) / 10_000)
}

/**
 * Returns the interval, in minor units, at which a price ending repeats. It is one major unit (100 cents for
 * 9.99, 10.99, …), or 100 in a currency without decimals (999 yen, 1,099 yen, …).
 */
export function getEndingStep(digits: number): number {
  return Math.max(100, 10 ** digits)
}

/**
 * Rounds a price down to the next price with the given `ending`, such as 1640 to 1599 for the ending 99.
 * Rounding down ensures that the discount is at least the announced one. If rounding would take off more than
 * a tenth, it returns `amount` unchanged.
 */
export function roundToEnding(amount: number, ending: number, step: number): number {
  const rounded = Math.floor((amount - ending) / step) * step + ending
  return (amount - rounded) * 10 > amount ? amount : rounded
}

/**
 * Rounds a sale price so that the price that shoppers see has the given `ending`. If the storefront adds tax
 * to entered prices, this adds the tax, rounds, and removes the tax again.
 */
function roundSalePrice({ node }: AppContext, variant: Variant, amount: number, ending: number): number {
  const rate = findAddedRate(node, variant)
  const step = getEndingStep(node.catalog.currency().digits)
  const amountStep = getAmountStep(node.catalog.currency())
  return removeTax(roundToEnding(addTax(amount, rate, amountStep), ending, step), rate, amountStep)
}

/**
 * Returns the end time that a new sale inherits from the running or scheduled sale that it replaces. Returns
 * null (no end) if the old sale has no end, or ends before the new sale starts.
 */
function findInheritedEnd(
  { saleEndsAt, scheduledSale }: Variant,
  startsAt: string | undefined,
): string | null {
  if (startsAt === undefined) return saleEndsAt
  const endsAt = scheduledSale === undefined ? saleEndsAt : scheduledSale.endsAt
  return endsAt !== null && endsAt > startsAt ? endsAt : null
}

/**
 * Returns the fields that `change` sets on a variant, or null if the new price is out of range. A sale's
 * discount is computed from the regular price, so a second sale replaces the first discount and does not add
 * to it.
 */
function changeVariant(shop: AppContext, variant: Variant, change: VariantChange) {
  if (change.kind === 'tax-class') return { taxClass: change.taxClass }
  if (change.kind === 'shipping-class') return { shippingClass: change.shippingClass }
  if (change.kind === 'release-date') return { releaseDate: change.releaseDate }
  if (change.kind === 'taxable') return { taxable: change.taxable }
  const { price } = variant
  const regular = findFormerPrice(variant) ?? price
  if (change.kind === 'sale-end') return { price: regular, compareAtPrice: null }
  if (change.kind === 'sale-cancel') return { scheduledSale: null }
  if (change.kind === 'sale-start') {
    const { priceEnding, startsAt, endsAt = findInheritedEnd(variant, change.startsAt) } = change
    const exact = computeAmount(regular.amount, { kind: 'price-percent', percent: -change.percent })
    const amount = priceEnding === undefined ? exact : roundSalePrice(shop, variant, exact, priceEnding)
    const sale = amount < regular.amount ? { price: { ...price, amount }, endsAt } : null
    if (startsAt !== undefined) return { scheduledSale: sale && { ...sale, startsAt } }
    return { price: sale?.price ?? regular, compareAtPrice: sale && regular, saleEndsAt: sale && endsAt }
  }
  return changePrices(variant, change)
}

/**
 * Returns a variant's changed prices, or null if one is out of range. An adjustment also applies to the
 * regular price of a running sale and to the price of a scheduled sale, so that neither the end nor the start
 * of a sale undoes it.
 */
function changePrices(variant: Variant, change: PriceChange): VariantPatch | null {
  const adjust = (money: Money): Money | null => {
    const amount = applyPriceChange(money.amount, change)
    return amount === null ? null : { ...money, amount }
  }
  const price = adjust(variant.price)
  if (price === null || change.kind === 'price-set') return price && { price }
  const former = findFormerPrice(variant)
  const { scheduledSale: sale } = variant
  const compareAtPrice = former === null ? undefined : adjust(former)
  const salePrice = sale && adjust(sale.price)
  if (compareAtPrice === null || salePrice === null) return null
  // End a sale that rounding leaves without a reduction: half of 0.01 and half of 0.02 are both 0.01.
  return {
    price,
    compareAtPrice: compareAtPrice?.amount === price.amount ? null : compareAtPrice,
    scheduledSale: sale && salePrice && { ...sale, price: salePrice },
  }
}

/**
 * Returns whether a change gives a new price to a variant that stays on sale, and leaves its regular price.
 */
function setsSalePrice({ variants }: Product, change: BulkChange): boolean {
  return (
    change.kind === 'price-set' &&
    variants.some((variant) => change.amount < (findFormerPrice(variant)?.amount ?? 0))
  )
}

/** Returns a product's tags after a change. A tag that it has in another case keeps its spelling. */
function changeTags({ tags }: Product, change: Extract<BulkChange, { tags: string[] }>): string[] {
  const fold = (tag: string): string => tag.normalize().toLowerCase()
  const named = new Set(change.tags.map(fold))
  if (change.kind === 'tags-remove') return tags.filter((tag) => !named.has(fold(tag)))
  const own = new Set(tags.map(fold))
  return [...tags, ...uniqBy(change.tags, fold).filter((tag) => !own.has(fold(tag)))]
}

/** Returns the fields that `change` sets on a product, or the reason for skipping the product. */
function toPatch(
  shop: AppContext,
  product: Product,
  change: FieldChange,
): { fields: ProductPatch } | Message {
  if (change.kind === 'status') return { fields: { status: change.status } }
  if (change.kind === 'category') return { fields: { category: change.category } }
  if (change.kind === 'vendor') return { fields: { vendor: change.vendor } }
  if (change.kind === 'attribute')
    return { fields: { attributes: setAttributes(product.attributes, [change]) } }
  if ('tags' in change) {
    const tags = changeTags(product, change)
    return tags.length > tagsMax
      ? withValues('it would have more than {count} tags', { count: tagsMax })
      : { fields: { tags } }
  }
  const variants = []
  for (const variant of product.variants) {
    const changed = changeVariant(shop, variant, change)
    if (changed === null)
      return withValues('the new price of {name} is below zero or too high', {
        name: describeVariant(variant),
      })
    variants.push({ id: variant.id, sku: variant.sku, ...changed })
  }
  return { fields: { variants } }
}

function changesPrices({ kind }: BulkChange): boolean {
  return kind.startsWith('price-') || kind.startsWith('sale-')
}

/** Returns whether a product has all the values of a patch, whose variants are in the product's order. */
function hasValues(product: Product, { variants = [], ...fields }: ProductPatch): boolean {
  const has = (stored: Record<string, unknown>, wanted: object): boolean =>
    Object.entries(wanted).every(([name, value]) => isEqual(stored[name] ?? null, value))
  return has(product, fields) && variants.every((patch, at) => has(product.variants[at]!, patch))
}

/** Returns whether a patch lowers a current or a scheduled price to zero. */
function makesFree(product: Product, { variants = [] }: ProductPatch): boolean {
  return variants.some(({ price, scheduledSale }, at) => {
    const before = product.variants[at]!
    return (
      (price?.amount === 0 && before.price.amount > 0) ||
      (scheduledSale?.price.amount === 0 && before.scheduledSale?.price.amount !== 0)
    )
  })
}

/** Changes the fields of the products, and returns in how many a price becomes zero. */
async function changeFields(run: BulkRun, change: FieldChange, skipsFree: boolean): Promise<number> {
  const { shop, tally } = run
  // A price does not tell whether it was already lowered.
  const isDone = (product: Product | null): boolean => {
    if (product === null || product.catalogVersion <= run.seen || changesPrices(change)) return false
    const patch = toPatch(shop, product, change)
    return !isMessage(patch) && hasValues(product, patch.fields)
  }
  let madeFree = 0
  async function* lines(): AsyncGenerator<string> {
    for await (const { product, line } of readTargets(run, isDone)) {
      const { handle, catalogVersion: ifMatch } = product
      const patch = toPatch(shop, product, change)
      const isFree = !isMessage(patch) && makesFree(product, patch.fields)
      if (isMessage(patch)) tally.reject({ line, reason: patch })
      else if (isFree && skipsFree) tally.reject({ line, reason: 'a price would become zero' })
      else {
        madeFree += Number(isFree)
        if (setsSalePrice(product, change))
          tally.warnings.add('assumption', regularPriceWarning, { handle, line })
        yield JSON.stringify({ line, change: { op: 'merge', handle, ...patch, ifMatch } })
      }
    }
  }
  await sendAll(run, lines())
  return madeFree
}

/**
 * Validates the dates and the price ending of a new sale.
 * @throws `invalid-request` if the sale ends in the past or before its start, or its price ending is too
 * large for the currency
 */
function checkSale({ node }: AppContext, change: BulkChange): void {
  if (change.kind !== 'sale-start') return
  const { startsAt = '', endsAt, priceEnding = 0 } = change
  if (endsAt && endsAt <= startsAt) throw invalidField('change.endsAt', 'must be after the start')
  if (endsAt && Date.parse(endsAt) <= node.clusterTime.calendarMs())
    throw invalidField('change.endsAt', 'must be in the future')
  const step = getEndingStep(node.catalog.currency().digits)
  if (priceEnding >= step)
    throw invalidField('change.priceEnding', withValues('must be less than {max}', { max: step }))
}

/**
 * Applies or previews a bulk change.
 * @throws `invalid-request` for a price change or a deletion without `catalogVersion`, `behind`, `too-large`, or what a
 * catalog change throws
 */
export async function applyBulkChange(
  shop: AppContext,
  body: BulkBody,
  options: { dryRun: boolean; key: string | undefined; by: string },
): Promise<BulkReport> {
  const { change, catalogVersion: seen = shop.node.catalog.version() } = body
  if (
    body.catalogVersion === undefined &&
    (changesPrices(change) || change.kind === 'delete') &&
    !options.dryRun
  )
    throw invalidField(
      'catalogVersion',
      'missing',
      'catalogVersion: required; send the version that a dry run returned',
    )
  checkSale(shop, change)
  await requireVersion(shop, seen)
  // Collect the handles first, because a change could move products between the pages of the filtered list.
  const handles = body.handles
    ? [...new Set(body.handles)]
    : await listMatchingHandles(shop, body.filter ?? {})
  const tally = new ImportTally(seen, needsPriorPrice(shop.node))
  const keyHash = hash('sha256', JSON.stringify([options.key ?? randomUUID(), body]))
  const run = { ...options, shop, tally, keyHash, handles, seen }
  const counts: Pick<BulkReport, 'deleted' | 'madeFree'> = {}
  if (change.kind === 'delete') counts.deleted = await deleteProducts(run)
  else if ('collection' in change)
    await changeCollection(run, change.collection, change.kind === 'collection-add')
  else counts.madeFree = (await changeFields(run, change, body.skipsFree === true)) || undefined
  const report = tally.toReport(options.dryRun)
  const diff = report.diff?.map((one) =>
    change.kind === 'delete' ? { ...one, change: 'deleted' as const } : one,
  )
  const rejected = report.rejected.map(({ line, reason }) => ({ handle: handles[line] ?? '', reason }))
  // A preview returns the catalog version on which it is based. To apply the change, the client sends that
  // version back.
  const catalogVersion = options.dryRun ? seen : report.catalogVersion
  return { ...report, ...counts, diff, catalogVersion, matched: handles.length, rejected }
}
