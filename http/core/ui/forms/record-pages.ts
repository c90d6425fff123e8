/**
 * Generates the admin pages for one kind of record, such as size guides: a list, and a form that adds, edits
 * and deletes a record.
 */

import type { Permission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { largeForm, queryTextLengthMax } from '#http/core/limits.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import type { RouteOptions } from '#http/core/routes/options.ts'
import type { Page } from '#http/core/routes/page.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import {
  addLink,
  filterTabs,
  listTable,
  searchForm,
  searchInput,
  headedView,
} from '#http/core/ui/admin-lists.ts'
import { actionBar, hidden, textLink } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { RecordKind } from '#node/api.ts'
import { notFound } from '#util/errors.ts'
import { editPages, type Edit } from './editor.ts'
import { section, type Content, type FormValues } from './fields.ts'
import { doneNotice } from './form-page.ts'
import type { InputFields, InputFor, Inputs } from './input.ts'
import type { InputTypes } from './inputs.ts'

/** The number of rows on one page of a list of records. */
export const listPageLength = 50

/**
 * Paginates `items` by the query parameter `page`. Returns that page's items (`shown`), the index of its
 * first item, and the links to the previous and next page (`turns`), which keep the parameters of `filter`.
 * `links` has those links in a bar of their own.
 */
export function paginate<Item>(
  { context }: AdminVisit,
  path: string,
  items: readonly Item[],
  filter: Partial<FormValues> = {},
) {
  const pages = Math.max(1, Math.ceil(items.length / listPageLength))
  const page = Math.min(Number(/^[1-9]\d{0,5}$/.exec(context.req.query('page') ?? '')?.[0] ?? 1), pages)
  const first = (page - 1) * listPageLength
  const link = (to: number, text: string): Html | '' =>
    to < 1 || to > pages ? '' : textLink(path + toQueryString({ ...filter, page: String(to) }), text)
  const turns = [link(page - 1, t('Previous page')), link(page + 1, t('Next page'))]
  const links: Content = pages === 1 ? '' : actionBar(turns)
  return { first, shown: items.slice(first, first + listPageLength), turns, links }
}

type ListOptions<Summary> = {
  /** `path` is the path of the list page. */
  readonly route: {
    readonly path: string
    readonly read: Permission
    readonly write: Permission
    readonly isSensitive?: boolean
    readonly limits?: RouteOptions
  }
  /** The heading of the list, such as "Size guides". Mark it with `msg`. */
  readonly title: string
  /** What messages call one record, such as "size guide". Mark it with `msg`. */
  readonly noun: string
  /** The columns of the list, by their headings. The first links to the form. */
  readonly columns: (
    shop: AppContext,
  ) => readonly (readonly [heading: string, cell: (summary: Summary) => Html | string])[]
  /** The tabs of the list. `?filter=0` selects the first. Mark each label with `msg`. */
  readonly filters?: readonly { readonly label: string; readonly matches: (summary: Summary) => boolean }[]
  /** Returns the records to list. By default, these are all records of the kind, in their order. */
  readonly list?: (shop: AppContext) => readonly Summary[]
  /** Renders a notice above the list. */
  readonly notice?: (shop: AppContext) => Content
}

type Options<Value, Summary, Of extends Inputs> = ListOptions<Summary> & {
  /**
   * Returns the form's inputs. A field without an input keeps its stored value, or gets the default of its
   * schema.
   */
  readonly inputs: (input: InputTypes, edit: Edit<{ readonly value: Value } | null>) => Of
  /** Arranges the rendered inputs. By default they are one section. */
  readonly layout?: (fields: InputFields<Of>) => Content
  /** Converts a stored record before the form shows it. */
  readonly afterLoad?: (stored: Value) => Value
  /** Checks or converts a submitted record before it is stored. */
  readonly beforeSave?: (submitted: Value) => Value
}

/** Returns the path of the form that edits a record. */
export const toRecordHref = (listPath: string, id: string): string =>
  `${listPath}/${encodeURIComponent(id)}/edit`

/**
 * Renders the list of records. Its search finds the records that contain the text `q` in a listed field, and
 * those that name the product with the handle `q`.
 */
function listView<Summary>(
  visit: AdminVisit,
  kind: RecordKind<unknown, Summary>,
  options: ListOptions<Summary>,
): View {
  const { shop } = visit
  const {
    title,
    noun,
    filters = [],
    route: { path },
  } = options
  const getId = (record: Summary): string => (record as Record<string, string>)[kind.idField]!
  const { filter, q } = nonEmptyQuery(visit.context)
  const text = q?.trim().toLowerCase() ?? ''
  const withProduct = new Set(shop.node.records.listIdsWithProduct(kind, text))
  const found = (options.list?.(shop) ?? shop.node.records.list(kind))
    .filter(filters[Number(filter)]?.matches ?? Boolean)
    .filter(
      (one) =>
        withProduct.has(getId(one)) ||
        Object.values(one as object)
          .join('\n')
          .toLowerCase()
          .includes(text),
    )
  const { shown, links } = paginate(visit, path, found, { filter, q })
  const columns = options.columns(shop)
  const rows = shown.map((one) => {
    const [name, ...others] = columns.map(([, cell]) => cell(one))
    const id = getId(one)
    return [textLink(toRecordHref(path, id), name || id), ...others]
  })
  const tabs = filters.map(({ label }, index) => [String(index), t(label)] as const)
  const all = [undefined, t('All')] as const
  const search = searchInput(q, { placeholder: t('verb|Search'), lengthMax: queryTextLengthMax })
  const headings = columns.map(([heading]) => heading)
  return headedView(
    t(title),
    [
      doneNotice(visit, capitalize(t(noun))),
      options.notice?.(shop),
      tabs.length > 0 && filterTabs(t(title), path, { filter, q }, 'filter', [all, ...tabs]),
      searchForm(path, t(title), [hidden({ filter }), search]),
      listTable('list records', headings, rows, (filter ?? q) ? t('No results.') : t('Nothing here yet.')),
      links,
    ],
    addLink(`${path}/new`, t('Add {noun}', { noun: t(noun) })),
  )
}

/** Returns the routes `PATH`, `PATH/new`, `PATH/:id/edit` and `PATH/:id/edit/delete`. */
export function recordPages<
  Value extends object,
  Summary,
  Of extends Inputs & { readonly [Name in keyof Value]?: InputFor<Value[Name]> },
>(kind: RecordKind<Value, Summary>, options: Options<Value, Summary, Of>): Page[] {
  const { title, noun, route, layout, afterLoad, beforeSave } = options
  const { path: listPath } = route
  const readId = ({ context }: AdminVisit): string => context.req.param(kind.idField) ?? ''
  const form = editPages({
    // Name the path parameter like the id field. If somebody deletes the record during an edit, the editor
    // then prefills that field from the path.
    route: {
      limits: largeForm,
      ...route,
      path: `${listPath}/:${kind.idField}/edit`,
      addPath: `${listPath}/new`,
      listPath,
    },
    noun,
    load(visit) {
      const found = visit.shop.node.records.find(kind, readId(visit))
      return found && { ...found, value: afterLoad?.(found.value) ?? found.value }
    },
    initial: ({ shop }) => ({ value: {}, revision: shop.node.records.nextRevision() }),
    inputs: options.inputs,
    save(values, submit) {
      const { shop, stored, revision } = submit
      const put = stored ? { previousId: readId(submit), revision } : { newSince: revision }
      const value = { ...stored?.value, ...values } as Value
      return shop.node.records.write((batch) => batch.put(kind, beforeSave?.(value) ?? value, put))
    },
    remove: (visit, revision) =>
      visit.shop.node.records.write((batch) => {
        if (!batch.delete(kind, readId(visit), revision || null))
          throw notFound(t('there is no such {noun}', { noun: t(noun) }))
      }),
    layout: (fields) => ({
      listLabel: t(title),
      deleteWarning: msg('This can’t be undone.'),
      fields: layout?.(fields) ?? section(capitalize(t(noun)), Object.values(fields)),
    }),
  })
  return [adminPage(route.read).get(listPath, (visit) => listView(visit, kind, options)), ...form]
}
