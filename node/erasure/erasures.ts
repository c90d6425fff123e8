import { z } from 'zod'
import { accountRecordSchema } from '../accounts/account.ts'
import { erasureLevel } from '../accounts/commands.ts'
import { Fault, isFault } from '../kit/faults.ts'
import { text, userIdSchema } from '../kit/id-schemas.ts'
import { emailKey } from '../kit/ids.ts'
import type { UserId } from '../kit/ids.ts'
import { everyTurn } from '../kit/waits.ts'
import { lowestLevel } from '../log/commands.ts'
import type { OrderContext } from '../orders/context.ts'
import { isClosed } from '../orders/order.ts'
import { foundOrderSchema, openOrdersListedMax, ordersPerCommandMax } from './erasure.ts'
import type { ErasureReport } from './erasure.ts'

/** The contacts that one query reads, in some 10 ms. An index would be one more copy of each address, and slow every order. */
const contactsPerQueryMax = 2_000
const continueIntervalMs = 2_000

const querySchema = z.object({
  email: text().max(254),
  account: userIdSchema.nullable(),
  afterIndex: z.int().min(0),
})
const pageSchema = z.object({ orders: z.array(foundOrderSchema), next: z.int().nullable() })
type Query = z.infer<typeof querySchema>
type Page = z.infer<typeof pageSchema>

declare module '../log/reads.ts' {
  interface VoterQueries {
    'orders-of-person': Query
  }
}

/** Finds and erases a person by e-mail address, and finishes the erasure of accounts with many orders. */
export class ErasureService {
  readonly #context: OrderContext

  constructor(context: OrderContext) {
    this.#context = context
    context.log.answer('orders-of-person', querySchema, (query) => this.#findOrders(query))
  }

  start(): void {
    everyTurn(this.#context, continueIntervalMs, () => this.#continue(), 'an erasure could not go on yet')
  }

  /**
   * Returns what `erase` would erase now: the account with this address, its orders and those of its linked guests, and every
   * order whose contact has the address. Case and surrounding space don't matter.
   *
   * @throws Fault `no-primary`, or `conflict` while a member runs an earlier release.
   */
  async preview(email: string): Promise<ErasureReport> {
    return await this.#visit(email, async () => undefined)
  }

  /**
   * Erases what `preview` reports. After a failure a part may be erased, and a repeated call erases the rest.
   *
   * @throws Fault as `preview`, and `outcome-unknown`.
   */
  async erase(email: string): Promise<ErasureReport> {
    const { log } = this.#context
    const report = await this.#visit(email, async (found) => {
      await log.run(log.freshCommandId(), { kind: 'orders.erase', orders: found.map(({ id }) => id) })
    })
    // The account goes last, because a repeated call finds its orders through it.
    if (report.account !== null) await this.#eraseAccount(report.account)
    return report
  }

  async #eraseAccount(user: UserId): Promise<void> {
    const { log } = this.#context
    try {
      await log.run(log.freshCommandId(), { kind: 'account.erase', user }, { waitLocal: true })
    } catch (error) {
      // Somebody else has erased it meanwhile.
      if (!isFault(error) || error.code !== 'not-found') throw error
    }
  }

  async #visit(email: string, visit: (orders: Page['orders']) => Promise<void>): Promise<ErasureReport> {
    const { log, members } = this.#context
    if (lowestLevel(members.list()) < erasureLevel)
      throw new Fault('conflict', 'staff can erase a person once every member runs Souk 0.6')
    const found = await log.query({ kind: 'account-by-email', email })
    const account = accountRecordSchema.nullable().parse(found ?? null)?.id ?? null
    const report: ErasureReport = { account, closedOrders: 0, openOrders: 0, pending: [] }
    for (let afterIndex: number | null = 0; afterIndex !== null;) {
      const page = await log.query({ kind: 'orders-of-person', email, account, afterIndex })
      const { orders, next }: Page = pageSchema.parse(page)
      if (orders.length > 0) await visit(orders)
      const open = orders.filter((order) => !order.isClosed).map(({ id, number }) => ({ id, number }))
      report.closedOrders += orders.length - open.length
      report.openOrders += open.length
      report.pending = [...report.pending, ...open].slice(0, openOrdersListedMax)
      afterIndex = next
    }
    return report
  }

  #findOrders({ email, account, afterIndex }: Query): Page {
    const table = this.#context.stores.shop.orders
    const key = emailKey(email)
    const contacts = table.contactsAfter(afterIndex, contactsPerQueryMax)
    const found = contacts
      .filter((one) => one.owner === account || (one.email !== null && emailKey(one.email) === key))
      .slice(0, ordersPerCommandMax)
    const last = found[ordersPerCommandMax - 1] ?? contacts[contactsPerQueryMax - 1]
    const orders = found
      .flatMap(({ id }) => table.standing(id) ?? [])
      .map((order) => ({ id: order.id, number: order.number, isClosed: isClosed(order) }))
    return { orders, next: last?.index ?? null }
  }

  async #continue(): Promise<void> {
    const { log, stores, logger } = this.#context
    try {
      while (log.isPrimary() && stores.shop.erasures.nextJob() !== null)
        await log.run(log.freshCommandId(), { kind: 'erasure.continue' }, { waitLocal: true })
    } catch (error) {
      if (!isFault(error)) throw error
      logger.debug({ code: error.code }, 'an erasure goes on later')
    }
  }
}
