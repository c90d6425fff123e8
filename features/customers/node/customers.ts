import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { query } from '#node/core/module.ts'
import { cleanEmail } from '#node/shop/accounts/accounts.ts'
import { recordPasswordReset, verifyEmail } from '#node/shop/accounts/commands.ts'
import { SoukError } from '#util/errors.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import { createAccountId, type CommandId, type LogIndex, type OrderId, type UserId } from '#util/ids.ts'
import { customerReport } from './customer-report.ts'
import {
  customerPageSchema,
  customerQuerySchema,
  customersPerCommandMax,
  noteSchema,
  subjectSchema,
  type Customer,
  type CustomerPage,
  type CustomerQuery,
  type ImportedCustomer,
  type Note,
} from './customer.ts'
import { importCustomers } from './import.ts'
import { addNote, deleteNote, type NoteRows } from './notes.ts'

const customersQuery = query('customers', {
  level: 1,
  request: customerQuerySchema,
  response: customerPageSchema,
})
const notesQuery = query('order-notes', {
  level: 1,
  request: z.object({ order: orderIdSchema }),
  response: z.array(noteSchema),
})
const freeEmailsQuery = query('free-emails', {
  level: 1,
  request: z.object({ emails: z.array(text().max(254)).max(customersPerCommandMax) }),
  response: z.array(z.boolean()),
})

/**
 * Reads customers from the voters, keeps the notes of staff, and verifies the addresses of accounts. Each
 * method may throw `no-primary`.
 */
export class CustomerService {
  readonly #log: Core['log']
  readonly #random: Core['random']

  constructor({ log, random, reports, stores }: Core<NoteRows>) {
    this.#log = log
    this.#random = random
    log.handleQuery(freeEmailsQuery, ({ emails }) =>
      emails.map((email) => stores.shop.accounts.byEmail(email) === null),
    )
    log.handleQuery(customersQuery, (request) => reports.run(customerReport, request))
    log.handleQuery(notesQuery, ({ order }) =>
      stores.shop.notes.list(order).filter((note) => !note.isAboutCustomer),
    )
  }

  /**
   * Returns a page of customers, those with the latest order first.
   * @throws `invalid-request` for a cursor of another list
   */
  async list(request: CustomerQuery): Promise<CustomerPage> {
    return await this.#log.query(customersQuery, request, { isReport: true })
  }

  /**
   * Returns the customer with the e-mail address of an order or an account.
   * @throws `not-found`
   */
  async get(id: string): Promise<Customer> {
    const [customer] = subjectSchema.safeParse(id).success ? (await this.list({ id, limit: 1 })).items : []
    if (customer === undefined) throw new SoukError('not-found', 'there is no such customer')
    return customer
  }

  /** Imports a batch, once per `id`, and returns for each customer whether an account was created. */
  async import(batch: readonly ImportedCustomer[], id: CommandId, by: string): Promise<boolean[]> {
    const customers = batch.map((customer) => ({
      ...customer,
      id: createAccountId(this.#random.bytes(16)),
      email: cleanEmail(customer.email),
    }))
    return await this.#log.propose(importCustomers, id, { customers, by })
  }

  /** Returns what `import` would. */
  async previewImport(batch: readonly ImportedCustomer[]): Promise<boolean[]> {
    return await this.#log.query(freeEmailsQuery, { emails: batch.map(({ email }) => email) })
  }

  /** Returns the notes on an order, newest first. */
  async listNotes(order: OrderId): Promise<Note[]> {
    return await this.#log.query(notesQuery, { order })
  }

  /**
   * Adds a note, once per `command`, and returns its id.
   * @throws `not-found`, `conflict` for too many notes
   */
  async addNote(note: Omit<Note, 'id' | 'at'>, command?: CommandId): Promise<number> {
    return await this.#log.propose(addNote, command ?? this.#log.freshCommandId(), note)
  }

  /**
   * Deletes a note of one kind, and with `authorId` only one of that author.
   * @throws `not-found` if it is of the other kind, `forbidden`
   */
  async deleteNote(id: number, isAboutCustomer: boolean, authorId?: string): Promise<void> {
    await this.#log.submit(deleteNote, { id, isAboutCustomer, authorId })
  }

  /** Publishes `account.verification-requested`, within the limit on an account's password resets. */
  async requestVerification(user: UserId, client: string): Promise<void> {
    await this.#log.submit(recordPasswordReset, { user, client, isVerification: true })
  }

  /**
   * Marks an account's address as verified.
   * @throws `forbidden` if its sessions were revoked after `since`
   */
  async verifyEmail(user: UserId, since: LogIndex): Promise<void> {
    await this.#log.submit(verifyEmail, { user, since })
  }
}
