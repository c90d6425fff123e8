import { extname } from 'node:path'
import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { confirmImport, importFile } from '#cli/upload.ts'
import type { ImportResponse, ImportWarningResponse, Subjects } from '#features/imports/schemas.ts'
import type { CopyStatus } from '#features/remote-images/node/status.ts'
import { UsageError } from '#server/flags/command-line.ts'
import { formatCount } from '#util/format-count.ts'

/**
 * How many changed and how many rejected lines of the import file the report lists. `--json` lists all of
 * them.
 */
const linesShownMax = 50
/** How many products the report names for each warning. */
const productsShownMax = 10

const types = { csv: 'text/csv', jsonl: 'application/jsonl' } as const

/**
 * Returns the file's format: the value of `--format`, or else the format that its extension suggests. Every
 * extension except `.jsonl` and `.ndjson` counts as CSV, because the node recognizes other file types by
 * their content.
 */
function detectFormat(path: string, given: keyof typeof types | null): keyof typeof types {
  if (given !== null) return given
  const extension = extname(path).toLowerCase()
  if (extension === '') throw new CliError(`${path} has no .csv or .jsonl extension; pass --format`)
  return ['.jsonl', '.ndjson'].includes(extension) ? 'jsonl' : 'csv'
}

function abbreviate(lines: readonly string[]): string[] {
  const rest = lines.length - linesShownMax
  return [...lines.slice(0, linesShownMax), rest > 0 && `… and ${formatCount(rest, 'more line')}`].filter(
    (text) => text !== false,
  )
}

/** Formats the number of products or lines that a warning or a lost value affects, and the first few. */
function formatSubjects({ count, products }: Subjects): string {
  const isOfLines = products[0]?.handle === ''
  const handles = products.slice(0, productsShownMax).map(({ handle, line }) => (isOfLines ? line : handle))
  const rest = count > handles.length ? ', …' : ''
  return `${formatCount(count, isOfLines ? 'line' : 'product')}: ${handles.join(', ')}${rest}`
}

function formatWarning(warning: ImportWarningResponse): string {
  return `warning: ${warning.message}${warning.count === 0 ? '' : `\n  ${formatSubjects(warning)}`}`
}

/**
 * Formats the import report's notes: warnings, ignored columns, side effects such as new redirects, and
 * existing variants that are missing from the file.
 */
function formatNotes(report: ImportResponse, isDryRun: boolean): string[] {
  const { ignoredColumns = [], ignoredValues, warnings = [], variantsKept, variantsDeleted } = report
  const toBe = isDryRun ? 'to be ' : ''
  const columns = ignoredColumns.map((title) => {
    const count = ignoredValues?.[title]
    return count === undefined ? title : `${title} (${formatCount(count, 'value')})`
  })
  const notes = warnings.map(formatWarning)
  if (columns.length > 0) notes.push(`ignored columns: ${columns.join(', ')}`)
  for (const { column, isUniform, values } of report.ignoredDetails ?? [])
    for (const one of isUniform ? [] : values)
      notes.push(
        `  ${column} is ${one.value === null ? 'something else' : JSON.stringify(one.value)} for ${formatSubjects(one)}`,
      )
  if (report.stockUpdated !== undefined)
    notes.push(`stock of ${formatCount(report.stockUpdated, 'variant')}: ${toBe}set`)
  if (report.redirectsCreated !== undefined)
    notes.push(`${formatCount(report.redirectsCreated, 'redirect')} from old URLs: ${toBe}created`)
  for (const { locale, count } of report.translations ?? [])
    notes.push(`${formatCount(count, 'translation')} into ${locale}: ${toBe}stored`)
  if (report.variantsUntaxed !== undefined)
    notes.push(
      `${formatCount(report.variantsUntaxed, 'variant')}: ${toBe}made untaxed; ` +
        'see /admin/products?untaxed=true',
    )
  if (variantsKept !== undefined)
    notes.push(
      `${formatCount(variantsKept, 'variant')} not in the file: kept; pass --delete-variants to delete`,
    )
  if (variantsDeleted !== undefined)
    notes.push(`${formatCount(variantsDeleted, 'variant')} not in the file: ${toBe}deleted`)
  return notes
}

/** Formats the questions of a dry run that have no answer, each with the flag that gives an answer. */
function formatQuestions({ questions = [] }: ImportResponse): string[] {
  return questions
    .filter(({ answer }) => answer === null)
    .flatMap((question) => [
      `question: ${question.text}${question.count === 0 ? '' : `\n  ${formatSubjects(question)}`}`,
      ...question.choices.map(({ id, label }) => `  --answers ${question.id}=${id}: ${label}`),
    ])
}

function formatReport(report: ImportResponse, isDryRun: boolean): string {
  const { created, updated, unchanged, rejected, preview, diff = [] } = report
  const differences = diff.map(({ handle, line, change, fields }) => {
    const changes = fields.map(({ field, before, after }) =>
      change === 'created' ? `${field} ${after ?? '-'}` : `${field} ${before ?? '-'} → ${after ?? '-'}`,
    )
    return `line ${line}: ${handle} ${change}${changes.length > 0 ? `: ${changes.join(', ')}` : ''}`
  })
  const questions = formatQuestions(report)
  const rejections = rejected.map(({ line, reason }) => `line ${line} rejected: ${reason}`)
  const summary =
    `${report.kind ? `${report.kind}: ` : ''}${created} created, ${updated} updated, ` +
    `${unchanged} unchanged, ${formatCount(rejected.length, 'line')} rejected`
  return [
    ...abbreviate(differences),
    ...abbreviate(rejections),
    ...formatNotes(report, isDryRun),
    ...questions,
    questions.length > 0
      ? 'to answer, repeat the dry run with --answers, and separate several answers with commas'
      : preview && created + updated > 0 && `to import these changes, run: souk import --confirm ${preview}`,
    isDryRun ? `${summary}; nothing was changed` : summary,
  ]
    .filter(Boolean)
    .join('\n')
}

/** Returns a line that links to the progress page if the shop is copying imported images, or else no line. */
async function describeCopying(client: ClusterClient): Promise<string[]> {
  // Ignore errors: the import has already succeeded, and this request only adds a hint.
  const status = await client.getAdmin<CopyStatus>('/api/admin/remote-images').catch(() => null)
  const page = `${client.url}/admin/images`
  if (status === null || status.state === 'idle') return []
  return [`images at other hosts are being copied in the background; see ${page}`]
}

/**
 * `souk import`: imports products, stock, customers, redirects or subscribers from a CSV, .xlsx or JSON Lines
 * file.
 */
export const command = defineCommand({
  summary: 'import products, stock, customers, redirects or subscribers from a file',
  details:
    'FILE is a CSV file or an .xlsx workbook, such as an export of Shopify or WooCommerce,\n' +
    'or JSON Lines with one product per line.\n' +
    'Products and variants that are not in it are unchanged. ' +
    'The report lists everything in the file that was not imported.\n' +
    'The exit code is 1 if a line was rejected; the other lines are still imported.',
  examples: ['souk import catalog.csv --dry-run', 'souk import --confirm ID', 'souk import catalog.csv'],
  operands: ['[FILE]'],
  flags: {
    ...clusterFlags,
    format: { value: 'csv|jsonl', help: 'file format (default: from the file extension)' },
    kind: {
      value: 'KIND',
      help: 'products, woocommerce, customers, redirects or subscribers (default: from the columns)',
    },
    columns: {
      value: 'FIELD=COLUMN,…',
      help: 'map fields to columns, by title or number, as in sku=Nr,price=3',
    },
    sheet: { value: 'NAME', help: 'the sheet to read, if a workbook has several' },
    encoding: {
      value: 'NAME',
      help: 'the encoding of a file that is not UTF-8, such as windows-1252 (default: detected)',
    },
    'decimal-mark': {
      value: 'point|comma',
      help: "the decimal mark in a number such as 1.299 (default: from the file's other numbers)",
    },
    'date-order': {
      value: 'day-first|month-first',
      help: "the order in a date such as 05/04/2028 (default: from the file's other dates)",
    },
    language: {
      value: 'CODE',
      help: "the main language of a multilingual WooCommerce export (default: the shop's own)",
    },
    consent: {
      value: 'agreed|left|by-column',
      help: 'whether the subscribers in the file have agreed to get mail, or have left',
    },
    wording: { value: 'TEXT', help: 'how the subscribers gave their consent' },
    answers: {
      value: 'QUESTION=ANSWER,…',
      help: "answer the questions of a dry run, as in stock=keep (default: the file's values apply)",
    },
    'dry-run': { help: 'show what would change, without changing it' },
    confirm: {
      value: 'ID',
      help: 'import what a dry run of the last 30 minutes showed, and skip whatever has changed since',
    },
    'delete-variants': { help: 'delete the variants of its products that the file does not name' },
    restore: {
      help: 'go back to an export of this shop: apply its unedited values too, except for the stock',
    },
    'link-images': { help: 'leave images at other hosts linked, instead of copying them' },
    by: { value: 'NAME', help: 'author shown in the catalog history' },
  },
  async run({ flags, operands: [path] }) {
    const { kind, columns, language, consent, wording, confirm, by } = flags
    const { sheet, encoding, decimalMark, dateOrder, answers } = flags
    const choice = {
      kind,
      columns,
      language,
      consent,
      wording,
      sheet,
      encoding,
      decimalMark,
      dateOrder,
      answers,
    }
    const options = {
      isDryRun: flags.dryRun,
      deletesVariants: flags.deleteVariants,
      restores: flags.restore,
      linksImages: flags.linkImages,
    }
    if (confirm === null && path === undefined) throw new UsageError('give a FILE, or --confirm ID')
    if (confirm !== null && [path, flags.format, ...Object.values({ ...choice, ...options })].some(Boolean))
      throw new UsageError('--confirm uses the file and the options of its dry run; leave them out')
    const upload =
      path === undefined
        ? null
        : { path, type: types[detectFormat(path, flags.format)], ...options, choice, by }
    const client = ClusterClient.fromFlags(flags)
    const result = await (upload === null ? confirmImport(client, confirm!, by) : importFile(client, upload))
    const copying = flags.dryRun || flags.linkImages ? [] : await describeCopying(client)
    const exitCode = result.rejected.length === 0 ? 0 : 1
    return { json: result, text: [formatReport(result, flags.dryRun), ...copying].join('\n'), exitCode }
  },
})
