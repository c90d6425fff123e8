import type { Context } from 'hono'
import { shopper } from '#http/core/routes/endpoint.ts'
import { pathId, requireSameAsPath } from '#http/core/routes/input.ts'
import { commitProblems } from '#http/core/routes/problems.ts'
import { createItemsSchema } from '#http/core/routes/response-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { invalidAddress, readAddress } from '#http/shop/addresses/api-input.ts'
import { addressBody, addressResponse } from '#http/shop/addresses/schemas.ts'
import { savedAddressSchema } from '#node/shop/accounts/account.ts'
import { omitUndefined } from '#util/id-schemas.ts'

const addressListResponse = createItemsSchema(addressResponse)

function pathAddressId(context: Context): string {
  return pathId(context, 'id', (raw) => savedAddressSchema.shape.id.parse(raw), 'address')
}

/** The JSON API of an account's address book. */
export const addressRoutes = [
  shopper.get('/api/account/addresses', {
    summary: 'List the account’s saved addresses; empty for a guest',
    cost: costs.remote,
    response: addressListResponse,
    problems: ['no-primary'],
    handler: async ({ shop, user }) => ({ items: await shop.node.addresses.list(user) }),
  }),
  shopper.put('/api/account/addresses/{id}', {
    summary: 'Save an address under a client-chosen id, up to 20 per account',
    cost: costs.accountChange,
    body: addressBody,
    response: addressResponse,
    handler: async ({ shop, context, user, body }) => {
      const { address, errors } = readAddress(shop, { ...omitUndefined(body), id: pathAddressId(context) })
      if (errors.length > 0) throw invalidAddress(errors)
      requireSameAsPath('id', address.id, body.id)
      await shop.node.addresses.save(user, address)
      return address
    },
  }),
  shopper.delete('/api/account/addresses/{id}', {
    summary: 'Delete a saved address. Idempotent',
    cost: costs.accountChange,
    response: 'Deleted',
    problems: commitProblems,
    handler: ({ shop, context, user }) => shop.node.addresses.delete(user, pathAddressId(context)),
  }),
]
