import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { collectionPath } from '#http/core/paths.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { readForm } from '#http/core/routes/page.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import { pageHead, addLink, listTable, moveButtons } from '#http/core/ui/admin-lists.ts'
import { badge, introText, postForm, smallText } from '#http/core/ui/components.ts'
import { doneNotice, settingsView } from '#http/core/ui/forms/form-page.ts'
import { formatMoney, readTypedPosition } from '#http/core/ui/forms/numbers.ts'
import { paginate, listPageLength } from '#http/core/ui/forms/record-pages.ts'
import { runAction } from '#http/core/ui/forms/submission.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import { rowThumbnail } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { collectionsMax, type Collection, requireFound } from '#node/shop/collections/collection.ts'
import { listSectionCollections } from '#node/shop/theme/schema/sections.ts'
import { invalidField } from '#util/field-errors.ts'
import { addPath, editHref, listPath } from './components.ts'

function listAlternatives(values: readonly string[]): string {
  return values.map((value) => t('“{value}”', { value })).join(` ${t('or')} `)
}

/**
 * Describes a collection's products in words, such as "3 chosen products" or "Category is “Lamps” · up to
 * $50".
 */
export function describeMembers(shop: AppContext, { filter, products }: Collection): string {
  if (filter === null)
    return t('{count, plural, one {# chosen product} other {# chosen products}}', { count: products.length })
  const { categories, tags, vendors, minPrice, maxPrice } = filter
  const parts = [
    categories.length > 0 && t('category is {values}', { values: listAlternatives(categories) }),
    tags.length > 0 && t('tag is {values}', { values: listAlternatives(tags) }),
    vendors.length > 0 && t('vendor is {values}', { values: listAlternatives(vendors) }),
    minPrice !== null && t('from {price}', { price: formatMoney(shop, minPrice) }),
    maxPrice !== null && t('up to {price}', { price: formatMoney(shop, maxPrice) }),
  ]
  return capitalize(parts.filter(Boolean).join(' · ')) || t('All products')
}

/** Returns whether the header's menu links to a collection once that is published. */
export function isInHeaderMenu(
  { branding }: AppContext,
  collection: Pick<Collection, 'handle' | 'inMenu'>,
): boolean {
  const links = branding.theme.menu?.flatMap((item) => [item, ...item.links])
  return links?.some(({ href }) => href === collectionPath(collection)) ?? collection.inMenu
}

function row(shop: AppContext, collection: Collection, index: number): (Html | string)[] {
  const { handle, title, image, published } = collection
  const { all } = shop.node.collections
  const { home } = shop.branding.theme
  const isOnHome = home.flatMap(listSectionCollections).includes(handle)
  const places = [isInHeaderMenu(shop, collection) && t('Menu'), isOnHome && t('Home page')].filter(
    (place) => place !== false,
  )
  return [
    rowThumbnail(image?.src),
    html`<a id="collection-${index + 1}" href="${editHref(collection)}">${title}</a
      >${smallText(describeMembers(shop, collection))}`,
    published ? places.join(', ') : badge(t('Unpublished'), 'draft'),
    postForm(
      `${editHref(collection)}/move`,
      moveButtons(title, index + 1, all.length, 'secondary outline'),
      'order',
    ),
  ]
}

function listView(visit: AdminVisit, message: Html | ''): View {
  const { collections } = visit.shop.node
  const { first, shown, links } = paginate(visit, listPath, collections.all)
  const rows = shown.map(({ handle }, index) => row(visit.shop, collections.require(handle), first + index))
  const intro = tLink(
    'A collection groups products on a page of its own. The shop’s header lists collections in this order, and you can feature them on the <a>home page</a>.',
    '/admin/home',
  )
  const body = html`${pageHead(t('Collections'), addLink(addPath, t('Add collection')))} ${message}
  ${introText(intro)}
  ${listTable('list members', ['', t('Collection'), t('Shown in'), ''], rows, t('No collections yet.'))}
  ${links}`
  return settingsView(t('Collections'), body)
}

async function moveCollection(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const position = readTypedPosition((await readForm(context))['position'], collectionsMax)
  const move = async (): Promise<string> => {
    if (position === null) throw invalidField('position', t('not a position in the list'))
    await shop.node.collections.put(pathParameter(context, 'handle'), requireFound, position)
    const page = position > listPageLength ? `?page=${Math.ceil(position / listPageLength)}` : ''
    return `${listPath}${page}#collection-${position}`
  }
  return await runAction(visit, move, listView)
}

/** The admin pages that list and reorder the collections. */
export const collectionListPages = [
  adminPage('catalog:read').get(listPath, (visit) => listView(visit, doneNotice(visit, msg('Collection')))),
  adminPage('catalog:write').post(`${listPath}/:handle/move`, moveCollection),
]
