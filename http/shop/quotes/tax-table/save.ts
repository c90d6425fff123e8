/**
 * Saves the rates of a tax table. If it has very many rates by postal code, those are stored outside the
 * editable settings, in the compact text format of `postal-rates.ts`.
 */

import { hash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { sumBy } from 'es-toolkit/math'
import type { AppContext } from '#http/core/context.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { prepareSettings } from '#http/shop/addresses/tax-places.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { postalRatesSizeBytesMax, readPostalKind, toPostalLine } from '#node/shop/quotes/postal-rates.ts'
import {
  isCurrent,
  respellClasses,
  taxRatesMax,
  toTaxRateKey,
  type TaxRate,
} from '#node/shop/quotes/tax-rate.ts'
import type { TaxRules } from '#node/shop/quotes/tax.ts'
import { requireRevision } from '#node/shop/records/revisions.ts'
import { SoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { forEachInTurns, type TaxTable } from './read.ts'

/**
 * The most rates by postal code that are stored in the settings, where each can be edited. If a table has
 * more, all of them go into the compact table instead.
 */
export const editableRatesMax = 1_000

/**
 * The result of importing a tax table. `repeated` counts the skipped rows that have the place and priority of
 * an earlier row, which WooCommerce would never apply either.
 */
export type ImportResult = { readonly rates: number; readonly postalRates: number; readonly repeated: number }

const toKind = ({
  country,
  taxClass,
  firstDay,
}: Pick<TaxRate, 'country' | 'taxClass' | 'firstDay'>): string => `${country} ${taxClass} ${firstDay}`

/**
 * Rebuilds the compact table of rates by postal code. It removes the lines whose country and tax class are in
 * `replaced` (keys from `toKind`), and adds the rates in `added`. Returns the new text, and its summary for
 * the settings.
 * @throws `invalid-request` if the table becomes too large
 */
async function rebuild(
  stored: string,
  replaced: ReadonlySet<string>,
  added: readonly TaxRate[],
  field: string,
) {
  // Group the lines by their first four characters, and sort one group at a time. A single sort of all lines
  // would block the event loop for too long.
  const groups = new Map<string, string[]>()
  const add = (line: string): void => void groups.getOrInsert(line.slice(0, 4), []).push(line)
  await forEachInTurns(stored.matchAll(/[^\n]+/g), ([line]) => {
    if (!replaced.has(toKind(readPostalKind(line)))) add(line)
  })
  await forEachInTurns(added, (rate) => add(toPostalLine(rate)))
  const starts = [...groups.keys()].sort()
  const texts: string[] = []
  for (const start of starts) {
    texts.push(groups.get(start)!.sort().join('\n'))
    await setImmediate()
  }
  const text = texts.join('\n')
  if (Buffer.byteLength(JSON.stringify(text)) > postalRatesSizeBytesMax)
    throw invalidField(
      field,
      t('the rates by postal code are too large; shorten or remove their names and cities'),
    )
  const count = sumBy([...groups.values()], (group) => group.length)
  const countries = [...new Set(starts.map((start) => start.slice(0, 2)))]
  return { text, summary: count === 0 ? null : { count, countries, hash: hash('sha256', text) } }
}

/** Returns the part of the settings that a table of rates changes. */
export function pickRates({ taxRates, postalRates }: CheckoutSettings) {
  return { taxRates, postalRates }
}

/** What a table does to the shop's rates. */
export type Plan = {
  readonly result: ImportResult
  /** The rules on which the plan was made. */
  readonly before: TaxRules
  /** The new table of rates by postal code, or undefined if it stays. */
  readonly postalRates: string | undefined
  /** @throws `invalid-request`, `precondition-failed` */
  readonly apply: (settings: CheckoutSettings) => CheckoutSettings
}

/**
 * Works out what a table of tax rates changes, without saving it.
 *
 * With `replacesAll`, the table comes from the text editor, and replaces all editable rates. Without, it is
 * an import: it replaces only the rates with a country, tax class and first day that occur in it, and keeps
 * the merchant's reasons for charging no tax.
 * @param field The field that errors name.
 * @throws `invalid-request`
 */
export async function planTable(
  { node: { quotes } }: AppContext,
  { rates: read, repeated }: TaxTable,
  field: string,
  replacesAll = false,
): Promise<Plan> {
  const rates = replacesAll ? read : respellClasses(read, quotes.taxClasses())
  if (rates.length === 0 && !replacesAll) throw invalidField(field, t('the file has no rates'))
  const isPostal = (rate: TaxRate): boolean =>
    rate.postalPrefix !== null &&
    isCurrent(rate) &&
    rate.exemption === undefined &&
    rate.deductsHomeTax !== true
  const postal = rates.filter(isPostal).length > editableRatesMax ? rates.filter(isPostal) : []
  const editable = postal.length === 0 ? rates : rates.filter((rate) => !isPostal(rate))
  if (editable.length > taxRatesMax)
    throw invalidField(
      field,
      t('a shop has at most {max} tax rates with a first day or without a postal code', { max: taxRatesMax }),
    )
  const replaced = new Set((replacesAll ? postal : rates).map(toKind))
  const before = quotes.taxRules()
  const rebuilt = replaced.size === 0 ? null : await rebuild(before.postalRates, replaced, postal, field)
  const byKey = new Map(editable.map((rate) => [toTaxRateKey(rate), rate]))
  const merge = (current: readonly TaxRate[]): TaxRate[] => {
    const kept = current.filter(
      (rate) =>
        !replaced.has(toKind(rate)) ||
        (rate.exemption && (byKey.get(toTaxRateKey(rate))?.rate ?? '0') === '0'),
    )
    const keys = new Set(kept.map(toTaxRateKey))
    return [...kept, ...editable.filter((rate) => !keys.has(toTaxRateKey(rate)))]
  }
  return {
    result: { rates: editable.length, postalRates: postal.length, repeated },
    before,
    postalRates: rebuilt?.text,
    apply(settings) {
      if (settings.postalRates?.hash !== before.settings.postalRates?.hash)
        throw new SoukError('precondition-failed', t('another table of tax rates was imported meanwhile'))
      const taxRates = replacesAll ? editable : merge(settings.taxRates)
      const postalRates = rebuilt ? rebuilt.summary : settings.postalRates
      return prepareSettings({ ...settings, taxRates, postalRates }, settings)
    },
  }
}

/**
 * Saves a plan. `revision` is that of the `pickRates` which staff have seen, in the editor or in a preview.
 * @throws `invalid-request`, `precondition-failed`, `too-large`, `no-primary`, `outcome-unknown`
 */
export async function savePlan(
  { node: { quotes } }: AppContext,
  { apply, postalRates, result }: Plan,
  revision: number | null,
): Promise<ImportResult> {
  await quotes.update((settings) => {
    const next = apply(settings)
    requireRevision(pickRates(settings), pickRates(next), revision)
    return next
  }, postalRates)
  return result
}
