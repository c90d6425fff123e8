/** Lists the rates that a tax table adds, changes and deletes, for its preview. */

import type { AppContext } from '#http/core/context.ts'
import { findPostalRates, toPostalLine } from '#node/shop/quotes/postal-rates.ts'
import { startDueRates, type TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { forEachInTurns } from './read.ts'
import type { Plan } from './save.ts'

/** A rate before and after an import. A new rate has no `before`, and a deleted rate no `after`. */
export type RateChange = { readonly before: TaxRate | undefined; readonly after: TaxRate | undefined }
/**
 * How many rates an import affects in which way, and the first changes. `unchanged` rates are in the file.
 */
export type Changes = { [change in 'created' | 'updated' | 'deleted' | 'unchanged']: number } & {
  readonly listed: RateChange[]
}

/** The most changes that are listed. */
export const listedMax = 200

/** A rate as text to compare. A line of the table by postal code is parsed only if it is listed. */
type Entry = { readonly text: string; readonly rate?: TaxRate }

/** Returns the rates by their place, class and first day. An editable rate overrules an imported line. */
async function indexRates(rates: readonly TaxRate[], postalRates: string): Promise<Map<string, Entry>> {
  const entries = new Map<string, Entry>()
  const toKey = (line: string, firstDay = ''): string => line.split('\t', 4).join('\t') + `\t${firstDay}`
  await forEachInTurns(rates, (rate) => {
    const line = toPostalLine(rate)
    const text = [line, rate.exemption?.reason, rate.exemption?.note, rate.deductsHomeTax].join('\t')
    entries.set(toKey(line, rate.firstDay), { text, rate })
  })
  await forEachInTurns(postalRates.matchAll(/[^\n]+/g), ([line]) => {
    entries.getOrInsert(toKey(line), { text: `${line}\t\t\t` })
  })
  return entries
}

function toRate(entry: Entry | undefined): TaxRate | undefined {
  return entry && (entry.rate ?? findPostalRates(entry.text.slice(0, -3), '', 1)[0])
}

/**
 * Compares the shop's rates with those after `plan`. A rate whose first day has come counts as a current
 * rate. Deletions are listed first, because the file does not show them.
 * @throws `invalid-request`
 */
export async function listChanges(
  shop: AppContext,
  { before, apply, postalRates, result }: Plan,
): Promise<Changes> {
  const old = await indexRates(before.settings.taxRates, before.postalRates)
  const rates = startDueRates(apply(before.settings).taxRates, new Date(shop.now()).toISOString())
  const next = await indexRates(rates, postalRates ?? before.postalRates)
  const changes: Changes = { created: 0, updated: 0, deleted: 0, unchanged: 0, listed: [] }
  const add = (change: 'created' | 'updated' | 'deleted', from?: Entry, to?: Entry): void => {
    changes[change] += 1
    if (changes.listed.length < listedMax) changes.listed.push({ before: toRate(from), after: toRate(to) })
  }
  await forEachInTurns(old, ([key, entry]) => {
    if (!next.has(key)) add('deleted', entry)
  })
  await forEachInTurns(next, ([key, entry]) => {
    const from = old.get(key)
    if (from?.text !== entry.text) add(from === undefined ? 'created' : 'updated', from, entry)
  })
  const { rates: editable, postalRates: postal } = result
  return { ...changes, unchanged: Math.max(0, editable + postal - changes.created - changes.updated) }
}
