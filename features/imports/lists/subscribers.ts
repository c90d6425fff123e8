/**
 * Reads a file of mailing list subscribers. Staff must state whether the people in it have consented, have
 * unsubscribed, or whether a column says which. Errors and warnings quote no cell but a date, because every
 * staff role can read an import's report.
 */

import type { Run } from '#features/imports/run.ts'
import type { ColumnChoice } from '#features/imports/schemas.ts'
import { erasedWarning } from '#features/imports/warnings.ts'
import {
  subscribersPerPageMax,
  type ImportedAddress,
  type ImportOutcome,
} from '#features/subscribers/node/subscriber.ts'
import { subscribersOf } from '#features/subscribers/service.ts'
import { actingAs } from '#http/core/auth/actor.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { ColumnFields } from '#http/core/csv/columns.ts'
import { Header, unreadable, type Row } from '#http/core/csv/table.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { toComparableEmail } from '#util/email.ts'
import { forbidden } from '#util/errors.ts'
import { withValues } from '#util/message.ts'
import { agreedTitles, hintsAtLeaving, leftTitles, openStatus, type Status } from './consent.ts'
import type { ItemOutcome, ListReader, ListWriter, RowNotes } from './list.ts'
import { openDetails, createTimeReader } from './subscriber-details.ts'

/** The fields for which staff can choose a column. */
export const subscriberFields = {
  email: { label: msg('Email'), titles: ['Email', 'Email Address', 'E-Mail-Adresse'] },
  confirmedAt: {
    label: msg('Confirmed'),
    titles: ['Confirmed At', 'CONFIRM_TIME', 'Email Marketing Consent Timestamp'],
  },
  agreed: { label: msg('Has agreed'), titles: agreedTitles },
  left: { label: msg('Has left'), titles: leftTitles },
} satisfies ColumnFields

function isAddress(cell: string): boolean {
  return emailField.safeParse(cell).success
}

/**
 * Returns whether the first line contains an email address. If so, that line is a data row with personal
 * data, and not a header.
 */
export function beginsWithAddress({ titles }: Header): boolean {
  return titles.some(isAddress)
}

/** Names the column of the addresses in a file that has no header. */
export function nameSubscriberColumns(header: Header): Header {
  const { titles, line } = header
  const names = titles.map((cell) => (isAddress(cell) ? 'Email' : ''))
  return beginsWithAddress(header) ? new Header(titles, line, names) : header
}

/**
 * Returns a line's consent status, by combining the line's own `status` with what staff stated for the whole
 * file (`consent`).
 * @throws `invalid-request` if the two contradict each other, such as when staff picked the wrong file
 */
function decideStatus(consent: NonNullable<ColumnChoice['consent']>, status: Status, line: number): Status {
  if (consent === 'by-column') return status
  if (status === consent || status === 'none' || (consent === 'left' && status === 'unconfirmed'))
    return consent
  throw unreadable(
    withValues('the status in line {line} does not match your choice; choose “It depends on a column”', {
      line,
    }),
  )
}

/**
 * Warns if a line is about to be subscribed, but a column that is not imported suggests that the person has
 * unsubscribed.
 */
function warnOfLeaving(header: Header, row: Row, { warn }: RowNotes): void {
  for (const [column, cell] of row.cells.entries())
    if (!header.isKept(column) && hintsAtLeaving(header.names[column] ?? '', cell.trim()))
      warn(
        'assumption',
        withValues('Some of these people may have left. Check column {number}, which is not used.', {
          number: column + 1,
        }),
      )
}

/** Returns the outcomes of a dry run. It counts what the file says, except for the addresses that were erased. */
async function predict(shop: Run['shop'], addresses: readonly ImportedAddress[]): Promise<ImportOutcome[]> {
  const erased = await shop.node.erasures.findErased(addresses.map(({ email }) => email))
  return await Array.fromAsync(addresses, async ({ email, isSubscribed }) => {
    const stated = isSubscribed ? 'subscribed' : 'unsubscribed'
    if (!erased.has(email)) return stated
    // The person may have signed up again since the erasure.
    const again = await subscribersOf(shop).find(email)
    return again === null || (isSubscribed && again.status === 'pending') ? 'erased' : stated
  })
}

/**
 * Returns the function that imports a batch. A subscription counts as `created`, and an unsubscription as
 * `updated`.
 * @param leaving The normalized addresses that the file unsubscribes. These are never subscribed, even if
 * another line says so.
 */
function createWrite(
  { shop, tally, dryRun, by, choice: { wording = '' } }: Run,
  leaving: ReadonlySet<string>,
): ListWriter<ImportedAddress>['write'] {
  return async (batch) => {
    const addresses = batch
      .map(([, address]) => address)
      .filter(({ email, isSubscribed }) => !isSubscribed || !leaving.has(toComparableEmail(email)))
    // Name the import's author explicitly for the audit log, because the import keeps running after the HTTP
    // request that identified them has ended.
    const results = dryRun
      ? await predict(shop, addresses)
      : await actingAs({ kind: 'job', name: by }, () => subscribersOf(shop).importBatch(addresses, wording))
    return batch.map(([line, address]): ItemOutcome => {
      const result = results[addresses.indexOf(address)] ?? 'left'
      if (result === 'erased') tally.warnings.add('assumption', erasedWarning, { handle: '', line })
      if (result === 'left')
        tally.warnings.add('assumption', 'People who have left were not subscribed again.', {
          handle: '',
          line,
        })
      return result === 'subscribed' ? 'created' : result === 'unsubscribed' ? 'updated' : 'unchanged'
    })
  }
}

/**
 * Returns the reader for a file of subscribers.
 * @throws `forbidden` if the role may not change the mailing list
 * @throws `invalid-request` unless staff have said who is in the file, and it has the columns for that
 */
export function openSubscribers(run: Run, header: Header): ListReader<ImportedAddress> {
  const { consent, wording } = run.choice
  if (!hasPermission(run, 'customers:write'))
    throw forbidden('only an owner or a manager can import subscribers')
  if (consent === undefined) throw unreadable('say who is in this file')
  const emailColumn = header.keepFirst(subscriberFields.email.titles)
  const confirmedColumn = header.keepFirst(subscriberFields.confirmedAt.titles)
  if (emailColumn === undefined) throw unreadable('choose the column of the email address')
  if (consent === 'by-column' && !header.has(agreedTitles, leftTitles))
    throw unreadable('choose the column that says who has agreed, or who has left')
  const readStatus = openStatus(header)
  const times = createTimeReader(run.choice)
  const readConfirmedAt = times.open(confirmedColumn)
  const readDetails = openDetails(header, run.shop.i18n.locale, times)
  // Collect the addresses that the file unsubscribes. All rows are read before any is written, so the set is
  // complete when `createWrite` uses it.
  const leaving = new Set<string>()
  const read = (row: Row, notes: RowNotes): ImportedAddress | null => {
    const email = emailField.safeParse(row.text(emailColumn)).data
    if (email === undefined) throw row.toError('the email address is not valid')
    const status = decideStatus(consent, readStatus(row), row.line)
    if (status === 'unknown')
      throw row.toError('the status is unknown; replace it with subscribed or unsubscribed')
    if (status === 'left') leaving.add(toComparableEmail(email))
    else if (status !== 'agreed') {
      notes.warn('assumption', 'People who have neither agreed nor left were left as they are.')
      return null
    } else if (!wording) throw unreadable('say how these people agreed')
    else warnOfLeaving(header, row, notes)
    const confirmedAt = readConfirmedAt(row, notes) ?? null
    return { email, isSubscribed: status === 'agreed', confirmedAt, details: readDetails(row, notes) }
  }
  return {
    hasNoHeader: beginsWithAddress(header),
    batchLength: subscribersPerPageMax,
    observe: times.toObserver(leftTitles.map((title) => header.find(title))),
    read,
    // Include the status in the key. If an address is subscribed in one line and unsubscribed in a later one,
    // the later line must not be rejected as a duplicate.
    toKey: ({ email, isSubscribed }) => `${isSubscribed} ${toComparableEmail(email)}`,
    repeatedMessage: 'this email address is also in line {line}',
    write: createWrite(run, leaving),
  }
}
