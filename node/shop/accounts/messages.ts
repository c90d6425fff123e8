import { z } from 'zod'
import { orderIdSchema, userIdSchema } from '../../util/id-schemas.ts'
import type { RequestTypes, TopicTypes } from '../../core/network/messages.ts'
import { revokedTokenSchema, revokedTokensMax } from './account.ts'
import { fields } from '../../core/cluster/fields.ts'
import { announcementSchema, memberListSchema } from '../../core/cluster/messages.ts'

const index = z.int().min(0)

/** The RPCs of the accounts module. */
export const accountRequests = {
  /** Returns session revocations and erasures in log order. */
  'accounts-since': {
    request: z.object({ afterIndex: index }),
    response: z.object({
      /** These users' sessions that began before `index` are revoked. Includes linked guests. */
      loggedOff: z.array(z.object({ index, user: userIdSchema })),
      erased: z.array(z.object({ index, user: userIdSchema })),
      /** Log entries that erased personal data, with the orders that staff selected. Their guests are in `erased`. */
      erasures: z.array(z.object({ index, orders: z.array(orderIdSchema) })).optional(),
      revoked: z.array(z.object({ index, tokens: z.array(revokedTokenSchema) })),
      throughIndex: index,
    }),
  },
} as const

/** The gossip topics of the accounts module. */
export const accountTopics = {
  revocations: z.object({ tokens: z.array(revokedTokenSchema).max(revokedTokensMax) }),
} as const

/** The log index of the newest account change. */
export const accountsAnnouncement = fields(announcementSchema, { accountsIndex: index })
/** The sender's revocation watermark, which tells a starting node how far behind it is. */
export const accountsMemberList = fields(memberListSchema, { accountsIndex: index })

declare module '../../core/network/messages.ts' {
  interface PeerRequests extends RequestTypes<typeof accountRequests> {}
  interface GossipTopics extends TopicTypes<typeof accountTopics> {}
}
