/**
 * Imports customers from another shop. Each customer becomes an account without a password, and must use the
 * password reset to log in.
 */

import { z } from 'zod'
import { formatInstant } from '#node/core/log/outcome.ts'
import { command, succeeded } from '#node/core/module.ts'
import { hashAddress } from '#node/shop/accounts/address-hash.ts'
import { createAccount, saveAddress } from '#node/shop/accounts/commands.ts'
import { describeBatch } from '#util/audit.ts'
import { normalizeEmail } from '#util/email.ts'
import { omitUndefined, text } from '#util/id-schemas.ts'
import { customersPerCommandMax, importedCustomerSchema } from './customer.ts'
import type { NoteRows } from './notes.ts'

/**
 * Returns whether an import creates an account for a stored address. It skips an address that was erased. It
 * also leaves an existing account unchanged: anybody can register any address, so adding the imported data
 * could reveal it to a stranger.
 */
export function isImportable(rows: NoteRows, email: string): boolean {
  const isErased = rows.erasedAddresses.has(hashAddress(rows, normalizeEmail(email)))
  return !isErased && rows.accounts.byEmail(email) === null
}

/** Creates the accounts that are importable, and returns for each customer whether an account was created. */
export const importCustomers = command('customers.import', {
  level: 1,
  body: z.object({
    customers: z.array(importedCustomerSchema).min(1).max(customersPerCommandMax),
    by: text().max(100),
  }),
  result: z.array(z.boolean()),
  isRepeatableForDay: true,
  apply(rows: NoteRows, { customers, by }, position) {
    const at = formatInstant(position.atMs)
    const outcomes = customers.map(({ id, email, name, address, note }) => {
      const account = { id, email, ...omitUndefined({ name }), passwordHash: '', createdAt: at }
      if (!isImportable(rows, email) || !createAccount.apply(rows, { account }, position).result.ok)
        return false
      if (address !== undefined)
        saveAddress.apply(rows, { user: id, address: { ...address, id: 'imported' } }, position)
      if (note !== undefined)
        rows.notes.insert({
          id: rows.notes.nextImportedId(),
          subject: id,
          isAboutCustomer: true,
          text: note,
          by,
          at,
        })
      return true
    })
    return succeeded(outcomes)
  },
  author: ({ by }) => by,
  audit: () => (result) =>
    describeBatch('customer.imported', 'customers', (result as boolean[]).filter(Boolean).length),
})
