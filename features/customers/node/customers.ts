import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { query } from '#node/core/module.ts'
import { cleanEmail } from '#node/shop/accounts/accounts.ts'
import { recordPasswordReset, verifyEmail } from '#node/shop/accounts/commands.ts'
import { requireFound } from '#util/errors.ts'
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
import { importCustomers, isImportable } from './import.ts'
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
 * Reads customers from the voters, stores the staff's notes, and verifies the email addresses of accounts.
 * Each method may throw `no-primary`.
 */
export class CustomerService {
  readonly #context: Core<NoteRows>

  constructor(context: Core<NoteRows>) {
    this.#context = context
    const { log, reports, shop } = context
    log.handleQuery(freeEmailsQuery, ({ emails }) => emails.map((email) => isImportable(shop, email)))
    log.handleQuery(customersQuery, (request) => reports.run(customerReport, request))
    log.handleQuery(notesQuery, ({ order }) => shop.notes.list(order).filter((note) => !note.isAboutCustomer))
  }

  /**
   * Returns a page of customers, those with the latest order first.
   * @throws `invalid-request` for a cursor of another list
   */
  list(request: CustomerQuery): Promise<CustomerPage> {
    return this.#context.log.query(customersQuery, request, { isReport: true })
  }

  /**
   * Returns the customer of an order or an account.
   * @throws `not-found`
   */
  async get(id: string): Promise<Customer> {
    const [customer] = subjectSchema.safeParse(id).success ? (await this.list({ id, limit: 1 })).items : []
    return requireFound(customer, 'there is no such customer')
  }

  /**
   * Creates accounts for a batch of imported customers, and returns for each customer whether an account was
   * created. A retry with the same `id` has no further effect.
   */
  async import(batch: readonly ImportedCustomer[], id: CommandId, by: string): Promise<boolean[]> {
    const customers = batch.map((customer) => ({
      ...customer,
      id: createAccountId(this.#context.random.bytes(16)),
      email: cleanEmail(customer.email),
    }))
    return await this.#context.log.propose(importCustomers, id, { customers, by })
  }

  /** Returns for each customer whether `import` would create an account, without changing anything. */
  previewImport(batch: readonly ImportedCustomer[]): Promise<boolean[]> {
    return this.#context.log.query(freeEmailsQuery, { emails: batch.map((customer) => customer.email) })
  }

  /** Returns the notes on an order, newest first. */
  listNotes(order: OrderId): Promise<Note[]> {
    return this.#context.log.query(notesQuery, { order })
  }

  /**
   * Adds a note and returns its id. A retry with the same `command` id adds no second note.
   * @throws `not-found`, or `conflict` if the order or account has too many notes
   */
  addNote(note: Omit<Note, 'id' | 'at'>, command?: CommandId): Promise<number> {
    return this.#context.log.propose(addNote, command, note)
  }

  /**
   * Deletes a note. If `authorId` is given, the note must have been written by that author.
   * @throws `not-found` if the note's `isAboutCustomer` differs from the argument, or `forbidden` if it has
   * another author
   */
  async deleteNote(id: number, isAboutCustomer: boolean, authorId?: string): Promise<void> {
    await this.#context.log.submit(deleteNote, { id, isAboutCustomer, authorId })
  }

  /**
   * Publishes the event `account.verification-requested`, which triggers the email with the verification
   * link. The request counts toward the same limit as the account's password resets.
   */
  async requestVerification(user: UserId, client: string, locale?: string, id?: CommandId): Promise<void> {
    const body = { user, client, locale, isVerification: true } as const
    await this.#context.log.propose(recordPasswordReset, id, body)
  }

  /**
   * Marks an account's email address as verified. `since` is the account's `sessionsSince` from the
   * verification link. It waits for this node's rows, from which the next page reads a group's membership.
   * @throws `forbidden` if the account's sessions were revoked after the link was issued
   */
  async verifyEmail(user: UserId, since: LogIndex): Promise<void> {
    await this.#context.log.submit(verifyEmail, { user, since }, { waitLocal: true })
  }
}
