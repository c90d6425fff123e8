import { z } from '@hono/zod-openapi'
import { tableChoiceSchema } from '#http/core/csv/choices.ts'
import { createColumnsSchema } from '#http/core/csv/columns.ts'
import { formatReading, readingFields } from '#http/core/csv/small-table.ts'
import type { EventFormat } from '#http/core/events.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import {
  optionalMoneyBody,
  optionalMoneyResponse,
  percentBody,
  moneyResponse,
  moneyBody,
  encode,
} from '#http/core/routes/money.ts'
import { dryRunQuery, emailField, requestObject, withLimitsOf } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { singletonEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { sellerResponse, sellerVatIdField } from '#http/shop/addresses/seller.ts'
import { prepareSettings } from '#http/shop/addresses/tax-places.ts'
import {
  checkoutSettingsSchema,
  initialCheckoutSettings as initial,
} from '#node/shop/quotes/checkout-settings.ts'
import { exemptionSchema } from '#node/shop/quotes/exemption.ts'
import { regionSchema } from '#node/shop/quotes/places.ts'
import { paymentTermDaysDefault, sellerSchema } from '#node/shop/quotes/seller.ts'
import {
  placesMax,
  shippingRateSchema,
  shippingRatesMax,
  type ShippingRate,
} from '#node/shop/quotes/shipping.ts'
import { findMethodStore } from '#node/shop/quotes/stock-filter.ts'
import { taxPartsMax, taxRateSchema, taxRatesMax } from '#node/shop/quotes/tax-rate.ts'
import { storeIdSchema } from '#node/shop/stock/stores.ts'
import { invalidField } from '#util/field-errors.ts'
import { allowSellerNote } from './admin/editing.ts'
import { listChanges } from './tax-table/changes.ts'
import { taxFields } from './tax-table/columns.ts'
import { openTaxFile, readTaxFile, tableSizeBytesMax } from './tax-table/file.ts'
import { planTable, savePlan } from './tax-table/save.ts'

// The request schemas below define only types and defaults. `prepareSettings` normalizes and validates the
// values.
const trimmed = z.string().trim().max(2_000)
const toText = (stored: z.ZodString) => withLimitsOf(trimmed, stored)
const toInteger = (stored: z.ZodNumber) => withLimitsOf(z.int(), stored)
const orNull = <Field extends z.ZodType>(field: Field) => field.nullable().default(null)

const [settings, seller, shipping, tax] = [
  checkoutSettingsSchema.shape,
  sellerSchema.shape,
  shippingRateSchema.shape,
  taxRateSchema.shape,
] as const
const region = orNull(toText(regionSchema))
const weightGrams = orNull(toInteger(shipping.weightGramsMax.unwrap()))
const days = toInteger(shipping.deliveryDays.unwrap().shape.max)

const placesBody = z
  .array(
    z.strictObject({
      country: trimmed.describe('ISO 3166-1 alpha-2 code'),
      region,
      postalCodes: orNull(trimmed).describe('A postal code, its start, or a range such as `25980...25999`'),
    }),
  )
  .max(placesMax)
  .optional()

const shippingRateBody = z.strictObject({
  name: toText(shipping.name).describe(
    'The shipping method. Rates with the same name are its tiers, and must not overlap',
  ),
  countries: z
    .array(trimmed)
    .max(300)
    .describe('ISO 3166-1 alpha-2 codes. `*` stands for every country that no rate names'),
  only: placesBody.describe(
    'In the countries of these places, the rate covers only them. ' +
      'There it replaces less specific rates with its name',
  ),
  except: placesBody.describe('The places that the rate does not cover'),
  pickup: z
    .strictObject({
      instructions: toText(shipping.pickup.unwrap().shape.instructions),
      store: storeIdSchema
        .nullable()
        .optional()
        .describe(
          'The store from whose stock the goods come, or null for the main stock. By default, that of the rate with this name',
        ),
    })
    .optional()
    .describe('The customer collects the order, which is taxed at the shop’s location'),
  price: moneyBody,
  freeFrom: optionalMoneyBody.describe('The subtotal, after the discount, from which the rate is free'),
  weightGramsOver: weightGrams.describe('The rate covers only heavier orders'),
  weightGramsMax: weightGrams.describe('The rate covers orders up to and including this weight'),
  subtotalMin: optionalMoneyBody.describe('The rate covers subtotals from this amount, after the discount'),
  subtotalBelow: optionalMoneyBody.describe('The rate covers only smaller subtotals'),
  deliveryDays: orNull(z.strictObject({ min: days, max: days })),
})

const taxRateBody = z.strictObject({
  country: trimmed.describe(
    'ISO 3166-1 alpha-2 code. `*` stands for every place without a rate, except within the shop’s EU',
  ),
  region: region.describe('A state or province of the country, such as `NY`'),
  postalPrefix: orNull(trimmed).describe('The start of a postal code: up to ten letters and digits'),
  city: toText(tax.city.unwrap())
    .optional()
    .describe('Beside `postalPrefix`, it only chooses among the rates of that code'),
  taxClass: orNull(toText(tax.taxClass.unwrap())).describe(
    'The `taxClass` of variants. Null is the standard class',
  ),
  rate: percentBody,
  parts: z
    .array(
      z.strictObject({
        name: toText(tax.parts.unwrap().element.shape.name),
        rate: percentBody,
        skipsShipping: z.boolean().optional(),
      }),
    )
    .max(taxPartsMax)
    .optional()
    .describe('The named taxes, such as GST and PST, whose rates add up to `rate`'),
  exemption: z
    .strictObject({
      reason: z.enum(exemptionSchema.shape.reason.options),
      note: toText(exemptionSchema.shape.note).default(''),
    })
    .optional()
    .describe('For a standard rate of 0: why there is no tax. Invoices print `note`, or else the reason'),
  deductsHomeTax: z
    .boolean()
    .optional()
    .describe('For a standard rate of 0: the tax of the shop’s location comes off prices that include it'),
  shipping: z
    .enum(taxRateSchema.shape.shipping.options)
    .default('goods')
    .describe(
      'Shipping is taxed at this rate, not at all, or like the goods. Only the standard class decides',
    ),
  firstDay: trimmed
    .optional()
    .describe(
      'Schedules the rate. On this day (`YYYY-MM-DD`) in the shop’s time zone, ' +
        'it replaces the rate of its place and class, and loses this field',
    ),
})

const sellerBody = z.strictObject({
  name: toText(seller.name),
  address: toText(seller.address)
    .default('')
    .describe('The street and number. Without `city`, the whole address'),
  postalCode: toText(seller.postalCode.unwrap()).min(1).optional(),
  city: toText(seller.city.unwrap()).min(1).optional(),
  region: toText(seller.region.unwrap()).min(1).optional(),
  vatId: sellerVatIdField.optional().describe('With its country’s prefix, such as `DE123456789`'),
  taxId: toText(seller.taxId)
    .default('')
    .describe('The national tax number. Without `vatId`, it may be a VAT ID'),
  email: emailField.optional(),
  phone: toText(seller.phone.unwrap()).min(1).optional(),
  note: trimmed.default('').describe('For the foot of each invoice, such as a register entry'),
  paymentTermDays: toInteger(seller.paymentTermDays.unwrap())
    .optional()
    .describe(
      'The days until an unpaid invoice is due, if its order has no payment deadline. ' +
        `By default ${paymentTermDaysDefault}`,
    ),
})

const settingsBody = z.strictObject({
  country: orNull(trimmed).describe(
    'Where the shop is, as an ISO 3166-1 alpha-2 code. Rates need it, and estimates are for it',
  ),
  region,
  postalCode: orNull(toText(settings.postalCode.unwrap())),
  timeZone: trimmed.default(initial.timeZone).describe('An IANA time zone'),
  pricesIncludeTax: z.boolean().default(initial.pricesIncludeTax),
  seller: sellerBody.nullable().default(null).describe('Without a seller, no invoices are issued'),
  payWithinHours: toInteger(settings.payWithinHours.unwrap())
    .nullable()
    .default(initial.payWithinHours)
    .describe(
      'An order by bank transfer, or without a method, is canceled after this time without any payment. ' +
        'Null keeps it open',
    ),
  payOnlineWithinMinutes: toInteger(settings.payOnlineWithinMinutes.unwrap())
    .nullable()
    .default(initial.payOnlineWithinMinutes)
    .describe('The same for an order that is paid online'),
  unpaidUnitsMax: toInteger(settings.unpaidUnitsMax)
    .default(initial.unpaidUnitsMax)
    .describe('The most tracked units in the orders from one IP address that are neither paid nor shipped'),
  unpaidScarceVariantsMax: toInteger(settings.unpaidScarceVariantsMax)
    .default(initial.unpaidScarceVariantsMax)
    .describe('The most variants of which those orders have more units than are left in stock'),
  unpaidCodeUsesMax: toInteger(settings.unpaidCodeUsesMax)
    .default(initial.unpaidCodeUsesMax)
    .describe('The most of those orders with the same discount code, if it has `usesMax`'),
  invoiceRetentionYears: toInteger(settings.invoiceRetentionYears)
    .default(initial.invoiceRetentionYears)
    .describe('How long an invoice keeps the name and address of an erased customer'),
  shippingRates: z
    .array(shippingRateBody)
    .max(shippingRatesMax)
    .default([])
    .describe(
      'Without any rate, shipping is free and goes to every country. ' +
        'The checkout lists the methods in this order',
    ),
  taxRates: z
    .array(taxRateBody)
    .max(taxRatesMax)
    .default([])
    .describe('For each tax class, the rate with the longest postal prefix applies, then one with a region'),
  euVat: z
    .enum(['home', 'destination'])
    .nullable()
    .default(null)
    .describe(
      'For a shop in the EU: whose rates apply in other member states. ' +
        'One without a rate gets the shop’s own',
    ),
  postalRates: z
    .strictObject({ count: z.int(), countries: z.array(z.string()).max(300) })
    .nullable()
    .default(null)
    .describe('The imported rates by postal code. Ignored in a request'),
})

/**
 * Builds a response schema from a request schema: each field with a default becomes required. `replaced`
 * overrides single fields.
 */
function requireAll({ shape }: z.ZodObject, replaced: z.ZodRawShape = {}): z.ZodObject {
  const fields = Object.entries(shape).map(([name, field]: [string, z.ZodType]) => {
    const required = field instanceof z.ZodDefault ? (field.unwrap() as z.ZodType) : field
    return [name, field.description === undefined ? required : required.describe(field.description)] as const
  })
  return z.object({ ...Object.fromEntries(fields), ...replaced })
}

/** The response schema of the checkout settings. */
const checkoutSettingsResponse = requireAll(settingsBody, {
  seller: sellerResponse.nullable(),
  postalRates: z.object({ count: z.int(), countries: z.array(z.string()) }).nullable(),
  shippingRates: z.array(
    requireAll(shippingRateBody, {
      price: moneyResponse,
      freeFrom: optionalMoneyResponse,
      subtotalMin: optionalMoneyResponse,
      subtotalBelow: optionalMoneyResponse,
    }),
  ),
  taxRates: z.array(
    requireAll(taxRateBody, {
      rate: z.string().describe('A percentage, as exact decimal text'),
      parts: z
        .array(z.object({ name: z.string(), rate: z.string(), skipsShipping: z.boolean().optional() }))
        .optional(),
    }),
  ),
}).openapi('CheckoutSettings')

/**
 * Gives each pickup that omits its store that of the `current` rate with its name. Programs may not know of
 * stores.
 */
function withStores(rates: z.output<typeof shippingRateBody>[], current: readonly ShippingRate[]) {
  return rates.map(({ pickup, ...rate }) => {
    if (pickup === undefined) return rate
    const { instructions, store = findMethodStore(current, rate.name.replace(/\s+/g, ' ')) } = pickup
    return { ...rate, pickup: { instructions, ...(store && { store }) } }
  })
}

/** The endpoints that read and replace the checkout settings. */
export const checkoutSettingsRoutes = singletonEndpoints('/api/admin/checkout-settings', {
  get: {
    permission: 'settings:read',
    summary: 'Get the checkout settings: location, seller, shipping rates and tax rates',
  },
  put: {
    permission: 'settings:write',
    summary: 'Replace the checkout settings. Omitted fields get their defaults',
    bodySizeBytesMax: largeJsonSizeBytesMax,
  },
  body: settingsBody,
  response: checkoutSettingsResponse,
  read: ({ node }) => node.quotes.settings(),
  write: async ({ shop, context, staff, body }, ifMatch) => {
    const current = shop.node.quotes.checkoutSettings
    const value = prepareSettings(
      {
        ...body,
        shippingRates: withStores(body.shippingRates, current.shippingRates),
        postalRates: current.postalRates,
      },
      current,
    )
    allowSellerNote({ shop, context, staff }, current, value)
    const revision = await shop.node.quotes.configure(value, ifMatch ?? undefined)
    // Respond with the stored settings, which can differ from the request: saving immediately applies a
    // scheduled tax rate whose first day has already come. If somebody has changed the settings again since,
    // respond with the request's values instead.
    const stored = shop.node.quotes.settings()
    return stored.revision === revision ? stored : { value, revision }
  },
  serialize: ({ value }, { node }) => encode(checkoutSettingsResponse, value, node.catalog.currency()),
})

/** The endpoint that imports a table of tax rates. */
export const taxImportRoute = administrator('settings:write').post('/api/admin/tax-rates/import', {
  summary: 'Import a tax table. It replaces the rates of the countries and tax classes that it has',
  bodySizeBytesMax: tableSizeBytesMax,
  query: dryRunQuery,
  body: requestObject('TaxTable', {
    csv: z.string().optional().describe('The table as text. Give this or `file`'),
    file: z.base64().optional().describe('A CSV file in any encoding, or an .xlsx workbook, in Base64'),
    columns: createColumnsSchema(
      Object.keys(taxFields)
        .map((name) => `\`${name}\``)
        .join(', '),
    ),
    ...tableChoiceSchema.omit({ decimalMark: true }).shape,
  }),
  response: responseObject('TaxImport', {
    rates: z.int().describe('How many rates are now in `taxRates` of the checkout settings'),
    postalRates: z.int().describe('How many are in the table by postal code'),
    repeated: z.int().describe('The skipped rows, which have the place and priority of an earlier one'),
    created: z.int(),
    updated: z.int(),
    deleted: z.int().describe('The rates of the table’s countries and classes that it lacks'),
    unchanged: z.int(),
    ...readingFields,
  }),
  problems: ['precondition-failed', 'no-primary', 'outcome-unknown'],
  handler: async ({ shop, query, body: { csv, file, ...choice } }) => {
    if ((csv === undefined) === (file === undefined)) throw invalidField('csv', 'give either csv or file')
    const field = csv === undefined ? 'file' : 'csv'
    const table = await openTaxFile(
      csv === undefined ? Buffer.from(file!, 'base64') : Buffer.from(csv),
      choice,
    )
    const { ignored, ...read } = await readTaxFile(shop, table, field)
    const plan = await planTable(shop, read, field)
    const { listed: _listed, ...counts } = await listChanges(shop, plan)
    if (!query.dryRun) await savePlan(shop, plan, null)
    return { ...plan.result, ...counts, ...formatReading(table, ignored) }
  },
})

/** The `data` of the `checkout-settings.*` events. */
export const checkoutSettingsEvents: EventFormat = {
  subject: 'checkout-settings',
  fields: { checkoutSettings: checkoutSettingsResponse.optional().describe('The current settings') },
  serialize: ({ checkoutSettings: settings }, currency) => ({
    checkoutSettings: settings && encode(checkoutSettingsResponse, settings, currency),
  }),
}
