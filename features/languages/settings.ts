/** The setting that lists the shop's additional languages. */

import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { text } from '#util/id-schemas.ts'

/** The most languages that a shop can add to its own. Each costs every node memory for its search index. */
export const languagesMax = 10

/** Validates a language's tag (BCP 47): two letters, optionally followed by a script and a region. */
const localeSchema = text()
  .regex(/^[a-z]{2}(-[A-Z][a-z]{3})?(-[A-Z]{2})?$/, 'expected a language such as fr or fr-BE')
  .describe('A tag such as `fr` or `fr-BE`. In lowercase, it is the prefix of the language’s URLs')

/** Validates the setting. */
export const languagesSchema = z.object({
  languages: z
    .array(z.object({ locale: localeSchema, isPublished: z.boolean().describe('If false, it is a draft') }))
    .max(languagesMax),
  invoiceLanguage: z
    .enum(['order', 'shop'])
    .describe('Whether invoices and credit notes are issued in the order’s language, or in the shop’s own'),
})

/** The value of the setting. */
export type Languages = z.output<typeof languagesSchema>

/** The languages that the merchant has added to the shop's own language, which is the brand's `locale`. */
export const languagesSetting: Setting<Languages> = {
  name: 'languages',
  schema: languagesSchema,
  initial: { languages: [], invoiceLanguage: 'order' },
}
