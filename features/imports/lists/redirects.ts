/**
 * Reads redirect exports of Shopify and of WordPress plugins. The formats differ mostly in their column
 * titles.
 */

import { setImmediate } from 'node:timers/promises'
import type { Run } from '#features/imports/run.ts'
import { isShadowed } from '#features/redirects/actions.ts'
import { addFirstSlash, parseRedirect } from '#features/redirects/input.ts'
import {
  planImport,
  redirectsPerCommandMax,
  toCanonicalPath,
  type RedirectFields,
} from '#features/redirects/node/redirect.ts'
import { leadsToPage } from '#features/redirects/resolve.ts'
import { redirectsOf } from '#features/redirects/service.ts'
import { parseBoolean } from '#http/core/csv/cells.ts'
import { type ColumnFields, labelFields } from '#http/core/csv/columns.ts'
import { Header, unreadable, type Row } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { dropZeroDecimals } from '#http/core/values/codes.ts'
import { isSoukError } from '#util/errors.ts'
import type { ListReader, ListWriter, RowNotes } from './list.ts'

const titles = {
  from: (
    'Redirect from|source|source URL|origin|old URL|old path|from|from URL|request|request URL|' +
    'request path|original URL|URL to match|URL from|path old|source path|path'
  ).split('|'),
  to: (
    'Redirect to|target|target URL|target path|destination|destination URL|new URL|new path|to|to URL|' +
    'URL to redirect|redirect URL|URL to|path new|destination path|redirect'
  ).split('|'),
  code: ['code', 'http code', 'status code', 'redirect type', 'type'],
  matching: ['regex', 'enable regex', 'is regex', 'format', 'matching', 'condition', 'match type'],
  status: ['status', 'enabled', 'enable', 'active'],
}

/** The fields for which staff can choose a column. */
export const redirectFields: ColumnFields = labelFields(titles, {
  from: msg('Redirect from'),
  to: msg('Redirect to'),
  code: msg('HTTP status'),
  matching: msg('Regular expression'),
  status: msg('Active'),
})

/** The longest chain of redirects within the file that is followed to check whether a target exists. */
const hopsMax = 10
const missingTargetWarning =
  'Redirects lead to pages that the shop does not have. They replace no link that works.'

/**
 * Returns the writer that commits or previews batches of redirects. With `keepsExisting`, it adds new
 * redirects but changes no existing ones. Without it, a dry run lists its changes.
 */
export function createRedirectWriter(
  { shop, tally, dryRun, by }: Run,
  keepsExisting = false,
): ListWriter<RedirectFields> {
  const redirects = redirectsOf(shop)
  /** The redirects that the dry run would have written so far, as targets by path. */
  const planned = new Map<string, string>()
  const findTarget = (path: string): string | null => planned.get(path) ?? redirects.findTarget(path)
  let count: number | undefined
  const preview: ListWriter<RedirectFields>['write'] = async (batch) => {
    count ??= await redirects.count()
    return batch.map(([line, fields]) => {
      const { path, target } = fields
      const before = findTarget(path)
      const change = keepsExisting && before !== null ? 'unchanged' : planImport(fields, findTarget, count!)
      if (change !== 'created' && change !== 'updated') return change
      planned.set(path, target)
      count! += Number(change === 'created')
      if (!keepsExisting)
        tally.addDifference({
          handle: path,
          title: path,
          line,
          change,
          fields: [{ field: 'target', before, after: target }],
        })
      return change
    })
  }
  return {
    batchLength: redirectsPerCommandMax,
    write: dryRun
      ? preview
      : (batch, id) =>
          redirects.import(
            batch.map(([, fields]) => fields),
            id,
            { keepsExisting, by },
          ),
  }
}

const isUrl = (cell: string): boolean => /^(?:\/|https?:\/\/)/.test(cell)
const isCode = (cell: string): boolean => /^[34]\d\d$/.test(dropZeroDecimals(cell))

/**
 * Returns whether a file's first line is a redirect and not a header, as in the exports of several plugins.
 * It is if it has two URLs, or a URL and a status code.
 */
function lacksHeader({ titles: cells }: Header): boolean {
  const [urls, codes] = [isUrl, isCode].map((test) => cells.slice(0, 4).filter(test).length)
  return urls! >= 2 || (urls === 1 && codes! > 0)
}

/** Assigns column names to a file without a header, based on where its first line has the status code. */
export function nameRedirectColumns(header: Header): Header {
  if (!lacksHeader(header)) return header
  const { titles: cells, line } = header
  const code = cells.findIndex(isCode)
  // If the status code is in one of the first three columns, the other two are the source and the target.
  // Otherwise assume the column order of the WordPress plugin "Redirection", whose lines may omit the last
  // two columns.
  const names = ['source', 'target', 'regex', 'code']
  return new Header(
    cells,
    line,
    [-1, 3].includes(code) ? names : names.slice(0, 2).toSpliced(code, 0, 'code'),
  )
}

/** Returns whether a header has the columns of redirects, and is not that of products. */
export function isOfRedirects(header: Header): boolean {
  const isOfProducts = header.has('Handle', 'URL handle', 'SKU', 'Variant SKU')
  return header.has(titles.from) && header.has(titles.to) && !isOfProducts
}

/**
 * Wraps a writer to check that each redirect's target page exists. A missing target causes a warning. The
 * redirect is still imported, unless its path already has a redirect that works.
 */
function checkTargets(
  { shop, tally }: Run,
  { write }: ListWriter<RedirectFields>,
  inFile: ReadonlyMap<string, string>,
): ListWriter<RedirectFields>['write'] {
  const exists = async (target: string, hops = 0): Promise<boolean> => {
    if (!target.startsWith('/') || (await leadsToPage(shop, target))) return true
    const next = inFile.get(toCanonicalPath(target))
    return next !== undefined && hops < hopsMax && (await exists(next, hops + 1))
  }
  return async (batch, id) => {
    const checked = []
    for (const [line, { path, target }] of batch) {
      const isMissing = !(await exists(target))
      if (isMissing) tally.warnings.add('missing-target', missingTargetWarning, { handle: '', line })
      const before = isMissing ? redirectsOf(shop).findTarget(path) : null
      checked.push([
        line,
        { path, target: before !== null && (await exists(before)) ? before : target },
      ] as const)
      await setImmediate()
    }
    return await write(checked, id)
  }
}

/**
 * Returns the reader for a file of redirects.
 * @throws `invalid-request` if it lacks a column
 */
export function openRedirects(run: Run, header: Header): ListReader<RedirectFields> {
  const { shop } = run
  const [from, to, ...others] = Object.values(titles).map((names) => header.keep(names))
  if (from === undefined || to === undefined)
    throw unreadable('choose the columns of the old and the new URL')
  const inFile = new Map<string, string>()
  const parse = (row: Row): RedirectFields => {
    try {
      return parseRedirect(shop, run, {
        path: row.textOrEmpty(from),
        target: addFirstSlash(row.textOrEmpty(to)),
      })
    } catch (error) {
      throw isSoukError(error) ? row.toError(error.source.message) : error
    }
  }
  const read = (row: Row, { warn }: RowNotes): RedirectFields | null => {
    const [type = '', matching = '', status = ''] = others.map((column) => row.text(column)?.toLowerCase())
    if (parseBoolean(matching) === true || /regex|contain|start|end/.test(matching))
      throw row.toError('Souk has no redirects by regular expression')
    if (parseBoolean(status) === false || /^(?:disabled|inactive|off|trash|draft)/.test(status))
      throw row.toError('the redirect is disabled')
    const code = /\b\d{3}\b/.exec(`${type} ${status}`)?.[0] ?? '301'
    if (!/^30[12378]$/.test(code))
      throw row.toError('the line is no redirect: its code is not 301 or the like')
    const fields = parse(row)
    const { path, target } = fields
    const toKey = (url: string): string => (url.startsWith('/') ? toCanonicalPath(url) : url)
    // Skip a redirect whose target is the same URL after normalization, or that repeats an earlier line.
    // WordPress plugins need a line for each spelling of a URL, such as with a trailing slash, but Souk
    // normalizes those.
    if (toKey(target) === path || toKey(inFile.get(path) ?? '') === toKey(target)) return null
    inFile.getOrInsert(path, target)
    if (!/^30[18]$/.test(code)) warn('assumption', 'Temporary redirects became permanent ones.')
    if (parseBoolean(status) === undefined && !/^(?:$|enabled|activ|on$|publish|3\d\d)/.test(status))
      warn('assumption', 'Redirects with an unknown status were taken to be active.')
    if (isShadowed(shop, path))
      warn('assumption', 'Redirects were kept that are not in use, because the shop has a page at their URL.')
    if (!target.startsWith('/'))
      warn(
        'assumption',
        'Redirects lead to another site. If that is your old shop, replace their targets with paths.',
      )
    return fields
  }
  const writer = createRedirectWriter(run)
  return {
    ...writer,
    write: checkTargets(run, writer, inFile),
    inspect: (items) => items.map(({ path }) => redirectsOf(shop).findTarget(path)),

    hasNoHeader: lacksHeader(header),
    read,
    toKey: ({ path }) => path,
    repeatedMessage: 'this path is also in line {line}',
  }
}
