/** Follows a changed handle in the log entry that changes it: the old URL gets a redirect, and settings get the new handle. */

import type { Command, Observer } from '../../core/log/commands.ts'
import type { LogIndex } from '../../util/ids.ts'
import { tryParseJson } from '../../util/json.ts'
import type { CatalogChangeResult } from '../catalog/product.ts'
import { largeSettingSizeBytesMax, type Rename } from '../settings/setting.ts'
import { toCanonicalPath } from './redirect.ts'
import type { RedirectRows } from './redirects-table.ts'

/**
 * By the first segment of their URLs: the settings that name handles, and the fields in which they do, at any depth. A field
 * `href` has a URL. Voters must agree on this, so a change needs a feature level. One log entry changes at most four settings.
 */
const references = {
  products: { settings: ['collections', 'theme', 'theme-draft'], fields: ['product', 'products'] },
  collections: { settings: ['theme', 'theme-draft'], fields: ['collection', 'collections'] },
  pages: { settings: ['legal', 'theme', 'theme-draft'], fields: ['page', 'pages'] },
}
type Kind = keyof typeof references
type Renamed = ReadonlyMap<unknown, string>

function isObject(value: unknown): value is { readonly [key: string]: unknown } {
  return typeof value === 'object' && value !== null
}

/** Replaces a handle, the handles among an object's values, or those of a list, whose items may have theirs in `name`. */
function replaceHandles(value: unknown, renamed: Renamed): unknown {
  if (!isObject(value)) return renamed.get(value) ?? value
  if (!Array.isArray(value))
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, renamed.get(item) ?? item]))
  const readHandle = (item: unknown): unknown => (isObject(item) ? item['name'] : item)
  const taken = new Set<unknown>(value.flatMap((item) => renamed.get(readHandle(item)) ?? []))
  const items = value.flatMap((item: unknown) => {
    const name = renamed.get(readHandle(item))
    if (name !== undefined) return [isObject(item) ? { ...item, name } : name]
    // A list may still have the new handle, from something that was deleted.
    return taken.has(readHandle(item)) ? [] : [item]
  })
  return [...new Set(items)]
}

function follow(
  { redirects, settings }: RedirectRows,
  kind: Kind,
  renames: readonly Rename[],
  index: LogIndex,
) {
  if (renames.length === 0) return
  const toPath = (handle: string): string => `/${kind}/${encodeURIComponent(handle.toWellFormed())}`
  for (const { from, to } of renames) {
    // A handle that is changed back would otherwise close a loop.
    redirects.set(toCanonicalPath(toPath(to)), null, index)
    redirects.set(toCanonicalPath(toPath(from)), toPath(to), index)
  }
  // One command may change a handle several times, as when two products swap theirs.
  const findLast = (handle: string): string =>
    renames.reduce((current, { from, to }) => (current === from ? to : current), handle)
  const handles: Renamed = new Map(renames.map(({ from }) => [from, findLast(from)]))
  const paths: Renamed = new Map(renames.map(({ from }) => [toPath(from), toPath(findLast(from))]))
  const replace = (field: string, value: unknown): unknown => {
    if (field === 'href') return paths.get(value) ?? value
    return references[kind].fields.includes(field) ? replaceHandles(value, handles) : value
  }
  for (const name of references[kind].settings) {
    const before = settings.get(name)?.json
    const value = tryParseJson(before ?? '')
    if (!isObject(value)) continue
    const json = JSON.stringify(value, replace)
    // Non-voters could never pull a larger setting.
    if (json !== before && json.length <= largeSettingSizeBytesMax)
      settings.put({ name, revision: index, json })
  }
}

/** Observes the commands that can change a handle. */
export function observeRenames(rows: RedirectRows, { body }: Command): ReturnType<Observer<RedirectRows>> {
  if (body.kind === 'catalog.write' || body.kind === 'stock.import')
    return (result, index) => {
      const renames = (result as CatalogChangeResult).outcomes.flatMap(({ previousHandle, handle }) =>
        previousHandle === undefined ? [] : [{ from: previousHandle, to: handle }],
      )
      follow(rows, 'products', renames, index)
    }
  if (body.kind !== 'setting.set') return null
  const { name, renames = [] } = body as typeof body & { name: string; renames?: Rename[] }
  if (name !== 'collections' && name !== 'pages') return null
  return (_result, index) => follow(rows, name, renames, index)
}
