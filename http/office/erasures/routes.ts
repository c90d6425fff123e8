/** Erasing a person by e-mail address. The address travels in the body, because proxies log URLs. */
import { z } from '@hono/zod-openapi'
import { openOrdersListedMax } from '../../../node/erasure/erasure.ts'
import type { ErasureReport } from '../../../node/erasure/erasure.ts'
import type { Endpoint } from '../../endpoint.ts'
import { administrator } from '../../endpoint.ts'
import type { Staff } from '../../guard/staff.ts'
import type { Shop } from '../../shop.ts'

/** The address is not checked for its form, because the contact of an order is not either. */
export const erasureBody = z
  .strictObject({ email: z.string().trim().min(3).max(254) })
  .openapi('ErasureRequest')

const erasureDocument = z
  .object({
    account: z.string().nullable().openapi({ description: 'The id of the account with this address' }),
    closedOrders: z.int().openapi({ description: 'Orders that lose contact, note and shipment at once' }),
    openOrders: z.int().openapi({ description: 'Orders that lose them when they are closed' }),
    pending: z
      .array(z.object({ id: z.string(), number: z.string().nullable() }))
      .openapi({ description: `The oldest ${openOrdersListedMax} open orders` }),
  })
  .openapi('Erasure')

/** Erases a person, and logs who did it, without the address. Throws as `ErasureService.erase`. */
export async function erasePerson(shop: Shop, staff: Staff, email: string): Promise<ErasureReport> {
  const report = await shop.replica.erasures.erase(email)
  const { account, closedOrders, openOrders } = report
  shop.logger.info({ by: staff.name, account, closedOrders, openOrders }, 'erased a person')
  return report
}

/** The endpoints for erasure. Only operators may use them. */
export const erasureRoutes: readonly Endpoint[] = [
  administrator.post('/api/admin/erasures/preview', {
    summary: 'What erasing the person with this e-mail address would erase; changes nothing',
    body: erasureBody,
    answers: { 200: erasureDocument },
    problems: ['conflict', 'no-primary'],
    handler: async ({ shop, body }) => shop.answers.json(await shop.replica.erasures.preview(body.email)),
  }),
  administrator.post('/api/admin/erasures', {
    summary: 'Erase the account and the personal data of all orders with this e-mail address; safe to repeat',
    body: erasureBody,
    answers: { 200: erasureDocument },
    problems: ['conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, staff, body }) => shop.answers.json(await erasePerson(shop, staff, body.email)),
  }),
]
