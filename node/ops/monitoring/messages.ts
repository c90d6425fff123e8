import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { rpc } from '#node/core/network/messages.ts'
import { text } from '#util/id-schemas.ts'
import { clusterEventSchema, eventsMax, selfReportSchema } from './event.ts'
import { historySchema, memberStatsSchema } from './stats.ts'

/** Heartbeat field with the problems that a member reports about itself. Absent if there are none. */
export const reportHeartbeat = fields(heartbeatSchema, { report: selfReportSchema.optional() })
/** The member's stats. Null until it has started. */
export const statsHeartbeat = fields(heartbeatSchema, { stats: memberStatsSchema.nullable() })

/** Returns the member's recent events and stats history, for a node that has just started. */
export const clusterEventsRpc = rpc('events', {
  request: z.object({}),
  response: z.object({
    events: z.array(clusterEventSchema).max(eventsMax),
    history: historySchema,
  }),
})

/** The most troubles that a member's local checks report. The most severe come first. */
export const localTroublesMax = 50

const digest = text().max(16)
const messageSchema = z.object({
  id: text().max(4_000),
  values: z.record(text().max(40), text().max(1_000)),
})
const troubleSchema = z.object({
  /** Later releases may add values. */
  kind: text().max(40),
  nodes: z.array(text().max(100)).max(100),
  subject: text().max(100).nullable(),
  sentence: messageSchema,
  remedy: messageSchema.nullable(),
})
const localTroublesSchema = z.object({ digest, troubles: z.array(troubleSchema).max(localTroublesMax) })
/** What a member's local checks have found. */
export type LocalTroubles = z.infer<typeof localTroublesSchema>

/** Heartbeat field that changes with the member's local troubles. Absent if there are none. */
export const troublesHeartbeat = fields(heartbeatSchema, { troublesDigest: digest.optional() })
/** Returns the member's local troubles. */
export const troublesRpc = rpc('troubles', { request: z.object({}), response: localTroublesSchema })
