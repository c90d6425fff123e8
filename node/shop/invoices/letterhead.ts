/**
 * The letterhead is the part of the merchant's branding that is copied into each document, so that a later
 * change of the branding leaves issued documents unchanged.
 */

import { hash } from 'node:crypto'
import { z } from 'zod'
import type { SettingsTable } from '#node/shop/settings/settings-table.ts'
import { text } from '#util/id-schemas.ts'
import { tryParseJson } from '#util/json.ts'
import { logoSchema, type Invoice, type Logo } from './invoice.ts'

/** The shop's locale, its own texts for printed documents, the text of its footer, and its logo. */
export type Letterhead = Pick<Invoice, 'locale' | 'texts'> & {
  readonly footer: string
  readonly logo: (Logo & { readonly hash: string }) | null
}

const brandSchema = z
  .object({
    locale: text().max(35),
    texts: z.record(text(), text()),
    logo: logoSchema,
    footer: z.object({ text: text().default('') }),
  })
  .partial()

/**
 * Reads a brand setting, and treats invalid content as empty. `records.write` stores any text there, which
 * must not make the state machine throw.
 */
function readBrand(settings: SettingsTable, name: string): z.infer<typeof brandSchema> {
  return brandSchema.safeParse(tryParseJson(settings.get(name)?.json ?? '{}')).data ?? {}
}

/**
 * Reads the letterhead from the setting `brand`. Missing fields come from the setting `brand-defaults`, which
 * a shop may have from feature level 1.
 */
export function readLetterhead(settings: SettingsTable): Letterhead {
  const defaults = readBrand(settings, 'brand-defaults')
  const brand = readBrand(settings, 'brand')
  const texts = Object.entries({ ...defaults.texts, ...brand.texts })
  const logo = brand.logo ?? defaults.logo
  return {
    logo: logo === undefined ? null : { ...logo, hash: hash('sha256', `${logo.type} ${logo.base64}`) },
    locale: brand.locale ?? defaults.locale ?? 'en',
    texts: Object.fromEntries(texts.filter(([name]) => name.startsWith('sheet.'))),
    footer: (brand.footer ?? defaults.footer)?.text ?? '',
  }
}
