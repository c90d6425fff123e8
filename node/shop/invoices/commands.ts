import { z } from 'zod'
import { command, failed, staleRevision, succeeded } from '#node/core/module.ts'
import { watch } from '#util/audit.ts'
import type { FieldError } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import type { InvoiceRows, InvoiceTable } from './invoices-table.ts'
import { formatNumber, numberingSchema, type Numbering } from './numbering.ts'

/**
 * Returns an error if the new numbering has a first number that would be ignored. That happens if its series
 * has already issued documents, or if invoices and credit notes share a new series but give it different
 * first numbers.
 */
function findError(invoices: InvoiceTable, before: Numbering, after: Numbering): FieldError | null {
  for (const kind of ['invoices', 'creditNotes'] as const) {
    const { prefix, firstNumber } = after[kind]
    if (prefix === before[kind].prefix && firstNumber === before[kind].firstNumber) continue
    const { series, first, last } = invoices.findSeries(prefix)
    if (last === 0 || firstNumber === first || firstNumber === last + 1) continue
    const number = formatNumber(series, last)
    const message = withValues(
      '{number} is already issued; enter {next} to continue its series, or choose another prefix',
      { number, next: last + 1 },
    )
    return { path: `${kind}.firstNumber`, message }
  }
  const { prefix, firstNumber } = after.invoices
  const isShared = prefix === after.creditNotes.prefix && invoices.findSeries(prefix).last === 0
  return isShared && firstNumber !== after.creditNotes.firstNumber
    ? {
        path: 'creditNotes.firstNumber',
        message: 'with the same prefix, both must have the same first number',
      }
    : null
}

/**
 * Replaces the settings for numbering documents. If `revision` is given, it must be the current one, unless
 * the new value equals the current value.
 */
export const setNumbering = command('invoices.set-numbering', {
  level: 1,
  body: z.object({ numbering: numberingSchema, revision: z.int().min(0).optional() }),
  apply({ invoices }: InvoiceRows, { numbering, revision }, { index }) {
    const before = invoices.numbering()
    if (JSON.stringify(numbering) === JSON.stringify(before.value))
      return succeeded(invoices.numberingState())
    if (revision !== undefined && before.revision !== revision) return staleRevision(before.revision)
    const error = findError(invoices, before.value, numbering)
    if (error !== null) return failed('conflict', error.message, { errors: [error] })
    invoices.putNumbering(numbering, index)
    return succeeded(invoices.numberingState())
  },
  audit: ({ invoices }) => watch('setting', 'invoice-numbers', () => invoices.numbering().value),
})
