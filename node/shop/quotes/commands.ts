import { z } from 'zod'
import { command, failed, staleRevision, succeeded } from '../../core/module.ts'
import { settingLengthMax } from '../settings/setting.ts'
import { checkoutSettingsSchema } from './checkout-settings.ts'
import type { QuoteRows } from './pricing-table.ts'

/** Replaces the checkout settings, with `revision` by compare-and-set. Writing the current value succeeds, so retries are idempotent. */
export const configureCheckout = command('checkout.configure', {
  level: 1,
  body: z.object({ settings: checkoutSettingsSchema, revision: z.int().min(0).optional() }),
  apply({ pricing }: QuoteRows, { settings, revision }, { index }) {
    const before = pricing.settings()
    const json = JSON.stringify(settings)
    if (json.length > settingLengthMax)
      return failed('too-large', 'there are too many shipping and tax rates')
    if (json === JSON.stringify(before.value)) return succeeded({ revision: before.revision })
    if (revision !== undefined && before.revision !== revision) return staleRevision(before.revision)
    pricing.putSettings(settings, index)
    return succeeded({ revision: index })
  },
})
