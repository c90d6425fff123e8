/**
 * Bulk product changes. A bulk change skips each product that was modified after the request's
 * `catalogVersion`. So a retry can't change a product twice, such as by taking another 10% off its price.
 */

import { randomUUID, hash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { z } from '@hono/zod-openapi'
import { ImportTally, sendAll } from '#features/imports/batches.ts'
import { checkCount } from '#features/imports/limits.ts'
import { type ImportReport, importResponse } from '#features/imports/schemas.ts'
import { regularPriceWarning } from '#features/imports/warnings.ts'
import type { AppContext } from '#http/core/context.ts'
import { listLimitMax } from '#http/core/limits.ts'
import { priceBody } from '#http/core/routes/money.ts'
import { requireVersion } from '#http/core/routes/versions.ts'
import { toProductQuery, parseProducts } from '#http/shop/catalog/actions.ts'
import {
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
import { productStatusSchema, type Product, type ProductChange } from '#node/shop/catalog/product.ts'
import {
  describeVariant,
  findFormerPrice,
  shippingClassIdSchema,
  type Variant,
  type VariantPatch,
} from '#node/shop/catalog/variant.ts'
import { getAmountStep } from '#util/currencies.ts'
import { invalidField } from '#util/field-errors.ts'
import type { Handle } from '#util/ids.ts'
import { isMessage, withValues, type Message } from '#util/message.ts'
import { priceAmountMax, type Money } from '#util/money.ts'

/** The response schema of a bulk edit. */
export const bulkResponse = importResponse
  .pick({
    created: true,
    updated: true,
    unchanged: true,
    catalogVersion: true,
    diff: true,
    warnings: true,
    variantsUntaxed: true,
  })
  .extend({
    matched: z.int().describe('Products that match the filter or the handles'),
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
    catalogVersion: z
      .int()
      .min(0)
      .optional()
      .describe(
        'The catalog version that you reviewed. Products changed since then are skipped. ' +
          'Required for price changes, except in a dry run',
      ),
  })
  .refine(
    ({ handles, filter }) => (handles === undefined) !== (filter === undefined),
    'either handles or filter',
  )
  .openapi('BulkChange')
type BulkBody = z.output<typeof bulkBody>
type VariantChange = Exclude<BulkBody['change'], { kind: 'status' | 'attribute' }>
type PriceChange = Extract<VariantChange, { kind: `price-${string}` }>

/** The most products that a bulk change processes before it yields to the event loop. */
const productsPerSlice = 50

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
function setsSalePrice({ variants }: Product, change: BulkBody['change']): boolean {
  return (
    change.kind === 'price-set' &&
    variants.some((variant) => change.amount < (findFormerPrice(variant)?.amount ?? 0))
  )
}

/** Returns the change for one product, or the reason for skipping it. */
function toProductChange(
  shop: AppContext,
  product: Product | null,
  seen: number,
  change: BulkBody['change'],
): ProductChange | Message {
  if (product === null) return 'there is no such product'
  const { handle, catalogVersion: ifMatch } = product
  if (ifMatch > seen) return withValues('it was changed in catalog version {version}', { version: ifMatch })
  if (change.kind === 'status') return { op: 'merge', handle, fields: { status: change.status }, ifMatch }
  if (change.kind === 'attribute')
    return {
      op: 'merge',
      handle,
      fields: { attributes: setAttributes(product.attributes, [change]) },
      ifMatch,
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
  return { op: 'merge', handle, fields: { variants }, ifMatch }
}

/**
 * Returns the handles of all products to change. They are collected before any product is changed, because a
 * change could move products between the pages of the list that is being read.
 */
async function matchedHandles(shop: AppContext, { handles: listed, filter = {} }: BulkBody) {
  if (listed !== undefined) return [...new Set(listed)]
  const handles = new Set<Handle>()
  let cursor: string | undefined
  do {
    await shop.node.search.preparingLists(filter.q)
    const query = toProductQuery({ ...filter, sort: 'title', limit: listLimitMax, cursor }, filter.status)
    const page = shop.node.search.products(query)
    for (const { handle } of parseProducts(page)) handles.add(handle)
    checkCount(handles.size, 'one request changes at most {count} products')
    cursor = page.next ?? undefined
    await setImmediate()
  } while (cursor !== undefined)
  return [...handles]
}

/**
 * Validates the dates and the price ending of a new sale.
 * @throws `invalid-request` if the sale ends in the past or before its start, or its price ending is too
 * large for the currency
 */
function checkSale({ node }: AppContext, change: BulkBody['change']): void {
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
 * @throws `invalid-request` for a price change without `catalogVersion`, `behind`, `too-large`, or what a
 * catalog change throws
 */
export async function applyBulkChange(
  shop: AppContext,
  body: BulkBody,
  options: { dryRun: boolean; key: string | undefined; by: string },
): Promise<BulkReport> {
  const { change, catalogVersion: seen = shop.node.catalog.version() } = body
  const changesPrices = change.kind.startsWith('price-') || change.kind.startsWith('sale-')
  if (body.catalogVersion === undefined && changesPrices && !options.dryRun)
    throw invalidField(
      'catalogVersion',
      'missing',
      'catalogVersion: required; send the version that a dry run returned',
    )
  checkSale(shop, change)
  await requireVersion(shop, seen)
  const handles = await matchedHandles(shop, body)
  const tally = new ImportTally(seen, needsPriorPrice(shop.node))
  const lines = async function* (): AsyncGenerator<string> {
    // A skipped product gets no batch, after which `sendAll` would yield, but reading it can take 20 ms.
    const slice = shop.node.createTimeSlice(productsPerSlice)
    for (const [line, handle] of handles.entries()) {
      await slice.step()
      const product = shop.node.catalog.product(handle)
      const changed = toProductChange(shop, product, seen, change)
      if (product !== null && !isMessage(changed) && setsSalePrice(product, change))
        tally.warnings.add('assumption', regularPriceWarning, { handle, line })
      if (isMessage(changed)) tally.reject({ line, reason: changed })
      else yield JSON.stringify({ line, change: changed })
    }
  }
  const keyHash = hash('sha256', JSON.stringify([options.key ?? randomUUID(), body]))
  await sendAll({ ...options, shop, tally, keyHash }, lines())
  const report = tally.toReport(options.dryRun)
  const rejected = report.rejected.map(({ line, reason }) => ({ handle: handles[line] ?? '', reason }))
  // A preview returns the catalog version on which it is based. To apply the change, the client sends that
  // version back.
  const catalogVersion = options.dryRun ? seen : report.catalogVersion
  return { ...report, catalogVersion, matched: handles.length, rejected }
}
