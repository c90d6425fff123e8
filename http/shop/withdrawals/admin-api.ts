import { z } from '@hono/zod-openapi'
import { legalPageKinds, legalSchema, legalSetting } from '../../../node/shop/content/legal.ts'
import { parseOrderId } from '../../../node/util/ids.ts'
import type { AppContext } from '../../core/context.ts'
import { administrator } from '../../core/routes/endpoint.ts'
import { requestObject } from '../../core/routes/request-schemas.ts'
import { createListSchema } from '../../core/routes/response-schemas.ts'
import { replaceSpec, revisionField, toEtagHeader, writeIfMatch } from '../../core/routes/versions.ts'
import { exportWithdrawals, changeWithdrawal } from './actions.ts'
import {
  serializeWithdrawal,
  withdrawalResponse,
  withdrawalsQuery,
  pathWithdrawal,
  withdrawalPatchBody,
} from './schemas.ts'

const legalBody = requestObject('LegalSettings', {
  ...legalSchema.shape,
  pages: z
    .strictObject(legalSchema.shape.pages.shape)
    .describe('The `name` of the content page that holds each text'),
  revision: revisionField,
  missing: z
    .array(z.enum(legalPageKinds))
    .optional()
    .describe('The texts that still need a page. Ignored in a request'),
  offersWithdrawal: z
    .boolean()
    .optional()
    .describe('The effect of `withdrawalFunction`. Ignored in a request'),
})

function respondWithLegal({ node, responses }: AppContext): Response {
  const { value, revision } = node.settings.read(legalSetting)
  const existing = Object.entries(value.pages).filter(([, chosen]) =>
    node.content.pages.some(({ name }) => name === chosen),
  )
  const legal = {
    ...value,
    pages: Object.fromEntries(existing),
    revision,
    missing: node.content.listMissingLegalPages(),
    offersWithdrawal: node.content.offersWithdrawal(),
  }
  return responses.json(legal, 200, toEtagHeader(revision))
}

/** The admin endpoints for withdrawals and the legal settings. */
export const adminWithdrawalRoutes = [
  administrator('orders:read').get('/api/admin/withdrawals', {
    summary: 'List withdrawals, newest first',
    query: withdrawalsQuery,
    responses: { 200: createListSchema(withdrawalResponse) },
    problems: ['no-primary'],
    handler: async ({ shop, query: { order, ...query } }) => {
      const { items, next } = await shop.node.withdrawals.list({
        ...query,
        order: order === undefined ? undefined : parseOrderId(order),
      })
      return { items: items.map(serializeWithdrawal), next }
    },
  }),
  // This route must precede `/api/admin/withdrawals/{id}`, which would otherwise treat `export` as an id.
  administrator('orders:read').get('/api/admin/withdrawals/export', {
    summary: 'Export all withdrawals as JSON Lines',
    responses: { 200: { 'application/jsonl': z.string() } },
    problems: ['no-primary'],
    handler: ({ shop, context }) => exportWithdrawals(shop, context),
  }),
  administrator('orders:read').get('/api/admin/withdrawals/{id}', {
    summary: 'Get a withdrawal',
    responses: { 200: withdrawalResponse },
    problems: ['not-found', 'no-primary'],
    handler: async ({ shop, context }) =>
      serializeWithdrawal(await shop.node.withdrawals.get(pathWithdrawal(context))),
  }),
  administrator('orders:write').patch('/api/admin/withdrawals/{id}', {
    summary: 'Resolve or reopen a withdrawal, or assign its order. Idempotent',
    body: withdrawalPatchBody,
    responses: { 200: withdrawalResponse },
    handler: async ({ shop, context, body }) => {
      const id = pathWithdrawal(context)
      await changeWithdrawal(shop, id, body)
      return serializeWithdrawal(await shop.node.withdrawals.get(id))
    },
  }),
  administrator('settings:read').get('/api/admin/legal', {
    summary: 'Get the legal settings: which page holds which text, and the withdrawal function',
    responses: { 200: legalBody },
    handler: ({ shop }) => respondWithLegal(shop),
  }),
  administrator('settings:write').put('/api/admin/legal', {
    ...replaceSpec,
    summary: 'Replace the legal settings',
    body: legalBody.partial({ revision: true }).openapi('LegalSettingsInput'),
    responses: { 200: legalBody },
    handler: async (request) => {
      const { shop, body } = request
      await writeIfMatch(request, legalSetting, (required) => shop.node.content.saveLegal(body, required))
      return respondWithLegal(shop)
    },
  }),
]
