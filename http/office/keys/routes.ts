/** Keys for people and programs. */
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { Fault } from '../../../node/kit/faults.ts'
import type { Endpoint } from '../../endpoint.ts'
import { administrator } from '../../endpoint.ts'
import type { Key, Keys } from '../../guard/keys.ts'
import { roles, staffName } from '../../guard/staff.ts'
import { listOf } from '../../kit/documents.ts'
import { idempotencyKey, invalidRequest, requireSameAsPath } from '../../kit/input.ts'
import { keyHeader, pathField, readOnlyField } from '../../kit/schemas.ts'

const role = z.enum(roles).openapi({
  description:
    '`catalog`: products, pictures, imports, synonyms and the look of the shop. `orders`: orders and carts; it reads the catalog, too. `reader`: reads what these two may. `operator`: everything, also keys and the cluster',
})
const ends = z.iso
  .datetime({ offset: true })
  .nullable()
  .openapi({ description: 'The key is valid until then; null: until it is revoked' })
const keyFields = {
  name: z.string().openapi({ description: 'Histories show it' }),
  role,
  ends,
  createdAt: z.iso.datetime(),
  by: z.string().openapi({ description: 'The name of its creator' }),
  lastUsedOn: z.iso.date().nullable().openapi({ description: 'The day in UTC; null: never' }),
}
const keyDocument = z.object(keyFields).openapi('Key')
const keyMadeDocument = z
  .object({
    ...keyFields,
    key: z.string().optional().openapi({
      description:
        'The key itself, for the Authorization header. Only when it is made, and for a day in answers to the same request with the same Idempotency-Key. No server keeps it',
    }),
  })
  .openapi('KeyMade')
export const keyBody = z
  .strictObject({
    role,
    ends: ends.default(null),
    name: pathField,
    createdAt: readOnlyField,
    by: readOnlyField,
    lastUsedOn: readOnlyField,
  })
  .openapi('KeyWish')

export function keyDocumentOf(keys: Keys, key: Key): z.infer<typeof keyDocument> {
  const { name, role: given, ends: end, createdAt, by } = key
  return { name, role: given, ends: end, createdAt, by, lastUsedOn: keys.lastUsed(key) }
}

/** Histories say these of others. */
const taken = ['admin', 'system', 'user']

/** Fault `invalid-request`. */
export function newKeyName(raw: string | undefined): string {
  const name = staffName(raw)
  const message =
    name === null
      ? "1 to 60 letters, digits, spaces and .,'_@-, the first a letter or digit"
      : taken.includes(name.toLowerCase())
        ? 'histories use this word for somebody else'
        : null
  if (name !== null && message === null) return name
  throw invalidRequest(`name: ${message}`, [{ path: 'name', message: message ?? '' }])
}

function keyName(context: Context): string {
  const name = staffName(context.req.param('name'))
  if (name === null) throw new Fault('not-found', 'no key can have this name')
  return name
}

export const keyRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/keys', {
    summary: 'Keys of people and programs, without the keys themselves',
    answers: { 200: listOf(keyDocument) },
    handler: ({ shop: { answers, keys } }) =>
      answers.json({ items: keys.list().map((key) => keyDocumentOf(keys, key)), next: null }),
  }),
  administrator.put('/api/admin/keys/{name}', {
    summary:
      'Makes a key, and shows it once; or changes role and end of the one with this name, which stays the same',
    headers: keyHeader,
    body: keyBody,
    answers: { 200: keyMadeDocument, 201: keyMadeDocument },
    problems: ['conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop: { answers, keys }, context, staff, body }) => {
      const name = newKeyName(context.req.param('name'))
      requireSameAsPath('name', name, body.name)
      const until = body.ends === null ? null : new Date(body.ends).toISOString()
      const wish = { name, role: body.role, ends: until }
      const { key, secret, isNew } = await keys.put(wish, staff, {
        requestKey: idempotencyKey(context),
      })
      const shown = secret === null ? {} : { key: secret }
      return answers.json({ ...keyDocumentOf(keys, key), ...shown }, isNew ? 201 : 200)
    },
  }),
  administrator.delete('/api/admin/keys/{name}', {
    summary: 'Revokes a key: the asked node refuses it from now on, all connected ones within a second',
    answers: { 204: 'Revoked, or not there' },
    problems: ['no-primary', 'outcome-unknown'],
    handler: async ({ shop: { answers, keys }, context }) => {
      await keys.revoke(keyName(context))
      return answers.empty(204)
    },
  }),
]
