/**
 * Computes customers from the orders and accounts, because there is no table of customers. It finds a
 * customer's orders through the indexes of `order_contacts`.
 */

import { sumBy } from 'es-toolkit/math'
import { pickAddress, type Contact } from '#crdt/order-details.ts'
import { parseInstant } from '#node/core/log/outcome.ts'
import { decodeCursor, encodeCursor } from '#node/core/sqlite/cursor.ts'
import type { Reader, Report, Steps } from '#node/core/state/reports/report.ts'
import { isTrusted, type AccountRecord } from '#node/shop/accounts/account.ts'
import { bookOrderAmount } from '#node/shop/orders/ledger/books.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { getAmountDue, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { isByStaff, isPaidOrShipped } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  byContactKey,
  contactKey,
  lacksEmail,
  selectContactKey,
} from '#node/shop/orders/reads/contact-key.ts'
import { owner } from '#node/shop/orders/reads/order-filters.ts'
import { OrderSearch, type Slice as OrderSlice } from '#node/shop/orders/search/order-search.ts'
import { contactEmail, formerLocale, parseOrder } from '#node/shop/orders/stored-order.ts'
import { toComparableEmail, toStoredEmail } from '#util/email.ts'
import type { Address } from '#util/postal-address.ts'
import {
  examinedOrdersMax,
  type Customer,
  type CustomerPage,
  type CustomerQuery,
  type Note,
} from './customer.ts'

/** How many accounts a scan examines before it yields to other work. That takes at most about 20 ms. */
const accountsPerStep = 5_000
/** How many order contacts the unfiltered customer list examines before it yields to other work. */
const contactsPerStep = 1_000
const addressesMax = 10
const shownNotesMax = 200
/**
 * When a customer's notes are collected, only this many of the customer's latest orders are checked for
 * notes.
 */
const notedOrdersMax = 20_000
const cursorList = 'customers'

const byEmail = `order_contacts INDEXED BY order_contacts_by_email`

/** What identifies a customer: an email address, or without one, the `contactKey` of the orders. */
type Identity =
  | { readonly email: string; readonly key?: never }
  | { readonly email: ''; readonly key: string }

/** Returns the SQL that selects a customer's orders after `FROM`, and the value of its one parameter. */
function selectOrders({ email, key }: Identity): [sql: string, value: string] {
  const join = 'CROSS JOIN orders USING (log_index)'
  return key === undefined
    ? [`${byEmail} ${join} WHERE ${contactEmail} = lower(?)`, email]
    : [`${byContactKey} ${join} WHERE ${lacksEmail} AND ${contactKey} = ?`, key]
}

function listAddresses(
  reader: Reader,
  contacts: readonly Contact[],
  account: AccountRecord | undefined,
): Address[] {
  const saved = reader.allJson<Address>('SELECT json FROM addresses WHERE account = ?', account?.id ?? '')
  const all = [...contacts.map(pickAddress), ...saved].filter(({ address }) => address)
  const distinct = Map.groupBy(all, ({ name, address, postalCode }) =>
    `${name} ${address} ${postalCode}`.toLowerCase(),
  )
  return [...distinct.values().take(addressesMax)].map(([first]) => first!)
}

function listNotes(reader: Reader, identity: Identity, account: AccountRecord | undefined): Note[] {
  const [orders, value] = selectOrders(identity)
  const sql = `SELECT json FROM staff_notes WHERE subject IN (SELECT ? UNION ALL SELECT id FROM (
    SELECT id FROM ${orders} ORDER BY log_index DESC LIMIT ?))`
  const notes = reader.allJson<Note>(sql, account?.id ?? '', value, notedOrdersMax)
  return notes
    .filter(({ isAboutCustomer }) => isAboutCustomer)
    .sort((one, other) => parseInstant(other.at) - parseInstant(one.at) || other.id - one.id)
    .slice(0, shownNotesMax)
}

/** An order with its contact. `owner` is the account or the guest who placed it. */
type CustomerOrder = OrderRecord & { readonly contact: Contact; readonly owner: string }

/**
 * Returns the ids of the users (accounts or guests) who are assumed to really own an email address. Anybody
 * can type any address at the checkout, so only these users' names and postal addresses are shown as the
 * customer's. The first rule that finds a user decides:
 *
 * 1. The account, if it has verified the address.
 * 2. The users with an order that was paid, shipped or created by staff, plus the account if `isTrusted`
 *    accepts it.
 * 3. The user who used the address first.
 *
 * `orders` must be sorted newest first.
 */
function findOwnUsers(orders: readonly CustomerOrder[], account: AccountRecord | undefined): string[] {
  if (account?.isEmailVerified) return [account.id]
  const vouched = orders.filter((order) => isPaidOrShipped(order) || isByStaff(order)).map((one) => one.owner)
  if (account !== undefined && isTrusted(account)) vouched.push(account.id)
  if (vouched.length > 0) return vouched
  const oldest = orders.at(-1)
  if (account === undefined) return oldest === undefined ? [] : [oldest.owner]
  return [oldest !== undefined && oldest.createdAt < account.createdAt ? oldest.owner : account.id]
}

/** Returns a customer, or null if there is neither an account nor a placed order with this identity. */
function readCustomer(reader: Reader, identity: Identity, isDetailed: boolean): Customer | null {
  const { email } = identity
  const [from, value] = selectOrders(identity)
  const sql = `SELECT json, contact, ${owner} AS owner, ${formerLocale} AS locale
    FROM ${from} ORDER BY log_index DESC LIMIT ?`
  const rows = reader.all<{ json: string; contact: string; owner: string; locale: string | null }>(
    sql,
    value,
    examinedOrdersMax + 1,
  )
  const orders = rows
    .slice(0, examinedOrdersMax)
    .map((row) => ({
      ...(row.locale !== null && { locale: row.locale }),
      ...parseOrder(row.json),
      contact: JSON.parse(row.contact) as Contact,
      owner: row.owner,
    }))
    .filter(({ number }) => number !== null)
  const accountSql = 'SELECT json FROM accounts WHERE email_key = ?'
  const [account] = reader.allJson<AccountRecord>(accountSql, toComparableEmail(email))
  const ownUsers = new Set(findOwnUsers(orders, account))
  const ownAccount = account !== undefined && ownUsers.has(account.id) ? account : undefined
  // Choose the id that represents the customer: the oldest paid or shipped order, or else the account, or
  // else the oldest order. Staff's notes about the customer are attached to this id. An unpaid, unshipped
  // order is the last choice because it may be deleted as spam, and its notes with it.
  const id = (orders.findLast(isPaidOrShipped) ?? ownAccount ?? orders.at(-1))?.id
  const last = orders[0]
  if (id === undefined) return null
  const ledgers = orders.map((order) => ({ order, total: order.total, ...getLedger(order) }))
  const sumBooked = (read: (ledger: (typeof ledgers)[number]) => number): number =>
    sumBy(ledgers, (ledger) => bookOrderAmount(ledger.order, read(ledger)))
  // A gift card counts when it pays for goods, and not when it is bought.
  const getSpent = ({ order, total, credited }: (typeof ledgers)[number]): number =>
    isCardPurchase(order) ? 0 : total - credited
  const ownOrders = orders.filter((one) => ownUsers.has(one.owner) || isByStaff(one))
  const contacts = ownOrders.map((order) => order.contact)
  const locale = (ownOrders[0] ?? ownAccount)?.locale
  const addresses = listAddresses(reader, contacts, ownAccount)
  const contact = contacts[0] ?? { name: ownAccount?.name, ...addresses[0], email: account?.email }
  return {
    id,
    email: contact.email ?? email,
    name: contacts[0]?.billingAddress?.name ?? contacts[0]?.name ?? ownAccount?.name ?? null,
    ...(isDetailed && { contact, ...(locale && { locale }) }),
    ...(isDetailed && email === '' && { orderIds: orders.map((order) => order.id) }),
    account: account
      ? {
          id: account.id,
          createdAt: account.createdAt,
          isEmailVerified: account.isEmailVerified ?? false,
          hasPassword: account.passwordHash !== '',
        }
      : null,
    orderCount: orders.length,
    spent: sumBooked(getSpent),
    paid: sumBooked((one) => Math.max(0, Math.min(getSpent(one), one.paid - one.refunded))),
    amountDue: sumBooked(({ order }) => getAmountDue(order)),
    refundDue: sumBooked(({ balance }) => Math.max(0, -balance)),
    isComplete: rows.length <= examinedOrdersMax,
    lastOrder: last === undefined ? null : { id: last.id, at: last.createdAt },
    addresses: isDetailed ? addresses : addresses.slice(0, 1),
    notes: isDetailed ? listNotes(reader, identity, account) : [],
  }
}

function findCustomer(reader: Reader, id: string): Customer | null {
  const sql = `SELECT contact ->> '$.email' AS email FROM orders CROSS JOIN order_contacts USING (log_index)
    WHERE id = ? AND is_erasure_pending IS NULL UNION ALL SELECT json ->> 'email' FROM accounts WHERE id = ?`
  const email = reader.one<{ email: string | null }>(sql, id, id)?.email
  if (email) return readCustomer(reader, { email }, true)
  const key = reader.one<{ key: string }>(selectContactKey, id)?.key
  return key === undefined ? null : readCustomer(reader, { email: '', key }, true)
}

/**
 * A position in the customer list, which scans the orders' contacts first and the accounts second. While
 * `key` is positive, the scan continues after the contact with that log index. Once `key` is 0, it continues
 * after the account `id`.
 */
type Position = { readonly key: number; readonly id: string }
type Slice = { readonly found: readonly (Position & { identity: Identity })[]; readonly end: Position | null }

/**
 * Returns a predicate that tells whether a contact, given as JSON, matches the search. Without a search,
 * every contact matches.
 */
function createTest(search: OrderSearch | null): (contact: string) => boolean {
  return (contact) => search?.matchesContact(JSON.parse(contact) as Contact) ?? true
}

/**
 * Returns an SQL condition that is true if none of the `contacts` after the log index `after` matches the
 * search. It checks at most `examinedOrdersMax` orders. `contacts` is a table with a `WHERE` clause.
 */
function hasNoLaterMatch(contacts: string, after: string): string {
  return `NOT EXISTS (SELECT 1 FROM (SELECT contact FROM ${contacts}
    AND log_index > ${after} ORDER BY log_index LIMIT ${examinedOrdersMax}) later
    WHERE accepts(later.contact))`
}

const withEmail = (email: string): string => `${byEmail} WHERE ${contactEmail} = lower(${email})`

/**
 * Returns the next orders whose contact matches the search, newest first, starting below the log index
 * `before`.
 */
function findOrders(reader: Reader, before: number, search: OrderSearch | null): OrderSlice {
  if (search === null) {
    const sql = 'SELECT log_index FROM order_contacts WHERE log_index < ? ORDER BY log_index DESC LIMIT ?'
    const found = reader.numbers(sql, before, contactsPerStep)
    return { found, end: found[contactsPerStep - 1] ?? null }
  }
  if (search.named === null) return search.scan('contact', before, false)
  const named = search.named.filter((index) => index < before)
  return { found: search.select('contact', named), end: null }
}

/**
 * Finds the next customers by scanning the orders' contacts, newest first. Each customer is reported
 * once, at the latest order that matches the search. So a customer is still found if somebody else later
 * ordered with the same address under another name.
 */
function scanContacts(reader: Reader, { key }: Position, search: OrderSearch | null, limit: number): Slice {
  const orders = findOrders(reader, key, search)
  const contacts = `SELECT log_index, contact ->> '$.email' AS email, ${contactKey} AS key,
    ${contactEmail} IS NOT NULL AS has_email, ${lacksEmail} AS lacks_email FROM order_contacts`
  const withKey = `${byContactKey} WHERE ${lacksEmail} AND ${contactKey} = own.key`
  const sql = `SELECT log_index FROM (${contacts}) own WHERE log_index IN (SELECT value FROM json_each(?))
    AND CASE WHEN has_email THEN ${hasNoLaterMatch(withEmail('own.email'), 'own.log_index')}
      WHEN lacks_email THEN ${hasNoLaterMatch(withKey, 'own.log_index')} END
    ORDER BY log_index DESC LIMIT ?`
  const found = reader.filter(createTest(search), sql, JSON.stringify(orders.found), limit).map((index) => {
    const row = reader.one<{ email: string | null; key: string }>(`${contacts} WHERE log_index = ?`, index)!
    const identity: Identity = row.email ? { email: row.email } : { email: '', key: row.key }
    return { key: index, id: '', identity }
  })
  return { found, end: { key: found[limit - 1]?.key ?? orders.end ?? 0, id: '' } }
}

/**
 * Finds the next matching accounts that `scanContacts` has not reported, because no order with their email
 * address matches the search.
 */
function scanAccounts(reader: Reader, { id: after }: Position, search: OrderSearch | null): Slice {
  if (search?.named) return { found: [], end: null }
  const lastSql = 'SELECT id FROM accounts WHERE id > ? ORDER BY id LIMIT 1 OFFSET ?'
  const last = reader.one<{ id: string }>(lastSql, after, accountsPerStep - 1)?.id
  // Prefilter the accounts in SQL with LIKE, which rules out most of them cheaply. LIKE ignores case only for
  // ASCII. So accounts with non-ASCII text or a punycode domain always pass, and `matchesContact` checks them
  // below.
  const sql = `SELECT id, json ->> 'email' AS email, ifnull(json ->> 'name', '') AS name FROM accounts
    WHERE id > ? AND id <= ?
    AND (json LIKE ? OR length(json) != octet_length(json) OR instr(email_key, 'xn--')) ORDER BY id`
  const pattern = `%${search?.longestWord ?? ''}%`
  const orderSql = `SELECT 1 WHERE ${hasNoLaterMatch(withEmail('?'), '0')}`
  const found = reader
    .all<{ id: string; email: string; name: string }>(sql, after, last ?? '~', pattern)
    .filter(({ email, name }) => search?.matchesContact({ email, name }) ?? true)
    .filter(({ email }) => reader.filter(createTest(search), orderSql, email).length > 0)
  return {
    found: found.map(({ id, email }) => ({ key: 0, id, identity: { email } })),
    end: last === undefined ? null : { key: 0, id: last },
  }
}

function* readMatches(
  reader: Reader,
  { limit, cursor }: CustomerQuery,
  search: OrderSearch | null,
): Steps<CustomerPage> {
  const start = { key: Number.MAX_SAFE_INTEGER, id: '' }
  let position: Position | null =
    cursor === undefined ? start : (decodeCursor(cursorList, 'number', cursor) as Position)
  const items: Customer[] = []
  do {
    const { found, end }: Slice =
      position.key > 0
        ? scanContacts(reader, position, search, limit + 1)
        : scanAccounts(reader, position, search)
    for (const { identity, ...place } of found) {
      const customer = readCustomer(reader, identity, false)
      if (customer !== null && items.length === limit)
        return { items, next: encodeCursor(cursorList, position) }
      if (customer !== null) items.push(customer)
      position = place
      if ((customer?.orderCount ?? 0) > 50 && (yield))
        return { items, next: encodeCursor(cursorList, position) }
    }
    position = end
  } while (position !== null && !(yield))
  return { items, next: position && encodeCursor(cursorList, position) }
}

function* readPage(reader: Reader, query: CustomerQuery): Steps<CustomerPage> {
  const { id, q } = query
  if (id !== undefined)
    return { items: [findCustomer(reader, id)].filter((item) => item !== null), next: null }
  const named = q?.includes('@') ? readCustomer(reader, { email: toStoredEmail(q) }, false) : null
  if (named !== null) return { items: [named], next: null }
  const search = q === undefined ? null : new OrderSearch(reader, q)
  const page = yield* readMatches(reader, query, search)
  return search?.isIndexing ? { ...page, isIndexing: true } : page
}

/** Reads a page of customers, or one customer with all addresses and notes. */
export const customerReport: Report<CustomerQuery, CustomerPage> = { url: import.meta.url, read: readPage }
