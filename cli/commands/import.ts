import type { ImportResponse } from '../../http/common/response-schemas.ts'
import { formatCount } from '../../node/util/format-count.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { defineCommand } from '../command.ts'
import { CliError } from '../errors.ts'
import { importFile } from '../upload.ts'

/** How many changed or rejected lines of the import file the report lists. `--json` lists all of them. */
const linesShownMax = 50

const types = { csv: 'text/csv', jsonl: 'application/jsonl' } as const

function detectFormat(path: string, given: keyof typeof types | null): keyof typeof types {
  const format = given ?? /\.(csv|jsonl)$/i.exec(path)?.[1]?.toLowerCase()
  if (format === 'csv' || format === 'jsonl') return format
  throw new CliError(`${path} has no .csv or .jsonl extension; pass --format`)
}

function formatReport(
  { created, updated, unchanged, rejected, ignoredColumns, diff = [] }: ImportResponse,
  isDryRun: boolean,
): string {
  const differences = diff.map(({ handle, line, change, fields }) => {
    const changes = fields.map(({ field, before, after }) => `${field} ${before ?? '-'} → ${after ?? '-'}`)
    return `line ${line}: ${handle} ${change}${change === 'updated' ? `: ${changes.join(', ')}` : ''}`
  })
  const rejections = rejected.map(({ line, reason }) => `line ${line} rejected: ${reason}`)
  const lines = [...differences, ...rejections]
  const rest = lines.length - linesShownMax
  const summary = `${created} created, ${updated} updated, ${unchanged} unchanged, ${formatCount(rejected.length, 'line')} rejected`
  return [
    ...lines.slice(0, linesShownMax),
    ...(rest > 0 ? [`… and ${formatCount(rest, 'more line')}`] : []),
    ...(ignoredColumns === undefined ? [] : [`ignored columns: ${ignoredColumns.join(', ')}`]),
    isDryRun ? `${summary}; nothing was changed` : summary,
  ].join('\n')
}

/** `souk import`: imports products from a CSV or JSON Lines file. */
export const command = defineCommand({
  summary: 'import products from a file',
  details:
    'FILE is a Shopify product CSV, or JSON Lines with one product per line. Products that are not in it are unchanged.\n' +
    'The exit code is 1 if a line was rejected; the other products are still imported.',
  examples: ['souk import catalog.csv --dry-run', 'souk import catalog.csv'],
  operands: ['FILE'],
  flags: {
    ...clusterFlags,
    format: { value: 'csv|jsonl', help: 'file format (default: from the file extension)', optional: true },
    'dry-run': { help: 'show what would change, without changing it' },
    by: { value: 'NAME', help: 'author shown in the catalog history', optional: true },
  },
  async run({ flags, operands: [path = ''] }) {
    const type = types[detectFormat(path, flags.format)]
    const upload = { path, type, isDryRun: flags.dryRun, by: flags.by }
    const result = await importFile(ClusterClient.fromFlags(flags), upload)
    const exitCode = result.rejected.length === 0 ? 0 : 1
    return { json: result, text: formatReport(result, flags.dryRun), exitCode }
  },
})
