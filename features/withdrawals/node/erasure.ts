/** How an erasure reaches the statements of withdrawals. */

import { z } from 'zod'
import { command, query, succeeded, type PersonalData } from '#node/core/module.ts'
import { named } from '#util/audit.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { withdrawalsPerPageMax } from './withdrawal.ts'
import type { WithdrawalRows } from './withdrawals-table.ts'

/** Finds a page of the withdrawals whose statement has an e-mail address. */
export const withdrawalsOfPerson = query('withdrawals-of-person', {
  level: 1,
  request: z.object({ emailKey: text(), afterId: text().max(40) }),
  response: z.array(orderIdSchema),
})

/**
 * Erases the statements of withdrawals. Their ids are recorded with those of orders, so that a restore erases
 * them again.
 */
export const eraseWithdrawals = command('withdrawals.erase', {
  level: 1,
  body: z.object({ ids: z.array(orderIdSchema).max(withdrawalsPerPageMax) }),
  apply({ withdrawals, erasures }: WithdrawalRows, { ids }, { index }) {
    for (const id of ids) withdrawals.erase(id)
    erasures.append({ index, guests: [], orders: ids })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'withdrawals'),
})

/** The module's hook for erasures. */
export const personalData: PersonalData<Pick<WithdrawalRows, 'withdrawals'>, OrderId> = {
  // Deleting an account erases only the statements of its orders and those that it submitted (`eraseUser`).
  isErasedWithAccount: false,
  findIds: (log, emailKey, afterId) => log.query(withdrawalsOfPerson, { emailKey, afterId }),
  erase: (log, ids) => log.submit(eraseWithdrawals, { ids }),
  eraseRestored: ({ withdrawals }, id) => withdrawals.erase(id),
}
