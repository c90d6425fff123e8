/** Follows a changed handle in the log entry that changes it: the old URL gets a redirect, and settings get the new handle. */

import type { Command, Observer } from '../../core/log/commands.ts'
import type { LogIndex } from '../../util/ids.ts'
import { tryParseJson } from '../../util/json.ts'
import type { CatalogChangeResult } from '../catalog/product.ts'
import { redirectsPerCommandMax, toCanonicalPath } from './redirect.ts'
import type { RedirectRows } from './redirects-table.ts'

/** The first segment of the URL of something with a handle. */
type Kind = 'products' | 'collections' | 'pages'
type Rename = readonly [from: string, to: string]
type Entry = { readonly handle: string; readonly title: unknown }
type JsonObject = { readonly [key: string]: unknown }

/** The settings that hold collections and pages, with the field that has each one's handle. */
const lists = new Map<string, { kind: Kind; key: string }>([
  ['collections', { kind: 'collections', key: 'handle' }],
  ['pages', { kind: 'pages', key: 'name' }],
])

const inSections = (path: string): string[] => [`home.*.${path}`, `pages.*.sections.*.${path}`]
const themeLinks = [
  'announcement.href',
  'menu.*.href',
  'menu.*.links.*.href',
  'footerColumns.*.links.*.href',
  ...inSections('button.href'),
]
function inTheme(...paths: string[]): { [setting: string]: string[] } {
  return { theme: [...paths, ...themeLinks], 'theme-draft': [...paths, ...themeLinks] }
}

/** Where settings name handles or their URLs. `*` is every item or field. A change stream's page limits each kind to three settings. */
const references: { readonly [kind in Kind]: { readonly [setting: string]: readonly string[] } } = {
  products: { collections: ['*.products.*'], ...inTheme(...inSections('products.*')) },
  collections: inTheme(...inSections('collection'), ...inSections('collections.*')),
  pages: { legal: ['pages.*'], ...inTheme('pages.*.name') },
}

function replaceHandles(
  value: unknown,
  path: readonly string[],
  renamed: ReadonlyMap<unknown, string>,
): unknown {
  const [step, ...rest] = path
  if (step === undefined) return renamed.get(value) ?? value
  if (typeof value !== 'object' || value === null) return value
  const replace = (item: unknown): unknown => replaceHandles(item, rest, renamed)
  if (!Array.isArray(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, step === '*' || step === key ? replace(item) : item]),
    )
  // A list may still have the new handle, from a product that was deleted.
  return rest.length === 0 ? [...new Set(value.map(replace))] : value.map(replace)
}

function follow(
  { redirects, settings }: RedirectRows,
  kind: Kind,
  renames: readonly Rename[],
  index: LogIndex,
) {
  if (renames.length === 0) return
  const toPath = (handle: string): string => `/${kind}/${encodeURIComponent(handle.toWellFormed())}`
  for (const [from, to] of renames) {
    // A handle that is changed back would otherwise close a loop.
    redirects.set(toCanonicalPath(toPath(to)), null, index)
    redirects.set(toCanonicalPath(toPath(from)), toPath(to), index)
  }
  const renamed = new Map([...renames, ...renames.map(([from, to]): Rename => [toPath(from), toPath(to)])])
  for (const [name, paths] of Object.entries(references[kind])) {
    const before = settings.get(name)?.json
    const value = tryParseJson(before ?? '')
    if (typeof value !== 'object') continue
    const json = JSON.stringify(
      paths.reduce<unknown>((next, path) => replaceHandles(next, path.split('.'), renamed), value),
    )
    if (json !== before) settings.put({ name, revision: index, json })
  }
}

/** Settings are stored unchecked, so this accepts any JSON. */
function listEntries(json = '', key: string): Entry[] {
  const items = tryParseJson(json)
  return (Array.isArray(items) ? (items as (JsonObject | null)[]) : []).flatMap((item) => {
    const handle = item?.[key]
    return typeof handle === 'string' ? [{ handle: handle.slice(0, 255), title: item?.['title'] }] : []
  })
}

/** A list is stored whole. A new entry succeeds one that is gone if it has its title, or if it alone takes its place. */
function findRenames(before: readonly Entry[], after: readonly Entry[]): Rename[] {
  const subtract = (all: readonly Entry[], others: readonly Entry[]): Entry[] => {
    const handles = new Set(others.map(({ handle }) => handle))
    return all.filter(({ handle }) => !handles.has(handle)).slice(0, redirectsPerCommandMax)
  }
  const [gone, added] = [subtract(before, after), subtract(after, before)]
  return gone.flatMap((old) => {
    const isReplaced = gone.length === 1 && added.length === 1 && after[before.indexOf(old)] === added[0]
    const next = isReplaced ? added[0] : added.find(({ title }) => title === old.title)
    return next === undefined ? [] : [[old.handle, next.handle] as const]
  })
}

/** Observes the commands that can change a handle. */
export function observeRenames(rows: RedirectRows, { body }: Command): ReturnType<Observer<RedirectRows>> {
  if (body.kind === 'catalog.write' || body.kind === 'stock.import')
    return (result, index) => {
      const renames = (result as CatalogChangeResult).outcomes.flatMap(({ previousHandle, handle }) =>
        previousHandle === undefined ? [] : [[previousHandle, handle] as const],
      )
      follow(rows, 'products', renames, index)
    }
  if (body.kind !== 'setting.set') return null
  const { name } = body as typeof body & { name: string }
  const list = lists.get(name)
  if (list === undefined) return null
  const read = (): Entry[] => listEntries(rows.settings.get(name)?.json, list.key)
  const before = read()
  return (_result, index) => follow(rows, list.kind, findRenames(before, read()), index)
}
