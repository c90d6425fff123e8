/** Reads the addresses that staff paste or upload. */

import type { AppContext } from '#http/core/context.ts'
import { listOfferedSheets, openTable } from '#http/core/csv/open.ts'
import { readAllRows } from '#http/core/csv/small-table.ts'
import type { Header, Row } from '#http/core/csv/table.ts'
import { requireSmall } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { isEmail, toComparableEmail } from '#util/email.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { truncate } from '#util/unicode.ts'

/** The most lines and the most addresses of one list. */
const addressesMax = 200_000
const fileSizeBytesMax = 24 * 2 ** 20
/** The route options of a form that carries a list. */
export const listLimits = {
  uploadSizeBytesMax: fileSizeBytesMax + 2 ** 20,
  bodySizeBytesMax: fileSizeBytesMax,
}
/** A longer part of a line is no address, even with a name before it. */
const cellLengthMax = 1_000

const emailTitles = ['Email', 'Email Address', 'E-Mail-Adresse', 'Mail', 'user_email', 'billing_email']

/** The valid addresses of a list, each once and from `toComparableEmail`, and the texts that are none. */
export type AddressList = { readonly emails: string[]; readonly skipped: string[] }

const hasAt = (text: string): boolean => /[@＠]/.test(text)
/** Tells an address that has lost its @, such as `ada.example.org`, from a name beside an address. */
const endsInDomain = (text: string): boolean => /[^\s.]\.[a-z]{2,}>?$/.test(text)

/**
 * Returns the addresses in a part of a line: `Ada <ada@example.org>`, or addresses with spaces between them.
 * Returns null for any other text. So `ada lovelace@example.org` never becomes `lovelace@example.org`.
 */
function readCell(cell: string): string[] | null {
  if (cell.length > cellLengthMax) return null
  const named = /^[^<>]*<([^<>]+)>$/.exec(cell)?.[1]
  const emails = (named ?? cell)
    .trim()
    .split(/\s+/)
    .map((word) => toComparableEmail(word.replace(/^(["'])(.*)\1$/, '$2').replace(/^mailto:/i, '')))
  return emails.every(isEmail) ? emails : null
}

/**
 * Reads addresses from lines, which may also have names and other columns.
 * @throws `invalid-request` for too many
 */
export async function readAddresses({ node }: Pick<AppContext, 'node'>, text: string): Promise<AddressList> {
  const emails = new Set<string>()
  const skipped: string[] = []
  const slice = node.createTimeSlice()
  for (const [line] of text.matchAll(/[^\r\n]+/g)) {
    const hasAddress = hasAt(line)
    if (!hasAddress && /[^\s,;|]/.test(line)) skipped.push(truncate(line.trim(), 100))
    for (const [cell] of line.matchAll(/[^,;\t|]+/g)) {
      await slice.step()
      const found = hasAt(cell) ? readCell(cell.trim()) : []
      if (found === null || (hasAddress && found.length === 0 && endsInDomain(cell.trim())))
        skipped.push(truncate(cell.trim(), 100))
      for (const email of found ?? []) emails.add(email)
      if (emails.size + skipped.length > addressesMax)
        throw invalidRequest(t('Enter at most {count, number} addresses at a time.', { count: addressesMax }))
    }
  }
  return { emails: [...emails], skipped }
}

/** Returns the column of the addresses: the one with a known title, or else the only one that has addresses. */
function findColumn(header: Header, rows: readonly Row[]): number {
  const titled = header.keep(emailTitles)
  if (titled !== undefined && rows.length > 0) return titled
  const [only, other] = new Set(
    rows.flatMap(({ cells }) => cells.flatMap((cell, at) => (hasAt(cell) ? at : []))),
  )
  if (only === undefined) throw invalidRequest(t('The file has no email addresses.'))
  if (other === undefined) return only
  throw invalidRequest(t('Several columns have addresses. Give the members’ column the title “Email”.'))
}

/**
 * Returns the column of addresses in a CSV file or a workbook, as text for `readAddresses`.
 * @throws `invalid-request`, `too-large`
 */
export async function readAddressFile(file: File): Promise<string> {
  requireSmall(file, fileSizeBytesMax)
  const bytes = Buffer.from(await file.arrayBuffer())
  const table = await openTable(bytes, { titles: emailTitles }).catch((error: unknown) => {
    if (listOfferedSheets(error).length === 0) throw error
    throw invalidRequest(
      t('The workbook has several sheets. Paste the addresses, or save their sheet as CSV.'),
    )
  })
  const { header } = table
  const rows = await readAllRows(table, addressesMax)
  // A file without titles begins with an address, and may have all of them in that line.
  if (header.titles.some(hasAt)) {
    if (rows.length === 0) return header.titles.join(',')
    rows.unshift(header.toRow())
  }
  const column = findColumn(header, rows)
  return rows
    .map((row) => row.textOrEmpty(column) || t('Line {line} has no address', { line: row.line }))
    .join('\n')
}
