import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { administrator, JsonResult, type AdminRequest } from '#http/core/routes/endpoint.ts'
import { pathParameter, requireSameAsPath } from '#http/core/routes/input.ts'
import { encode, optionalMoneyBody, optionalMoneyResponse } from '#http/core/routes/money.ts'
import { lookupProblems, writeProblems } from '#http/core/routes/problems.ts'
import { dryRunQuery, emailField, pageQuery, requestObject } from '#http/core/routes/request-schemas.ts'
import { createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import {
  ifMatchHeader,
  readIfMatch,
  replaceSpec,
  toEtagHeader,
  unmatchedRevision,
} from '#http/core/routes/versions.ts'
import { groupNameLengthMax, type Group } from '#node/shop/groups/group.ts'
import { toComparableEmail } from '#util/email.ts'
import { rethrowUnless, SoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { reservedId } from './admin/paths.ts'
import { decodeCursor, encodeCursor } from './cursor.ts'

const listPath = '/api/admin/customer-groups'
/** The most addresses in one request. */
const emailsMax = 10_000

const groupResponse = responseObject('CustomerGroup', {
  id: z.string(),
  name: z.string(),
  creditLimit: optionalMoneyResponse.describe('The most that each member may owe for orders on invoice'),
})
const groupBody = requestObject('CustomerGroupInput', {
  id: z
    .string()
    .optional()
    .describe('Lowercase letters, digits and hyphens. It is in the path, and never changes'),
  name: z.string().trim().min(1).max(groupNameLengthMax),
  creditLimit: optionalMoneyBody.describe('Without it, members can’t order on invoice'),
})
const membersSpec = {
  body: requestObject('MemberAddresses', { emails: z.array(emailField).max(emailsMax) }),
  bodySizeBytesMax: 2 * largeJsonSizeBytesMax,
  problems: ['not-found', ...writeProblems],
} as const
const addedResponse = responseObject('AddedMembers', {
  added: z.int().describe('The addresses that were in no group'),
  moved: z.int().describe('The addresses that have left another group'),
  unchanged: z.int(),
  erased: z.int().describe('The addresses that were skipped, because their data was erased'),
  moves: z
    .array(z.object({ email: z.string(), from: z.string() }))
    .optional()
    .describe('For a dry run: each address that would leave another group, with the id of that group'),
})

function serialize({ node }: AppContext, { id, name, creditLimit }: Group) {
  return encode(groupResponse, { id, name, creditLimit: creditLimit ?? null }, node.catalog.currency())
}

function requireGroup({ shop, context }: AdminRequest): Group {
  return shop.node.groups.require(pathParameter(context, 'id'))
}

/** Returns the revision that If-Match requires. `"0"` never matches, and `*` matches any existing group. */
function readRevision({ shop, context }: AdminRequest): number | undefined {
  if (context.req.header('if-match')?.trim() === '*')
    return shop.node.groups.find(pathParameter(context, 'id'))?.revision ?? unmatchedRevision
  const revision = readIfMatch(context)
  return revision === null ? undefined : revision || unmatchedRevision
}

/** The endpoints of groups and their members. */
export const groupRoutes = [
  administrator('customers:read').get(listPath, {
    summary: 'List the customer groups. A group’s prices are the promotions with its id as their `group`',
    response: z.object({ items: z.array(groupResponse) }),
    handler: ({ shop }) => ({ items: shop.node.groups.list().map((group) => serialize(shop, group)) }),
  }),
  administrator('customers:read').get(`${listPath}/{id}`, {
    summary: 'Get a customer group',
    response: groupResponse,
    problems: ['not-found'],
    handler: (request) => {
      const group = requireGroup(request)
      return new JsonResult(serialize(request.shop, group), toEtagHeader(group.revision))
    },
  }),
  administrator('settings:write').put(`${listPath}/{id}`, {
    ...replaceSpec,
    summary: 'Create or replace a customer group. Its members stay',
    body: groupBody,
    response: groupResponse,
    handler: async (request) => {
      const { shop, context, body } = request
      const id = pathParameter(context, 'id')
      requireSameAsPath('id', id, body.id)
      if (id === reservedId) throw invalidField('id', 'this id is reserved; choose another')
      const fields = { id, name: body.name, ...omitUndefined({ creditLimit: body.creditLimit ?? undefined }) }
      const group = await shop.node.groups.put(fields, readRevision(request)).catch((error: unknown) => {
        rethrowUnless(error, 'not-found')
        throw new SoukError('precondition-failed', error.source.message, {}, { cause: error })
      })
      return new JsonResult(serialize(shop, group), toEtagHeader(group.revision))
    },
  }),
  administrator('settings:write').delete(`${listPath}/{id}`, {
    summary: 'Delete a customer group with its memberships. Fails while a promotion names the group',
    headers: ifMatchHeader,
    response: 'Deleted',
    problems: ['not-found', 'precondition-failed', ...writeProblems],
    handler: (request) => request.shop.node.groups.delete(requireGroup(request).id, readRevision(request)),
  }),
  administrator('customers:read').get(`${listPath}/{id}/members`, {
    summary: 'List the addresses of a customer group, in lowercase and in ascending order',
    query: pageQuery.extend({ cursor: z.string().min(1).max(1_400).optional() }),
    response: createListSchema(
      responseObject('GroupMember', {
        email: z.string(),
        isVerified: z
          .boolean()
          .describe('Whether an account has verified the address, and so gets the prices'),
      }),
    ),
    problems: lookupProblems,
    handler: async (request) => {
      const { cursor = '', limit } = request.query
      const { groups } = request.shop.node
      const { items, next } = await groups.listMembers(requireGroup(request).id, decodeCursor(cursor), limit)
      return { items, next: next && encodeCursor(next) }
    },
  }),
  administrator('customers:write').post(`${listPath}/{id}/members`, {
    ...membersSpec,
    summary: 'Add addresses to a customer group, which takes them out of any other group. Idempotent',
    query: dryRunQuery,
    response: addedResponse,
    handler: async (request) => {
      const { groups } = request.shop.node
      const { id } = requireGroup(request)
      const emails = request.body.emails.map(toComparableEmail)
      return await (request.query.dryRun ? groups.previewMembers(id, emails) : groups.addMembers(id, emails))
    },
  }),
  administrator('customers:write').post(`${listPath}/{id}/members/remove`, {
    ...membersSpec,
    summary: 'Remove addresses from a customer group. Idempotent',
    response: responseObject('RemovedMembers', {
      removed: z.int().describe('The addresses that were members'),
    }),
    handler: async (request) => {
      const emails = request.body.emails.map(toComparableEmail)
      return { removed: await request.shop.node.groups.removeMembers(requireGroup(request).id, emails) }
    },
  }),
]
