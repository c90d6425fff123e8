import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import { checklistResponse, readChecklist, setSkipped, stepIds } from './checklist.ts'
import { confirmRecoveryFile } from './recovery.ts'
import {
  keepSample,
  markSample,
  partsExceptRates,
  removeSample,
  sampleParts,
  selectionBody,
} from './sample.ts'

const skipBody = requestObject('SkipStep', { step: z.enum(stepIds), skipped: z.boolean() })

const parts = z.array(z.enum(sampleParts)).min(1).max(sampleParts.length)

const response = checklistResponse

async function respondAfter(shop: AppContext, write: Promise<void>): Promise<object> {
  await write
  return await readChecklist(shop)
}

/** The endpoints of the setup checklist and the sample shop. */
export const setupRoutes = [
  administrator('catalog:read').get('/api/admin/setup', {
    summary: 'Get the setup checklist',
    response,
    handler: ({ shop }) => readChecklist(shop),
  }),
  administrator('system').post('/api/admin/setup/skip', {
    summary: 'Skip a step of the checklist, or take that back',
    body: skipBody,
    response,
    handler: ({ shop, body }) => respondAfter(shop, setSkipped(shop, body.step, body.skipped)),
  }),
  administrator('system').post('/api/admin/setup/recovery-file', {
    summary: 'Confirm that the recovery file is stored elsewhere, by the code in its last line',
    body: z.strictObject({ code: z.string().max(100) }),
    response,
    handler: ({ shop, body }) => respondAfter(shop, confirmRecoveryFile(shop, body.code)),
  }),
  administrator('system').post('/api/admin/sample', {
    summary: 'Record items, as they are now, as sample content. The launcher does this',
    body: selectionBody,
    response,
    handler: ({ shop, body }) => respondAfter(shop, markSample(shop, body)),
  }),
  administrator('system').post('/api/admin/sample/remove', {
    summary: 'Remove the sample content that nobody has edited. Idempotent',
    body: z.strictObject({
      parts: parts.optional().describe('By default all but the shipping and tax rates'),
    }),
    response,
    handler: ({ shop, staff, body }) =>
      respondAfter(shop, removeSample(shop, body.parts ?? partsExceptRates, staff.name)),
  }),
  administrator('system').post('/api/admin/sample/keep', {
    summary: 'Keep parts of the sample as the shop’s own',
    body: z.strictObject({ parts }),
    response,
    handler: ({ shop, body }) => respondAfter(shop, keepSample(shop, body.parts)),
  }),
]
