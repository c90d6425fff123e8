import { routePath } from 'hono/route'
import { actingAs } from '#http/core/auth/actor.ts'
import type { Staff } from '#http/core/auth/roles.ts'
import type { AppRequest } from '#http/core/context.ts'
import { hasErrorCode, rethrowUnexpected } from '#util/errors.ts'
import { reportingChanges } from './sensitive.ts'

/**
 * Matches the routes that download personal data: exports, a month's documents, the addresses for a carrier,
 * and a backup. The group `name` says what is exported, and is undefined for a backup.
 */
const download = /\/admin\/(?:(?<name>.+)\/(?:export|documents)|.+\/(?<name>addresses)|backup)$/

/**
 * Records a download in the audit log before its first byte is sent. The query's filters are not recorded,
 * because they may identify a customer.
 */
async function recordDownload({ shop, context }: AppRequest, staff: Staff): Promise<void> {
  const match = download.exec(routePath(context))
  if (match === null) return
  const name = match.groups?.['name']
  try {
    await shop.node.audit.record(name === undefined ? 'backup.downloaded' : 'export.downloaded', name)
  } catch (error) {
    rethrowUnexpected(error)
    // Log a warning and allow the download anyway. The audit log can't be written without a quorum, and that
    // is when operators need backups and exports most.
    const fields = { by: staff.name, path: routePath(context), reason: error.message }
    shop.logger.warn(fields, 'a download is missing from the audit log')
  }
}

/**
 * Runs the handler of a staff route with auditing. The audit log attributes the handler's changes to the
 * staff member, and records downloads and 403 responses.
 */
export function runAudited<Result>(visit: AppRequest & { readonly staff: Staff }, run: () => Result) {
  const { shop, context, staff } = visit
  return actingAs({ kind: staff.kind, id: staff.id, name: staff.name }, async () => {
    const result = await reportingChanges(visit, run).catch((error: unknown) => {
      if (hasErrorCode(error, 'forbidden')) shop.auth.accessLog.refused(context, staff)
      throw error
    })
    // Also record a 403 that the handler returned instead of throwing, as form handlers do when they render
    // the error.
    if ((result as { status?: unknown } | null | undefined)?.status === 403)
      shop.auth.accessLog.refused(context, staff)
    if (result instanceof Response && result.ok) await recordDownload(visit, staff)
    return result
  })
}
