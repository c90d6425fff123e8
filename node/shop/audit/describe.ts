/** What each command of staff adds to the audit log. A command that changes nothing adds nothing. */

import { z } from 'zod'
import { finalizeUpgrade, removeMember, retireMember, updateMember } from '../../core/cluster/commands.ts'
import type { ClusterRows } from '../../core/cluster/members-table.ts'
import type { AnyCommand } from '../../core/log/commands.ts'
import { text } from '../../util/id-schemas.ts'
import type { MemberId, OrderId, VariantId } from '../../util/ids.ts'
import { tryParseJson } from '../../util/json.ts'
import { writeCatalog } from '../catalog/commands.ts'
import { fieldChange, limitChanges } from '../catalog/diff.ts'
import { fullTitle, type CatalogChangeResult } from '../catalog/product.ts'
import { importCustomers } from '../customers/import.ts'
import { addNote, deleteNote, type NoteRows } from '../customers/notes.ts'
import { deleteDiscount, putDiscount } from '../discounts/commands.ts'
import { eraseAccount, eraseOrders, erasePreviousEmails, eraseWithdrawals } from '../erasure/commands.ts'
import { setNumbering } from '../invoices/commands.ts'
import * as orders from '../orders/commands.ts'
import { listDocuments } from '../orders/ledger/invoicing.ts'
import { getLedger } from '../orders/ledger/ledger.ts'
import { pickPersonalData } from '../orders/order.ts'
import { requestRefund, settleUnmatched, withdrawRefunds } from '../payments/commands.ts'
import type { PaymentRows } from '../payments/stripe-table.ts'
import { configureCheckout } from '../quotes/commands.ts'
import { sum } from '../quotes/rounding.ts'
import { deleteRedirect, importRedirects, putRedirect } from '../redirects/commands.ts'
import type { RedirectRows } from '../redirects/redirects-table.ts'
import { setSetting } from '../settings/commands.ts'
import { apiKeyUsesName } from '../settings/setting.ts'
import { createOrder, editOrder, requestPayment } from '../staff-orders/commands.ts'
import { importProducts, updateStock } from '../stock/commands.ts'
import { updateWithdrawal } from '../withdrawals/commands.ts'
import { diffValues } from '../../util/audit.ts'
import type { Audited } from './entry.ts'

type Rows = PaymentRows & NoteRows & ClusterRows & RedirectRows
/** Reads what a command may change, and returns the function that describes the difference after it. */
type Describe<Body = never> = (rows: Rows, body: Body) => (result: unknown) => Audited[]

/** The settings that a node changes by itself, even in the course of a request. */
const unauditedSettings = new Set([apiKeyUsesName, 'acme', 'mail-run', 'alert-test'])
/** The fields whose values are recorded, by setting. Of any other setting, only the names of fields are: it may have secrets. */
const shownFields = new Map([
  ...[
    'payment-methods',
    'mail',
    'synonyms',
    'pages',
    'legal',
    'snippets',
    'collections',
    'backorders',
    'brand',
    'brand-defaults',
  ].map((name) => [name, /^/] as const),
  ['theme', /^(?!fonts)/],
  ['api-keys', /\.(role|ends)$/],
  ['webhooks', /\.(events|disabled\.at)$/],
])
/** A command that creates more products is recorded as one import. */
const createdListedMax = 10

function on<Body>(
  { kind }: AnyCommand & { body: z.ZodType<Body> },
  describe: Describe<Body>,
): [string, Describe] {
  return [kind, describe]
}

/** Describes the change of a value, which is null while it does not exist. */
function describeChange(
  noun: string,
  subject: string,
  before: unknown,
  after: unknown,
  shown?: RegExp | null,
): Audited[] {
  const verb = before === null ? 'created' : after === null ? 'deleted' : 'updated'
  const changes = diffValues(before, after, shown)
  return changes.length === 0 ? [] : [{ action: `${noun}.${verb}`, subject, changes }]
}

function watch(noun: string, subject: string, read: () => unknown, shown?: RegExp | null): () => Audited[] {
  const before = read()
  return () => describeChange(noun, subject, before, read(), shown)
}

const directorySchema = z.object({
  requiresPasskeys: z.boolean(),
  people: z.array(
    z.object({
      id: text(),
      name: text(),
      role: text(),
      passwordHash: text().nullable(),
      passkeys: z.array(z.unknown()),
    }),
  ),
})

/** Describes the setting with the people of the staff, one entry for each. What a login changes is left out. */
function watchStaff(read: () => unknown): () => Audited[] {
  const parse = () => directorySchema.safeParse(read()).data ?? { requiresPasskeys: false, people: [] }
  const before = parse()
  return () => {
    const after = parse()
    const names = new Map([...before.people, ...after.people].map(({ id, name }) => [id, name]))
    const people = [...names].flatMap(([id, name]) => {
      const [was, is] = [before, after].map((directory) => {
        const person = directory.people.find((one) => one.id === id)
        return (
          person && {
            name: person.name,
            role: person.role,
            password: person.passwordHash,
            passkeys: person.passkeys.length || null,
          }
        )
      })
      return describeChange('staff', name, was ?? null, is ?? null, /^(?!password)/)
    })
    const [was, is] = [before, after].map(({ requiresPasskeys }) => ({ requiresPasskeys }))
    return [...people, ...describeChange('setting', 'staff', was, is)]
  }
}

function watchDiscount({ discounts }: Rows, code: string): () => Audited[] {
  return watch('discount', code, () => {
    const discount = discounts.get(code)
    return discount && { ...discount, id: null, revision: null, uses: null }
  })
}

function watchRedirects({ redirects }: Rows, ...paths: (string | null)[]): () => Audited[] {
  const watched = [...new Set(paths)]
    .filter((path) => path !== null)
    .map((path) =>
      watch('redirect', path, () => {
        const target = redirects.findTarget(path)
        return target && { target }
      }),
    )
  return () => watched.flatMap((describe) => describe())
}

/** A batch is one entry with a count. So no customer is named. */
function describeBatch(action: string, field: string, count: number): Audited[] {
  return count === 0 ? [] : [{ action, subject: '', changes: [fieldChange(field, null, String(count))] }]
}

function watchProducts({ history }: Rows): () => Audited[] {
  const listAppended = history.watch()
  return () => {
    const entries = listAppended().map(({ handle, change, fields }): Audited => {
      return { action: `product.${change}`, subject: handle, changes: fields }
    })
    const created = entries.filter(({ action }) => action === 'product.created')
    if (created.length <= createdListedMax) return entries
    const changes = [fieldChange('products', null, String(created.length))]
    return [
      ...entries.filter((entry) => !created.includes(entry)),
      { action: 'product.imported', subject: '', changes },
    ]
  }
}

/** The stock that a batch changes is one entry, because a file may have all of it. */
function watchImport(rows: Rows): (result: unknown) => Audited[] {
  const describeProducts = watchProducts(rows)
  return (result) => {
    const count = sum((result as CatalogChangeResult).outcomes.map(({ stockUpdated = 0 }) => stockUpdated))
    return [...describeProducts(), ...describeBatch('stock.imported', 'variants', count)]
  }
}

function watchStock({ stock, variants }: Rows, ids: readonly VariantId[]): () => Audited[] {
  const before = ids.map((id) => stock.get(id))
  return () => {
    const changes = ids.flatMap((id, index) => {
      const info = variants.get(id)!
      const name = info.sku ?? fullTitle(info)
      return diffValues({ [name]: before[index] }, { [name]: stock.get(id) })
    })
    return changes.length === 0
      ? []
      : [{ action: 'stock.updated', subject: '', changes: limitChanges(changes) }]
  }
}

/** Without `verb`, the action is named after the first entry that the command adds to the order's history. */
function watchOrder(rows: Rows, id: OrderId, verb?: string): () => Audited[] {
  const read = () => {
    const order = rows.orders.get(id)
    if (order === null) return null
    const { number, status, total, holds, confirmBy, history, lines } = order
    const { paid, refunded, credited } = getLedger(order)
    const money = { total, paid: paid || null, refunded: refunded || null, credited: credited || null }
    const items = lines.map(({ title, quantity, unitPrice }) => ({ name: title, quantity, unitPrice }))
    const facts = { status, ...money, holds, confirmBy, invoice: listDocuments(rows, order)[0], items }
    const { contact, tracking, ...rest } = pickPersonalData(order)
    // These are compared as a whole, because the path of a field would have what the shopper wrote.
    const written = Object.entries(rest).map(([field, value]) => [field, JSON.stringify(value)] as const)
    const personal = { contact, tracking, ...Object.fromEntries(written), staffMetadata: order.staffMetadata }
    return { number, history, facts, personal }
  }
  const before = read()
  return () => {
    const after = read()
    if (after === null) return []
    const step = after.history[before?.history.length ?? 0]
    const changes = [
      ...diffValues(before?.facts, after.facts, /^/).filter(({ field }) => !field.endsWith('.name')),
      ...(before === null ? [] : diffValues(before.personal, after.personal, null)),
    ]
    if (step === undefined && changes.length === 0 && verb !== 'payment-requested') return []
    const action = `order.${verb ?? (step?.status === 'changed' ? 'updated' : step?.status) ?? 'updated'}`
    return [{ action, subject: after.number ?? '', subjectId: id, changes: limitChanges(changes) }]
  }
}

function named(action: string, subject = ''): () => Audited[] {
  return () => [{ action, subject, changes: [] }]
}

/** A note's text is personal data. A customer is named by the order or the account that the note belongs to. */
function describeNote(rows: Rows, id: string, isAboutCustomer: boolean, verb: string): () => Audited[] {
  const subject = rows.orders.getHead(id as OrderId)?.number ?? ''
  return () => [
    { action: `${isAboutCustomer ? 'customer' : 'order'}.${verb}`, subject, subjectId: id, changes: [] },
  ]
}

/** The descriptions by kind of command. `test/node/shop/audit/audit.test.ts` lists the kinds that have none. */
export const descriptions = new Map<string, Describe>([
  on(setSetting, ({ settings }, { name }) => {
    const read = (): unknown => tryParseJson(settings.get(name)?.json ?? '{}') ?? {}
    if (name === 'staff') return watchStaff(read)
    return unauditedSettings.has(name)
      ? () => []
      : watch('setting', name, read, shownFields.get(name) ?? null)
  }),
  on(configureCheckout, ({ pricing }) => watch('setting', 'checkout', () => pricing.settings().value)),
  on(setNumbering, ({ invoices }) => watch('setting', 'invoice-numbers', () => invoices.numbering().value)),
  on(putDiscount, (rows, { fields }) => watchDiscount(rows, fields.code)),
  on(deleteDiscount, (rows, { code }) => watchDiscount(rows, code)),
  on(putRedirect, (rows, { fields, replaces }) =>
    watchRedirects(rows, rows.redirects.findPath(replaces?.id ?? ''), fields.path),
  ),
  on(deleteRedirect, (rows, { id }) => watchRedirects(rows, rows.redirects.findPath(id))),
  on(importRedirects, () => (result) => {
    const { outcomes } = result as { outcomes: unknown[] }
    const changed = outcomes.filter((outcome) => outcome === 'created' || outcome === 'updated')
    return describeBatch('redirect.imported', 'redirects', changed.length)
  }),
  on(
    importCustomers,
    () => (result) =>
      describeBatch('customer.imported', 'customers', (result as boolean[]).filter(Boolean).length),
  ),
  on(writeCatalog, watchProducts),
  on(importProducts, watchImport),
  on(updateStock, (rows, { changes }) =>
    watchStock(
      rows,
      changes.map(({ variant }) => variant),
    ),
  ),
  on(createOrder, (rows, { id, draft: { exchange } }) => {
    const watched = [
      watchOrder(rows, id, 'created'),
      exchange && watchOrder(rows, exchange.order, 'exchanged'),
    ]
    return () => watched.flatMap((describe) => describe?.() ?? [])
  }),
  on(editOrder, (rows, { draft: { edit } }) =>
    edit === undefined ? () => [] : watchOrder(rows, edit.order),
  ),
  on(requestPayment, (rows, { order }) => watchOrder(rows, order, 'payment-requested')),
  on(orders.transitionOrder, (rows, { order }) => watchOrder(rows, order)),
  on(orders.correctOrder, (rows, { order }) => watchOrder(rows, order)),
  on(orders.updateOrderMetadata, (rows, { order }) => watchOrder(rows, order)),
  on(orders.deleteOrder, (rows, { order }) => watchOrder(rows, order, 'deleted')),
  on(orders.invoiceOrder, (rows, { order }) => watchOrder(rows, order, 'invoiced')),
  on(orders.reissueOrderInvoice, (rows, { order }) => watchOrder(rows, order, 'invoiced')),
  on(orders.releaseOrder, (rows, { order }) => watchOrder(rows, order, 'released')),
  on(orders.releaseHold, (rows, { order }) => watchOrder(rows, order, 'released')),
  on(orders.confirmOrder, (rows, { order }) => watchOrder(rows, order, 'confirmed')),
  on(orders.endReview, () => named('review.ended')),
  on(requestRefund, (rows, { order }) => watchOrder(rows, order)),
  on(withdrawRefunds, (rows, { order }) => watchOrder(rows, order, 'refund-withdrawn')),
  on(settleUnmatched, (_rows, { payment }) => named('payment.settled', payment)),
  on(updateWithdrawal, (_rows, { id }) => named('withdrawal.updated', id)),
  on(addNote, (rows, { subject, isAboutCustomer }) =>
    describeNote(rows, subject, isAboutCustomer, 'note-added'),
  ),
  on(deleteNote, (rows, { id }) => {
    const note = rows.notes.get(id)
    return note === null ? () => [] : describeNote(rows, note.subject, note.isAboutCustomer, 'note-deleted')
  }),
  ...[updateMember, retireMember, removeMember].map((command) =>
    on<{ id: MemberId }>(command, ({ members }, { id }) => {
      const read = () => members.all().find((member) => member.id === id) ?? null
      return watch('cluster', read()?.node ?? id, read)
    }),
  ),
  on(finalizeUpgrade, (rows) =>
    watch('cluster', 'upgrade', () => {
      const { level, release } = rows.clusterLevel() ?? {}
      return { featureLevel: level, release }
    }),
  ),
  on(eraseAccount, () => named('customer.erased', 'account')),
  on(eraseOrders, () => named('customer.erased', 'orders')),
  on(eraseWithdrawals, () => named('customer.erased', 'withdrawals')),
  on(erasePreviousEmails, () => named('customer.erased', 'previous-emails')),
])
