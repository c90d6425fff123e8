import { z } from 'zod'
import { rpc } from '#node/core/network/messages.ts'
import { memberIdSchema, userIdSchema } from '#util/id-schemas.ts'
import { traceSchema } from '#util/trace.ts'

/**
 * A user's home server, and the epoch of that choice: a counter that grows with each new assignment.
 * Replication messages carry it along with the user's data.
 */
export const homeAssignmentSchema = z.object({ epoch: z.int().min(1), home: memberIdSchema })
/**
 * A user's home server, and the epoch of that choice: a counter that grows with each new assignment. Of two
 * assignments, the one with the higher (epoch, home) wins.
 */
export type HomeAssignment = z.infer<typeof homeAssignmentSchema>

/** The fields of every request that is forwarded to a home server. */
export const homeRequestFields = {
  user: userIdSchema,
  /**
   * The forwarding node's catalog version. The client may already have seen this version, so the home server
   * must not use an older one.
   */
  catalogVersion: z.int().min(0),
  /** Trace context for logging. Absent if the client sent none. */
  trace: traceSchema.optional(),
} as const

/** A request that is forwarded to a home server. */
export type HomeRequest = z.infer<z.ZodObject<typeof homeRequestFields>>

/** The liveness probe. Its handler does no work. */
export const pingRpc = rpc('ping', { request: z.object({}), response: z.object({}) })

/** Returns the home assignment that a member of the user's server set knows. */
export const homeLookupRpc = rpc('home-lookup', {
  request: z.object({ user: userIdSchema }),
  response: z.object({
    assignment: homeAssignmentSchema.nullable(),
    /** True if the responder is the home server under `assignment`. */
    serving: z.boolean(),
    draining: z.boolean(),
    loadPercent: z.number(),
    /** True if the responder has not served the user for `--idle-after`. */
    isIdle: z.boolean(),
  }),
})

/** Asks a member to become the user's home server under `assignment`. */
export const homeAssumeRpc = rpc('home-assume', {
  /** `isNew`: the user is new, so there is no data to fetch. */
  request: z.object({ user: userIdSchema, assignment: homeAssignmentSchema, isNew: z.boolean().optional() }),
  response: z.object({ assignment: homeAssignmentSchema, serving: z.boolean() }),
})

/**
 * The maximum number of takeovers (cases in which it became a user's home server) that a node remembers and
 * reports.
 */
export const takeoversMax = 4_000

/**
 * Asks a member which users it has become the home server for in the last `withinMs`. The response lists only
 * users whose data the caller stores too. A node sends this request after its process has stalled, because
 * other members may have taken over its users meanwhile.
 */
export const homeTakeoversRpc = rpc('home-takeovers', {
  request: z.object({ withinMs: z.int().min(0), membersVersion: z.int().min(0) }),
  /** `users` is null if the responder does not remember that far back, or has another member list. */
  response: z.object({ users: z.array(userIdSchema).max(takeoversMax).nullable() }),
})

/** The RPCs of this module. */
export const homeRpcs = [pingRpc, homeLookupRpc, homeAssumeRpc, homeTakeoversRpc]
