/**
 * Keeps the language of the orders that were placed in the shop's own language, after the merchant has
 * changed that language. Those orders store no `locale`, and may be too many to rewrite in a command. So the
 * change records the former locale with the log index up to which it applied.
 */

import type { Command, Observer } from '#node/core/log/commands.ts'
import { settingsKind, type RecordsWrite } from '#node/shop/records/commands.ts'
import type { LogIndex } from '#util/ids.ts'
import type { OrderRows } from './orders-table.ts'

const toLanguage = (locale: string): string => locale.split('-')[0]!

/** Implements the module's `observe`. Another format of prices, such as `de-CH` for `de`, is no change. */
export function observeOwnLocale(rows: OrderRows, { body }: Command): ReturnType<Observer<OrderRows>> {
  if (body.kind !== 'records.write') return null
  const { changes } = body as typeof body & RecordsWrite
  if (!changes.some(({ kind, id }) => kind === settingsKind && id === 'brand')) return null
  const { locale } = rows.invoices.letterhead()
  return (_result: unknown, index: LogIndex) => {
    if (toLanguage(rows.invoices.letterhead().locale) !== toLanguage(locale))
      rows.orders.endLocale(locale, index)
  }
}
