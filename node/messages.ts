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

export const requests = {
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
export const topics = { ...clusterTopics, ...catalogTopics, ...accountTopics }
