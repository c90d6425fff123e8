import { actingAs } from '#http/core/auth/actor.ts'
import type { Staff } from '#http/core/auth/roles.ts'
import type { AppRequest } from '#http/core/context.ts'
import { hasErrorCode, isSoukError } from '#util/errors.ts'
import { reportingChanges } from './sensitive.ts'

/**
 * Matches the downloads with personal data: exports, a month's documents, a carrier's addresses, and a
 * backup.
 */
const download = /\/admin\/(?:(?<name>.+)\/(?:export|documents)|.+\/(?<name>addresses)|backup)$/

/**
 * Records a download before its first byte. Its filters stay out of the log, because they may name a
 * customer.
 */
async function recordDownload({ shop, context }: AppRequest, staff: Staff): Promise<void> {
  const match = download.exec(context.req.routePath)
  if (match === null) return
  const name = match.groups?.['name']
  try {
    await shop.node.audit.record(name === undefined ? 'backup.downloaded' : 'export.downloaded', name)
  } catch (error) {
    if (!isSoukError(error)) throw error
    // A cluster that has lost its quorum is when its data is needed most.
    const fields = { by: staff.name, path: context.req.routePath, reason: error.message }
    shop.logger.warn(fields, 'a download is missing from the audit log')
  }
}

/**
 * Runs the handler of a staff route, so that the audit log has who made its changes, took its download, or
 * was refused.
 */
export function runAudited<Result>(visit: AppRequest & { readonly staff: Staff }, run: () => Result) {
  const { shop, context, staff } = visit
  return actingAs({ kind: staff.kind, id: staff.id, name: staff.name }, async () => {
    const result = await reportingChanges(visit, run).catch((error: unknown) => {
      if (hasErrorCode(error, 'forbidden')) shop.auth.accessLog.refused(context, staff)
      throw error
    })
    // A form shows its refusal as a view.
    if ((result as { status?: unknown } | null | undefined)?.status === 403)
      shop.auth.accessLog.refused(context, staff)
    if (result instanceof Response && result.ok) await recordDownload(visit, staff)
    return result
  })
}
