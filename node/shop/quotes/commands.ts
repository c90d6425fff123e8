import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { command, failed, staleRevision, succeeded } from '#node/core/module.ts'
import { shippingClassesName } from '#node/shop/catalog/shipping-class.ts'
import { settingLengthMax } from '#node/shop/records/stored-size.ts'
import type { StockRows } from '#node/shop/stock/stock-table.ts'
import { watch } from '#util/audit.ts'
import { text } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { warnOfUnknownField } from '#util/stored.ts'
import { checkoutSettingsSchema } from './checkout-settings.ts'
import { postalRatesSizeBytesMax } from './postal-rates.ts'
import type { QuoteRows } from './pricing-table.ts'
import { shippingClassesSchema, type ShippingClasses } from './shipping-classes.ts'
import { listPickupStores } from './stock-filter.ts'
import { startDueRates } from './tax-rate.ts'

/**
 * Replaces the checkout settings, and activates any scheduled tax rates that are due. If `revision` is given,
 * it must be the current one. Without `postalRates`, the imported tax rates and their summary stay. Writing
 * the current value always succeeds, so retries are idempotent.
 */
export const configureCheckout = command('checkout.configure', {
  level: 1,
  body: z.object({
    settings: checkoutSettingsSchema,
    postalRates: text().max(postalRatesSizeBytesMax).optional(),
    revision: z.int().min(0).optional(),
  }),
  apply(rows: QuoteRows & StockRows, { settings: given, postalRates, revision }, { index }) {
    const { pricing } = rows
    const before = pricing.settings()
    const id = listPickupStores(given.shippingRates).find((one) => rows.stock.stores.find(one) === undefined)
    if (id !== undefined) return failed('invalid-request', withValues('no store has the id {id}', { id }))
    const settings = {
      ...given,
      taxRates: startDueRates(given.taxRates, formatInstant(getTrustedMs(rows))),
      postalRates: (postalRates === undefined ? before.value : given).postalRates,
    }
    const json = JSON.stringify(settings)
    if (json.length > settingLengthMax || JSON.stringify(postalRates ?? '').length > postalRatesSizeBytesMax)
      return failed('too-large', 'there are too many shipping and tax rates')
    if (json === JSON.stringify(before.value)) return succeeded({ revision: before.revision })
    if (revision !== undefined && before.revision !== revision) return staleRevision(before.revision)
    pricing.putSettings(settings, index, postalRates)
    return succeeded({ revision: index })
  },
  audit: ({ pricing }) => watch('setting', 'checkout', () => pricing.checkoutSettings),
})

/** Submits `checkout.configure`, and returns the new revision. Throws like `LogClient.submit`. */
export async function submitSettings(
  { log, logger, shop }: Core<QuoteRows>,
  body: z.infer<typeof configureCheckout.body>,
): Promise<number> {
  warnOfUnknownField(
    logger,
    { kind: 'settings', id: 'checkout' },
    checkoutSettingsSchema,
    shop.pricing.checkoutSettings,
  )
  return (await log.submit(configureCheckout, body)).revision
}

/**
 * Replaces the shipping classes, if `revision` is the current one. Writing the current value always succeeds,
 * so retries are idempotent.
 */
export const configureShippingClasses = command('shipping-classes.configure', {
  level: 5,
  body: z.object({ value: shippingClassesSchema, revision: z.int().min(0) }),
  apply({ pricing, products, settings }: QuoteRows, { value, revision }, { index }) {
    const before = pricing.shippingClasses()
    const json = JSON.stringify(value)
    if (json === JSON.stringify(before.value)) return succeeded({ revision: before.revision })
    if (before.revision !== revision) return staleRevision(before.revision)
    if (json.length > settingLengthMax)
      return failed('too-large', 'the shipping classes have too many routes')
    const listMissing = (of: ShippingClasses, from: ShippingClasses) =>
      of.classes.filter(({ id }) => from.classes.every((other) => other.id !== id))
    if (listMissing(value, before.value).length > 0 && pricing.checkoutSettings.shippingRates.length === 0)
      return failed('conflict', 'add a shipping rate before you add a shipping class')
    for (const { id, name } of listMissing(before.value, value)) {
      const [product] = products.listWithShippingClass(id, 1)
      if (product === undefined) continue
      const values = { name, handle: product.handle }
      return failed(
        'conflict',
        withValues('the class “{name}” can’t be deleted while products have it, such as {handle}', values),
      )
    }
    settings.put(shippingClassesName, value, index)
    return succeeded({ revision: index })
  },
  audit: ({ pricing }) => watch('setting', 'shipping-classes', () => pricing.shippingClasses().value),
})
