/** The erasure commands. None of them has an email address, and each does a bounded amount of work. */

import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { succeeded } from '#node/core/log/outcome.ts'
import type { StateModules } from '#node/core/state/definition.ts'
import { addressHashSchema } from '#node/shop/accounts/address-hash.ts'
import { checkAccount, deleteAccount, revocationResultSchema } from '#node/shop/accounts/commands.ts'
import type { ErasureJob } from '#node/shop/accounts/erasures-table.ts'
import { eraseOrder } from '#node/shop/orders/changes/pending-erasure.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { personalPageLength } from '#node/shop/records/messages.ts'
import type { RecordRows } from '#node/shop/records/records-table.ts'
import { named } from '#util/audit.ts'
import { orderIdSchema, text, userIdSchema } from '#util/id-schemas.ts'
import { isGuest, type LogIndex, type OrderId, type UserId } from '#util/ids.ts'
import { buyersPerCommandMax, emailChangesSchema, ordersPerCommandMax } from './erasure.ts'

/**
 * Erases the next batch of orders of the job's account, and of the guests who later logged in to that
 * account. A password reset may have created this account as the replacement of an older one. In that case,
 * finishing the job creates a new job for the older account.
 *
 * Returns the users that this batch reached besides the account: guests, and the replaced account.
 */
function advanceJob(tables: OrderRows, job: ErasureJob): UserId[] {
  const { account } = job
  let { user, afterIndex } = job
  const guests: UserId[] = []
  for (let budget = ordersPerCommandMax; budget > 0;) {
    const orders = tables.orders.headsAfter(user, afterIndex, budget)
    for (const order of orders) eraseOrder(tables, order.id)
    if (orders.length === budget) {
      afterIndex = orders.at(-1)?.index ?? afterIndex
      break
    }
    budget -= orders.length + 1
    const guest = tables.addresses.guestAfter(account, user === account ? null : user)
    if (guest === null) {
      tables.erasures.deleteJob(account)
      const replaced = tables.accounts.findPredecessor(account)
      if (replaced === null) return guests
      tables.eraseUser(replaced)
      tables.erasures.putJob({ account: replaced, user: replaced, afterIndex: 0 })
      return [...guests, replaced]
    }
    guests.push(guest)
    user = guest
    afterIndex = 0
  }
  tables.erasures.putJob({ account, user, afterIndex })
  return guests
}

/** Erases an account and the first batch of its orders. */
export const eraseAccount = command('account.erase', {
  level: 1,
  /** `previousHash` is the hash that the owner's password was verified against. Staff omit it. */
  body: z.object({ user: userIdSchema, previousHash: text().max(300).optional() }),
  result: revocationResultSchema,
  apply(tables: OrderRows, { user, previousHash }, { index }) {
    const hash = previousHash ?? tables.accounts.get(user)?.passwordHash ?? ''
    const account = checkAccount(tables, { user, previousHash: hash })
    if ('result' in account) return account
    deleteAccount(tables, account, index)
    const guests = advanceJob(tables, { account: user, user, afterIndex: 0 })
    tables.erasures.append({ index, guests })
    return succeeded({ user, sessionsSince: index })
  },
  audit: () => named('customer.erased', 'account'),
})

/** Erases the next batch of orders of an unfinished account erasure, if there is any. */
export const continueErasure = command('erasure.continue', {
  level: 1,
  /** `after` skips the erasures up to and including that of this account, which has failed. */
  body: z.object({ after: userIdSchema.optional() }),
  apply(tables: OrderRows, { after }, { index }) {
    const job = tables.erasures.nextJob(after)
    if (job !== null) tables.erasures.append({ index, guests: advanceJob(tables, job) })
    return succeeded(null)
  },
})

/**
 * Erases orders, and the guests who placed them unless those have since logged in to an account. Skips
 * unknown ids.
 */
export const eraseOrders = command('orders.erase', {
  level: 1,
  body: z.object({ orders: z.array(orderIdSchema).max(ordersPerCommandMax) }),
  apply(tables: OrderRows, { orders: ids }, { index }) {
    const orders = ids.flatMap((id) => tables.orders.getHead(id) ?? [])
    for (const order of orders) eraseOrder(tables, order.id)
    const users = new Set(orders.map((order) => order.user))
    const guests = [...users].filter((user) => isGuest(tables.addresses.findOwner(user)))
    tables.erasures.append({ index, guests, orders: orders.map((order) => order.id) })
    return succeeded(null)
  },
  audit: (_, { orders }) => (orders.length === 0 ? () => [] : named('customer.erased', 'orders')),
})

/**
 * Erases previous email addresses of accounts. Each of `changes` identifies one change of address, whose old
 * address is erased.
 */
export const erasePreviousEmails = command('previous-emails.erase', {
  level: 1,
  body: z.object({ changes: emailChangesSchema }),
  apply({ emailChanges, erasures }: OrderRows, { changes }, { index }) {
    for (const change of changes) emailChanges.erasePrevious(change)
    erasures.append({ index })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'previous-emails'),
})

/** Records the hash of an address that is being erased, so that imports skip the address. Idempotent. */
export const recordErasedAddress = command('erased-address.record', {
  level: 5,
  body: z.object({ hash: addressHashSchema }),
  apply({ erasedAddresses, erasures }: OrderRows, { hash }, { index }) {
    if (erasedAddresses.has(hash)) return succeeded(null)
    erasedAddresses.add([hash])
    erasures.append({ index, orders: [hash as OrderId] })
    return succeeded(null)
  },
  // Leave the hash out, because the audit log would tell whether a guessed address was erased.
  audit: ({ erasedAddresses }, { hash }) =>
    erasedAddresses.has(hash) ? () => [] : named('customer.erased', 'address'),
})

/**
 * Erases personal records (stored items that belong to an email address, such as an extension's queued
 * emails) by their erasure ids. It also makes every node purge deleted data from its files. With an empty
 * list, that purge is its only effect.
 */
export const eraseRecords = command('records.erase', {
  level: 1,
  body: z.object({ ids: z.array(orderIdSchema).max(personalPageLength) }),
  apply({ records, erasures }: OrderRows & RecordRows, { ids }, { index }) {
    for (const id of ids) records.erase(id, index)
    records.personal.markPurged()
    erasures.append({ index, orders: ids })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'records'),
})

/**
 * Deletes the next batch of buyers' names and addresses from invoices whose legal retention period is over.
 * These buyers were erased from their orders earlier, but had to stay on the invoices. Returns whether it
 * deleted any.
 *
 * The primary computes `issuedBefore` from the checkout settings at `revision` and passes it in, because
 * voters may have different time zone data.
 */
export const expireBuyers = command('invoice-buyers.expire', {
  level: 1,
  body: z.object({ issuedBefore: text().max(40), revision: z.int().min(0) }),
  apply({ invoices, pricing, erasures }: OrderRows, { issuedBefore, revision }, { index }) {
    if (revision !== pricing.settings().revision || !invoices.hasExpiredBuyers(issuedBefore))
      return succeeded(false)
    invoices.deleteExpiredBuyers(issuedBefore, buyersPerCommandMax)
    erasures.append({ index })
    return succeeded(true)
  },
})

/**
 * Repeats erasures in a restored backup, which may still contain the erased data. In one pass, it erases the
 * given users and orders, and completes the erasures that were unfinished in the backup.
 *
 * Besides order ids, `orders` also contains the ids of erased personal records and of rows in the
 * `personalData` of `modules`, and the hashes of erased addresses.
 */
export function eraseRestored(
  tables: OrderRows & RecordRows,
  modules: StateModules,
  { users, orders }: { readonly users: readonly UserId[]; readonly orders: readonly OrderId[] },
  index: LogIndex,
): void {
  for (const user of users) {
    const account = tables.accounts.get(user)
    if (account !== null) deleteAccount(tables, account, index)
    // Erase the user's orders even if the backup has no such account: the user may have registered after it
    // was taken.
    tables.erasures.putJob({ account: user, user, afterIndex: 0 })
  }
  for (let job = tables.erasures.nextJob(); job !== null; job = tables.erasures.nextJob())
    advanceJob(tables, job)
  for (const order of orders.flatMap((id) => tables.orders.getHead(id) ?? [])) eraseOrder(tables, order.id)
  for (const { personalData } of modules) personalData?.eraseRestored(tables, orders)
  for (const id of orders) tables.records.erase(id, index)
  tables.erasedAddresses.add(orders)
  if (users.length + orders.length > 0) tables.erasures.append({ index })
}
