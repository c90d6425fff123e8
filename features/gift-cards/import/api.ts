/** The endpoint that imports open gift cards. It doesn't store the file. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { tableChoiceSchema, workbookType } from '#http/core/csv/choices.ts'
import { createColumnsSchema } from '#http/core/csv/columns.ts'
import { formatReading, readingFields } from '#http/core/csv/small-table.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { readUpload } from '#http/core/routes/input.ts'
import { encode, moneyResponse } from '#http/core/routes/money.ts'
import { dryRunQuery } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { cardFields, fileSizeBytesMax, openCardFile, readCardFile } from './file.ts'
import { countOutcomes, planImport, rowOutcomes, runImport, type ImportedRow } from './import.ts'

const rowResponse = responseObject('GiftCardImportRow', {
  line: z.int(),
  outcome: z.enum(rowOutcomes),
  last4: z.string().optional().describe('Absent if the row has no whole code'),
  balance: moneyResponse.optional().describe('In the file. Absent if the card is spent, disabled or expired'),
  card: z.string().optional().describe('The id of the card, if the shop had it before'),
  cardBalance: moneyResponse.optional().describe('The balance that this card keeps'),
})

function serializeRow({ node }: AppContext, { line, outcome, code, digest, balance, known }: ImportedRow) {
  const toMoney = (amount: number, currency: string) =>
    encode(moneyResponse, amount, node.currency.resolve(currency))
  return {
    line,
    outcome,
    last4: code && digest!.last4,
    balance: balance === null ? undefined : toMoney(balance.amount, balance.currency),
    card: known?.id,
    cardBalance: known && toMoney(known.balance, known.currency),
  }
}

/** The endpoint that imports gift cards. */
export const importRoute = administrator('gift-cards:write').post('/api/admin/gift-cards/import', {
  summary: 'Import open gift cards from CSV or a workbook. Repeating an import adds nothing',
  uploadSizeBytesMax: fileSizeBytesMax,
  body: z.string(),
  bodyTypes: ['text/csv', workbookType],
  query: dryRunQuery.extend({
    ...tableChoiceSchema.shape,
    columns: createColumnsSchema(Object.keys(cardFields).join(', ')),
  }),
  response: responseObject('GiftCardImport', {
    created: z.int(),
    mailed: z.int().describe('The created cards that get a new code by email'),
    unchanged: z.int().describe('The cards that the shop had before. They keep their balance'),
    different: z.int().describe('The unchanged cards that have another balance in the file'),
    skipped: z.int().describe('The cards that are spent, disabled or expired'),
    erased: z
      .int()
      .describe('The cards that were left out, because their new code would go to an erased address'),
    rows: z.array(rowResponse),
    ...readingFields,
  }),
  handler: async ({ shop, context, staff, query: { dryRun = false, ...choice } }) => {
    const table = await openCardFile(await readUpload(context), choice)
    const { cards, ignored } = await readCardFile(shop, table)
    const plan = await planImport(shop, cards)
    const rows = dryRun ? plan : await runImport(shop, staff.name, plan)
    return {
      ...countOutcomes(rows),
      rows: rows.map((row) => serializeRow(shop, row)),
      ...formatReading(table, ignored),
    }
  },
})
