import { z } from '@hono/zod-openapi'
import { savedAddressSchema } from '../../../node/shop/accounts/account.ts'
import { SoukError } from '../../../node/util/errors.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import { requireSameAsPath } from '../../common/input.ts'
import { addressBody } from '../../common/request-schemas.ts'
import { addressResponse } from '../../common/response-schemas.ts'
import { shopper } from '../endpoint.ts'

const addressListResponse = z.object({ items: z.array(addressResponse) })

const writeProblems = ['no-primary', 'outcome-unknown'] as const

/** @throws `not-found` if `raw` is not a valid address id. */
function parseAddressId(raw: string | undefined): string {
  const id = savedAddressSchema.shape.id.safeParse(raw)
  if (!id.success) throw new SoukError('not-found', 'there is no such address')
  return id.data
}

/** The JSON API of an account's address book. */
export const addressRoutes = [
  shopper.get('/api/account/addresses', {
    summary: 'List the account’s saved addresses; empty for a guest',
    responses: { 200: addressListResponse },
    problems: ['no-primary'],
    handler: async ({ shop, user }) => shop.responses.json({ items: await shop.node.addresses.list(user) }),
  }),
  shopper.put('/api/account/addresses/{id}', {
    summary: 'Save an address under a client-chosen id, up to 20 per account',
    body: addressBody,
    responses: { 200: addressResponse },
    problems: ['not-found', 'conflict', ...writeProblems],
    handler: async ({ shop, context, user, body }) => {
      const address = { ...omitUndefined(body), id: parseAddressId(context.req.param('id')) }
      requireSameAsPath('id', address.id, body.id)
      await shop.node.addresses.save(user, address)
      return shop.responses.json(address)
    },
  }),
  shopper.delete('/api/account/addresses/{id}', {
    summary: 'Delete a saved address. Idempotent',
    responses: { 204: 'Deleted' },
    problems: writeProblems,
    handler: async ({ shop, context, user }) => {
      await shop.node.addresses.delete(user, parseAddressId(context.req.param('id')))
      return shop.responses.empty(204)
    },
  }),
]
