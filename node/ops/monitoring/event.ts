import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** The number of events retained: enough for a busy night, at about 150 bytes each. */
export const eventsMax = 200

/** A cluster event, as shown to operators and exchanged between nodes. */
export const clusterEventSchema = z.object({
  /** RFC 3339 timestamp. Unique per node, so it also serves as the event's id. */
  at: text().max(40),
  kind: text().max(40),
  /** The affected member, if any. */
  node: text().max(100).nullable(),
  sentence: text().max(1_000),
})
/** A cluster event, as shown to operators and exchanged between nodes. */
export type ClusterEvent = z.infer<typeof clusterEventSchema>

const count = z.int().min(0)

/** What a member reports about itself in its heartbeat. */
export const selfReportSchema = z.object({
  /** Why the member is out of service, `damaged` for corrupt data, or null. Later releases may add values. */
  trouble: text().max(40).nullable(),
  /** The number of process stalls longer than an election timeout, and the duration of the last. */
  stalls: count,
  lastStallMs: count,
  /** The number of times the member replaced a corrupt catalog. */
  repairs: count,
  /** The number of failed scheduled backups. */
  failedBackups: count,
  /** The last term in which the member transferred the primary role, or 0. */
  transferredTerm: count,
  /**
   * The last term in which the member transferred the primary role because another voter was nearer to the
   * shoppers.
   */
  movedTerm: count.optional(),
  /** The kind of the last command that threw an unexpected error. It is reported for a day. */
  failedCommand: text().max(60).optional(),
})
/** What a member reports about itself in its heartbeat. */
export type SelfReport = z.infer<typeof selfReportSchema>
