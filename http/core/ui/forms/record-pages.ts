/**
 * Generates the admin pages for one kind of record, such as size guides: a list, and a form that adds, edits
 * and deletes a record.
 */

import { html } from 'hono/html'
import type { Permission } from '#http/core/auth/roles.ts'
import { largeForm } from '#http/core/limits.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import type { Page } from '#http/core/routes/page.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import { addLink, listTable, pageHead } from '#http/core/ui/admin-lists.ts'
import { textLink } from '#http/core/ui/components.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { RecordKind } from '#node/api.ts'
import { editPages, type Edit } from './editor.ts'
import { section, type Content } from './fields.ts'
import { doneNotice } from './form-page.ts'
import type { InputFields, InputFor, Inputs } from './input.ts'
import type { InputTypes } from './inputs.ts'

/** The number of rows on one page of a list of records. */
export const listPageLength = 50

/**
 * Paginates `items` by the query parameter `page`. Returns that page's items (`shown`), the index of its
 * first item, and the links to the previous and next page.
 */
export function paginate<Item>({ context }: AdminVisit, path: string, items: readonly Item[]) {
  const pages = Math.max(1, Math.ceil(items.length / listPageLength))
  const page = Math.min(Number(/^[1-9]\d{0,5}$/.exec(context.req.query('page') ?? '')?.[0] ?? 1), pages)
  const first = (page - 1) * listPageLength
  const link = (to: number, text: string): Html | '' =>
    to < 1 || to > pages ? '' : textLink(`${path}?page=${to}`, text)
  const both = [link(page - 1, t('Previous page')), link(page + 1, t('Next page'))]
  const links: Content = pages === 1 ? '' : html`<div class="actions">${both}</div>`
  return { first, shown: items.slice(first, first + listPageLength), links }
}

type Options<Value, Summary, Of extends Inputs> = {
  /** `path` is the path of the list page. */
  readonly route: { readonly path: string; readonly read: Permission; readonly write: Permission }
  /** The heading of the list, such as "Size guides". Mark it with `msg`. */
  readonly title: string
  /** What messages call one record, such as "size guide". Mark it with `msg`. */
  readonly noun: string
  /** The columns of the list, by their headings. The first links to the form. */
  readonly columns: () => readonly (readonly [heading: string, cell: (summary: Summary) => Html | string])[]
  /**
   * Returns the form's inputs. A field without an input keeps its stored value, or gets the default of its
   * schema.
   */
  readonly inputs: (input: InputTypes, edit: Edit<{ readonly value: Value } | null>) => Of
  /** Arranges the rendered inputs. By default they are one section. */
  readonly layout?: (fields: InputFields<Of>) => Content
}

/** Returns the routes `PATH`, `PATH/new`, `PATH/:id/edit` and `PATH/:id/edit/delete`. */
export function recordPages<
  Value extends object,
  Summary,
  Of extends Inputs & { readonly [Name in keyof Value]?: InputFor<Value[Name]> },
>(kind: RecordKind<Value, Summary>, options: Options<Value, Summary, Of>): Page[] {
  const { title, noun, route, layout } = options
  const { path: listPath } = route
  const addPath = `${listPath}/new`
  const getId = (record: unknown): string => (record as Record<string, string>)[kind.idField]!
  const listView = (visit: AdminVisit): View => {
    const columns = options.columns()
    const { shown, links } = paginate(visit, listPath, visit.shop.node.records.list(kind))
    const rows = shown.map((one) => {
      const [name = '', ...others] = columns.map(([, cell]) => cell(one))
      return [textLink(`${listPath}/${encodeURIComponent(getId(one))}/edit`, name), ...others]
    })
    const headings = columns.map(([heading]) => heading)
    const head = pageHead(t(title), addLink(addPath, t('Add {noun}', { noun: t(noun) })))
    const table = listTable('list', headings, rows, t('Nothing here yet.'))
    return {
      title: t(title),
      body: html`${head} ${doneNotice(visit, capitalize(t(noun)))} ${table} ${links}`,
    }
  }
  const form = editPages({
    route: { ...route, path: `${listPath}/:id/edit`, addPath, listPath, limits: largeForm },
    noun,
    load: ({ shop, context }) => shop.node.records.find(kind, context.req.param('id')),
    inputs: options.inputs,
    save: (values, { shop, stored, revision }) => {
      const put = stored ? { previousId: getId(stored.value), revision } : { isNew: true }
      return shop.node.records.write((batch) =>
        batch.put(kind, { ...stored?.value, ...values } as Value, put),
      )
    },
    remove: ({ shop, context }, revision) =>
      shop.node.records.write((batch) => batch.delete(kind, context.req.param('id') ?? '', revision || null)),
    layout: (fields) => ({
      listLabel: t(title),
      deleteWarning: msg('This can’t be undone.'),
      fields: layout?.(fields) ?? section(capitalize(t(noun)), Object.values(fields)),
    }),
  })
  return [adminPage(route.read).get(listPath, listView), ...form]
}
