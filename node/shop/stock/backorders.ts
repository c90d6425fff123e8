/** When the merchant expects to ship variants that sell although too few are in stock. */

import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'

/** The longest wait for a backorder, in days. Google takes no date that is more than a year ahead. */
export const backorderDaysMax = 360
/** The time within which the merchant expects to ship a backorder. */
export const backorderSchema = z.object({ shipsWithinDays: z.int().min(1).max(backorderDaysMax) })
/** The backorder settings. Without another agreement, sellers in the EU and the US have 30 days. */
export const backorderSetting: Setting<z.output<typeof backorderSchema>> = {
  name: 'backorders',
  schema: backorderSchema,
  initial: { shipsWithinDays: 30 },
}
