/** Which content page holds which legal text, and whether the shop offers the withdrawal function. */

import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { text } from '#util/id-schemas.ts'

/** The kinds of legal text that the storefront links to, in the order of their links. */
export const legalPageKinds = ['imprint', 'terms', 'privacy', 'withdrawal', 'shipping', 'guarantee'] as const
/** A kind of legal text that the storefront links to. */
export type LegalPageKind = (typeof legalPageKinds)[number]

export const legalSchema = z.object({
  pages: z.object(Object.fromEntries(legalPageKinds.map((key) => [key, text().max(200).optional()]))),
  showsGuaranteeAtCheckout: z
    .boolean()
    .optional()
    .describe('Whether the checkout shows the page `guarantee` in full. By default, it only links to it'),
  withdrawalFunction: z
    .enum(['auto', 'on', 'off'])
    .describe(
      'Whether pages link to `/withdraw`. With `auto`, they do if the shop is in or ships to the EEA',
    ),
  withdrawalDays: z
    .int()
    .min(14)
    .max(365)
    .describe('The withdrawal period. A later withdrawal is accepted too, and marked for staff'),
})
/** The legal settings. */
export type Legal = z.output<typeof legalSchema>

/** The setting that holds the legal settings. */
export const legalSetting: Setting<Legal> = {
  name: 'legal',
  schema: legalSchema,
  initial: { pages: {}, withdrawalFunction: 'auto', withdrawalDays: 14 },
}
