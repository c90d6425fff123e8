import { z } from 'zod'
import { fields } from '../../core/cluster/fields.ts'
import { heartbeatSchema } from '../../core/cluster/messages.ts'
import { rpc } from '../../core/network/messages.ts'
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
