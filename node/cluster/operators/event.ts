/** The events that nodes report to operators and to each other. */
import { z } from 'zod'
import { text } from '../../kit/id-schemas.ts'

/** A busy night. Each has some 150 bytes. */
export const eventsMax = 200

export const clusterEventSchema = z.object({
  /** RFC 3339. No two events of a node have the same, so it names the event. */
  at: text().max(40),
  kind: text().max(40),
  /** The member that it is about, if it is about one. */
  node: text().max(100).nullable(),
  sentence: text().max(1_000),
})
export type ClusterEvent = z.infer<typeof clusterEventSchema>

const count = z.int().min(0)

/** A member sends this about itself with each presence message. A later version may know more troubles. */
export const selfReportSchema = z.object({
  /** Why it gives its shoppers to others by itself, or `damaged`; null when it is well. */
  trouble: text().max(40).nullable(),
  /** How often its process stood still for as long as an election takes, and how long the last time. */
  standstills: count,
  lastStandstillMs: count,
  /** How often it replaced a damaged catalog. */
  repairs: count,
  /** How often a back-up that it took by itself failed. */
  failedBackups: count,
  /** The newest term in which it gave the lease away; 0 when it never did. */
  handedOverTerm: count,
})
export type SelfReport = z.infer<typeof selfReportSchema>
