import { z } from '@hono/zod-openapi'
import { wordingLengthMax } from '#features/subscribers/node/subscriber.ts'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import { tableChoiceSchema } from '#http/core/csv/choices.ts'
import { createColumnsSchema } from '#http/core/csv/columns.ts'
import type { Problem } from '#http/core/routes/problems.ts'
import { dryRunQuery, flagSchema } from '#http/core/routes/request-schemas.ts'
import { timeField, responseObject } from '#http/core/routes/response-schemas.ts'
import { fieldChangeSchema } from '#http/shop/catalog/response-schemas.ts'
import { formatMessage, type Message } from '#util/message.ts'
import { answersField, type ImportQuestion } from './questions.ts'

const fileKindField = z.enum(['products', 'woocommerce', 'customers', 'redirects', 'subscribers'])
/**
 * The kind of a CSV file, which selects its reader. `products` is Shopify's layout, with one row per variant.
 */
export type FileKind = z.output<typeof fileKindField>

/** The fields in which staff state whether and how the people in a subscriber file have consented. */
const consentFields = {
  consent: z
    .enum(['agreed', 'left', 'by-column'])
    .optional()
    .describe('Required for subscribers: everybody in the file has agreed, or has left, or its columns tell'),
  wording: z
    .string()
    .trim()
    .max(wordingLengthMax)
    .optional()
    .describe('How these people have agreed. Required if the file subscribes anybody'),
}

const languageField = z
  .string()
  .trim()
  .toLowerCase()
  .max(35)
  .optional()
  .describe('The main language of a WooCommerce export, such as `de`. By default, the shop’s own')

/** The length limit of a customer's tag, in characters. */
export const tagLengthMax = 255

/** The fields with which staff turn a tag of customers into a customer group. */
const tagFields = {
  tag: z
    .string()
    .trim()
    .max(tagLengthMax)
    .optional()
    .describe('For customers: those with this tag join `group`'),
  group: z.string().max(100).optional().describe('The id of a customer group. It needs `tag`'),
}

/**
 * The options that staff choose for a CSV file: its kind and column mapping if Souk doesn't recognize the
 * header, the language of a multilingual export, and the consent answers for a subscriber file.
 */
export const columnChoiceSchema = z.object({
  kind: fileKindField
    .optional()
    .describe('How to read a CSV file or a workbook. By default, its columns tell'),
  columns: createColumnsSchema('those of the `kind`, which docs/merchant/import.md lists'),
  language: languageField,
  metafields: z
    .string()
    .max(100_000)
    .optional()
    .describe(
      'The Shopify metafields that become public attributes, such as `shopify.fabric,custom.care`. ' +
        'By default, all of the namespaces `shopify` and `souk`',
    ),
  ...consentFields,
  ...tagFields,
  ...tableChoiceSchema.shape,
  answers: answersField,
})
/** The kind and the columns that staff have chosen. */
export type ColumnChoice = z.output<typeof columnChoiceSchema>

/** The query of a catalog import. */
export const importQuery = dryRunQuery.extend({
  ...columnChoiceSchema.shape,
  retain: flagSchema
    .optional()
    .describe('With `dryRun`: keeps the file for up to 30 minutes, so that you can confirm the `preview`'),
  copyImages: flagSchema
    .optional()
    .describe('`false` leaves images at other hosts linked. By default they are copied in the background'),
  deleteVariants: flagSchema
    .optional()
    .describe('Delete the variants that the file does not name, of products for which it names some'),
  restore: flagSchema
    .optional()
    .describe('Go back to this shop’s own export: apply its unedited values too, except for the stock'),
})

const kindField = z
  .enum(['customers', 'redirects', 'subscribers'])
  .optional()
  .describe('What the file has. Absent for products and stock')

const productsField = z.array(z.object({ handle: z.string(), line: z.int() }))

/**
 * The number of products that a warning or a lost value affects, and the first few of those products. If it
 * affects lines of the file instead of products, each `handle` is empty.
 */
export type Subjects = Pick<ImportWarning, 'count' | 'products'>

const importWarningSchema = responseObject('ImportWarning', {
  code: z.enum([
    'assumption',
    'shortened',
    'unreadable-value',
    'unsupported',
    'linked-options',
    'markup',
    'prior-price',
    'missing-target',
  ]),
  message: z.string(),
  count: z.int().describe('The products concerned; 0 if the warning is about the whole file'),
  products: productsField.describe('The first of them. Other kinds of files have an empty `handle`'),
})
/**
 * A warning that something in a file was not imported in full, or that the import had to guess its meaning.
 */
export type ImportWarning = Omit<z.output<typeof importWarningSchema>, 'message'> & { message: Message }

const importQuestionSchema = responseObject('ImportQuestion', {
  id: z.string().describe('Such as `stock` or `edits`. Later releases may ask other questions'),
  text: z.string(),
  choices: z.array(z.object({ id: z.string(), label: z.string() })),
  answer: z.string().nullable().describe('The choice that `answers` names, or null'),
  count: z.int().describe('The products concerned; 0 if the question is about the whole file'),
  products: productsField.describe('The first 100 of them'),
})

const ignoredColumnSchema = responseObject('IgnoredColumn', {
  column: z.string(),
  isUniform: z.boolean().describe('All products have the same value, or the only value is 0 or FALSE'),
  values: z.array(
    z.object({
      value: z
        .string()
        .nullable()
        .describe('Its first 60 characters. Null stands for all values after the tenth'),
      count: z.int().describe('The products with this value'),
      products: productsField.describe('The first three of them'),
    }),
  ),
})
/** The distinct values of a column that were not imported, each with the products that lose it. */
export type IgnoredColumn = z.output<typeof ignoredColumnSchema>

/** The response schema of a finished import. */
export const importResponse = responseObject('ImportAnswer', {
  kind: kindField,
  created: z.int().describe('For subscribers: the addresses that are subscribed'),
  updated: z.int().describe('For subscribers: the addresses that are unsubscribed'),
  unchanged: z.int(),
  rejected: z.array(z.object({ line: z.int(), reason: z.string() })),
  variantsKept: z
    .int()
    .optional()
    .describe('Variants that the file does not name, and that stay. Absent if 0'),
  variantsDeleted: z.int().optional().describe('Variants that `deleteVariants` deletes. Absent if 0'),
  variantsUntaxed: z
    .int()
    .optional()
    .describe('Variants that become untaxed, or are new and untaxed. Absent if 0'),
  stockUpdated: z.int().optional().describe('Variants whose stock the file changes. Absent if 0'),
  redirectsCreated: z.int().optional().describe('Redirects from the old URLs of the products. Absent if 0'),
  members: z
    .object({
      group: z.string(),
      joined: z.int().describe('The customers who join the group, with a new account or not'),
      moves: z
        .array(z.object({ line: z.int(), email: z.string(), from: z.string() }))
        .optional()
        .describe('For a dry run: the first 10,000 addresses that would leave another group'),
    })
    .optional()
    .describe('Set if the import has a `tag` and a `group`'),
  translations: z
    .array(z.object({ locale: z.string(), count: z.int() }))
    .optional()
    .describe('How many translations are stored in each language. Absent if there are none'),
  textEdits: z
    .string()
    .optional()
    .describe('Set if anybody edited translated texts during the import. Only the admin reads its value'),
  ignoredColumns: z
    .array(z.string())
    .optional()
    .describe('The first 500 CSV columns with values that were not kept, if any'),
  ignoredValues: z
    .record(z.string(), z.int())
    .optional()
    .describe('For each of `ignoredColumns`, the number of those values'),
  ignoredDetails: z
    .array(ignoredColumnSchema)
    .optional()
    .describe('For a file of products: which products lose which values'),
  warnings: z.array(importWarningSchema).optional(),
  questions: z
    .array(importQuestionSchema)
    .optional()
    .describe('For a dry run: what the file leaves open. Without an answer, the file’s values apply'),
  catalogVersion: z.int(),
  preview: z.string().optional().describe('For a dry run with `retain`: the id to confirm'),
  diff: z
    .array(
      z.object({
        handle: z.string(),
        line: z.int(),
        change: z.enum(['created', 'updated']),
        title: z.string(),
        fields: z.array(fieldChangeSchema),
      }),
    )
    .optional()
    .describe('For a dry run: the changes to the first 1,000 products'),
})

/** The result of a finished import, as the API returns it. */
export type ImportResponse = z.output<typeof importResponse>

/** The result of a finished import, with messages that the admin UI can translate. */
export type ImportReport = Omit<ImportResponse, 'rejected' | 'warnings' | 'questions'> & {
  questions?: ImportQuestion[] | undefined
  rejected: { line: number; reason: Message }[]
  warnings?: ImportWarning[] | undefined
}

function formatQuestion({ text, choices, ...question }: ImportQuestion) {
  const labeled = choices.map(({ id, label }) => ({ id, label: formatMessage(label) }))
  return { ...question, text: formatMessage(text), choices: labeled }
}

/** Converts the report of an import or a bulk change to the API's response, with its messages in English. */
export function formatReport<
  Rejected extends { reason: Message },
  Report extends Pick<ImportReport, 'warnings' | 'questions'>,
>({ warnings, questions, ...report }: Report & { rejected: Rejected[] }) {
  return {
    ...report,
    rejected: report.rejected.map((one) => ({ ...one, reason: formatMessage(one.reason) })),
    ...(warnings && { warnings: warnings.map((one) => ({ ...one, message: formatMessage(one.message) })) }),
    ...(questions && { questions: questions.map(formatQuestion) }),
  }
}

/** A warning as the API returns it. */
export type ImportWarningResponse = z.output<typeof importWarningSchema>

/** The response schema of an import job. */
export const importJobResponse = responseObject('Import', {
  id: z.string(),
  kind: kindField,
  state: z.enum(['reading', 'changing', 'done', 'failed']),
  read: z.int().describe('Products read so far'),
  products: z.int().describe('Products in the file; 0 until it is fully read'),
  done: z.int(),
  created: z.int(),
  updated: z.int(),
  unchanged: z.int(),
  rejectedLines: z.int(),
  dryRun: z.boolean(),
  by: z.string(),
  type: z.enum(['text/csv', 'application/jsonl']).describe('`text/csv` also stands for a workbook'),
  startedAt: timeField,
  endedAt: timeField.nullable(),
  answer: importResponse.nullable(),
  problem: z.looseObject({}).nullable(),
  importedAs: z.string().optional().describe('The import that applied this preview'),
  previewedAs: z.string().optional().describe('The preview of the same file with other columns'),
  columns: z
    .object({
      kind: fileKindField,
      titles: z.array(z.string()).describe('Of the first 300 columns'),
      fields: z.record(z.string(), z.int()).describe('The column of each field that has one, from 1'),
      metafields: z
        .array(z.object({ id: z.string(), name: z.string(), isChosen: z.boolean() }))
        .optional()
        .describe('The file’s metafields, and whether they become attributes. Absent if there are none'),
      language: languageField,
      ...consentFields,
      ...tagFields,
      ...tableChoiceSchema.shape,
      sheets: z.array(z.string()).optional().describe('The sheets of a workbook, if there is a choice'),
    })
    .optional()
    .describe('How a CSV file or a workbook is read. Absent in the list of imports'),
})
/** The progress and result of an import job. */
export type ImportJob = Omit<z.output<typeof importJobResponse>, 'answer' | 'problem'> & {
  answer: ImportReport | null
  problem: Pick<Problem, 'message' | 'body'> | null
}

/** An import job as the API returns it. */
export type ImportJobResponse = z.output<typeof importJobResponse>

/**
 * Returns an import job as a staff member may see it. Staff who may not see costs get only the job's state
 * and counts. Its report and its error quote cells of the file, and any column of a file may hold costs. The
 * report about a group names customers, so it needs the permission to read those.
 */
export function toVisibleJob(job: ImportJob, staff: Staff): ImportJob {
  if (!hasPermission(staff, 'costs:read')) return { ...job, answer: null, problem: null, columns: undefined }
  const isHidden = job.answer?.members !== undefined && !hasPermission(staff, 'customers:read')
  return isHidden ? { ...job, answer: { ...job.answer!, members: undefined } } : job
}

/** Converts an import job to the API's response for a staff member, with its messages in English. */
export function formatJob(given: ImportJob, staff: Staff): ImportJobResponse {
  const job = toVisibleJob(given, staff)
  return { ...job, answer: job.answer && formatReport(job.answer), problem: job.problem && job.problem.body }
}
