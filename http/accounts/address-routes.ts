/** The address book of an account, for programs. */
import { Fault } from '../../node/kit/faults.ts'
import { withoutAbsent } from '../../node/kit/id-schemas.ts'
import { savedAddressSchema } from '../../node/accounts/account.ts'
import type { Endpoint } from '../endpoint.ts'
import { shopper } from '../endpoint.ts'
import { addressDocument, addressListDocument } from '../kit/documents.ts'
import { requireSameAsPath } from '../kit/input.ts'
import { addressBody } from '../kit/schemas.ts'

const problems = ['no-primary', 'outcome-unknown'] as const

/** Fault `not-found` for a text that can't be one. */
function addressId(raw: string | undefined): string {
  const id = savedAddressSchema.shape.id.safeParse(raw)
  if (!id.success) throw new Fault('not-found', 'there is no such address')
  return id.data
}

export const addressRoutes: readonly Endpoint[] = [
  shopper.get('/api/account/addresses', {
    summary: 'The address book of the account; empty for a guest',
    answers: { 200: addressListDocument },
    problems: ['no-primary'],
    handler: async ({ shop, user }) => shop.answers.json({ items: await shop.replica.addresses.list(user) }),
  }),
  shopper.put('/api/account/addresses/{id}', {
    summary: 'Saves an address under an id that the client chooses; an account has up to 20',
    body: addressBody,
    answers: { 200: addressDocument },
    problems: ['not-found', 'conflict', ...problems],
    handler: async ({ shop, context, user, body }) => {
      const address = { ...withoutAbsent(body), id: addressId(context.req.param('id')) }
      requireSameAsPath('id', address.id, body.id)
      await shop.replica.addresses.save(user, address)
      return shop.answers.json(address)
    },
  }),
  shopper.delete('/api/account/addresses/{id}', {
    summary: 'Deletes an address, also when it is not there',
    answers: { 204: 'Deleted' },
    problems,
    handler: async ({ shop, context, user }) => {
      await shop.replica.addresses.delete(user, addressId(context.req.param('id')))
      return shop.answers.empty(204)
    },
  }),
]
