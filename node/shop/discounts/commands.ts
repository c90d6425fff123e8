import { z } from 'zod'
import type { ApplyOutcome } from '../../core/log/outcome.ts'
import { command, failed, staleRevision, succeeded } from '../../core/module.ts'
import { watch, type Describe } from '../../util/audit.ts'
import { discountCodeSchema, discountFieldsSchema, discountSchema, type Discount } from './discount.ts'
import type { DiscountRows } from './discounts-table.ts'

/** Precondition: the discount's current revision, or 0 if the code must be new. */
const revisionSchema = z.int().min(0).optional()

function checkRevision(before: Discount | null, revision: number | undefined): ApplyOutcome<never> | null {
  if (revision === undefined || revision === (before?.revision ?? 0)) return null
  if (before === null) return failed('not-found', 'there is no such discount code')
  const message = 'this discount code exists already'
  if (revision === 0) return failed('conflict', message, { errors: [{ path: 'code', message }] })
  return staleRevision(before.revision)
}

function watchDiscount({ discounts }: DiscountRows, code: string): Describe {
  return watch('discount', code, () => {
    const discount = discounts.get(code)
    return discount && { ...discount, id: null, revision: null, uses: null }
  })
}

/** Creates or replaces a discount. */
export const putDiscount = command('discount.put', {
  level: 1,
  body: z.object({ fields: discountFieldsSchema, revision: revisionSchema }),
  result: discountSchema,
  apply({ discounts }: DiscountRows, { fields, revision }, { index }) {
    const rejection = checkRevision(discounts.get(fields.code), revision)
    if (rejection !== null) return rejection
    discounts.put(fields, index)
    return succeeded(discounts.get(fields.code)!)
  },
  audit: (rows, { fields }) => watchDiscount(rows, fields.code),
})

/** Deletes a discount. The orders that used it keep their totals. */
export const deleteDiscount = command('discount.delete', {
  level: 1,
  body: z.object({ code: discountCodeSchema, revision: revisionSchema }),
  apply({ discounts }: DiscountRows, { code, revision }, { index }) {
    const before = discounts.get(code)
    if (before === null) return failed('not-found', 'there is no such discount code')
    const rejection = checkRevision(before, revision)
    if (rejection !== null) return rejection
    discounts.delete(code, index)
    return succeeded(null)
  },
  audit: (rows, { code }) => watchDiscount(rows, code),
})
