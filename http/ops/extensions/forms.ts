/** The admin pages that Souk generates from an extension's fields. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { largeForm } from '#http/core/limits.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import type { Page } from '#http/core/routes/page.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import { addLink, listTable, pageHead } from '#http/core/ui/admin-lists.ts'
import { alert, itemList, textLink } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { listPageLength, paginate } from '#http/core/ui/forms/record-pages.ts'
import { getAdminLanguage, msg, t } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { imageFormLimits } from '#http/shop/images/uploads.ts'
import type { AdminForm, AdminRecords, Field, Fields } from '#node/extension.ts'
import { handlerTimeoutMs } from '#node/ops/extensions/port.ts'
import { requireSync, toAdminText, translate } from './content.ts'
import { pickReadable, toInputs } from './fields.ts'
import type { ExtensionRecords } from './records.ts'
import { reportRouteError, withDeadline } from './routes.ts'
import { runInScope, type Scope } from './scope.ts'
import { createShop, createWritableShop } from './shop.ts'

function findLimits(fields: Fields) {
  return Object.values(fields).some(({ type }) => type === 'image') ? imageFormLimits : largeForm
}

function cellHtml(field: Field, value: unknown): Html | string {
  if (value === null) return ''
  if (field.type === 'boolean') return value === true ? t('Yes') : t('No')
  if (field.type === 'image') return productImage(value as string, t('Image'), 'thumbnail')
  const plain = String(value as string | number)
  return field.type === 'choice' ? translate(field.choices[plain]!, getAdminLanguage()) : plain
}

function invalidHtml({ node }: AppContext, { typed }: ExtensionRecords, toHref: (id: string) => string) {
  const ids = node.records.listInvalid(typed)
  if (ids.length === 0) return ''
  const text = t('Hidden from the shop, because the fields have changed: {count}. Save or delete each one.', {
    count: ids.length,
  })
  return [alert(text), itemList(ids.slice(0, listPageLength).map((id) => textLink(toHref(id), id)))]
}

/**
 * Returns the admin pages for an extension's records: the list at `listPath`, and the form that edits a
 * record.
 */
export function recordsPages(
  listPath: string,
  list: ExtensionRecords,
  options: AdminRecords<Fields>,
): Page[] {
  const { fields, idField, typed, untyped, writeSchema } = list
  const { read, write, columns, isSensitive = false } = options
  const title = toAdminText(options.menu.label)
  const noun = toAdminText(options.noun)
  const addPath = `${listPath}/new`
  const toHref = (id: string): string => `${listPath}/${encodeURIComponent(id)}/edit`
  const listView = (visit: AdminVisit): View => {
    const { shown, links } = paginate(visit, listPath, visit.shop.node.records.list(typed).toReversed())
    const rows = shown.map((one) => {
      const id = one[idField] as string
      const [first, ...others] = columns.map((name) => cellHtml(fields[name]!, one[name]))
      return [textLink(toHref(id), first || id), ...others]
    })
    const headings = columns.map((name) => translate(fields[name]!.label, getAdminLanguage()))
    const body = html`${pageHead(t(title), addLink(addPath, t('Add {noun}', { noun: t(noun) })))}
    ${doneNotice(visit, capitalize(t(noun)))} ${invalidHtml(visit.shop, list, toHref)}
    ${listTable('list', headings, rows, t('Nothing here yet.'))} ${links}`
    return { title: t(title), body }
  }
  const form = editPages({
    // Name the path parameter like the id field. If somebody deletes the record during an edit, the editor
    // then prefills that field from the path.
    route: {
      path: `${listPath}/:${idField}/edit`,
      addPath,
      listPath,
      read,
      write,
      isSensitive,
      limits: findLimits(fields),
    },
    noun,
    load({ shop, context }) {
      const found = shop.node.records.find(untyped, context.req.param(idField))
      return found && { value: pickReadable(fields, found.value), revision: found.revision }
    },
    inputs: (input, { shop, stored }) => toInputs(input, shop, fields, stored?.value),
    save(values, { shop, context, stored, revision }) {
      const put = stored ? { previousId: context.req.param(idField), revision } : { isNew: true }
      return shop.node.records.write((batch) => batch.put(untyped, check(writeSchema, values, 'form'), put))
    },
    remove: ({ shop, context }, revision) =>
      shop.node.records.write((batch) =>
        batch.delete(untyped, context.req.param(idField) ?? '', revision || null),
      ),
    layout: (inputs) => ({
      listLabel: t(title),
      deleteWarning: msg('This can’t be undone.'),
      fields: section(capitalize(t(noun)), Object.values(inputs)),
    }),
  })
  return [adminPage(read).get(listPath, listView), ...form]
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
