/**
 * The admin page for a collection's products. Staff add, move and remove the products of a manual collection
 * here. For a saved filter, the page only lists the matching products.
 */

import { setImmediate } from 'node:timers/promises'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax, largeForm } from '#http/core/limits.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery, pathParameter } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import {
  rowCheckbox,
  searchInput,
  selectedIds,
  emptyState,
  listTable,
  searchForm,
} from '#http/core/ui/admin-lists.ts'
import {
  actionBar,
  badge,
  hidden,
  nextPageLink,
  smallText,
  submitButton,
  table,
  textLink,
  postForm,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { inputTag, type FormValues, section } from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { doneNotice, settingsView } from '#http/core/ui/forms/form-page.ts'
import { readTypedPosition } from '#http/core/ui/forms/numbers.ts'
import { listPageLength, paginate } from '#http/core/ui/forms/record-pages.ts'
import { attempt, assignErrors } from '#http/core/ui/forms/submission.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { rowThumbnail } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { toProductQuery, parseProducts, toScopedQuery } from '#http/shop/catalog/actions.ts'
import { formatProductStatus } from '#http/shop/catalog/admin/status.ts'
import { productLink } from '#http/shop/catalog/paths.ts'
import { productsQuery } from '#http/shop/catalog/schemas.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { chosenProductsMax, type Collection, requireFound } from '#node/shop/collections/collection.ts'
import { ascending } from '#util/comparators.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { Handle } from '#util/ids.ts'
import { collectionHead, editHref, listPath } from './components.ts'
import { describeMembers } from './list.ts'

const path = `${listPath}/:handle/products`
/** How many results the "Add products" search shows per page. */
const foundPageLength = 20

/**
 * The page's state in the URL: the search text, the cursor of the search results, and the page number (from
 * 1) of the products already in the collection.
 */
type Place = ReturnType<typeof readPlace>

function readPlace({ context }: AdminVisit) {
  const { q, cursor } = checkQuery(getQueryValues(context), productsQuery)
  return { q, cursor, page: /^[1-9]\d{0,2}$/.exec(context.req.query('page') ?? '')?.[0] }
}

function pageHref(collection: Collection, query: Partial<Place> & { done?: string } = {}): string {
  return `${editHref(collection)}/products${toQueryString(query)}`
}

function productCells(product: Product | null, handle: string): Html[] {
  const thumb = rowThumbnail(product?.images[0]?.src)
  if (product === null) return [thumb, html`${handle} ${badge(t('product|deleted'))}`]
  const { title, status, category } = product
  const statusBadge = status !== 'active' && badge(formatProductStatus(status), status)
  return [thumb, html`${productLink(handle, title)} ${statusBadge}${smallText(category)}`]
}

function matchingProducts(shop: AppContext, collection: Collection, { cursor }: Place): Html {
  const found = shop.node.search.products(toScopedQuery(collection, { cursor, limit: listPageLength }))
  const { total, next } = found
  const rows = parseProducts(found).map((one) => productCells(one, one.handle))
  const matches = listTable(
    'list members',
    ['', t('Product')],
    rows,
    t('No active product matches this filter.'),
  )
  const list = [matches, nextPageLink(pageHref(collection), {}, next)]
  return section(
    t('{count, plural, one {# product} other {# products}}', { count: total }),
    list,
    describeMembers(shop, collection),
  )
}

async function chosenProducts(visit: AdminVisit, collection: Collection, place: Place, typed: FormValues) {
  const { products, sort } = collection
  if (products.length === 0) return emptyState(t('No products yet. Select some below.'))
  const { first, shown, turns } = paginate(visit, pageHref(collection), products, place)
  const rows = await Array.fromAsync(shown, async (handle, index) => {
    // Yield to the event loop for each row, because it reads a product of up to 2 MB.
    await setImmediate()
    const product = visit.shop.node.catalog.product(handle as Handle)
    const title = product?.title ?? handle
    const position = String(first + index + 1)
    const name = `position.${handle}`
    const input = inputTag({
      type: 'number',
      name,
      value: typed[name] ?? position,
      min: 1,
      max: chosenProductsMax,
      'aria-label': t('Position of {title}', { title }),
    })
    return [
      html`${hidden({ [`was.${handle}`]: position })}${input}`,
      ...productCells(product, handle),
      inputTag({
        type: 'checkbox',
        name: `remove.${handle}`,
        value: 'on',
        'aria-label': t('Remove {title}', { title }),
        checked: `remove.${handle}` in typed,
      }),
    ]
  })
  const form = postForm(
    pageHref(collection, place),
    [
      table('list members', [t('Position'), '', t('Product'), t('Remove')], rows),
      actionBar(submitButton(t('Save changes')), turns),
    ],
    'chosen',
  )
  const intro =
    sort === 'manual'
      ? t('Change a number to move a product.')
      : t('Positions apply only if the sort order is Manual.')
  const heading = t('{count, plural, one {# product} other {# products}}', { count: products.length })
  return section(heading, form, `${intro} ${t('Shoppers see only active products.')}`)
}

function productPicker(shop: AppContext, collection: Collection, place: Place, typed: FormValues): Html {
  const { q, cursor, page } = place
  const found = shop.node.search.products(toProductQuery({ q, cursor, limit: foundPageLength }))
  const chosen = new Set(collection.products)
  const rows = parseProducts(found).map((product) => {
    const { handle, title } = product
    const box = chosen.has(handle)
      ? inputTag({
          type: 'checkbox',
          checked: true,
          disabled: true,
          'aria-label': t('{title} is in the collection', { title }),
        })
      : rowCheckbox(handle, title, `pick.${handle}` in typed)
    return [box, ...productCells(product, handle)]
  })
  const more =
    found.next && textLink(`${pageHref(collection, { ...place, cursor: found.next })}#add`, t('More results'))
  const results = postForm(
    pageHref(collection, place),
    html`${table('list members', [], rows)} ${actionBar(submitButton(t('Add selected')), more)}`,
  )
  const input = searchInput(q, { placeholder: t('Search products'), lengthMax: queryTextLengthMax })
  const search = searchForm(`${pageHref(collection)}#add`, t('Find products'), [hidden({ page }), input])
  const content = [search, rows.length === 0 ? emptyState(t('No products found.')) : results]
  return html`<div id="add" class="needs-write">${section(t('Add products'), content)}</div>`
}

async function productsView(visit: AdminVisit, message: Html | '', typed: FormValues = {}): Promise<View> {
  const { shop, context } = visit
  const collection = shop.node.collections.require(context.req.param('handle'))
  const place = readPlace(visit)
  const products =
    collection.filter === null
      ? [await chosenProducts(visit, collection, place, typed), productPicker(shop, collection, place, typed)]
      : matchingProducts(shop, collection, place)
  return settingsView(
    collection.title,
    html`${await collectionHead(shop, collection, 'Products')} ${message} ${products}`,
  )
}

/**
 * Applies the form's additions, removals and moves to the current list of chosen products. The form
 * identifies each change by product handle, so other people's concurrent changes are preserved.
 */
function applyForm(products: readonly string[], typed: FormValues): string[] {
  const kept = [...new Set([...products, ...selectedIds(typed)])].filter(
    (handle) => !(`remove.${handle}` in typed),
  )
  const moves = new Map<string, number>()
  for (const handle of kept) {
    const position = readTrimmed(typed, `position.${handle}`)
    if (position === '' || position === typed[`was.${handle}`]) continue
    const to = readTypedPosition(position)
    if (to === null) throw invalidRequest(t('not saved, because a position must be a whole number from 1'))
    moves.set(handle, to)
  }
  const ordered = kept.filter((handle) => !moves.has(handle))
  for (const [handle, position] of [...moves].sort(ascending(([, to]) => to)))
    ordered.splice(position - 1, 0, handle)
  return ordered
}

async function save(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const typed = await readForm(context)
  const place = readPlace(visit)
  const apply = async (): Promise<Response> => {
    const saved = await shop.node.collections.put(pathParameter(context, 'handle'), (current) => {
      const collection = requireFound(current)
      return { ...collection, products: applyForm(collection.products, typed) }
    })
    return seeOther(shop, pageHref(saved, { ...place, done: 'saved' }))
  }
  return await attempt(apply, (_, error) => productsView(visit, assignErrors({}, error).message, typed))
}

/** The admin pages for the products of a collection. */
export const collectionProductPages = [
  adminPage('catalog:read').get(path, { search: 'exact' }, (visit) =>
    productsView(visit, doneNotice(visit, msg('Collection'))),
  ),
  adminPage('catalog:write').post(path, largeForm, save),
]
