/** Which content page holds which legal text, and whether the shop offers the withdrawal function. */

import { z } from '@hono/zod-openapi'
import type { NodeApi } from '../../api.ts'
import { listShippingCountries, type CheckoutSettings } from '../quotes/checkout-settings.ts'
import type { Setting } from '../settings/setting.ts'
import { contentPagesSetting, type ContentPage } from './content-page.ts'

/** The legal texts that have a place in the shop, in the order of their links. */
export const legalPageKinds = ['imprint', 'terms', 'privacy', 'withdrawal', 'shipping', 'guarantee'] as const
/** A legal text that has a place in the shop. */
export type LegalPageKind = (typeof legalPageKinds)[number]

/** Schema of the legal settings. */
export const legalSchema = z.object({
  pages: z.object(Object.fromEntries(legalPageKinds.map((kind) => [kind, z.string().max(200).optional()]))),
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

/** The European Economic Area, with the parts of Finland and France that have their own country codes. */
const eeaCountries: ReadonlySet<string> = new Set(
  [
    'AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK',
    'IS LI NO',
    'AX GF GP MF MQ RE YT',
  ].flatMap((codes) => codes.split(' ')),
)

/** Every page asks, and the rates can name thousands of countries. */
const eeaSellers = new WeakMap<CheckoutSettings, boolean>()

type Sources = Pick<NodeApi, 'settings' | 'quotes'>

/** Returns whether the shop is in the European Economic Area or ships there. A shop without rates ships everywhere. */
export function sellsInEea({ quotes }: Sources): boolean {
  return eeaSellers.getOrInsertComputed(quotes.settings().value, (checkout) => {
    if (eeaCountries.has(checkout.country ?? '')) return true
    return listShippingCountries(checkout)?.some((country) => eeaCountries.has(country)) ?? true
  })
}

/** Returns whether pages and mails link to the withdrawal function. */
export function offersWithdrawal(node: Sources): boolean {
  const { withdrawalFunction } = node.settings.read(legalSetting).value
  return withdrawalFunction === 'auto' ? sellsInEea(node) : withdrawalFunction === 'on'
}

/** Returns the content page that holds a legal text, or null if none is chosen or it was deleted. */
export function findLegalPage({ settings }: Sources, kind: LegalPageKind): ContentPage | null {
  const chosen = settings.read(legalSetting).value.pages[kind]
  return settings.read(contentPagesSetting).value.find(({ name }) => name === chosen) ?? null
}

/** Returns the legal texts that have no page, or an empty one. Only a shop that sells in the EEA needs all of them. */
export function listMissingLegalPages(node: Sources): LegalPageKind[] {
  const isEea = sellsInEea(node)
  return legalPageKinds
    .filter((kind) => isEea || (kind !== 'imprint' && kind !== 'guarantee'))
    .filter((kind) => (findLegalPage(node, kind)?.text.trim() ?? '') === '')
}
