/** Reads a file of open gift cards, and imports them. No error quotes a code. */

import { hash, randomUUID } from 'node:crypto'
import { chunk } from 'es-toolkit/array'
import { mapValues } from 'es-toolkit/object'
import type { NewCard } from '#features/gift-cards/actions.ts'
import { digestCode, parseCardCode } from '#features/gift-cards/codes.ts'
import { batchMax } from '#features/gift-cards/node/gift-card.ts'
import { giftCardsOf } from '#features/gift-cards/service.ts'
import type { AppContext } from '#http/core/context.ts'
import { parseBoolean, parseCode } from '#http/core/csv/cells.ts'
import type { Table } from '#http/core/csv/open.ts'
import {
  dropZeroDecimals,
  type FileChoice,
  listIgnored,
  openFields,
  readAllRows,
} from '#http/core/csv/small-table.ts'
import {
  checkErrorValues,
  checkRow,
  LineError,
  unreadable,
  type Column,
  type Row,
} from '#http/core/csv/table.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { parsePrice } from '#http/core/ui/i18n/price.ts'
import { LruMap } from '#util/lru.ts'
import { nested, withValues } from '#util/message.ts'
import { priceAmountMax } from '#util/money.ts'

/** The size limit of a file. */
export const fileSizeBytesMax = 4 * 1024 * 1024
/** The most cards in a file. Hashing as many short codes takes about a minute. */
const rowsMax = 10_000

/** The fields for which staff can choose a column. Of several titles, the first that a file has counts. */
export const cardFields = {
  code: {
    label: msg('Code'),
    titles: ['Code', 'Gift card code', 'Card number', 'Gutscheincode', 'Last Characters'],
  },
  balance: {
    label: msg('card|Balance'),
    titles: ['Current Balance', 'Remaining Balance', 'Remaining', 'Balance', 'Guthaben', 'Restwert', 'Solde'],
  },
  currency: { label: msg('Currency'), titles: ['Currency', 'Währung', 'Devise'] },
  email: { label: msg('Email'), titles: ['Recipient Email', 'Email', 'Customer Email', 'Email Address'] },
  id: { label: msg('ID in the old shop'), titles: ['Id'] },
  active: { label: msg('Active'), titles: ['Enabled', 'Active', 'Is active'] },
  expired: { label: msg('Expired'), titles: ['Expired'] },
}
type Columns = Record<keyof typeof cardFields, Column>

/** A card of a file. Without a `code`, it gets a new one by e-mail, and `reference` identifies it. */
type FileCard = Omit<NewCard, 'code'> & { readonly code: string | undefined; readonly line: number }

/**
 * Opens a file of cards.
 * @throws `invalid-request`, `too-large`
 */
export function openCardFile(bytes: Buffer, choice: FileChoice): Promise<Table> {
  return openFields(bytes, cardFields, choice)
}

/** The signs of currencies, by locale and code. Finding a sign costs several times as much as reading a row. */
const signs = new LruMap<string, string>(100)

/** Returns a currency's shortest sign, such as "$" for CAD. */
function getSign(locale: string, currency: string): string {
  return signs.getOrInsertComputed(
    `${locale} ${currency}`,
    () =>
      new Intl.NumberFormat(locale, { style: 'currency', currency, currencyDisplay: 'narrowSymbol' })
        .formatToParts(0)
        .find(({ type }) => type === 'currency')!.value,
  )
}

/** Returns the shop's currencies that fit what a row states, as codes or signs. By default it is the own. */
function listCurrencies({ node, i18n }: AppContext, stated: readonly string[]): string[] {
  const offered = node.currency.listOffered()
  if (stated.length === 0) return offered.slice(0, 1)
  const isNamed = (currency: string, text: string): boolean =>
    text.toUpperCase() === currency || text === getSign(i18n.locale, currency)
  return offered.filter((currency) => stated.every((text) => isNamed(currency, text)))
}

function readBalance(shop: AppContext, { numbers }: Table, row: Row, columns: Columns) {
  const number = numbers.read(row, columns.balance)
  if (number !== null && 'ambiguity' in number) throw row.toError(number.ambiguity)
  // Take the sign from the text, because a workbook's number has it only in its format.
  const sign = row.text(columns.balance)?.replaceAll(/[\d\s.,'’–-]/g, '') ?? ''
  const [currency, other] = listCurrencies(
    shop,
    [row.textOrEmpty(columns.currency), sign].filter((text) => text !== ''),
  )
  const { digits } = shop.node.currency.resolve(currency ?? shop.node.currency.own().code)
  const amount = number?.isNegative === false && parsePrice(`${number.whole}.${number.fraction}`, digits)
  if (typeof amount !== 'number' || amount > priceAmountMax)
    throw row.toError('the balance is not an amount of money')
  if (currency === undefined || other !== undefined)
    throw row.toError('the currency is not clearly one of the shop’s')
  return { amount, currency }
}

/** Returns a row's card, or null if it is spent, disabled or expired. */
function readCard(shop: AppContext, table: Table, row: Row, columns: Columns): FileCard | null {
  const { line } = row
  const read = (name: keyof Columns): string => row.textOrEmpty(columns[name])
  const malformed = checkRow(table, row)
  if (malformed !== null) throw row.toError(malformed)
  checkErrorValues(table.header, row)
  const [isActive, isExpired] = [parseBoolean(read('active') || '1'), parseBoolean(read('expired') || '0')]
  if (isActive === undefined || isExpired === undefined)
    throw row.toError('write yes or no for whether the card is active or expired')
  const balance = readBalance(shop, table, row, columns)
  if (!isActive || isExpired || balance.amount === 0) return null
  const email = emailField.safeParse(read('email')).data
  if (email === undefined && read('email') !== '') throw row.toError('the email address is not valid')
  // A masked code, such as XXXX-XXXX-XXXX-1234, would be easy to guess. Two lines may be two codes.
  const typed = /[•*…\t\n]|^x{4}/i.test(read('code')) ? '' : (parseCode(read('code')) ?? '')
  const code = parseCardCode(dropZeroDecimals(typed))?.plain
  if ((code ?? email) === undefined)
    throw row.toError('a card needs its whole code, of 8 to 64 letters and digits, or an email address')
  if (code === undefined && !shop.node.mail.isConfigured())
    throw row.toError('this card needs a new code by email, so set up email first')
  const identity = JSON.stringify(read('id') ? [read('id')] : [email?.toLowerCase(), read('code').slice(-4)])
  // Staff can read a reference, so it must not be derived from a code.
  const reference = `import-${code === undefined ? hash('sha256', identity).slice(0, 32) : randomUUID()}`
  return { ...balance, line, code, reference, recipient: email === undefined ? undefined : { email } }
}

/**
 * Returns a file's open cards, how many rows it has skipped, and the columns that it ignores.
 * @throws `invalid-request` for the first line that is wrong
 */
export async function readCardFile(shop: AppContext, table: Table) {
  const { header } = table
  const columns = mapValues(cardFields, ({ titles }) => header.keep(titles)) as Columns
  if (columns.balance === undefined) throw unreadable('choose the column of the balance')
  const rows = await readAllRows(table, rowsMax)
  for (const row of rows) table.numbers.observe(row, [columns.balance])
  const cards = new Map<string, FileCard>()
  try {
    for (const card of rows.flatMap((row) => readCard(shop, table, row, columns) ?? [])) {
      const { line } = cards.getOrInsert(card.code ?? card.reference, card)
      if (line !== card.line)
        throw new LineError(
          card.line,
          withValues('this card is also in line {line}; if it is another card, add a column Id', { line }),
        )
    }
  } catch (error) {
    if (!(error instanceof LineError)) throw error
    throw unreadable(withValues('line {line}: {reason}', { line: error.line, reason: nested(error.reason) }))
  }
  return { cards: [...cards.values()], skipped: rows.length - cards.size, ignored: listIgnored(header, rows) }
}

/**
 * Imports cards, and returns those that are new. A card that was imported before keeps its balance, so an import
 * that has failed halfway can be repeated.
 * @throws `no-primary`, `outcome-unknown`
 */
export async function importCards(shop: AppContext, by: string, cards: FileCard[], isDryRun: boolean) {
  const created: FileCard[] = []
  for (const batch of chunk(cards, batchMax)) {
    // Hash one code at a time, so that logins don't wait for the thread pool.
    const hashed = await Array.fromAsync(batch, async ({ line: _line, code, ...card }) => ({
      ...card,
      code: code === undefined ? undefined : (await digestCode(code))!,
    }))
    const results = await giftCardsOf(shop).issue({ origin: 'imported', by, cards: hashed, isDryRun })
    created.push(...batch.filter((_, index) => results[index]!.outcome === 'created'))
  }
  return created
}
