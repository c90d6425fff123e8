/** Erases the personal data in withdrawals when a customer's data is erased. */

import { z } from 'zod'
import { command, query, succeeded, type PersonalData } from '#node/core/module.ts'
import { named } from '#util/audit.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { withdrawalsPerPageMax } from './withdrawal.ts'
import type { WithdrawalRows } from './withdrawals-table.ts'

/** Returns a page of the ids of the withdrawals that were submitted with a given email address. */
export const withdrawalsOfPerson = query('withdrawals-of-person', {
  level: 1,
  request: z.object({ emailKey: text(), afterId: text().max(40) }),
  response: z.array(orderIdSchema),
})

/**
 * Erases the statements (the text that consumers typed) of withdrawals. It also adds their ids to the list of
 * erased orders, which is used to erase them again after a restore from an older backup.
 */
export const eraseWithdrawals = command('withdrawals.erase', {
  level: 1,
  body: z.object({ ids: z.array(orderIdSchema).max(withdrawalsPerPageMax) }),
  apply({ withdrawals, erasures }: WithdrawalRows, { ids }, { index }) {
    for (const id of ids) withdrawals.erase(id)
    erasures.append({ index, orders: ids })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'withdrawals'),
})

/** The module's hook for erasures. */
export const personalData: PersonalData<Pick<WithdrawalRows, 'withdrawals'>, OrderId> = {
  // Deleting an account does not erase every statement with the account's email address. It erases only the
  // statements linked to the account's orders, and those that the account submitted (`eraseUser`).
  isErasedWithAccount: false,
  findIds: (log, emailKey, afterId) => log.query(withdrawalsOfPerson, { emailKey, afterId }),
  erase: (log, ids) => log.submit(eraseWithdrawals, { ids }),
  eraseRestored: ({ withdrawals }, ids) => ids.forEach((id) => withdrawals.erase(id)),
}
