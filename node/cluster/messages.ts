/** Requests and gossip between nodes about the cluster. */
import { z } from 'zod'
import {
  clusterIdSchema,
  digestSchema,
  lifeIdSchema,
  memberIdSchema,
  text,
  zoneSchema,
} from '../kit/id-schemas.ts'
import { logLevels } from '../kit/log-level.ts'
import { currencyDigitsSchema, currencySchema } from '../kit/money.ts'
import type { RequestTypes, TopicTypes } from '../network/messages.ts'
import { backlogsSchema } from './backlog.ts'
import { memberJoinSchema, memberRecordSchema } from './member.ts'
import { placementsMax } from './members-table.ts'
import { clusterEventSchema, eventsMax, selfReportSchema } from './operators/event.ts'
import { historySchema, vitalsSchema } from './operators/vitals.ts'

const index = z.int().min(0)
const term = z.int().min(0)
/** Log time at the sender (log/time-rules.ts). */
const logTimeMs = z.int().min(0)

/** Nodes of siblings that a heartbeat, and the status, name. */
export const siblingNodesMax = 3

const memberListSchema = z.object({
  clusterId: clusterIdSchema,
  currency: currencySchema,
  /** Absent from release 0.5.0, which is a member only of shops without stored digits. */
  currencyDigits: currencyDigitsSchema.optional(),
  /** Log index of the newest members change in the list; the newer list wins. */
  membersVersion: index,
  members: z.array(memberRecordSchema).max(1_000),
  removed: z.array(memberIdSchema).max(10_000),
  term,
  primary: memberIdSchema.nullable(),
  /** Catalog version and news of accounts at the sender: a node that starts knows at once how far behind it is. */
  catalogVersion: index,
  accountsIndex: index,
  logTimeMs,
  /** The lists by which carts are placed, newest first (members-table.ts). */
  placements: z
    .array(
      z.object({
        since: index,
        members: z
          .array(z.object({ id: memberIdSchema, capacity: z.number().min(0), zone: zoneSchema.optional() }))
          .max(1_000),
      }),
    )
    .max(placementsMax),
})
export type MemberList = z.infer<typeof memberListSchema>

export const clusterRequests = {
  /** The member's backlogs, after it has compared its data with another member's. Null while it is starting. */
  backlogs: {
    asked: z.object({ comparedWith: memberIdSchema.nullable() }),
    answer: z.object({ backlogs: backlogsSchema.nullable() }),
  },
  /** The recent events that the member noticed, for a node that was away. */
  events: {
    asked: z.object({}),
    answer: z.object({
      events: z.array(clusterEventSchema).max(eventsMax),
      history: historySchema.optional(),
    }),
  },
  /** A node asks to become a member. Any member takes this to the primary. `currency` is the node's `--currency`. */
  join: {
    asked: z.object({ member: memberJoinSchema, currency: currencySchema.optional() }),
    answer: memberListSchema,
    isForOutsiders: true,
  },
  /** A node that names the version of its own list gets the members and placements only of a newer one. */
  members: { asked: z.object({ knownVersion: index.optional() }), answer: memberListSchema },
  /** A node without data has met `nodes`, and asks each of them whether it may begin a cluster (formation-rules.ts). */
  'may-begin': {
    asked: z.object({ nodes: z.array(memberIdSchema).max(1_000), currency: currencySchema }),
    /** Why not; null: the peer agrees. */
    answer: z.object({ refusal: text().max(500).nullable() }),
    isForOutsiders: true,
  },
  'hand-over': {
    asked: z.object({ to: memberIdSchema.nullable() }),
    answer: z.object({ primary: memberIdSchema, term }),
  },
  /** An operator changes how much this member writes to its log. */
  'log-level': { asked: z.object({ level: z.enum(logLevels) }), answer: z.object({}) },
  /** A member that can't go on from the log (it lived on the broadcast, or lost shop.db) asks for a full snapshot. */
  'snapshot-want': { asked: z.object({}), answer: z.object({}) },
} as const

export const clusterTopics = {
  lease: z.object({
    term,
    primary: memberIdSchema,
    catalogVersion: index,
    catalogDigest: digestSchema,
    membersVersion: index,
    /** Log index through which orders were decided: set members fetch sold notices up to it. */
    ordersIndex: index,
    /** The same for news of accounts. */
    accountsIndex: index,
    /** The same for what the merchant has set; earlier releases do not say. */
    preferencesIndex: index.optional(),
    /** The voters and learners. Members learn from this whom to ask, and whether they follow the log themselves. */
    voters: z.array(memberIdSchema).max(9),
    learners: z.array(memberIdSchema).max(9),
    /** Log index of that configuration. */
    configIndex: index,
    /** Term of the committed entry at `configIndex`; releases before 0.6 do not send it. */
    configTerm: index.optional(),
    logTimeMs,
  }),
  presence: z.object({
    member: memberIdSchema,
    starts: z.int().min(1),
    life: lifeIdSchema,
    /** Grows while the member writes (log/lives.ts). */
    age: index,
    /** Another member has shown that this directory is an old copy, so this node stops now. */
    isCopy: z.boolean().optional(),
    /** Counts up within one start; older ones are stale. */
    sequence: z.int().min(0),
    draining: z.boolean(),
    users: index,
    carts: index,
    undeliveredCarts: index,
    underReplicatedCarts: index,
    /** Ages; optional, because members of an earlier release do not say. */
    oldestUndeliveredMs: index.optional(),
    oldestUnderReplicatedMs: index.optional(),
    loadPercent: z.number().min(0),
    catalogVersion: index,
    catalogDigest: digestSchema,
    membersVersion: index,
    /** Up to which its carts are in their sets (homes/settling.ts). */
    placedVersion: index,
    settledVersion: index,
    /** Of a member that takes back-ups by itself (backup/schedule-rules.ts). */
    backups: z.object({ state: z.enum(['ready', 'taking', 'failed']), newestAtMs: index }).optional(),
    /** What it lacks or has yet to hand over (replication.ts). Earlier releases do not say. */
    backlogs: backlogsSchema.optional(),
    /** Changes whenever it gets an image (pictures/inventory.ts). */
    imageCursor: text().max(100).optional(),
    /** Describes nodes of other live shops with the same origin (timelines/siblings.ts). Absent when there are none. */
    siblings: z.array(text().max(300)).max(siblingNodesMax).optional(),
    /** Absent when there is nothing to report. */
    report: selfReportSchema.optional(),
    vitals: vitalsSchema.nullable().optional(),
    /** Members to which its direct link has failed. Absent when there are none. */
    unreachable: z.array(memberIdSchema).max(1_000).optional(),
    /** Sent on a clean stop: the member is leaving now. */
    stopping: z.boolean(),
  }),
} as const

declare module '../network/messages.ts' {
  interface PeerRequests extends RequestTypes<typeof clusterRequests> {}
  interface GossipTopics extends TopicTypes<typeof clusterTopics> {}
}
