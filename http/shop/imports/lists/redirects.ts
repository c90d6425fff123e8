/** Reads Shopify's export of redirects, and that of WordPress's plugin Redirection. */

import {
  planImport,
  redirectsPerCommandMax,
  type RedirectFields,
} from '../../../../node/shop/redirects/redirect.ts'
import { isSoukError } from '../../../../node/util/errors.ts'
import { withValues } from '../../../../node/util/message.ts'
import type { AppContext } from '../../../core/context.ts'
import { parseBoolean } from '../../../core/csv/cells.ts'
import { LineError, type Header, type Row } from '../../../core/csv/table.ts'
import { isShadowed } from '../../redirects/actions.ts'
import { parseRedirect } from '../../redirects/input.ts'
import type { ImportTally, SendOptions } from '../batches.ts'
import type { Importer } from '../jobs.ts'
import type { ListReader, ListWriter, RowNotes } from './list.ts'

const fromTitles = ['Redirect from', 'source', 'source URL', 'path']
const toTitles = ['Redirect to', 'target', 'target URL']

/**
 * Returns what writes redirects. With `keepsExisting`, it only adds. A dry run lists its changes in `tally`,
 * if there is one.
 */
export function createRedirectWriter(
  { node: { redirects } }: AppContext,
  { dryRun, by }: SendOptions,
  tally: ImportTally | null,
  keepsExisting = false,
): ListWriter<RedirectFields> {
  /** What a dry run would have written so far. */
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
      tally?.addDifference({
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

function findColumns(header: Header) {
  const [first = '', second = ''] = header.titles
  // Redirection also reads files without a header, by the position of their columns.
  if ([first, second].every((title) => /^(?:\/|https?:\/\/)/.test(title)))
    return { hasNoHeader: true, from: 0, to: 1, regex: 2, code: 3, status: undefined }
  if (!header.has(...fromTitles) || !header.has(...toTitles)) return null
  const [from, to] = [header.keep(...fromTitles), header.keep(...toTitles)]
  return {
    from,
    to,
    regex: header.keep('regex'),
    code: header.keep('code', 'http code'),
    status: header.keep('status'),
  }
}

/** Returns the reader for a file of redirects, or null if it is none. */
export function openRedirects(
  shop: AppContext,
  header: Header,
  options: SendOptions & Importer,
  tally: ImportTally,
): ListReader<RedirectFields> | null {
  const columns = findColumns(header)
  if (columns === null) return null
  const read = (row: Row, { warn }: RowNotes): RedirectFields => {
    const { line } = row
    const [path = '', target = '', code] = [
      row.text(columns.from),
      row.text(columns.to),
      row.text(columns.code),
    ]
    if (parseBoolean(row.text(columns.regex) ?? '') === true)
      throw new LineError(line, 'Souk has no redirects by regular expression')
    if (row.text(columns.status)?.toLowerCase() === 'disabled')
      throw new LineError(line, 'the redirect is disabled')
    if (code && !/^30[12378]$/.test(code))
      throw new LineError(line, 'the line is no redirect: its code is not 301 or the like')
    try {
      const fields = parseRedirect(shop, options, { path, target })
      if (code && !/^30[18]$/.test(code)) warn('assumption', 'Temporary redirects became permanent ones.')
      if (isShadowed(shop, fields.path))
        warn(
          'assumption',
          'Redirects were kept that are not in use, because the shop has a page at their URL.',
        )
      if (!fields.target.startsWith('/'))
        warn(
          'assumption',
          'Redirects lead to another site. If that is your old shop, replace their targets with paths.',
        )
      return fields
    } catch (error) {
      throw isSoukError(error) ? new LineError(line, error.source.message) : error
    }
  }
  return {
    ...createRedirectWriter(shop, options, tally),
    kind: 'redirects',
    hasNoHeader: columns.hasNoHeader === true,
    read,
    toKey: ({ path }) => path,
    describeRepeated: (first) => withValues('this path is also in line {line}', { line: first }),
  }
}
