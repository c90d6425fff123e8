import { z } from 'zod'
import { changes } from '#node/core/cluster/changes.ts'
import { fields } from '#node/core/cluster/fields.ts'
import { memberListSchema } from '#node/core/cluster/messages.ts'
import { rpc, topic } from '#node/core/network/messages.ts'
import { orderIdSchema, userIdSchema } from '#util/id-schemas.ts'
import { revokedTokenSchema, revokedTokensMax } from './account.ts'

const index = z.int().min(0)

/** Returns session revocations and erasures in log order. */
const revocationsRpc = rpc('revocation-changes', {
  request: z.object({ afterIndex: index }),
  response: z.object({
    /** Each user's sessions that began before `index` are revoked. */
    loggedOut: z.array(z.object({ index, user: userIdSchema })),
    erased: z.array(z.object({ index, user: userIdSchema })),
    /**
     * The log entries that erased personal data, each with the orders that staff selected for erasure. Guests
     * erased by the same entries are listed in `erased` instead.
     */
    erasures: z.array(z.object({ index, orders: z.array(orderIdSchema) })),
    revoked: z.array(z.object({ index, tokens: z.array(revokedTokenSchema) })),
    throughIndex: index,
  }),
})

/** Revokes session tokens on all nodes immediately, ahead of the log. */
export const revocationsTopic = topic('revocations', {
  message: z.object({ tokens: z.array(revokedTokenSchema).max(revokedTokensMax) }),
})

/** Delivers session revocations and erasures to every member. */
export const revocationChanges = changes({
  kind: 'revocations',
  label: 'revoked sessions',
  field: 'revocationsIndex',
  rpc: revocationsRpc,
})

/**
 * Adds `revocationsIndex` to the member list message. The sender has all session revocations through that log
 * index, which tells a starting node how far it must catch up.
 */
export const revocationsMemberList = fields(memberListSchema, { revocationsIndex: index })
