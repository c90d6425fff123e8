/** Finds and updates the handles by which a theme refers to products, collections and pages. */

import { omitUndefined } from '#util/id-schemas.ts'
import { lengthsMax } from './schema/content-fields.ts'
import { listSectionCollections, type Section } from './schema/sections.ts'
import type { ThemeFields } from './schema/theme.ts'

/** The kinds of things that a theme can refer to, named by the first segment of their URLs. */
type Kind = 'products' | 'collections' | 'pages'
type MapHandle = (handle: string) => string

/**
 * Returns the handle in a URL that starts with `/KIND/HANDLE`, such as `/collections/sale?sort=price`, or
 * null.
 */
function parseHandle(href: string, kind: Kind): string | null {
  const [, first, segment = ''] = /^\/(\w+)\/([^/?#]+)/.exec(href) ?? []
  if (first !== kind) return null
  const handle = segment.replace(/(?:%[\dA-F]{2})+/g, (run) =>
    Buffer.from(run.replaceAll('%', ''), 'hex').toString(),
  )
  return encodeURIComponent(handle.toWellFormed()) === segment ? handle : null
}

function mapLink<Link extends { href: string | null }>(link: Link, kind: Kind, map: MapHandle): Link {
  const handle = parseHandle(link.href ?? '', kind)
  if (handle === null) return link
  const href = link.href!.replace(/^\/\w+\/[^/?#]+/, () => `/${kind}/${encodeURIComponent(map(handle))}`)
  // Keep the old URL if the new one would exceed the length limit. The old URL still works, because it
  // redirects to the new one.
  return href.length > lengthsMax.href ? link : { ...link, href }
}

function mapSection(section: Section, kind: Kind, map: MapHandle): Section {
  if ('button' in section) return { ...section, button: section.button && mapLink(section.button, kind, map) }
  if (section.type === 'products')
    return kind === 'products' ? { ...section, products: section.products.map((one) => map(one)) } : section
  if (kind !== 'collections') return section
  if (section.type === 'collection')
    return { ...section, collection: section.collection && map(section.collection) }
  return { ...section, collections: [...new Set(section.collections.map((one) => map(one)))] }
}

function editSections(fields: ThemeFields, edit: (section: Section) => Section | []): ThemeFields {
  return omitUndefined({
    ...fields,
    home: fields.home?.flatMap(edit),
    pages: fields.pages?.map(({ name, sections }) => ({ name, sections: sections.flatMap(edit) })),
  })
}

/** Applies `map` to the handles of one kind in the sections and links of a theme. */
export function mapHandles(fields: ThemeFields, kind: Kind, map: MapHandle): ThemeFields {
  const { announcement, menu, footerColumns } = fields
  const mapLinks = <Item extends { links: { href: string }[] }>(item: Item): Item => ({
    ...item,
    links: item.links.map((link) => mapLink(link, kind, map)),
  })
  return omitUndefined({
    ...editSections(fields, (section) => mapSection(section, kind, map)),
    announcement: announcement && mapLink(announcement, kind, map),
    menu: menu && menu.map((item) => mapLinks(mapLink(item, kind, map))),
    footerColumns: footerColumns && footerColumns.map(mapLinks),
  })
}

/** Returns whether the sections, links or folding rows of a theme refer to a handle. */
export function refersTo(fields: ThemeFields, kind: Kind, handle: string): boolean {
  const found = new Set(kind === 'pages' ? fields.productRows?.map(({ page }) => page) : [])
  mapHandles(fields, kind, (one) => {
    found.add(one)
    return one
  })
  return found.has(handle)
}

/** Removes the links to a deleted collection or page. A menu item or column with no link left goes too. */
function removeLinks(fields: ThemeFields, kind: Kind, handle: string): ThemeFields {
  const { announcement, menu, footerColumns } = fields
  const isDead = ({ href }: { href?: string | null }): boolean => parseHandle(href ?? '', kind) === handle
  const prune = <Item extends { href?: string | null; links: { href: string }[] }>(item: Item): Item[] => {
    if (![item, ...item.links].some(isDead)) return [item]
    const kept = {
      ...item,
      ...(isDead(item) && { href: null }),
      links: item.links.filter((one) => !isDead(one)),
    }
    return kept.href || kept.links.length > 0 ? [kept] : []
  }
  return omitUndefined({
    ...editSections(fields, (section) =>
      'button' in section && section.button && isDead(section.button)
        ? { ...section, button: null }
        : section,
    ),
    announcement: announcement && isDead(announcement) ? { ...announcement, href: null } : announcement,
    menu: menu && menu.flatMap(prune),
    footerColumns: footerColumns && footerColumns.flatMap(prune),
  })
}

/**
 * Updates a theme after a collection's handle has changed. If the collection was deleted (`to` is null), it
 * is removed from the theme's sections and links, so that a later collection with the same handle does not
 * appear there.
 */
export function followCollection(fields: ThemeFields, from: string, to: string | null): ThemeFields {
  if (to !== null) return mapHandles(fields, 'collections', (handle) => (handle === from ? to : handle))
  return editSections(removeLinks(fields, 'collections', from), (section) => {
    if (!listSectionCollections(section).includes(from)) return section
    if (section.type !== 'collection-list') return []
    return { ...section, collections: section.collections.filter((one) => one !== from) }
  })
}

/**
 * Updates a theme after a content page was renamed, or deleted (`to` is null). If the theme already has
 * sections for the new name, the renamed page's sections replace them.
 */
export function followPage(fields: ThemeFields, from: string, to: string | null): ThemeFields {
  const own = (fields.pages ?? []).find((page) => page.name === from)
  const pages = fields.pages?.flatMap((page) => {
    if (page === own) return to === null ? [] : { ...page, name: to }
    return own !== undefined && page.name === to ? [] : page
  })
  const productRows = fields.productRows?.flatMap((row) => {
    if (row.page !== from) return row
    return to === null ? [] : { ...row, page: to }
  })
  const moved = omitUndefined({ ...fields, pages, productRows })
  return to === null
    ? removeLinks(moved, 'pages', from)
    : mapHandles(moved, 'pages', (name) => (name === from ? to : name))
}
