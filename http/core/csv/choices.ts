/** What staff can say about any file where Souk would otherwise have to guess. */

import { z } from 'zod'
import { formatMessage, type Message } from '#util/message.ts'

/** The code pages that spreadsheet programs write, by their names in the WHATWG Encoding Standard. */
export const codePages = [
  'windows-1252',
  'windows-1250',
  'windows-1251',
  'windows-1253',
  'windows-1254',
  'windows-1255',
  'windows-1256',
  'windows-1257',
  'windows-874',
  'macintosh',
  'shift_jis',
  'gbk',
  'big5',
  'euc-kr',
] as const

/** The choices, as parameters of the API and as fields of the admin's forms. */
export const tableChoiceSchema = z.object({
  sheet: z.string().max(100).optional().describe('The name of the sheet to read, if a workbook has several'),
  encoding: z
    .enum(codePages)
    .optional()
    .describe('The encoding of a CSV file that is not valid UTF-8 or UTF-16. By default, it is detected'),
  decimalMark: z
    .enum(['point', 'comma'])
    .optional()
    .describe('The decimal mark in numbers such as 1.299. By default, the file’s other numbers tell'),
  dateOrder: z
    .enum(['day-first', 'month-first'])
    .optional()
    .describe('The order in dates such as 05/04/2028. By default, the file’s other dates tell'),
})
/** What staff have chosen for a file. */
export type TableChoice = z.output<typeof tableChoiceSchema>

/** Returns whether a message names two readings of a number or a date, between which a choice decides. */
export function asksForChoice(message: Message): boolean {
  return /; choose the (?:file’s decimal mark|order of day and month)/.test(formatMessage(message))
}

/** The media type of an .xlsx workbook. A file is recognized by its content, whatever its type says. */
export const workbookType = 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet'
