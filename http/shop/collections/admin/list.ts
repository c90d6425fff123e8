import { html, raw } from 'hono/html'
import {
  collectionsMax,
  type Collection,
  requireFound,
} from '../../../../node/shop/collections/collection.ts'
import { invalidField } from '../../../../node/util/field-errors.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { capitalize } from '../../../core/ui/admin-components.ts'
import { pageHead, addLink, listTable } from '../../../core/ui/admin-lists.ts'
import { doneNotice } from '../../../core/ui/forms/form-page.ts'
import { formatMoney } from '../../../core/ui/forms/numbers.ts'
import { attempt } from '../../../core/ui/forms/submission.ts'
import { productImage } from '../../../core/ui/image.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { addPath, editHref, listPath, toView } from './components.ts'

/** Says which products a collection has. */
export function describeMembers(shop: AppContext, { filter, products }: Collection): string {
  if (filter === null) return formatCount(products.length, 'chosen product')
  const { categories, tags, vendors, minPrice, maxPrice } = filter
  const parts = [
    ...Object.entries({ category: categories, tag: tags, vendor: vendors }).map(([name, values]) =>
      values.length === 0 ? [] : `${name} is ${values.map((value) => `“${value}”`).join(' or ')}`,
    ),
    minPrice === null ? [] : `from ${formatMoney(shop, minPrice)}`,
    maxPrice === null ? [] : `up to ${formatMoney(shop, maxPrice)}`,
  ]
  return capitalize(parts.flat().join(' · ')) || 'All products'
}

function row(shop: AppContext, collection: Collection, index: number): (Html | string)[] {
  const { handle, title, image, published, inMenu } = collection
  const { all, home } = shop.node.collections
  const places = [inMenu ? 'Menu' : [], home.collections.includes(handle) ? 'Home page' : []].flat()
  // A button names the new position, not a step, so that a resubmission changes nothing.
  const move = (position: number, arrow: string, direction: string): Html =>
    html`<button
      class="secondary outline"
      name="position"
      value="${position}"
      aria-label="Move ${title} ${direction}"
      ${raw(position < 1 || position > all.length ? 'disabled' : '')}
    >
      ${arrow}
    </button>`
  return [
    html`<span class="thumb">${productImage(image?.src, '', 'thumbnail')}</span>`,
    html`<a id="collection-${index + 1}" href="${editHref(collection)}">${title}</a
      ><small>${describeMembers(shop, collection)}</small>`,
    published ? places.join(', ') : html`<span class="badge draft">Unpublished</span>`,
    html`<form class="order" method="post" action="${editHref(collection)}/move">
      ${move(index, '↑', 'up')} ${move(index + 2, '↓', 'down')}
    </form>`,
  ]
}

function listView(shop: AppContext, message: Html | ''): View {
  const rows = shop.node.collections.all.map((collection, index) => row(shop, collection, index))
  const body = html`${pageHead('Collections', addLink(addPath, 'Add collection'))} ${message}
    <p class="intro">
      A collection groups products on a page of its own. The shop’s header lists collections in this order,
      and you can feature them on the <a href="/admin/home">home page</a>.
    </p>
    ${listTable('list members', ['', 'Collection', 'Shown in', ''], rows, 'No collections yet.')}`
  return toView('Collections', body)
}

async function moveCollection({ shop, context }: AdminVisit): Promise<View | Response> {
  const position = Number((await readForm(context))['position'])
  const move = async (): Promise<Response> => {
    if (!Number.isInteger(position) || position < 1 || position > collectionsMax)
      throw invalidField('position', 'not a position in the list')
    await shop.node.collections.put(context.req.param('handle') ?? '', requireFound, position)
    return seeOther(shop, `${listPath}#collection-${position}`)
  }
  return await attempt(move, (message) => listView(shop, message))
}

/** The admin pages that list and reorder the collections. */
export const collectionListPages = [
  adminPage('catalog:read').get(listPath, (visit) => listView(visit.shop, doneNotice(visit, 'Collection'))),
  adminPage('catalog:write').post(`${listPath}/:handle/move`, moveCollection),
]
