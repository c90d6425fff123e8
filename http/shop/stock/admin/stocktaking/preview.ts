/**
 * The preview of a count, a delivery or a move, and its confirmation. The preview's form carries the rows, so no node
 * stores them, and any node can take the confirmation, any number of times.
 */

import { sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, parseJson } from '#http/core/routes/input.ts'
import {
  buttonLink,
  hidden,
  hiddenWithKey,
  notice,
  outlineLink,
  paragraph,
  submitButton,
  toolbar,
  warningNotice,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { disclosure, flagBox, section, type Content } from '#http/core/ui/forms/fields.ts'
import { attempt, readFormWithFiles } from '#http/core/ui/forms/submission.ts'
import { uploadForm } from '#http/core/ui/forms/table-upload.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { quietScanBar } from '#http/core/ui/scanner/scan-bar.ts'
import { stockPath } from '#http/shop/stock/admin/stocks.ts'
import { countOnHand } from '#node/shop/stock/stock.ts'
import type { VariantId } from '#util/ids.ts'
import type { Reading } from './file.ts'
import {
  cappedTable,
  listChanged,
  listSkipped,
  problemsSection,
  reportSections,
  runTask,
  variantCell,
  type Report,
} from './report.ts'
import { readTracked } from './sheet.ts'
import {
  entrySchema,
  readTask,
  stocktakingLimits,
  taskHref,
  taskView,
  type Entry,
  type Task,
  type TaskKind,
} from './tasks.ts'

const entriesSchema = z.array(entrySchema).max(stocktakingLimits.rows)

/**
 * Reads the rows in a hidden field.
 * @throws `invalid-request`
 */
export function readEntries(text = '[]'): Entry[] {
  return check(entriesSchema, parseJson(text, 'form: rows'), 'form: rows')
}

/** Returns a count of 0 for each variant that is on hand and not among `counted`, or null if they are too many. */
async function listUncounted(
  shop: AppContext,
  { store }: Task,
  counted: ReadonlySet<VariantId>,
): Promise<Entry[] | null> {
  const entries: Entry[] = []
  for (let after: string | null = ''; after !== null;) {
    const { items, next } = await readTracked(shop, store, after)
    for (const item of items) {
      const onHand = countOnHand(item) ?? 0
      if (onHand <= 0 || counted.has(item.variant)) continue
      // The main stock of a pre-order has units that nobody can have counted.
      if (store !== undefined || !shop.node.orders.findRelease(item.variant))
        entries.push([item.variant, 0, onHand])
    }
    if (entries.length > stocktakingLimits.rows) return null
    after = next
  }
  return entries
}

function uncountedSection(shop: AppContext, entries: readonly Entry[] | null): Content {
  if (entries === null)
    return paragraph(t('Too many variants were not counted to list them. Their stock stays as it is.'))
  if (entries.length === 0) return ''
  const count = entries.length
  const list = cappedTable([t('Variant'), t('On hand')], entries, ([variant, , onHand]) => [
    variantCell(shop, variant),
    onHand!,
  ])
  const label = t(
    'I have counted everything. Count {count, plural, one {this variant} other {these # variants}} as 0.',
    { count },
  )
  return section(
    t('On hand, but not counted'),
    [
      hidden({ uncounted: JSON.stringify(entries) }),
      disclosure(t('Show the list'), list, count <= 20),
      flagBox('isComplete', label),
    ],
    t(
      '{count, plural, one {# variant keeps its} other {# variants keep their}} stock, unless you check the box.',
      { count },
    ),
  )
}

function skippedWarning(count: number): Content {
  const text = t('{count, plural, one {# row is} other {# rows are}} skipped. See why below.', { count })
  return count === 0 ? '' : warningNotice(text)
}

function describeButton({ kind }: Task, report: Report): string {
  if (kind === 'count') return t('Save the count')
  const count = sumBy(listChanged(report), ({ units }) => units)
  return kind === 'move'
    ? t('Move {count, plural, one {# unit} other {# units}}', { count })
    : t('Add {count, plural, one {# unit} other {# units}}', { count })
}

function confirmPath({ kind }: Task): string {
  return `${taskHref(kind)}/confirm`
}

/**
 * Renders what a task would do, with the form that confirms it. `more` are the notices and the choices of a file.
 * @throws like `runTask`
 */
export async function previewView(
  shop: AppContext,
  given: Task,
  reading: Reading,
  more: Content = '',
): Promise<View> {
  const task = { ...given, reference: reading.exportedAt ?? given.reference }
  const { kind, store, source, reference, draft } = task
  const report = await runTask(shop, task, reading.entries, { dryRun: true })
  const counted = new Set([...report.entries.map(([variant]) => variant), ...reading.doubtful])
  const uncounted = kind === 'count' && report.rows.length > 0 ? await listUncounted(shop, task, counted) : []
  const changes = listChanged(report).length
  const summary =
    report.receivedOn === undefined
      ? t(
          'Nothing is saved yet. {count, plural, =0 {No stock changes} one {The stock of # variant changes} other {The stock of # variants changes}}.',
          { count: changes },
        )
      : t('These goods were already booked on {day}, so nothing changes.', { day: report.receivedOn })
  const skippedCount = listSkipped(report).length + reading.problems.length
  const canConfirm = kind === 'count' ? report.rows.length > 0 : changes > 0
  const form = uploadForm(
    confirmPath(task),
    [
      hiddenWithKey({ store, source, reference, draft, rows: JSON.stringify(report.entries) }),
      reportSections(shop, task, report),
      uncountedSection(shop, uncounted),
      html`<div class="toolbar confirm">
        ${canConfirm && submitButton(describeButton(task, report))}
        ${outlineLink(taskHref(kind, store), t('Back'))}
      </div>`,
    ],
    'confirm-task',
  )
  return taskView(
    shop,
    task,
    quietScanBar(t('was not counted. Go back to scan more.')),
    notice(summary),
    skippedWarning(skippedCount),
    kind !== 'count' &&
      canConfirm &&
      skippedCount > 0 &&
      paragraph(t('Correct them first. Once you confirm, you can add them only as a separate list.')),
    more,
    problemsSection(reading.problems),
    report.receivedOn !== undefined && doneMark(task, report),
    form,
  )
}

/** Tells the browser's script to forget the scans that the task has applied. It shows the text if any are left. */
function doneMark({ draft }: Task, { rows }: Report): Content {
  if (draft === undefined) return ''
  const saved = rows.map(({ variant, units, outcome }) => [
    variant,
    units,
    ['changed', 'unchanged', 'repeated'].includes(outcome),
  ])
  return html`<div hidden data-applied-scans="${draft}" data-rows="${JSON.stringify(saved)}">
    ${warningNotice(t('The scans that came after the review are not saved. They are still in your list.'))}
  </div>`
}

function resultView(shop: AppContext, task: Task, report: Report): View {
  const { kind, store } = task
  // After a double click, the page shows the second answer, for which the first has already done the work.
  const count = report.rows.filter(({ outcome }) => outcome === 'changed' || outcome === 'repeated').length
  const summary =
    report.receivedOn === undefined
      ? t(
          'Saved. {count, plural, =0 {No stock has changed} one {The stock of # variant has changed} other {The stock of # variants has changed}}.',
          { count },
        )
      : t('Saved. These goods were booked once, on {day}.', { day: report.receivedOn })
  return taskView(
    shop,
    task,
    quietScanBar(t('was not counted. Go back to scan more.')),
    html`<p class="notice done" role="status">${summary}</p>`,
    skippedWarning(listSkipped(report).length),
    doneMark(task, report),
    toolbar(
      buttonLink(stockPath + toQueryString({ store }), t('Show the stock')),
      outlineLink(taskHref(kind, store), t('Scan more')),
    ),
    reportSections(shop, task, report),
  )
}

/** Applies a previewed task. If that fails, the page offers to send the same form again. */
export async function confirmTask({ shop, context }: AdminVisit, kind: TaskKind): Promise<View> {
  const { typed } = await readFormWithFiles(context)
  const task = readTask(shop, kind, typed)
  const entries = [
    ...readEntries(typed['rows']),
    ...(typed['isComplete'] ? readEntries(typed['uncounted']) : []),
  ]
  const apply = async () => resultView(shop, task, await runTask(shop, task, entries, { key: typed['key'] }))
  return await attempt(apply, (message) => {
    const buttons = toolbar(submitButton(t('Try again')), outlineLink(taskHref(kind, task.store), t('Back')))
    const again = uploadForm(confirmPath(task), [hidden(typed), buttons], 'confirm-task')
    return taskView(
      shop,
      task,
      quietScanBar(t('was not counted. Go back to scan more.')),
      message,
      paragraph(t('It is safe to try again. Nothing is applied twice.')),
      again,
    )
  })
}
