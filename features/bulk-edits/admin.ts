/**
 * The pages of a bulk change: the inputs of its action, a question if products would become free, the preview,
 * and the result. Each page carries the selection and the inputs to the next in hidden fields.
 */

import { randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { omit, omitBy } from 'es-toolkit/object'
import { html } from 'hono/html'
import { z } from 'zod'
import { previewRowsMax, differenceTable, warningTable } from '#features/imports/admin/report.ts'
import { largeForm } from '#http/core/limits.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, checkQuery } from '#http/core/routes/input.ts'
import { readForm } from '#http/core/routes/page.ts'
import { breadcrumb, describeError } from '#http/core/ui/admin-components.ts'
import { pageHead, selectedIds } from '#http/core/ui/admin-lists.ts'
import {
  alert,
  buttonLink,
  dangerButton,
  hidden,
  itemList,
  mutedText,
  notice,
  paragraph,
  postForm,
  submitButton,
  table,
  textLink,
  toolbar,
  valueButton,
  warningNotice,
  withDetail,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { untitledSection, type Content, type FormValues } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import { rowThumbnail } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { countProducts, toProductQuery } from '#http/shop/catalog/actions.ts'
import { listMatchingHandles, productFilterQuery, type ProductFilter } from '#http/shop/catalog/filter.ts'
import { productLink } from '#http/shop/catalog/paths.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { hasErrorCode } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { Handle } from '#util/ids.ts'
import { type BulkReport, applyBulkChange, bulkBody } from './actions.ts'
import { bulkPath } from './bar.ts'
import { actions, inputNames, type Action, type Typed } from './choices.ts'

const stepSchema = z.object({
  scope: z.enum(['ticked', 'all']).default('all'),
  /** Set by the button that goes back to the inputs. */
  edit: z.string().optional(),
  /** The answer to the question about products that would become free. */
  free: z.enum(['allow', 'skip']).optional(),
  /** The catalog version of the preview. Only the confirmation has it. */
  version: z
    .string()
    .regex(/^\d{1,15}$/)
    .optional(),
  key: z.string().max(200).optional(),
})

/** A submitted step of a bulk change. */
type Step = AdminVisit &
  z.output<typeof stepSchema> & {
    readonly action: Action
    readonly selection: { readonly handles: string[] } | { readonly filter: ProductFilter }
    /** The fields that the next step needs again: the action, its inputs, and the selection. */
    readonly fields: FormValues
    readonly listHref: string
  }

/** @throws `invalid-request` */
function parseStep(visit: AdminVisit, form: FormValues): Step {
  const step = check(stepSchema, form, 'form')
  const action = actions.get(form['action'] ?? '')
  if (action === undefined) throw invalidRequest(t('choose an action'))
  const handles = selectedIds(form)
  if (step.scope === 'ticked' && handles.length === 0) throw invalidRequest(t('select at least one product'))
  const fields = omit(form, ['edit', 'free', 'version', 'key'])
  const filterFields = omitBy(omit(fields, ['action', 'scope', ...inputNames]), (_, name) =>
    String(name).startsWith('pick.'),
  ) as FormValues
  // An unknown filter is refused, because without it the change would reach more products.
  const filter = checkQuery(filterFields, productFilterQuery.strict())
  const selection = step.scope === 'ticked' ? { handles } : { filter }
  const listHref = `/admin/products${toQueryString(filterFields)}`
  return { ...visit, ...step, action, selection, fields, listHref }
}

function toView({ listHref }: Step, title: string, ...content: Content[]): View {
  return { title, body: html`${breadcrumb(listHref, t('Products'))} ${pageHead(title)} ${content}` }
}

function describeSelection({ shop, selection }: Step): string {
  if ('handles' in selection)
    return t('For {count, plural, one {# selected product} other {# selected products}}.', {
      count: selection.handles.length,
    })
  const { filter } = selection
  const count = countProducts(shop, toProductQuery({ ...filter, limit: 1 }, filter.status))
  return t('For {count, plural, one {the one product} other {all # products}} in the list.', { count })
}

function inputsView(step: Step, message: Content = ''): View {
  const { shop, action, fields, listHref } = step
  const form = postForm(
    bulkPath,
    html`${hidden(omit(fields, inputNames))}
    ${untitledSection([mutedText(describeSelection(step)), action.inputs?.(shop, fields) ?? ''])}
    ${toolbar(submitButton(t('Preview')), textLink(listHref, t('Cancel')))}`,
    'bulk-inputs',
  )
  return toView(step, t(action.label), html`<div class="settings">${message} ${action.inputs && form}</div>`)
}

/** Renders the form that leads to the next step, or back. */
function nextForm(step: Step, values: FormValues, buttons: Content): Html {
  const { action, fields, listHref } = step
  // `hidden` leaves out an empty value, which stands for "remove it", and the next step must not ask again.
  return postForm(
    bulkPath,
    html`${hidden({ ...fields, ...values, edit: 'no' })} ${buttons}
    ${action.inputs && valueButton('edit', 'yes', t('verb|Change'), 'secondary outline')}
    ${textLink(listHref, t('Cancel'))}`,
    'confirm-form row',
  )
}

function questionView(step: Step, count: number): View {
  const question = t(
    'This lowers a price to zero in {count, plural, one {# product} other {# products}}. Do you want to give these items away?',
    { count },
  )
  const answers = [
    valueButton('free', 'skip', t('No, skip them')),
    valueButton('free', 'allow', t('Yes, make them free'), 'secondary outline'),
  ]
  return toView(step, t(step.action.label), warningNotice(question), nextForm(step, {}, answers))
}

function skippedHtml({ rejected }: BulkReport): Html | '' {
  if (rejected.length === 0) return ''
  const items = rejected
    .slice(0, previewRowsMax)
    .map(({ handle, reason }) => [productLink(handle), ': ', translateMessage(reason)])
  return html`<h2>${t('Skipped')}</h2>
    ${itemList(items)}`
}

function describeCounts({ updated, deleted, unchanged, rejected }: BulkReport, isPreview: boolean): string {
  const count = deleted ?? updated
  const toUpdate = isPreview
    ? t('{count, plural, one {# product} other {# products}} to update', { count })
    : t('{count, plural, one {# product} other {# products}} updated', { count })
  const toDelete = isPreview
    ? t('{count, plural, one {# product} other {# products}} to delete', { count })
    : t('{count, plural, one {# product} other {# products}} deleted', { count })
  const counted = [
    deleted === undefined ? toUpdate : toDelete,
    unchanged > 0 && t('{count, number} already done', { count: unchanged }),
    rejected.length > 0 && t('{count} skipped', { count: rejected.length }),
  ]
  return `${counted.filter(Boolean).join(', ')}.`
}

function previewView(step: Step, report: BulkReport): View {
  const { shop, action, free = '' } = step
  const { deleted, updated, catalogVersion } = report
  const count = deleted ?? updated
  const label =
    deleted === undefined
      ? t('Update {count, plural, one {# product} other {# products}}', { count })
      : t('Delete {count, plural, one {# product} other {# products}}', { count })
  const warning = t(
    'This removes the products from the shop. Existing orders are not affected. To only hide products from shoppers, archive them instead.',
  )
  const button = deleted === undefined ? submitButton(label) : dangerButton(label)
  const confirmed = { free, version: String(catalogVersion), key: randomUUID() }
  return toView(
    step,
    t('{action}: preview', { action: t(action.label) }),
    html`<p role="status">${describeCounts(report, true)}</p>`,
    deleted ? warningNotice(warning) : '',
    nextForm(step, confirmed, count > 0 ? button : ''),
    skippedHtml(report),
    warningTable(report, false),
    differenceTable(shop, report),
  )
}

/** The first products of a selection, and how many it has. */
type Selected = { readonly first: readonly Product[]; readonly count: number }

/** Reads the selected products. Call it before the change, after which they may no longer be found. */
async function readSelected({ shop, selection }: Step): Promise<Selected> {
  const handles =
    'handles' in selection ? selection.handles : await listMatchingHandles(shop, selection.filter)
  const first = handles
    .slice(0, previewRowsMax)
    .flatMap((handle) => shop.node.catalog.product(handle as Handle) ?? [])
  return { first, count: handles.length }
}

/** Renders the products that were not skipped. A deleted product has no page to link to. */
function doneHtml({ first, count }: Selected, { rejected, deleted }: BulkReport): Html | '' {
  const skipped = new Set(rejected.map(({ handle }) => handle))
  const rows = first
    .filter(({ handle }) => !skipped.has(handle))
    .map(({ handle, title, images }) => [
      rowThumbnail(images[0]?.src),
      withDetail(deleted === undefined ? productLink(handle, title) : title, handle),
    ])
  if (rows.length === 0) return ''
  return table('list products', ['', t('Product')], count > previewRowsMax ? [...rows, ['', '…']] : rows)
}

function resultView(step: Step, report: BulkReport, selected: Selected): View {
  return toView(
    step,
    t('{action}: done', { action: t(step.action.label) }),
    notice(describeCounts(report, false)),
    paragraph(buttonLink(step.listHref, t('Back to products'))),
    doneHtml(selected, report),
    skippedHtml(report),
    warningTable(report, false),
  )
}

/** Previews the change, or applies it if the step is the confirmation. */
async function runStep(step: Step): Promise<View> {
  const { shop, staff, action, selection, fields, free, version, key } = step
  const typed = Object.fromEntries(inputNames.map((name) => [name, fields[name]?.trim() ?? ''])) as Typed
  const dryRun = version === undefined
  const wanted = {
    ...selection,
    change: action.parse(shop, typed),
    // Without an answer, the preview counts the products that would become free, and nothing else makes one.
    skipsFree: free === undefined ? !dryRun : free === 'skip',
    ...(!dryRun && { catalogVersion: Number(version) }),
  }
  const body = check(bulkBody, wanted, 'form')
  const selected = dryRun ? null : await readSelected(step)
  const report = await applyBulkChange(shop, body, { dryRun, key, by: staff.name })
  if (selected !== null) return resultView(step, report, selected)
  return free === undefined && report.madeFree
    ? questionView(step, report.madeFree)
    : previewView(step, report)
}

async function bulkView(visit: AdminVisit): Promise<View> {
  const form = await readForm(visit.context)
  // Yield to the event loop, because reading, checking and rendering 20,000 fields each take up to 100 ms.
  await setImmediate()
  const step = parseStep(visit, form)
  const { action, edit } = step
  const isAnswered = edit === undefined ? inputNames.some((name) => name in form) : edit === 'no'
  if (action.inputs && !isAnswered) return inputsView(step)
  try {
    return await runStep(step)
  } catch (error) {
    await setImmediate()
    const message = alert(describeError(error))
    if (hasErrorCode(error, 'invalid-request')) return { ...inputsView(step, message), status: 400 }
    // Retrying with the same idempotency key resumes the change and applies nothing twice.
    const retry = buttonForm(bulkPath, t('Try again'), '', hidden({ ...form, edit: 'no' }))
    return { ...toView(step, t(action.label), message, retry), status: 503 }
  }
}

/** The route that asks for, previews and applies a bulk change. */
export const bulkPages = [adminPage('catalog:write').post(bulkPath, largeForm, bulkView)]
