import { defineModule } from '#node/core/module.ts'
import { accountsModule } from '#node/shop/accounts/module.ts'
import {
  confirmSubscription,
  expireRequests,
  importSubscribers,
  requestSubscription,
  unsubscribe,
} from './commands.ts'
import { eraseSubscriber, personalData } from './erasure.ts'
import { subscriberSchema, subscriberEventTypes } from './subscriber.ts'
import { SubscriberTable } from './subscribers-table.ts'
import { SubscriberService } from './subscribers.ts'

/** The mailing list: who has agreed to marketing emails, and who has unsubscribed. */
export const subscribersModule = defineModule({
  name: 'subscribers',
  needs: [accountsModule],
  tables: { subscribers: 'voters' },
  jsonColumns: [{ table: 'subscribers', column: 'json', schema: subscriberSchema }],
  migrations: {
    shop: [
      `-- requested_at is set while a request is unconfirmed.
      CREATE TABLE subscribers (
        number INTEGER PRIMARY KEY,
        id TEXT NOT NULL UNIQUE,
        email_key TEXT NOT NULL UNIQUE,
        status TEXT NOT NULL,
        requested_at TEXT,
        json TEXT NOT NULL
      );
      CREATE INDEX subscribers_by_status ON subscribers (status, number);
      CREATE INDEX subscriber_requests ON subscribers (requested_at, number) WHERE requested_at IS NOT NULL;`,
    ],
  },
  rows: (database, { events }) => ({
    subscribers: new SubscriberTable(database, events.createAppender(subscriberEventTypes)),
  }),
  commands: [
    requestSubscription,
    confirmSubscription,
    unsubscribe,
    importSubscribers,
    expireRequests,
    eraseSubscriber,
  ],
  events: {
    types: subscriberEventTypes,
    payload: {
      /** The subscriber's current state. Absent if it was deleted. */
      subscriber: subscriberSchema,
    },
    load: ({ subscribers }, { subject }) => ({ subscriber: subscribers.get(subject) }),
    findClient: ({ subscribers }, { subject }) => subscribers.get(subject)?.request?.client ?? null,
  },
  personalData,
  create: (core) => ({ subscribers: new SubscriberService(core) }),
})
