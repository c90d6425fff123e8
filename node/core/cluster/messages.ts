import { z } from 'zod'
import { calendarSchema } from '#node/core/log/calendar.ts'
import { clusterLevelSchema } from '#node/core/log/feature-level.ts'
import { paddingSchema } from '#node/core/network/frames.ts'
import { rpc, topic } from '#node/core/network/messages.ts'
import {
  clusterIdSchema,
  digestSchema,
  incarnationIdSchema,
  memberIdSchema,
  text,
  zoneSchema,
} from '#util/id-schemas.ts'
import { logLevels } from '#util/log-level.ts'
import { backlogsSchema } from './backlog.ts'
import { slowCauses } from './latency/verdict.ts'
import { memberJoinSchema, memberRecordSchema } from './member.ts'
import { placementsMax } from './members-table.ts'

const index = z.int().min(0)

/** The maximum number of recent crashes that a member remembers and reports in its heartbeat. */
export const crashesMax = 8
const term = z.int().min(0)
/** Cluster time at the sender. */
const clusterTimeMs = z.int().min(0)

/**
 * The maximum number of nodes of sibling clusters (other live clusters restored or recovered from the same
 * data) that a heartbeat or the status lists.
 */
export const siblingNodesMax = 3

const placedSchema = z.object({
  id: memberIdSchema,
  capacity: z.number().min(0),
  zone: zoneSchema.optional(),
})

/** The member list as exchanged between nodes. Modules extend it with `fields`. */
export const memberListSchema = z.object({
  clusterId: clusterIdSchema,
  /** Log index of the last change to the list. The higher version wins. */
  membersVersion: index,
  members: z.array(memberRecordSchema).max(1_000),
  removed: z.array(memberIdSchema).max(10_000),
  /** The cluster's feature level, or null if the sender does not know it yet. */
  clusterLevel: clusterLevelSchema.nullable(),
  /** The feature level of the sender's release. Releases before level 4 don't send it. */
  senderLevel: z.int().optional(),
  term,
  primary: memberIdSchema.nullable(),
  /** The sender's catalog version, which tells a starting node how far behind it is. */
  catalogVersion: index,
  clusterTimeMs,
  /**
   * The member lists from which users' server sets (the replicas of their data) are computed, newest first.
   * Earlier lists are included while data is still moving.
   */
  placements: z
    .array(z.object({ since: index, members: z.array(placedSchema).max(1_000) }))
    .max(placementsMax),
})
/** The member list as exchanged between nodes. */
export type MemberList = z.infer<typeof memberListSchema>

/**
 * Returns the replication work that the member has left. If `comparedWith` names another member, the
 * responder first compares its data with that member's. `backlogs` is null while the responder is starting.
 */
export const backlogsRpc = rpc('backlogs', {
  request: z.object({ comparedWith: memberIdSchema.nullable() }),
  response: z.object({ backlogs: backlogsSchema.nullable() }),
})

/** A join request. Modules can add fields to it, and refuse the join based on their values. */
export const joinSchema = z.object({ member: memberJoinSchema })
/** Requests membership. Any member forwards it to the primary. */
export const joinRpc = rpc('join', { request: joinSchema, response: memberListSchema, openTo: 'new-nodes' })

/**
 * Returns the member list. Members and placements are omitted unless the list is newer than `knownVersion`.
 */
export const membersRpc = rpc('members', {
  request: z.object({ knownVersion: index.optional() }),
  response: memberListSchema,
  openTo: 'non-members',
})

/**
 * A proposal to create a cluster of `nodes`. Modules can add fields to it, and refuse it based on their
 * values.
 */
export const bootstrapSchema = z.object({ nodes: z.array(memberIdSchema).max(1_000) })
/** Asks a peer to consent to a new cluster of `nodes`: the nodes without data that the sender has found. */
export const bootstrapRpc = rpc('bootstrap', {
  request: bootstrapSchema,
  /** The reason for refusing, or null for consent. */
  response: z.object({ refusal: text().max(500).nullable() }),
  openTo: 'new-nodes',
})

/** Asks the primary to transfer its role to `to`, or to the best voter if `to` is null. */
export const transferPrimaryRpc = rpc('primary-transfer', {
  request: z.object({ to: memberIdSchema.nullable() }),
  response: z.object({ primary: memberIdSchema, term }),
})

/**
 * Tells the primary that an operator has confirmed the members' wall clocks. The primary sets the cluster's
 * calendar by them, and returns the new time.
 */
export const confirmClocksRpc = rpc('clocks-confirm', {
  request: z.object({}),
  response: z.object({ calendarMs: z.int() }),
})

/** Sets the member's log level. */
export const logLevelRpc = rpc('log-level', {
  request: z.object({ level: z.enum(logLevels) }),
  response: z.object({}),
})

/** Requests a full snapshot. Sent by a member that starts to follow the log, or that has lost shop.db. */
export const snapshotRequestRpc = rpc('snapshot-request', { request: z.object({}), response: z.object({}) })

/** Returns its request, so that the caller can time a round trip. */
export const echoRpc = rpc('echo', {
  request: z.object({ padding: paddingSchema }),
  response: z.object({ padding: paddingSchema }),
})

/** The RPCs of this module. */
export const clusterRpcs = [
  backlogsRpc,
  joinRpc,
  membersRpc,
  bootstrapRpc,
  transferPrimaryRpc,
  confirmClocksRpc,
  logLevelRpc,
  snapshotRequestRpc,
  echoRpc,
]

/** The primary's announcement. Modules extend it with `fields`. */
export const announcementSchema = z.object({
  term,
  primary: memberIdSchema,
  catalogVersion: index,
  membersVersion: index,
  /** The Raft configuration, from which each member learns whether it should follow the log. */
  voters: z.array(memberIdSchema).max(9),
  learners: z.array(memberIdSchema).max(9),
  /** The primary's applied index, at which `voters` and `learners` were read. */
  configIndex: index,
  /** Term of the committed entry at `configIndex`. */
  configTerm: index,
  clusterTimeMs,
  calendar: calendarSchema,
})

/** A member's heartbeat. Modules extend it with `fields`. */
export const heartbeatSchema = z.object({
  member: memberIdSchema,
  starts: z.int().min(1),
  incarnation: incarnationIdSchema,
  /**
   * A counter that grows while the sender writes to disk. A lower value later reveals a rolled-back data
   * directory.
   */
  age: index,
  /** True if the sender has found its data directory to be stale and is stopping. */
  isStale: z.boolean().optional(),
  /**
   * Set if the sender's data is older than the backup. The value is the log index of a change that the backup
   * has and the sender's log lacks.
   */
  missingIndex: index.optional(),
  /** True if the sender's data directory was last used on another machine, so that it may be a clone. */
  isMoved: z.boolean().optional(),
  /** Increases with each heartbeat of one process run, so that receivers can drop reordered heartbeats. */
  sequence: z.int().min(0),
  draining: z.boolean(),
  /**
   * The number of users for whom the sender is the home server. While the sender drains, this counts only the
   * active users that it has yet to move.
   */
  users: index,
  /** The number of users that the sender has served in the last ten seconds. */
  activeUsers: index,
  loadPercent: z.number().min(0),
  /** The longest of the sender's typical disk, CPU and network delays. */
  delayMs: index.optional(),
  /** The median, over the sender's links, of each link's longest delay in the last 30 seconds. */
  peakDelayMs: index.optional(),
  /** The sender's round-trip times to zones outside its region. Absent if there are none. */
  distances: z
    .array(z.object({ zone: zoneSchema.optional(), ms: index }))
    .max(20)
    .optional(),
  /** The cause, while the sender is far slower than its peers. */
  slow: z.enum(slowCauses).optional(),
  /** Fingerprints (hashes) of the requests that the sender was handling when it recently crashed. */
  crashes: z.array(index).max(crashesMax).optional(),
  /** The sender's wall clock. */
  wallMs: z.int(),
  catalogVersion: index,
  catalogDigest: digestSchema,
  membersVersion: index,
  /**
   * The sender's progress in moving users' data after the member list has changed. `placedVersion` is the
   * latest list version for which the sender has found out which of its data must move. `handedOffVersion` is
   * the latest version for which that data has also arrived at the new replicas.
   */
  placedVersion: index,
  handedOffVersion: index,
  /** Data that the member lacks or has yet to hand off. */
  backlogs: backlogsSchema,
  /**
   * Nodes of other live clusters that were restored or recovered from the same data. Absent if there are
   * none.
   */
  siblings: z.array(text().max(300)).max(siblingNodesMax).optional(),
  /** Members to which the sender's direct link has failed. Absent if there are none. */
  unreachable: z.array(memberIdSchema).max(1_000).optional(),
  /** True in the last heartbeat before a graceful shutdown. */
  stopping: z.boolean(),
})

/** The primary's periodic announcement. */
export const announcementTopic = topic('announcement', { message: announcementSchema })

/** Each member's periodic heartbeat. */
export const heartbeatTopic = topic('heartbeat', { message: heartbeatSchema })

/** The gossip topics of this module. */
export const clusterTopics = [announcementTopic, heartbeatTopic]
