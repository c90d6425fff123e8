import { z } from 'zod'
import { orderIdSchema, userIdSchema } from '../kit/id-schemas.ts'
import type { RequestTypes, TopicTypes } from '../network/messages.ts'
import { revokedTokenSchema, revokedTokensMax } from './account.ts'

const index = z.int().min(0)

export const accountRequests = {
  /** Sessions that ended and accounts that were erased, in log order. */
  'accounts-since': {
    asked: z.object({ afterIndex: index }),
    answer: z.object({
      /** Sessions of these accounts and linked guests that began before `index` are over. */
      loggedOff: z.array(z.object({ index, user: userIdSchema })),
      erased: z.array(z.object({ index, user: userIdSchema })),
      /** Entries that erased personal data, with the orders that staff named. Their guests are in `erased`. */
      erasures: z.array(z.object({ index, orders: z.array(orderIdSchema) })).optional(),
      revoked: z.array(z.object({ index, tokens: z.array(revokedTokenSchema) })),
      throughIndex: index,
    }),
  },
} as const

export const accountTopics = {
  revocations: z.object({ tokens: z.array(revokedTokenSchema).max(revokedTokensMax) }),
} as const

declare module '../network/messages.ts' {
  interface PeerRequests extends RequestTypes<typeof accountRequests> {}
  interface GossipTopics extends TopicTypes<typeof accountTopics> {}
}
