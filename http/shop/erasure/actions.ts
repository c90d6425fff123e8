import { z } from '@hono/zod-openapi'
import type { Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import type { ErasureReport } from '#node/shop/erasure/erasure.ts'

/**
 * The body of an erasure request. The email's format is not validated, because orders accept any text as
 * email.
 */
export const erasureBody = requestObject('ErasureRequest', { email: z.string().trim().min(3).max(254) })

/**
 * Erases a person's data, and logs who did it but not the email. Throws what `ErasureService.erase` throws.
 */
export async function erasePerson(shop: AppContext, staff: Staff, email: string): Promise<ErasureReport> {
  const report = await shop.node.erasures.erase(email)
  const { account, closedOrders, openOrders } = report
  shop.logger.info({ by: staff.name, account, closedOrders, openOrders }, 'erased a person')
  return report
}
