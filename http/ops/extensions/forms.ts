/** The admin pages that Souk generates from an extension's fields. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { largeForm } from '#http/core/limits.ts'
import { check } from '#http/core/routes/input.ts'
import type { Page } from '#http/core/routes/page.ts'
import type { Fill } from '#http/core/slots.ts'
import { alert, itemList, textLink } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { listPageLength, recordPages, toRecordHref } from '#http/core/ui/forms/record-pages.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { dashboardTasks, taskLink } from '#http/shop/dashboard/slots.ts'
import { imageFormLimits } from '#http/shop/images/uploads.ts'
import type { AdminForm, AdminRecords, Field, Fields } from '#node/extension.ts'
import { handlerTimeoutMs } from '#node/ops/extensions/port.ts'
import type { Handle } from '#util/ids.ts'
import { truncate } from '#util/unicode.ts'
import { requireSync, toAdminText, translate } from './content.ts'
import { pickReadable, toInputs } from './fields.ts'
import type { ExtensionRecords, Row } from './records.ts'
import { reportRouteError, withDeadline } from './routes.ts'
import { runInScope, type Scope } from './scope.ts'
import { createShop, createWritableShop } from './shop.ts'

function findLimits(fields: Fields) {
  return Object.values(fields).some(({ type }) => type === 'image') ? imageFormLimits : largeForm
}

/** How many characters of a text, and how many products, a cell of the list shows. */
const cellLengthMax = 160
const cellProductsMax = 3

function cellHtml(field: Field, value: unknown): Html | string {
  if (value === null) return ''
  if (field.type === 'boolean') return value === true ? t('Yes') : t('No')
  if (field.type === 'image') return productImage(value as string, t('Image'), 'thumbnail')
  const plain = String(value as string | number)
  if (field.type === 'choice') return translate(field.choices[plain]!, getAdminLanguage())
  return plain.length > cellLengthMax ? `${truncate(plain, cellLengthMax)}…` : plain
}

/** Renders the titles of a record's first products. Each title links to the records of that product. */
function productsCell({ node }: AppContext, listPath: string, handles: readonly Handle[]): Html {
  const links = handles
    .slice(0, cellProductsMax)
    .map(
      (q) =>
        html`<div>${textLink(listPath + toQueryString({ q }), node.catalog.product(q)?.title ?? q)}</div>`,
    )
  return html`${links}${handles.length > cellProductsMax && '…'}`
}

function invalidHtml({ node }: AppContext, { typed }: ExtensionRecords, listPath: string) {
  const ids = node.records.listInvalid(typed)
  if (ids.length === 0) return ''
  const text = t('Hidden from the shop, because the fields have changed: {count}. Save or delete each one.', {
    count: ids.length,
  })
  const links = ids.slice(0, listPageLength).map((id) => textLink(toRecordHref(listPath, id), id))
  return [alert(text), itemList(links)]
}

/**
 * Adapts the arguments of `souk.adminRecords`. Returns the `pages` (the list at `path`, and the form that
 * edits a record), and the fill that counts the waiting records among the dashboard's `tasks`.
 */
export function toRecordsAdmin(
  path: string,
  list: ExtensionRecords,
  options: AdminRecords<Fields>,
): { pages: Page[]; tasks: Fill } {
  const { fields, idField, typed, untyped, writeSchema } = list
  const { read, write, isSensitive = false } = options
  const title = toAdminText(options.menu.label)
  const filters = (options.filters ?? []).map(({ label, where, isTask }) => ({
    label: toAdminText(label),
    matches: (row: Row) => Object.entries(where).every(([name, value]) => row[name] === value),
    isTask,
  }))
  const toCell = (shop: AppContext, name: string, row: Row): Html | string => {
    if (fields[name]!.type !== 'products') return cellHtml(fields[name]!, row[name])
    // The rows of the list are summaries, which lack their products.
    const handles = shop.node.records.find(typed, row[idField] as string)?.value[name] ?? []
    return productsCell(shop, path, handles as Handle[])
  }
  // The form uses the untyped kind, so that staff can correct a record that no longer fits its fields.
  const pages = recordPages(untyped, {
    route: { path, read, write, isSensitive, limits: findLimits(fields) },
    title,
    noun: toAdminText(options.noun),
    filters,
    list: ({ node }) => node.records.list(typed).toReversed(),
    notice: (shop) => invalidHtml(shop, list, path),
    columns: (shop) =>
      options.columns.map((name) => [
        translate(fields[name]!.label, getAdminLanguage()),
        (row) => toCell(shop, name, row),
      ]),
    afterLoad: (stored) => pickReadable(fields, stored),
    inputs: (input, { shop, stored }) => toInputs(input, shop, fields, stored?.value),
    beforeSave: (submitted) => check(writeSchema, submitted, 'form'),
  })
  const tasks = dashboardTasks.fill({
    permission: read,
    render: ({ shop }) =>
      filters.map(({ label, matches, isTask }, index) => {
        const count = isTask ? shop.node.records.list(typed).filter(matches).length : 0
        return taskLink(`${path}?filter=${index}`, count, `${t(title)}: ${t(label)}`)
      }),
  })
  return { pages, tasks }
}

/** Returns the routes that show and save a form that an extension has declared with `souk.adminForm`. */
export function formPages(scope: Scope, path: string, form: AdminForm<Fields>): Page[] {
  const { fields, read, write, isSensitive = false } = form
  const title = toAdminText(form.menu.label)
  return editPages({
    route: { path, read, write, isSensitive, limits: findLimits(fields) },
    noun: title,
    load({ shop }) {
      try {
        const loaded = runInScope(scope, () => form.load(createShop(shop, scope.name, getAdminLanguage())))
        const { value = {}, revision = 0 } = requireSync('load', loaded) ?? {}
        return { value: pickReadable(fields, value), revision }
      } catch (error) {
        throw reportRouteError(shop, scope, path, error)
      }
    },
    inputs: (input, { shop, stored }) => toInputs(input, shop, fields, stored.value),
    async save(values, { shop, revision }) {
      const own = createWritableShop(shop, scope, 'staff')
      try {
        await withDeadline(scope, handlerTimeoutMs, () => form.save(own, values as never, revision))
      } catch (error) {
        throw reportRouteError(shop, scope, path, error)
      }
    },
    layout: (inputs) => section(t(title), Object.values(inputs)),
  })
}
