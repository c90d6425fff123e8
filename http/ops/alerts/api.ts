import { z } from '@hono/zod-openapi'
import { administrator } from '#http/core/routes/endpoint.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { responseObject, timeField } from '#http/core/routes/response-schemas.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { alertSetting, extraAddressesMax } from '#node/ops/alerts/settings.ts'
import { mailProblems } from '#node/shop/mail/status.ts'

const statusResponse = responseObject('AlertStatus', {
  afterMs: z.int().describe('How long a trouble must last to become an alert'),
  recipients: z.array(z.string()).describe('The email addresses that get alerts'),
  mailNodes: z.array(z.string()).describe('The live nodes that can send email'),
  heartbeatNodes: z.array(z.string()).describe('The live nodes that have `--heartbeat-url`'),
  testedAt: timeField.nullable().describe('When a test alert of this cluster last went out'),
  open: z.array(
    z.object({
      key: z.string().describe('The kind of trouble and its node, such as `down n2`'),
      sentence: z.string(),
      remedy: z.string().nullable(),
      since: timeField,
    }),
  ),
  lastNotice: z
    .object({ at: timeField, isSent: z.boolean().describe('Whether the SMTP server has accepted it') })
    .nullable()
    .describe('The last alert, reminder or resolution'),
})

const testResponse = responseObject('AlertTest', {
  node: z.string().describe('The node that sent it'),
  mails: z.array(
    z.object({
      to: z.string(),
      problem: z.enum(mailProblems).nullable().describe('Null if the SMTP server accepted the email'),
      answer: z.string().describe('The start of the reply, or the error'),
    }),
  ),
  heartbeat: z
    .object({ error: z.string().nullable() })
    .nullable()
    .describe('Null if the node has no `--heartbeat-url`'),
  isRecorded: z
    .boolean()
    .describe('Whether it completed the checklist’s step. That takes all emails, and a primary'),
})

/** The endpoints that configure, show and test alerts. */
export const alertRoutes = [
  administrator('system').get('/api/admin/alerts', {
    summary: 'Get the open alerts, and who receives alerts',
    response: statusResponse,
    handler: ({ shop }) => shop.node.alerts.status(),
  }),
  ...settingEndpoints('/api/admin/alerts/settings', alertSetting, {
    get: { permission: 'system', summary: 'Get the addresses that get alerts besides the owners' },
    put: {
      permission: 'system',
      isSensitive: true,
      summary: 'Set the addresses that get alerts besides the owners',
    },
    name: 'AlertSettings',
    fields: { addresses: z.array(emailField).max(extraAddressesMax) },
  }),
  administrator('system').post('/api/admin/alerts/test', {
    summary: 'Send a test alert and a heartbeat from this node, and wait for the responses',
    response: testResponse,
    problems: [],
    handler: ({ shop }) => shop.node.alerts.test(),
  }),
]
