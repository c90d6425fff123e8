/** The home page and the content pages, which are made of sections. */

import { html } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import { sharedPage, type SharedVisit } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { emptyState } from '#http/core/ui/admin-lists.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { escapeHtml } from '#http/core/ui/format.ts'
import { fullImageUrl } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { productsQuery } from '#http/shop/catalog/schemas.ts'
import { browse } from '#http/shop/catalog/storefront/pages.ts'
import { toShopData } from '#http/shop/catalog/storefront/structured-data.ts'
import { contentPageHref } from '#http/shop/content/storefront.ts'
import { type Hero, isHero, type Section } from '#node/shop/theme/schema/sections.ts'
import { defaultTheme, type Theme } from '#node/shop/theme/schema/theme.ts'
import { requireFound } from '#util/errors.ts'
import { heroSection, isList, renderSections } from './sections.ts'

/**
 * If a request for `/` has any of these query parameters, it gets the product list instead of the home page.
 */
const listParameters = [...Object.keys(productsQuery.shape), 'from', 'to']

/** Returns the sections of the content page `name`, or of the home page for null. */
export function getSections({ home, pages }: Theme, name: string | null): Section[] {
  return name === null ? home : (pages.find((page) => page.name === name)?.sections ?? [])
}

function splitHero(sections: readonly Section[]): [hero: Hero | null, rest: Section[]] {
  const [first, ...rest] = sections
  return isHero(first) ? [first, rest] : [null, [...sections]]
}

const toImage = (hero: Hero | null) => (hero?.image ? { image: fullImageUrl(hero.image.src) } : {})

/**
 * Renders the home page's sections. If all of its product and collection sections are empty, it shows the
 * newest products instead.
 */
function homeSections(shop: SharedContext, sections: readonly Section[]): Html[] {
  const shown = renderSections(shop, sections)
  if (!sections.some(isList) || shown.keys().some(isList)) return [...shown.values()]
  const [newest = emptyState(shop.i18n.t('catalog.empty'))] = renderSections(
    shop,
    defaultTheme.home.filter(isList),
  ).values()
  return [...shown.values(), newest]
}

function homePage(visit: SharedVisit): View {
  const { shop, query } = visit
  if (listParameters.some((name) => name in query)) return browse(visit)
  const { name, description = '' } = shop.branding.brand
  const [hero, rest] = splitHero(shop.branding.theme.home)
  const welcome = hero && {
    ...hero,
    heading: hero.heading || name,
    text: hero.text || escapeHtml(description),
    button: hero.button ?? { label: shop.i18n.t('catalog.shopAll'), href: '/products' },
  }
  const top = welcome ? heroSection(shop, welcome, true) : html`<h1 class="visually-hidden">${name}</h1>`
  return {
    title: name,
    body: html`${top}${homeSections(shop, rest)}`,
    canonical: '/',
    description: description || plainText(hero?.text ?? ''),
    ...toImage(hero),
    structuredData: toShopData(shop),
  }
}

function contentPage({ shop, params, isPreview }: SharedVisit): View {
  const { content } = shop.node
  const found = isPreview ? content.findPageOrDraft(params['name']) : content.findPage(params['name'])
  const page = requireFound(found, 'there is no such page')
  const { name } = page
  const title = shop.i18n.translate(page.title, 'page')
  const text = shop.i18n.translate(page.text, 'page')
  const sections = getSections(shop.branding.theme, name)
  const [hero, rest] = splitHero(sections)
  const own = html`<section class="content-page">
    ${hero === null && html`<h1>${title}</h1>`} ${safeDescription(text)}
  </section>`
  const top = hero && heroSection(shop, { ...hero, heading: hero.heading || title }, true)
  const path = contentPageHref(page)
  return {
    title,
    body: html`${top}${(hero === null || text !== '') && own}${[...renderSections(shop, rest).values()]}`,
    canonical: path,
    menuPath: path,
    description: plainText(text || (hero?.text ?? '')),
    ...toImage(hero),
  }
}

/**
 * Waits until the search index can list products, but only if the page has a product or collection section.
 * Other pages, such as legal texts, can then be served immediately after a node starts.
 */
function prepareLists({ shop, params: { name = '' } }: SharedVisit): Promise<void> | null {
  return getSections(shop.branding.theme, name).some(isList) ? shop.node.search.preparingLists('') : null
}

/** The routes of the home page and the content pages. */
export const storefrontPages = [
  sharedPage('/', { cost: costs.search, search: 'nearest' }, homePage),
  sharedPage('/pages/:name', { cost: costs.local, prepare: prepareLists }, contentPage),
]
