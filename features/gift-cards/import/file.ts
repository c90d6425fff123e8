/** Reads a file of gift cards. No error quotes a code. */

import { hash, randomUUID } from 'node:crypto'
import type { AppContext } from '#http/core/context.ts'
import { readAmountCell } from '#http/core/csv/amounts.ts'
import {
  createCurrencyReader,
  currencyTitles,
  isMinorUnit,
  type CurrencyReader,
} from '#http/core/csv/currencies.ts'
import { createRepeatCheck } from '#http/core/csv/find-header.ts'
import type { Table } from '#http/core/csv/open.ts'
import { type FileChoice, listIgnored, openFields, readAllRows } from '#http/core/csv/small-table.ts'
import {
  checkErrorValues,
  checkRow,
  LineError,
  unreadable,
  type Column,
  type Row,
} from '#http/core/csv/table.ts'
import { beginsWithTotalWord, endsWithTotalWord, isTotalWord } from '#http/core/csv/totals.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { isCurrency, isCurrencyCode, namesCurrency } from '#http/core/values/currencies.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
import type { SoukError } from '#util/errors.ts'
import { nested, withValues, type Message } from '#util/message.ts'
import { isEndedWord, readStatus, type Now, type StatusField } from './status.ts'
import { findWholeCodes, toPlainCode } from './whole-codes.ts'

/** The size limit of a file. */
export const fileSizeBytesMax = 4 * 1024 * 1024
/** The most cards in a file. Hashing as many short codes takes about a minute. */
const rowsMax = 10_000

/**
 * The fields for which staff can choose a column. Of several titles, the first that a file has counts, except
 * that every column of a status is read.
 */
export const cardFields = {
  code: {
    label: msg('Code'),
    titles: ['Code', 'Gift card code', 'Card number', 'Gutscheincode', 'Last Characters'],
  },
  balance: {
    label: msg('card|Balance'),
    titles: ['Current Balance', 'Remaining Balance', 'Remaining', 'Balance', 'Guthaben', 'Restwert', 'Solde'],
  },
  currency: { label: msg('Currency'), titles: currencyTitles },
  email: { label: msg('Email'), titles: ['Recipient Email', 'Email', 'Customer Email', 'Email Address'] },
  id: { label: msg('ID in the old shop'), titles: ['Id'] },
  active: {
    label: msg('Active'),
    titles: [
      'Enabled',
      'Active',
      'Is active',
      'Aktiv',
      'Status',
      'Card status',
      'Gift card status',
      'Statut',
    ],
  },
  disabled: {
    label: msg('Disabled'),
    titles: [
      'Disabled',
      'Disabled at',
      'Deactivated',
      'Deactivated at',
      'Inactive',
      'Blocked',
      'Void',
      'Voided',
      'Canceled',
      'Cancelled',
      'Closed',
      'Revoked',
      'Gesperrt',
      'Storniert',
    ],
  },
  expired: {
    label: msg('Expired'),
    titles: [
      'Expired',
      'Expires',
      'Expires on',
      'Expires at',
      'Expiration',
      'Expiration date',
      'Expiry',
      'Expiry date',
      'Valid until',
      'Gültig bis',
      'Ablaufdatum',
    ],
  },
}
const statusFields: readonly StatusField[] = ['active', 'disabled', 'expired']

/** A row of a file. */
export type FileCard = {
  readonly line: number
  /** Null if the card is spent, disabled or expired. */
  readonly balance: { readonly amount: number; readonly currency: string } | null
  /** The whole code, without separators. A card without one gets a new code at its `email`. */
  readonly code: string | undefined
  /** The cell of the code, if a shopper could type it. It may also be a mask or a remark. */
  readonly typedCode: string | undefined
  readonly email: string | undefined
  /** The card's id in the shop that has made the file, or empty. */
  readonly id: string
  /** Identifies a card without a code. It is random for a card with one. */
  readonly reference: string
}

/**
 * Opens a file of cards.
 * @throws `invalid-request`, `too-large`
 */
export function openCardFile(bytes: Buffer, choice: FileChoice): Promise<Table> {
  return openFields(bytes, cardFields, { ...choice, amountTitles: cardFields.balance.titles })
}

/** Returns the error that refuses a file because of one line. */
export function refuseLine(line: number, reason: Message): SoukError {
  return unreadable(withValues('line {line}: {reason}', { line, reason: nested(reason) }))
}

/** Reads the rows of one file. */
class CardReader {
  readonly #shop: AppContext
  readonly #table: Table
  readonly #now: Now
  readonly #columns: Readonly<Record<'code' | 'balance' | 'email' | 'id', Column>>
  readonly #statusColumns: readonly (readonly [StatusField, Column])[]
  readonly #listCurrencies: CurrencyReader

  /** Marks the columns that are read. */
  constructor(shop: AppContext, table: Table) {
    const { header } = table
    const keep = (field: keyof typeof cardFields): Column => header.keep(cardFields[field].titles)
    this.#shop = shop
    this.#table = table
    this.#now = { instant: new Date(shop.now()).toISOString(), timeZone: shop.i18n.timeZone }
    this.#columns = { code: keep('code'), balance: keep('balance'), email: keep('email'), id: keep('id') }
    if (this.#columns.balance === undefined) throw unreadable('choose the column of the balance')
    this.#statusColumns = statusFields.flatMap((field) =>
      cardFields[field].titles
        .filter((title) => header.has(title))
        .map((title) => [field, header.keep(title)] as const),
    )
    this.#listCurrencies = createCurrencyReader(table)
  }

  /** @throws LineError for the first row that is wrong */
  read(rows: readonly Row[]): FileCard[] {
    const { numbers, dates } = this.#table
    const dateColumns = this.#statusColumns.map(([, column]) => column)
    for (const row of rows) {
      numbers.observe(row, [this.#columns.balance])
      dates.observe(row, dateColumns)
    }
    const codes = findWholeCodes(rows.map((row) => row.textOrEmpty(this.#columns.code)))
    return rows.map((row, at) => this.#readCard(row, codes[at]))
  }

  #readCard(row: Row, code: string | undefined): FileCard {
    const malformed = checkRow(this.#table, row)
    if (malformed !== null) throw row.toError(malformed)
    checkErrorValues(this.#table.header, row)
    const cell = row.textOrEmpty(this.#columns.code)
    const id = row.textOrEmpty(this.#columns.id)
    const email = emailField.safeParse(row.text(this.#columns.email)).data
    const isNameless = code === undefined && (cell === '' || email === undefined)
    const hasOtherLabel = isNameless && row.cells.some((other) => isTotalWord(other.trim()))
    if (isTotalWord(cell) || beginsWithTotalWord(cell) || endsWithTotalWord(cell) || hasOtherLabel)
      throw row.toError('the line looks like a total; delete it')
    const balance = this.#readBalance(row)
    if (balance !== null && email === undefined) {
      if (row.isFilled(this.#columns.email)) throw row.toError('the email address is not valid')
      if (code === undefined)
        throw row.toError('a card needs its whole code, of 8 to 64 letters and digits, or an email address')
    }
    const identity = JSON.stringify(id ? [id] : [email?.toLowerCase(), cell.slice(-4)])
    // Staff can read a reference, so it must not be derived from a code.
    const reference = `import-${code === undefined ? hash('sha256', identity).slice(0, 32) : randomUUID()}`
    return { line: row.line, balance, code, typedCode: toPlainCode(cell), email, id, reference }
  }

  #readBalance(row: Row): FileCard['balance'] {
    const statuses = this.#statusColumns.map((column) => readStatus(this.#table, row, column, this.#now))
    if (statuses.includes('ended')) return null
    const stated = this.#listCurrencies(row, this.#columns.balance)
    if (stated.some(isMinorUnit))
      throw row.toError(
        'the balance is in cents; write it with decimals, such as 50.00, under the title Balance',
      )
    const { currency: currencies } = this.#shop.node
    const fitting = currencies
      .listOffered()
      .filter((code) => stated.every((text) => namesCurrency(text, code)))
    // The shop's own currency comes first, and applies if the file states none.
    const [currency = currencies.own().code] = fitting
    const read = readAmountCell(this.#table, row, this.#columns.balance, currencies.resolve(currency))
    const unclear = withValues(
      'the balance is not clearly in one of the shop’s currencies, which are {codes}',
      {
        codes: currencies.listOffered(),
      },
    )
    if (isRefusal(read) && read.refused === 'unit' && isCurrency(read.unit)) throw row.toError(unclear)
    if (isRefusal(read)) throw row.toError('the balance is not an amount of money, or is negative')
    if (read.amount === 0) return null
    if (statuses.includes('spent'))
      throw row.toError('the card is marked as spent, but has a balance; write active or disabled')
    this.#checkIgnoredStatus(row)
    if (stated.length === 0) this.#checkIgnoredCurrency(row, currency)
    else if (fitting.length !== 1) throw row.toError(unclear)
    return { amount: read.amount, currency }
  }

  /** @throws LineError if the file has no column of a status, but one that is not read says that a card has ended */
  #checkIgnoredStatus(row: Row): void {
    const column = row.cells.findIndex((cell, at) => !this.#table.header.isKept(at) && isEndedWord(cell))
    if (column < 0 || this.#statusColumns.some(([field]) => field !== 'expired')) return
    const values = { column: column + 1, word: row.textOrEmpty(column) }
    throw row.toError(withValues('column {column} says {word}; choose it as Active, or delete it', values))
  }

  /** @throws LineError if a column that is not read has the code of another currency than `assumed` */
  #checkIgnoredCurrency(row: Row, assumed: string): void {
    const column = row.cells.findIndex(
      (cell, at) => !this.#table.header.isKept(at) && isCurrencyCode(cell.trim()) && cell.trim() !== assumed,
    )
    if (column < 0) return
    const values = { column: column + 1, code: row.textOrEmpty(column) }
    throw row.toError(
      withValues('column {column} says {code}; choose it as the currency, or delete it', values),
    )
  }
}

/** @throws LineError if a card is in two lines. That does no harm if both say that the card has ended. */
function checkRepeats(cards: readonly FileCard[]): void {
  const firsts = new Map<string, FileCard>()
  // Without a code, an ended card may just have the same holder as an open one.
  for (const card of cards.filter(({ code, balance }) => code !== undefined || balance !== null)) {
    const { line, balance } = firsts.getOrInsert(card.code ?? card.reference, card)
    if (line === card.line || (balance ?? card.balance) === null) continue
    const reason =
      card.code === undefined
        ? withValues('this card is also in line {line}; if it is another card, add a column Id', { line })
        : withValues('this card is also in line {line}', { line })
    throw new LineError(card.line, reason)
  }
}

/**
 * Finds a total under any label, such as `Balance 31-12-2026`: its balance is the sum of the lines above, and no
 * code above has its length.
 * @throws LineError
 */
function checkTotals(cards: readonly FileCard[]): void {
  const lengths = new Set<number | undefined>()
  let sum = 0
  let count = 0
  for (const { line, balance, code } of cards) {
    if (count >= 2 && balance?.amount === sum && code !== undefined && !lengths.has(code.length))
      throw new LineError(
        line,
        'the line looks like the total of those above; delete it, or move it to the top',
      )
    lengths.add(code?.length)
    sum += balance?.amount ?? 0
    count += Number(balance !== null)
  }
}

/**
 * Returns a file's cards, and the columns that it ignores.
 * @throws `invalid-request` for the first line that is wrong
 */
export async function readCardFile(
  shop: AppContext,
  table: Table,
): Promise<{ cards: FileCard[]; ignored: string[] }> {
  const reader = new CardReader(shop, table)
  const repeatsHeader = createRepeatCheck(table.header)
  const rows = (await readAllRows(table, rowsMax)).filter((row) => !repeatsHeader(row))
  try {
    const cards = reader.read(rows)
    checkRepeats(cards)
    checkTotals(cards)
    return { cards, ignored: listIgnored(table.header, rows) }
  } catch (error) {
    throw error instanceof LineError ? refuseLine(error.line, error.reason) : error
  }
}
