/** Imports and exports the mailing list as CSV. */

import { Readable } from 'node:stream'
import { z } from 'zod'
import {
  subscribersPerPageMax,
  type Subscriber,
  type ImportedAddress,
} from '../../../node/shop/subscribers/subscriber.ts'
import { hasPermission, type Staff } from '../../core/auth/roles.ts'
import type { AppRequest } from '../../core/context.ts'
import { parseBoolean } from '../../core/csv/cells.ts'
import { chooseColumns, type ColumnFields } from '../../core/csv/columns.ts'
import { readCsv, type CsvFile } from '../../core/csv/records.ts'
import { formatHeader, formatRows, type Columns } from '../../core/csv/report.ts'
import { unreadable } from '../../core/csv/table.ts'
import { emailField } from '../../core/routes/request-schemas.ts'
import { formatPages } from '../../core/routes/responses.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { toLinkPath } from './schemas.ts'

/** The size limit of an import. */
export const importSizeBytesMax = 10 * 1024 * 1024
/** The query of an export. It has one status, so that nobody mails those who have left by mistake. */
export const exportQuery = z.object({ status: z.enum(['subscribed', 'unsubscribed']).default('subscribed') })

/** Responds with the subscribers of one status. Staff who may unsubscribe them get the links that do. */
export async function exportSubscribers(
  { shop, context, staff }: AppRequest & { readonly staff: Staff },
  status: Subscriber['status'],
) {
  const hasLinks = hasPermission(staff, 'customers:write')
  const columns: Columns<Subscriber> = {
    Email: ({ email }) => email,
    Status: (one) => one.status,
    Source: ({ source }) => source,
    Wording: ({ wording }) => wording,
    'Requested At': ({ requestedAt }) => ({ code: requestedAt }),
    'Confirmed At': ({ confirmedAt }) => ({ code: confirmedAt ?? '' }),
    'Unsubscribed At': ({ unsubscribedAt }) => ({ code: unsubscribedAt ?? '' }),
    'Unsubscribe URL': (one) => (hasLinks ? shop.shopUrl + toLinkPath(one, 'unsubscribe') : null),
  }
  const read = (cursor?: number) =>
    shop.node.subscribers.list({ status, cursor, limit: subscribersPerPageMax })
  const format = (one: Subscriber): string => formatRows(columns, [one], 'point')
  const texts = formatPages(await read(), read, format, formatHeader(columns, 'point'))
  return shop.responses.file(context, status, 'csv', texts)
}

/** The fields for which staff can choose a column. */
export const subscriberFields = {
  email: { label: msg('Email'), titles: ['Email', 'Email Address', 'E-Mail-Adresse'] },
  // Klaviyo's files have its own consent, and an older one from Shopify.
  status: {
    label: msg('Status'),
    titles: ['Email Marketing Consent', 'Accepts Email Marketing', 'Accepts Marketing', 'Status'],
  },
  confirmedAt: {
    label: msg('Confirmed'),
    titles: ['Confirmed At', 'CONFIRM_TIME', 'Email Marketing Consent Timestamp'],
  },
  // Mailchimp's files of those who have left have no status.
  unsubscribedAt: { label: msg('Unsubscribed'), titles: ['Unsubscribed At', 'UNSUB_TIME', 'CLEAN_TIME'] },
} satisfies ColumnFields

const timeSchema = z.iso.datetime({ offset: true, local: true }).startsWith('2')

/** Reads a time such as `2026-05-01 10:00:00`. Without an offset, it is in UTC. */
function readTime(text = ''): string | null {
  const time = timeSchema.safeParse(text.replace(' ', 'T')).data
  return time === undefined ? null : new Date(/T.*[-+Z]/.test(time) ? time : `${time}Z`).toISOString()
}

/**
 * Reads the header of a file, with the `columns` that staff have chosen.
 * @throws `invalid-request`
 */
export async function openAddresses(bytes: Buffer, columns: string): Promise<CsvFile> {
  const file = await readCsv(() => Readable.from([bytes]))
  return { ...file, header: chooseColumns(file.header, subscriberFields, columns) }
}

/**
 * Reads the addresses of a file. `skippedLines` have no valid address, or a status that is neither consent
 * nor its end. `undatedLines` are read without their time of consent, which is unreadable. A file without a
 * status has only subscribers.
 * @throws `invalid-request` for a malformed file, or one without addresses
 */
export async function readAddresses({ header, rows }: CsvFile) {
  const [emailColumn, statusColumn, confirmedColumn, leftColumn] = Object.values(subscriberFields).map(
    ({ titles }) => header.find(...titles),
  )
  if (emailColumn === undefined) throw unreadable('choose the column of the email address')
  const addresses: ImportedAddress[] = []
  const skippedLines: number[] = []
  const undatedLines: number[] = []
  for await (const row of rows) {
    const email = emailField.safeParse(row.text(emailColumn)).data
    const status = statusColumn === undefined ? 'subscribed' : (row.text(statusColumn) ?? '').toLowerCase()
    const hasLeft = status === 'unsubscribed' || row.isFilled(leftColumn)
    const confirmedAt = readTime(row.text(confirmedColumn))
    if (email === undefined || !(hasLeft || status === 'subscribed' || parseBoolean(status) === true)) {
      skippedLines.push(row.line)
      continue
    }
    addresses.push({ email, isSubscribed: !hasLeft, confirmedAt })
    if (confirmedAt === null && row.isFilled(confirmedColumn)) undatedLines.push(row.line)
  }
  return { addresses, skippedLines, undatedLines, hasStatus: statusColumn !== undefined }
}
