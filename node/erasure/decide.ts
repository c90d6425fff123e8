/** Applies erasures. No command names a person by anything but random ids, and each does a bounded amount of work. */
import { checkAccount, deleteAccount } from '../accounts/decide.ts'
import type { Erasure, ErasureJob } from '../accounts/erasures-table.ts'
import { isGuest } from '../kit/ids.ts'
import type { LogIndex, OrderId, UserId } from '../kit/ids.ts'
import type { Commands } from '../log/commands.ts'
import { done } from '../log/outcome.ts'
import type { ApplyOutcome } from '../log/outcome.ts'
import { isClosed } from '../orders/order.ts'
import type { OrderRows, OrderStanding } from '../orders/orders-table.ts'
import { ordersPerCommandMax } from './erasure.ts'

function eraseOrder(tables: OrderRows, order: OrderStanding): void {
  if (isClosed(order)) tables.orders.erasePersonalData(order.id)
  else tables.orders.markErasurePending(order.id)
}

/** Erases the next orders of the job's account and its linked guests. Returns the guests that it reached. */
function advanceJob(tables: OrderRows, job: ErasureJob): UserId[] {
  const { account } = job
  let { user, afterIndex } = job
  const guests: UserId[] = []
  for (let budget = ordersPerCommandMax; budget > 0;) {
    const orders = tables.orders.standingsAfter(user, afterIndex, budget)
    for (const order of orders) eraseOrder(tables, order)
    if (orders.length === budget) {
      afterIndex = orders.at(-1)?.index ?? afterIndex
      break
    }
    budget -= orders.length + 1
    const guest = tables.belongings.guestAfter(account, user === account ? null : user)
    if (guest === null) {
      tables.erasures.deleteJob(account)
      return guests
    }
    guests.push(guest)
    user = guest
    afterIndex = 0
  }
  tables.erasures.putJob({ account, user, afterIndex })
  return guests
}

function record(tables: OrderRows, erasure: Erasure, value: unknown = null): ApplyOutcome {
  tables.erasures.append(erasure)
  return done(value, { sessionsEnded: true })
}

/** Erases an account, and begins with its orders. Value: `{user, sessionsSince}`. */
export function applyAccountErase(
  tables: OrderRows,
  { user, previousHash }: Commands['account.erase'],
  index: LogIndex,
): ApplyOutcome {
  const hash = previousHash ?? tables.accounts.get(user)?.passwordHash ?? ''
  const account = checkAccount(tables, { user, previousHash: hash })
  if ('result' in account) return account
  deleteAccount(tables, account, index)
  const guests = advanceJob(tables, { account: user, user, afterIndex: 0 })
  return record(tables, { index, guests, orders: [] }, { user, sessionsSince: index })
}

/** Goes on with an account that has more orders than one command erases. Value: null. */
export function applyErasureContinue(tables: OrderRows, index: LogIndex): ApplyOutcome {
  const job = tables.erasures.nextJob()
  return job === null ? done(null) : record(tables, { index, guests: advanceJob(tables, job), orders: [] })
}

/** Erases orders, and the guests who placed them and belong to no account. Unknown ids are skipped. Value: null. */
export function applyOrdersErase(tables: OrderRows, ids: readonly OrderId[], index: LogIndex): ApplyOutcome {
  const orders = ids.flatMap((id) => tables.orders.standing(id) ?? [])
  for (const order of orders) eraseOrder(tables, order)
  const users = new Set(orders.map(({ user }) => user))
  const guests = [...users].filter((user) => isGuest(tables.belongings.ownerOf(user)))
  return record(tables, { index, guests, orders: orders.map(({ id }) => id) })
}

/** Erases users and orders in a restored backup, all at once, and finishes the erasures that it has begun. */
export function eraseRestored(
  tables: OrderRows,
  { users, orders }: { readonly users: readonly UserId[]; readonly orders: readonly OrderId[] },
  index: LogIndex,
): void {
  for (const user of users) {
    const account = tables.accounts.get(user)
    if (account !== null) deleteAccount(tables, account, index)
    // Also for a guest, who may have made the account after the backup.
    tables.erasures.putJob({ account: user, user, afterIndex: 0 })
  }
  for (let job = tables.erasures.nextJob(); job !== null; job = tables.erasures.nextJob())
    advanceJob(tables, job)
  for (const order of orders.flatMap((id) => tables.orders.standing(id) ?? [])) eraseOrder(tables, order)
  if (users.length + orders.length > 0) tables.erasures.append({ index, guests: [], orders: [] })
}
