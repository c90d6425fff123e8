import { administrator, textResponse } from '#http/core/routes/endpoint.ts'
import { lookupProblems } from '#http/core/routes/problems.ts'
import { createListSchema } from '#http/core/routes/response-schemas.ts'
import { mapPage } from '#http/core/routes/responses.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { parseOrderId } from '#util/ids.ts'
import { exportWithdrawals, changeWithdrawal } from './actions.ts'
import {
  declineBody,
  returnSettingsFields,
  returnsSetting,
  serializeWithdrawal,
  withdrawalResponse,
  withdrawalsQuery,
  pathWithdrawal,
  withdrawalPatchBody,
} from './schemas.ts'
import { withdrawalsOf } from './service.ts'

/** The admin endpoints for withdrawals. */
export const adminWithdrawalRoutes = [
  administrator('customers:read').get('/api/admin/withdrawals', {
    summary: 'List withdrawals, newest first',
    query: withdrawalsQuery,
    response: createListSchema(withdrawalResponse),
    problems: ['no-primary'],
    handler: async ({ shop, query }) => {
      const order = query.order === undefined ? undefined : parseOrderId(query.order)
      return mapPage(await withdrawalsOf(shop).list({ ...query, order }), serializeWithdrawal)
    },
  }),
  // This route must precede `/api/admin/withdrawals/{id}`, which would otherwise treat `export` as an id.
  administrator('customers:read').get('/api/admin/withdrawals/export', {
    summary: 'Export all withdrawals as JSON Lines',
    response: textResponse('application/jsonl'),
    problems: ['no-primary'],
    handler: exportWithdrawals,
  }),
  administrator('customers:read').get('/api/admin/withdrawals/{id}', {
    summary: 'Get a withdrawal',
    response: withdrawalResponse,
    problems: lookupProblems,
    handler: async ({ shop, context }) =>
      serializeWithdrawal(await withdrawalsOf(shop).get(pathWithdrawal(context))),
  }),
  administrator('orders:write').patch('/api/admin/withdrawals/{id}', {
    summary: 'Resolve or reopen a withdrawal, or assign its order. Idempotent',
    body: withdrawalPatchBody,
    response: withdrawalResponse,
    handler: async ({ shop, context, body }) => {
      const id = pathWithdrawal(context)
      await changeWithdrawal(shop, id, body)
      return serializeWithdrawal(await withdrawalsOf(shop).get(id))
    },
  }),
  administrator('orders:write').post('/api/admin/withdrawals/{id}/decline', {
    summary: 'Decline a return, and email the message to its customer. Idempotent',
    body: declineBody,
    response: withdrawalResponse,
    handler: async ({ shop, context, body }) => {
      const id = pathWithdrawal(context)
      await withdrawalsOf(shop).decline(id, body.message)
      return serializeWithdrawal(await withdrawalsOf(shop).get(id))
    },
  }),
  ...settingEndpoints('/api/admin/returns', returnsSetting, {
    get: { permission: 'settings:read', summary: 'Get the settings of returns' },
    put: { permission: 'settings:write', summary: 'Replace the settings of returns' },
    name: 'ReturnSettings',
    fields: returnSettingsFields,
  }),
]
