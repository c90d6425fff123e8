/** How documents are numbered: `PREFIX-000123`, or `PREFIX-TIMELINE-000123` after a restore or recovery. */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/**
 * The maximum length of a prefix. Together with a timeline's id and ten digits, a document's number then fits
 * the 35 characters that France allows (rule BR-FR-01).
 */
export const prefixLengthMax = 15
/** The highest first number of a series. */
export const firstNumberMax = 999_999_999
const sequenceDigits = 6

/**
 * The prefix of a document's number. It is safe in URLs and in file names, even on file systems that ignore
 * case.
 */
export const prefixSchema = text()
  .max(prefixLengthMax)
  .regex(
    /^[A-Z0-9]+(?:-[A-Z0-9]+)*$/,
    'must be letters from A to Z and digits, with single hyphens between them',
  )

const seriesSchema = z.object({ prefix: prefixSchema, firstNumber: z.int().min(1).max(firstNumberMax) })

/** The number series of invoices and of credit notes. If both have the same prefix, they share one series. */
export const numberingSchema = z.object({ invoices: seriesSchema, creditNotes: seriesSchema })
/** The series of invoices and of credit notes. */
export type Numbering = z.infer<typeof numberingSchema>

/** The numbering of a shop that has set none. */
export const initialNumbering: Numbering = {
  invoices: { prefix: 'INV', firstNumber: 1 },
  creditNotes: { prefix: 'CN', firstNumber: 1 },
}

export const numberingStateSchema = z.object({
  value: numberingSchema,
  revision: z.int(),
  next: z.object({ invoices: text(), creditNotes: text() }),
})
/** The numbering with its revision, and the numbers that the next documents get. */
export type NumberingState = z.infer<typeof numberingStateSchema>

/**
 * Returns a document's number. Only digits follow its last hyphen, so no two series have a number in common.
 */
export function formatNumber(series: string, sequence: number): string {
  return `${series}-${String(sequence).padStart(sequenceDigits, '0')}`
}
