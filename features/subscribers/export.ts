/** Exports the mailing list as CSV. */

import { z } from 'zod'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AppRequest } from '#http/core/context.ts'
import type { Columns } from '#http/core/csv/report.ts'
import { partQuery, sendImportable } from '#http/core/routes/importable.ts'
import { formatCsvPages } from '#http/core/routes/responses.ts'
import { subscribersPerPageMax, type Subscriber } from './node/subscriber.ts'
import { toLinkPath } from './schemas.ts'
import { subscribersOf } from './service.ts'

/**
 * The query of an export. An export has only one status, so that staff can't accidentally email people who
 * have unsubscribed.
 */
export const exportQuery = partQuery.extend({
  status: z.enum(['subscribed', 'unsubscribed']).default('subscribed'),
})

/**
 * Responds with a CSV file of the subscribers with one status. The unsubscribe links are included only for
 * staff who have permission to unsubscribe people.
 */
export async function exportSubscribers(
  { shop, context, staff }: AppRequest & { readonly staff: Staff },
  status: Subscriber['status'],
) {
  const hasLinks = hasPermission(staff, 'customers:write')
  const columns: Columns<Subscriber> = {
    // Write this title in lowercase, because the newsletter tool Listmonk doesn't recognize "Email".
    email: ({ email }) => email,
    Status: (one) => one.status,
    Source: ({ source }) => source,
    Wording: ({ wording }) => wording,
    'Requested At': ({ requestedAt }) => ({ code: requestedAt }),
    'Confirmed At': ({ confirmedAt }) => ({ code: confirmedAt ?? '' }),
    'Unsubscribed At': ({ unsubscribedAt }) => ({ code: unsubscribedAt ?? '' }),
    'Unsubscribe URL': (one) => (hasLinks ? shop.shopUrl + toLinkPath(one, 'unsubscribe') : null),
    Language: ({ locale }) => locale ?? shop.i18n.locale,
  }
  const read = (cursor?: number) => subscribersOf(shop).list({ status, cursor, limit: subscribersPerPageMax })
  const first = await read()
  const readAll = () => formatCsvPages(first, read, ({ id }) => id, columns)
  return await sendImportable({ shop, context }, { stem: status, format: 'csv', read: readAll })
}
