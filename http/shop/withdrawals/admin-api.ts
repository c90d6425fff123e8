import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import {
  withdrawalIdSchema,
  withdrawalsPerPageMax,
  type Withdrawal,
} from '../../../node/shop/withdrawals/withdrawal.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import { parseOrderId, type OrderId } from '../../../node/util/ids.ts'
import type { AppContext } from '../../core/context.ts'
import { listLimitDefault } from '../../core/limits.ts'
import { administrator } from '../../core/routes/endpoint.ts'
import { invalidField, pathId } from '../../core/routes/input.ts'
import { createLimitSchema } from '../../core/routes/request-schemas.ts'
import { replaceSpec, revisionField, toEtagHeader, writeIfMatch } from '../../core/routes/versions.ts'
import {
  legalPageKinds,
  legalSchema,
  legalSetting,
  listMissingLegalPages,
  offersWithdrawal,
  type Legal,
} from '../content/legal.ts'
import { serializeWithdrawal, withdrawalResponse } from './schemas.ts'
import { findOrderNumber } from './store-api.ts'

const statusSchema = z.enum(['open', 'resolved'])
const idPattern = /^o[0-9a-f]{32}$/

/** The query of a list of withdrawals. */
export const withdrawalsQuery = z.object({
  status: statusSchema.optional(),
  order: z.string().regex(idPattern, 'not an order id').optional().describe('The id of an order'),
  limit: createLimitSchema(withdrawalsPerPageMax, listLimitDefault),
  cursor: z.string().regex(idPattern, 'not a cursor').optional(),
})

/** A change of a withdrawal. */
export const withdrawalPatchBody = z
  .strictObject({
    status: statusSchema.optional(),
    orderNumber: z.string().max(200).nullable().optional().describe('Assigns this order, or none'),
  })
  .openapi('WithdrawalPatch')

/** Returns the withdrawal id in the path. @throws `not-found` if it is malformed */
export function pathWithdrawal(context: Context): string {
  return pathId(context, 'id', (raw) => withdrawalIdSchema.parse(raw), 'withdrawal')
}

async function requireOrderId({ node }: AppContext, typed: string): Promise<OrderId> {
  const number = findOrderNumber(typed)
  const [order] = number === null ? [] : (await node.orders.list({ number, limit: 1 })).items
  if (order === undefined) throw invalidField('orderNumber', 'there is no order with this number')
  return order.id
}

/** Changes a withdrawal. @throws `invalid-request` for an unknown order, and what `WithdrawalService.update` throws */
export async function changeWithdrawal(
  shop: AppContext,
  id: string,
  { status, orderNumber }: z.output<typeof withdrawalPatchBody>,
): Promise<void> {
  const order = typeof orderNumber === 'string' ? await requireOrderId(shop, orderNumber) : orderNumber
  await shop.node.withdrawals.update(id, {
    ...omitUndefined({ order, isResolved: status && status === 'resolved' }),
    periodDays: shop.node.settings.read(legalSetting).value.withdrawalDays,
  })
}

/** Streams all withdrawals as JSON Lines, newest first. */
export async function exportWithdrawals(
  { node, responses }: AppContext,
  context: Context,
): Promise<Response> {
  const limit = withdrawalsPerPageMax
  const toLines = (items: readonly Withdrawal[]): string =>
    items.map((item) => `${JSON.stringify(serializeWithdrawal(item))}\n`).join('')
  // Read the first page before streaming starts, so that a failure can still be sent as an error response.
  let page = await node.withdrawals.list({ limit })
  const texts = async function* (): AsyncGenerator<string> {
    yield toLines(page.items)
    while (page.next !== null) {
      page = await node.withdrawals.list({ limit, cursor: page.next })
      yield toLines(page.items)
    }
  }
  return responses.file(context, 'withdrawals', 'jsonl', texts())
}

/** Replaces the legal settings. @throws `invalid-request` for an unknown page, and what `SettingsService.write` throws */
export async function saveLegal(
  { node, branding }: AppContext,
  legal: Legal,
  revision: number,
): Promise<void> {
  for (const [kind, chosen] of Object.entries(legal.pages))
    if (!branding.pages.some(({ name }) => name === chosen))
      throw invalidField(`pages.${kind}`, 'there is no such page')
  await node.settings.write(legalSetting, legal, revision)
}

const legalBody = z
  .strictObject({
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
  .openapi('LegalSettings')

function respondWithLegal({ node, branding, responses }: AppContext): Response {
  const { value, revision } = node.settings.read(legalSetting)
  const existing = Object.entries(value.pages).filter(([, chosen]) =>
    branding.pages.some(({ name }) => name === chosen),
  )
  const legal = {
    ...value,
    pages: Object.fromEntries(existing),
    revision,
    missing: listMissingLegalPages(node),
    offersWithdrawal: offersWithdrawal(node),
  }
  return responses.json(legal, 200, toEtagHeader(revision))
}

/** The admin endpoints for withdrawals and the legal settings. */
export const adminWithdrawalRoutes = [
  administrator('orders:read').get('/api/admin/withdrawals', {
    summary: 'List withdrawals, newest first',
    query: withdrawalsQuery,
    responses: { 200: z.object({ items: z.array(withdrawalResponse), next: z.string().nullable() }) },
    problems: ['no-primary'],
    handler: async ({ shop, query: { order, ...query } }) => {
      const { items, next } = await shop.node.withdrawals.list({
        ...query,
        order: order === undefined ? undefined : parseOrderId(order),
      })
      return shop.responses.json({ items: items.map(serializeWithdrawal), next })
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
      shop.responses.json(serializeWithdrawal(await shop.node.withdrawals.get(pathWithdrawal(context)))),
  }),
  administrator('orders:write').patch('/api/admin/withdrawals/{id}', {
    summary: 'Resolve or reopen a withdrawal, or assign its order. Idempotent',
    body: withdrawalPatchBody,
    responses: { 200: withdrawalResponse },
    problems: ['not-found', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, body }) => {
      const id = pathWithdrawal(context)
      await changeWithdrawal(shop, id, body)
      return shop.responses.json(serializeWithdrawal(await shop.node.withdrawals.get(id)))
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
      await writeIfMatch(request, legalSetting, (required) => saveLegal(shop, body, required))
      return respondWithLegal(shop)
    },
  }),
]
