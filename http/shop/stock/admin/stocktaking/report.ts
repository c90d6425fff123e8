/** Runs a count, a delivery or a move, or tries it, and shows what becomes of each row. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { toSentence } from '#http/core/ui/admin-components.ts'
import { mutedText, smallText, table, textLink, withDetail, type Cells } from '#http/core/ui/components.ts'
import { disclosure, section, type Content } from '#http/core/ui/forms/fields.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { historyHref } from '#http/shop/stock/admin/stocks.ts'
import { countStock, receiveStock, type CountReportRow } from '#http/shop/stock/stocktaking.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { VariantId } from '#util/ids.ts'
import type { Reading } from './file.ts'
import type { Entry, Task } from './tasks.ts'

/** The most rows of one list on a page. */
const rowsShownMax = 1_000

/** Why a row is skipped. */
const skipReasons = {
  conflict: msg('Units have left or arrived since it was counted. Count it again.'),
  untracked: msg('Its stock is not tracked. Enter a quantity on the stock page to track it.'),
  unknown: msg('It was deleted.'),
  unreleased: msg('It is a pre-order, whose units have yet to arrive.'),
  preorder: msg('It is a pre-order, so its stock already includes the expected units. Count it instead.'),
}

/** What becomes of one variant. */
type ReportRow = {
  readonly variant: VariantId
  readonly outcome: 'changed' | 'unchanged' | 'repeated' | keyof typeof skipReasons
  readonly units: number
  /** The units on hand before a count. */
  readonly before?: number
  /** What can be ordered afterward. */
  readonly quantity: number | null
  readonly orders?: CountReportRow['orders']
}

/** What a task does. `entries` repeat the task with the units on hand that it has seen. */
export type Report = {
  readonly rows: ReportRow[]
  readonly entries: Entry[]
  readonly receivedOn?: string | undefined
}

type RunOptions = { readonly dryRun?: boolean; readonly key?: string | undefined }

async function runCount(
  shop: AppContext,
  task: Task,
  given: readonly Entry[],
  options: RunOptions,
): Promise<Report> {
  const counted = given.map(([variant, onHand, seen]) => ({
    variant,
    onHand,
    expectedOnHand: seen ?? ('*' as const),
  }))
  const count = { ...omitUndefined({ store: task.store }), reference: task.reference, rows: counted }
  const results = await countStock(shop, count, options)
  const rows = results.map(({ variant, outcome, onHand, quantity, committed, delta, orders }) => ({
    variant,
    outcome: outcome === 'preorder' ? ('unreleased' as const) : outcome,
    units: onHand,
    before: (quantity ?? 0) + committed - delta,
    quantity,
    orders,
  }))
  const entries = results.map(({ variant, onHand, expectedOnHand }, at): Entry => [
    variant,
    onHand,
    expectedOnHand === '*' ? rows[at]!.before : expectedOnHand,
  ])
  return { rows, entries }
}

/**
 * Applies the entries of a task, or with `dryRun` only tries them.
 * @throws like `countStock` and `receiveStock`
 */
export async function runTask(
  shop: AppContext,
  task: Task,
  given: readonly Entry[],
  options: RunOptions,
): Promise<Report> {
  if (given.length === 0) return { rows: [], entries: [] }
  if (task.kind === 'count') return await runCount(shop, task, given, options)
  const { kind, store, source, reference } = task
  const delivery = {
    ...omitUndefined({ store, source: kind === 'move' ? omitUndefined({ store: source }) : undefined }),
    reference,
    rows: given.map(([variant, quantity]) => ({ variant, quantity })),
  }
  const { rows, receivedOn } = await receiveStock(shop, delivery, options)
  return {
    rows: rows.map((row) => ({ ...row, outcome: row.outcome === 'received' ? 'changed' : row.outcome })),
    entries: rows.map(({ variant, units }) => [variant, units, null]),
    receivedOn,
  }
}

/** Renders a variant's title and SKU. */
export function variantCell({ node }: AppContext, variant: VariantId): Cells[number] {
  const { title, sku } = node.catalog.variantLabel(variant)
  return withDetail(textLink(historyHref(variant), title || variant), sku)
}

/** Renders a table of the first items, and says how many more there are. */
export function cappedTable<Item>(
  heads: Cells,
  items: readonly Item[],
  toCells: (item: Item) => Cells,
  style = 'stock-numbers',
): Content {
  const count = items.length - rowsShownMax
  const more = count > 0 ? mutedText(t('And {count, number} more.', { count })) : ''
  return [table(`list ${style}`, heads, items.slice(0, rowsShownMax).map(toCells)), more]
}

/** Formats a change of a quantity with its sign. */
export function formatDelta(delta: number): string {
  return delta < 0 ? `−${-delta}` : `${delta > 0 ? '+' : ''}${delta}`
}

function rowsTable(shop: AppContext, { kind }: Task, rows: readonly ReportRow[]): Content {
  if (kind !== 'count')
    return cappedTable(
      [t('Variant'), t('Units'), t('Available after')],
      rows,
      ({ variant, units, quantity }) => [variantCell(shop, variant), formatDelta(units), quantity ?? ''],
    )
  const heads = [t('Variant'), t('Expected'), t('Counted'), t('Available after')]
  return cappedTable(heads, rows, ({ variant, before = 0, units, quantity, orders, outcome }) => {
    const links = orders?.map(
      ({ id, number }) => html` <a class="nowrap" href="/admin/orders/${id}">${number}</a>`,
    )
    const short = links && smallText(html`${t('Too few for these orders:')}${links}`, 'error')
    const delta = outcome === 'changed' && smallText(formatDelta(units - before))
    return [
      html`${variantCell(shop, variant)}${short}`,
      before,
      html`<strong>${units}</strong>${delta}`,
      quantity ?? '',
    ]
  })
}

/** Returns the rows that are skipped for a reason. */
export function listSkipped({ rows }: Report): ReportRow[] {
  return rows.filter(({ outcome }) => outcome in skipReasons)
}

/** Returns the rows that change a quantity. */
export function listChanged({ rows }: Report): ReportRow[] {
  return rows.filter(({ outcome }) => outcome === 'changed')
}

/** Renders the lines of a file that can't be used. */
export function problemsSection(problems: Reading['problems']): Content {
  const sorted = problems.toSorted((one, other) => one.line - other.line)
  const list = cappedTable(
    [t('file|Line'), t('Reason')],
    sorted,
    ({ line, reason }) => [line, toSentence(reason)],
    '',
  )
  return problems.length === 0 ? '' : section(t('Skipped lines'), list)
}

/** Renders the rows of a report, with those that need attention first. */
export function reportSections(shop: AppContext, task: Task, report: Report): Content {
  const skipped = listSkipped(report)
  const toReason = ({ variant, outcome }: ReportRow): Cells => [
    variantCell(shop, variant),
    t(skipReasons[outcome as keyof typeof skipReasons]),
  ]
  // A count that confirms a shortage changes nothing, but its orders still can't ship.
  const isNotable = ({ outcome, orders }: ReportRow) =>
    outcome === 'changed' || (outcome === 'unchanged' && orders !== undefined)
  const notable = report.rows
    .filter(isNotable)
    .toSorted((one, other) => Number(!one.orders) - Number(!other.orders))
  const same = report.rows.filter((row) => row.outcome === 'unchanged' && !isNotable(row))
  const repeated = report.rows.filter(({ outcome }) => outcome === 'repeated')
  const fold = (summary: string, rows: readonly ReportRow[]): Content =>
    rows.length === 0 ? '' : html`<div class="box">${disclosure(summary, rowsTable(shop, task, rows))}</div>`
  return [
    skipped.length === 0
      ? ''
      : section(t('Skipped items'), cappedTable([t('Variant'), t('Reason')], skipped, toReason, '')),
    notable.length === 0
      ? ''
      : section(task.kind === 'count' ? t('Differences') : t('Items'), rowsTable(shop, task, notable)),
    fold(t('As expected: {count, number}', { count: same.length }), same),
    fold(t('Applied before: {count, number}', { count: repeated.length }), repeated),
  ]
}
