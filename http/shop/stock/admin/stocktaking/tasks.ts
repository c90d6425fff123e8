/** What the pages that count, receive and move goods have in common. */

import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { smallText } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { Content, FormValues } from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { nameStock, readStore, stockPath } from '#http/shop/stock/admin/stocks.ts'
import { stockReferenceLengthMax, stockUnitsSchema } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { variantIdSchema } from '#util/id-schemas.ts'

/** The limits of one file, and of the scans of one count. */
export const stocktakingLimits = { rows: 50_000, sizeBytes: 16 * 1024 * 1024 }

/** The title of each kind of task, which is also the last part of its path. */
export const taskTitles = {
  count: msg('Count stock'),
  receive: msg('Receive a delivery'),
  move: msg('Move goods'),
}
/** A kind of task. */
export type TaskKind = keyof typeof taskTitles

/** A count, a delivery or a move, without its rows. */
export type Task = {
  readonly kind: TaskKind
  readonly store: StoreId | undefined
  /** The stock that gives the units of a move. */
  readonly source: StoreId | undefined
  readonly reference: string
  /** When the browser's scans were begun. It forgets them once they are applied. */
  readonly draft: string | undefined
}

/** A variant, its units, and for a count the units on hand that staff saw, if they saw any. */
export const entrySchema = z.tuple([variantIdSchema, stockUnitsSchema, z.int().nullable()])
/** One row of a task. */
export type Entry = z.infer<typeof entrySchema>

/** Returns the path of a task's first page. */
export function taskHref(kind: TaskKind, store?: StoreId): string {
  return `${stockPath}/${kind}${toQueryString({ store })}`
}

/**
 * Reads the fields that all forms of a task have. A count or a move without a reference is named after its time.
 * @throws `invalid-request`
 */
export function readTask(shop: AppContext, kind: TaskKind, typed: FormValues): Task {
  const given = readTrimmed(typed, 'reference')
  if (kind === 'receive' && given === '') throw invalidRequest(t('Enter the number of the delivery note.'))
  if (given.length > stockReferenceLengthMax) throw invalidRequest(t('The reference is too long.'))
  const begun = z.iso.datetime().safeParse(typed['draft']).data
  return {
    kind,
    store: readStore(shop, typed['store']),
    source: readStore(shop, typed['source']),
    reference: given || (begun ?? new Date(shop.now()).toISOString()),
    draft: typed['draft'] || undefined,
  }
}

/** Returns a later page of a task, whose heading names its stocks. */
export function taskView(shop: AppContext, task: Task, ...content: (Content | false)[]): View {
  const { kind, store, source, reference } = task
  const title = t(taskTitles[kind])
  const details = [
    kind === 'receive' && reference,
    kind === 'move' && `${nameStock(shop, source)} → ${nameStock(shop, store)}`,
    kind !== 'move' && shop.node.stock.listStores().length > 0 && nameStock(shop, store),
  ]
  const body = html`${breadcrumb(stockPath + toQueryString({ store }), t('Stock'))}
    ${pageHead(html`${title} ${smallText(details.filter(Boolean).join(' · '))}`)}
    <div class="stocktaking">${content}</div>`
  return { title, body }
}
