/** All that nodes say to each other, room by room. */
import { accountRequests, accountTopics } from './shop/accounts/messages.ts'
import { backupRequests } from './shop/backup/messages.ts'
import { cartRequests } from './shop/carts/messages.ts'
import { catalogRequests, catalogTopics } from './shop/catalog/messages.ts'
import { clusterRequests, clusterTopics } from './core/cluster/messages.ts'
import { homeRequests } from './core/homes/messages.ts'
import { logRequests } from './core/log/messages.ts'
import { orderRequests } from './shop/orders/messages.ts'
import { imageRequests } from './shop/images/messages.ts'
import { settingRequests } from './shop/settings/messages.ts'
import { stateRequests } from './core/state/messages.ts'
import { webhookRequests } from './shop/webhooks/messages.ts'
import { withFields } from './core/cluster/fields.ts'
import { application } from './shop/modules.ts'

const baseRequests = {
  ...logRequests,
  ...clusterRequests,
  ...homeRequests,
  ...settingRequests,
  ...catalogRequests,
  ...cartRequests,
  ...accountRequests,
  ...orderRequests,
  ...imageRequests,
  ...webhookRequests,
  ...stateRequests,
  ...backupRequests,
}
const baseTopics = { ...clusterTopics, ...catalogTopics, ...accountTopics }

export const requests = Object.fromEntries(
  Object.entries(baseRequests).map(([kind, each]) => [
    kind,
    {
      ...each,
      request: withFields(each.request, application.fields),
      response: withFields(each.response, application.fields),
    },
  ]),
) as typeof baseRequests
export const topics = Object.fromEntries(
  Object.entries(baseTopics).map(([name, schema]) => [name, withFields(schema, application.fields)]),
) as typeof baseTopics
