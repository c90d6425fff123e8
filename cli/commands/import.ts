import type { ImportResponse } from '../../http/common/response-schemas.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { CliError } from '../errors.ts'
import { importFile } from '../upload.ts'
import { defineCommand } from '../command.ts'

/** More lines would not fit on a screen. `--json` prints all of them. */
const linesShownMax = 50

const types = { csv: 'text/csv', jsonl: 'application/jsonl' } as const

function detectFormat(path: string, given: keyof typeof types | null): keyof typeof types {
  const format = given ?? /\.(csv|jsonl)$/i.exec(path)?.[1]?.toLowerCase()
  if (format === 'csv' || format === 'jsonl') return format
  throw new CliError(`${path} ends neither with .csv nor with .jsonl; give --format`)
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
  const summary = `${created} created, ${updated} updated, ${unchanged} unchanged, ${rejected.length === 1 ? '1 line' : `${rejected.length} lines`} rejected`
  return [
    ...lines.slice(0, linesShownMax),
    ...(rest > 0 ? [`… and ${rest} lines more`] : []),
    ...(ignoredColumns === undefined ? [] : [`ignored columns: ${ignoredColumns.join(', ')}`]),
    isDryRun ? `${summary}; nothing was changed` : summary,
  ].join('\n')
}

/** `souk import`: imports products from a CSV or JSON Lines file. */
export const command = defineCommand({
  summary: 'reads products from a file into the catalog',
  details:
    'FILE is Shopify’s product CSV, or has one JSON product a line. Products that it does not name stay.\n' +
    'It ends with 1 when a line was rejected; the other products are imported all the same.',
  examples: ['souk import catalog.csv --dry-run', 'souk import catalog.csv'],
  operands: ['FILE'],
  flags: {
    ...clusterFlags,
    format: { value: 'csv|jsonl', help: 'when the name of the file does not tell', optional: true },
    'dry-run': { help: 'changes nothing, and says what would change' },
    by: { value: 'NAME', help: 'your name, for the history of the catalog', optional: true },
  },
  async run({ flags, operands: [path = ''] }) {
    const type = types[detectFormat(path, flags.format)]
    const upload = { path, type, isDryRun: flags.dryRun, by: flags.by }
    const result = await importFile(ClusterClient.fromFlags(flags), upload)
    const exitCode = result.rejected.length === 0 ? 0 : 1
    return { json: result, text: formatReport(result, flags.dryRun), exitCode }
  },
})
