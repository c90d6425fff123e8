import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { query, type PersonalData } from '#node/core/module.ts'
import type { UserService } from '#node/shop/accounts/accounts.ts'
import { addressHashSchema, hashAddress } from '#node/shop/accounts/address-hash.ts'
import { accountByEmail } from '#node/shop/accounts/queries.ts'
import { getRetentionCutoff } from '#node/shop/invoices/retention.ts'
import { hasLostContact } from '#node/shop/orders/changes/pending-erasure.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { RecordRows } from '#node/shop/records/records-table.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { dayMs } from '#util/durations.ts'
import { isEmail, toComparableEmail, toStoredEmail } from '#util/email.ts'
import { ignoreNotFound, rethrowAfterSideEffect, rethrowUnexpected } from '#util/errors.ts'
import { orderIdSchema, text, userIdSchema } from '#util/id-schemas.ts'
import type { OrderId, UserId } from '#util/ids.ts'
import { repeatingTask } from '#util/timing.ts'
import {
  eraseOrders,
  eraseAccount,
  erasePreviousEmails,
  continueErasure,
  expireBuyers,
  eraseRecords,
  recordErasedAddress,
} from './commands.ts'
import { contactOrdersReport } from './contact-orders.ts'
import {
  emailChangesSchema,
  previousEmailsPerCommandMax,
  ordersPerCommandMax,
  type ErasureReport,
} from './erasure.ts'
import { describeOrders, foundPageSchema, visitOrders, type Visitor } from './found-orders.ts'
import { personOrdersReport } from './person-orders.ts'

const continueIntervalMs = 2_000
/** The most addresses that one query looks up. No batch of an import is larger. */
const addressesPerQueryMax = 200

/** Finds a page of the orders that belong to an account or have a contact email. */
const ordersOfPerson = query('orders-of-person', {
  level: 1,
  request: z.object({
    email: text().max(254),
    account: userIdSchema.nullable(),
    afterIndex: z.int().min(0),
  }),
  response: foundPageSchema,
})
/** Finds a page of the orders of a customer who has no email address, by one of those orders. */
const ordersOfContact = query('orders-of-contact', {
  level: 4,
  request: z.object({ order: orderIdSchema, afterIndex: z.int().min(0) }),
  response: foundPageSchema,
})
/**
 * Finds a batch of the guest orders that were placed with an account's email address. The account owns those
 * orders only if it has verified the address; otherwise the result is empty.
 */
const claimedOrders = query('claimed-orders', {
  level: 1,
  request: z.object({ user: userIdSchema }),
  response: z.array(orderIdSchema),
})
const lostContact = query('lost-contact', {
  level: 4,
  request: z.object({ order: orderIdSchema }),
  response: z.boolean(),
})
const changesFromEmail = query('changes-from-email', {
  level: 1,
  request: z.object({ email: text().max(254) }),
  response: emailChangesSchema,
})
const erasedAddresses = query('erased-addresses', {
  level: 5,
  request: z.object({ hashes: z.array(addressHashSchema).max(addressesPerQueryMax) }),
  response: z.array(z.boolean()),
})
type OrdersReport = Omit<ErasureReport, 'rowsByModule' | 'records'>
const asReport = { isReport: true }

/**
 * Erases a person's data (GDPR Article 17). In the background, it continues unfinished account erasures, and
 * deletes erased buyers from invoices once the legal retention period ends.
 */
export class ErasureService {
  readonly #context: Core<OrderRows & RecordRows>
  readonly #users: UserService
  readonly #records: RecordService
  /** When this node last started a purge of deleted personal records, in monotonic time. */
  #purgedAtMs: number

  constructor(context: Core<OrderRows & RecordRows>, users: UserService, records: RecordService) {
    const { log, reports, shop } = context
    this.#context = context
    this.#users = users
    this.#records = records
    this.#purgedAtMs = context.clock.monotonicMs()
    const limit = ordersPerCommandMax
    log.handleQuery(ordersOfPerson, async (request) =>
      describeOrders(context, await reports.run(personOrdersReport, { ...request, limit })),
    )
    log.handleQuery(ordersOfContact, async (request) =>
      describeOrders(context, await reports.run(contactOrdersReport, { ...request, limit })),
    )
    log.handleQuery(claimedOrders, ({ user }) => {
      const { accounts, orders } = shop
      const account = accounts.get(user)
      return account?.isEmailVerified ? orders.findGuestOrders(account.email, ordersPerCommandMax) : []
    })
    log.handleQuery(lostContact, (request) => {
      const order = shop.orders.get(request.order)
      return order !== null && hasLostContact(shop, order)
    })
    log.handleQuery(erasedAddresses, ({ hashes }) => hashes.map((hash) => shop.erasedAddresses.has(hash)))
    log.handleQuery(changesFromEmail, ({ email }) =>
      shop.emailChanges.findByPrevious(email, previousEmailsPerCommandMax),
    )
  }

  start(): void {
    repeatingTask(this.#context, continueIntervalMs, () => this.#continue(), 'failed to continue an erasure')
  }

  /**
   * Erases an account and its personal data at its owner's request. Open orders keep their contact data until
   * they close. A retry after a failure erases the rest.
   * @throws Like `UserService.changePassword`, and `outcome-unknown` once it has erased anything.
   */
  async deleteAccount({ user, password }: { user: UserId; password: string }): Promise<void> {
    const account = await this.#users.verifyPassword(user, password)
    const { log } = this.#context
    let hasErased = false
    try {
      for (let orders; (orders = await log.query(claimedOrders, { user })).length > 0; hasErased = true)
        await log.submit(eraseOrders, { orders })
      // Erase the other data that is stored under this email address only if the account has verified the
      // address. Otherwise anybody could register with a stranger's address and erase the stranger's data.
      if (account.isEmailVerified) {
        await this.#recordAddress(account.email)
        await this.#visitModules(account.email, async (data, ids) => {
          if (!data.isErasedWithAccount) return
          await data.erase(log, ids)
          hasErased = true
        })
        await this.#visitRecords(account.email, async (ids) => {
          await log.submit(eraseRecords, { ids })
          hasErased = true
        })
      }
      await this.#users.endSessions(eraseAccount, { user, previousHash: account.passwordHash })
    } catch (error) {
      if (hasErased) rethrowAfterSideEffect('some of the account’s data was erased', error)
      throw error
    }
  }

  /**
   * Returns what `erase` would erase: the account with this email, its orders and those of its linked
   * guests, every order with this email in its contact or on an invoice, its personal records, and its rows
   * in every module that declares `personalData`. Case and surrounding whitespace are ignored.
   * @throws `no-primary`.
   */
  async preview(email: string): Promise<ErasureReport> {
    return {
      ...(await this.#visit(email)),
      rowsByModule: await this.#visitModules(email),
      records: await this.#visitRecords(email),
    }
  }

  /**
   * Erases what `preview` reports. It is not atomic, but a retry after a failure erases the rest.
   * @throws `outcome-unknown`, and the errors of `preview`.
   */
  async erase(email: string): Promise<ErasureReport> {
    const { log } = this.#context
    await this.#recordAddress(email)
    await this.#fenceLateContacts()
    // Count the rows of the modules first, because erasing an order may also erase the rows that refer to it.
    const rowsByModule = await this.#visitModules(email)
    const report = await this.#visit(email, (orders) => log.submit(eraseOrders, { orders }))
    for (let changes; (changes = await this.#findEmailChanges(email)).length > 0;)
      await log.submit(erasePreviousEmails, { changes })
    await this.#visitModules(email, (data, ids) => data.erase(log, ids))
    const records = await this.#visitRecords(email, (ids) => log.submit(eraseRecords, { ids }))
    // The account is erased last, because a retry needs it to find the remaining orders. A concurrent request
    // may erase it first.
    if (report.account !== null)
      await log.submit(eraseAccount, { user: report.account }, { waitLocal: true }).catch(ignoreNotFound)
    return { ...report, rowsByModule, records }
  }

  /**
   * Like `preview`, for the customer of an order that has no email address. That customer has only orders:
   * those with the same `contactKey`.
   * @throws `no-primary`
   */
  async previewContact(order: OrderId): Promise<ErasureReport> {
    return await this.#visitContact(order)
  }

  /** Like `erase`, for what `previewContact` reports. */
  async eraseContact(order: OrderId): Promise<ErasureReport> {
    await this.#fenceLateContacts()
    return await this.#visitContact(order, (orders) => this.#context.log.submit(eraseOrders, { orders }))
  }

  /**
   * Returns whether an order's contact was erased. The order itself can't tell, because it may never have had
   * a contact.
   * @throws `no-primary`
   */
  async hasLostContact(order: OrderId): Promise<boolean> {
    return await this.#context.log.query(lostContact, { order })
  }

  /**
   * Returns those of up to 200 addresses that were erased, in any spelling. An import must not store them.
   * @throws `no-primary`
   */
  async findErased(emails: readonly string[]): Promise<Set<string>> {
    const { log, shop } = this.#context
    if (emails.length === 0 || !log.supports(erasedAddresses)) return new Set()
    const hashes = emails.map((email) => hashAddress(shop, toComparableEmail(email)))
    const found = await log.query(erasedAddresses, { hashes })
    return new Set(emails.filter((_, at) => found[at]))
  }

  /** Makes imports skip an address. Call it before erasing its rows, or a running import could add them again. */
  async #recordAddress(email: string): Promise<void> {
    const { log, shop } = this.#context
    if (log.supports(recordErasedAddress))
      await log.submit(recordErasedAddress, { hash: hashAddress(shop, toComparableEmail(email)) })
  }

  /**
   * Records an erasure of nothing. A refused order may get its contact only later, so the search for a
   * person's orders would miss it. After this entry, no earlier order gets a contact (see
   * `applyLateRefusal`).
   */
  async #fenceLateContacts(): Promise<void> {
    await this.#context.log.submit(eraseOrders, { orders: [] })
  }

  /** Calls `visit` with each page of the personal records of an address, and returns their number. */
  async #visitRecords(email: string, visit?: Visitor): Promise<number> {
    for (let count = 0, afterId = ''; ;) {
      const { items, needsPurge } = await this.#records.listPersonal(email, afterId)
      // Also call `visit` with an empty page if deleted records have not been purged from the files yet. One
      // of those records may have belonged to this person.
      if (items.length > 0 || needsPurge) await visit?.(items.map(({ id }) => id))
      if (items.length === 0) return count
      count += items.length
      afterId = items.at(-1)!.id
    }
  }

  /**
   * Makes the nodes purge deleted personal records from their files, at most once a day, because a purge
   * reads all database files.
   */
  async #purgeDeletedRecords(): Promise<void> {
    const { clock, log, shop } = this.#context
    if (clock.monotonicMs() - this.#purgedAtMs < dayMs) return
    if (!log.mayRunJobs() || !shop.records.personal.needsPurge()) return
    await log.submit(eraseRecords, { ids: [] })
    this.#purgedAtMs = clock.monotonicMs()
  }

  /**
   * Calls `visit` with each page of the rows that have this email address, in every module that declares
   * `personalData`. Returns the number of those rows by module.
   */
  async #visitModules(
    email: string,
    visit?: (data: PersonalData, ids: string[]) => Promise<unknown>,
  ): Promise<ErasureReport['rowsByModule']> {
    const emailKey = toComparableEmail(email)
    const { log, shop } = this.#context
    const counts: Record<string, number> = {}
    for (const { name, personalData } of shop.application.modules) {
      if (personalData === undefined) continue
      counts[name] = 0
      let ids: string[] = []
      while ((ids = await personalData.findIds(log, emailKey, ids.at(-1) ?? '')).length > 0) {
        await visit?.(personalData, ids)
        counts[name] += ids.length
      }
    }
    return counts
  }

  async #findEmailChanges(email: string): Promise<z.infer<typeof emailChangesSchema>> {
    const stored = toStoredEmail(email)
    return isEmail(stored) ? await this.#context.log.query(changesFromEmail, { email: stored }) : []
  }

  async #visit(email: string, visit?: Visitor): Promise<OrdersReport> {
    const { log, shop } = this.#context
    const stored = toStoredEmail(email)
    const account = (await log.query(accountByEmail, { email: isEmail(stored) ? stored : email }))?.id ?? null
    const former = new Set((await this.#findEmailChanges(email)).map((change) => change.account))
    const read = (afterIndex: number) => log.query(ordersOfPerson, { email, account, afterIndex }, asReport)
    const orders = await visitOrders(shop, read, visit)
    return { ...orders, account, formerAccounts: [...former].filter((id) => id !== account) }
  }

  async #visitContact(order: OrderId, visit?: Visitor): Promise<ErasureReport> {
    const { log, shop } = this.#context
    const read = (afterIndex: number) => log.query(ordersOfContact, { order, afterIndex }, asReport)
    const orders = await visitOrders(shop, read, visit)
    return { ...orders, account: null, formerAccounts: [], rowsByModule: {}, records: 0 }
  }

  async #expireBuyers(): Promise<void> {
    const { log, shop, clusterTime } = this.#context
    // Delete nothing while staff are still reviewing a restore. Staff may have lengthened the retention
    // period after the backup was taken, and the restore has undone that change.
    while (log.mayRunJobs() && shop.orders.review.throughIndex() === null) {
      const { value, revision } = shop.pricing.settings()
      const issuedBefore = getRetentionCutoff(getTrustedMs(clusterTime), value)
      if (!shop.invoices.hasExpiredBuyers(issuedBefore)) return
      const body = { issuedBefore, revision }
      if (!(await log.submit(expireBuyers, body, { waitLocal: true }))) return
    }
  }

  async #continue(): Promise<void> {
    const { failedItems, log, shop, logger } = this.#context
    let after: UserId | undefined
    const submit = () => log.submit(continueErasure, { after }, { waitLocal: true })
    try {
      for (let job; log.mayRunJobs() && (job = shop.erasures.nextJob(after)) !== null;) {
        const item = `erasure: ${job.account}`
        if (failedItems.isFailing(item) || (await failedItems.attemptAsync(item, submit)) === undefined)
          after = job.account
      }
      await failedItems.attemptAsync(expireBuyers.kind, () => this.#expireBuyers())
      await this.#purgeDeletedRecords()
    } catch (error) {
      rethrowUnexpected(error)
      logger.debug({ code: error.code }, 'failed to continue an erasure; retrying')
    }
  }
}
