import { z } from 'zod'
import { query } from '#node/core/module.ts'
import { orderIdSchema, text, userIdSchema } from '#util/id-schemas.ts'
import {
  emailKeySchema,
  groupIdSchema,
  groupsLevel,
  listingSchema,
  membershipSchema,
  membersPerBatchMax,
} from './group.ts'

/** Finds the membership of a shopper. */
export const membershipQuery = query('membership', {
  level: groupsLevel,
  request: z.object({ user: userIdSchema }),
  response: membershipSchema.nullable(),
})
/** Describes each of some addresses. */
export const listingsQuery = query('group-listings', {
  level: groupsLevel,
  request: z.object({ emailKeys: z.array(emailKeySchema).max(membersPerBatchMax) }),
  response: z.array(listingSchema),
})
/** Lists a page of a group's addresses, each with whether an account has verified it. */
export const membersQuery = query('group-members', {
  level: groupsLevel,
  request: z.object({
    group: groupIdSchema,
    from: text().max(254),
    limit: z
      .int()
      .min(1)
      .max(membersPerBatchMax + 1),
  }),
  response: z.array(z.object({ email: emailKeySchema, isVerified: z.boolean() })),
})
/** Counts a group's addresses. */
export const memberCountQuery = query('group-member-count', {
  level: groupsLevel,
  request: z.object({ group: groupIdSchema }),
  response: z.int(),
})
/** Finds the id by which an erasure names a listed address. */
export const memberIdQuery = query('group-member-id', {
  level: groupsLevel,
  request: z.object({ emailKey: text() }),
  response: orderIdSchema.nullable(),
})
