import { z } from 'zod'
import { releaseSchema } from '#node/core/log/feature-level.ts'
import type { Environment } from '#util/environment.ts'
import { memberIdSchema, nodeNameSchema, text, zoneSchema } from '#util/id-schemas.ts'
import type { NodeName } from '#util/ids.ts'

/** The name and public URL of a node. */
export type NodeAddress = { readonly node: NodeName; readonly url: string }

/** The feature level from which a removal is recorded, and so finishes by itself. */
export const removalLevel = 5

/** An operator's decision to remove a member. */
export const removalSchema = z.object({
  /** Whether the member was eligible to vote, which a cancellation restores. */
  wasEligible: z.boolean(),
  /** Whether the member may be removed while it is down and may have the only copy of some data. */
  acceptsDataLoss: z.boolean(),
})

/** A member as stored in the replicated member list. */
export const memberRecordSchema = z.object({
  id: memberIdSchema,
  node: nodeNameSchema,
  /** Public HTTP base URL, without a trailing slash. */
  url: text()
    .max(300)
    .regex(/^https?:\/\/[^\s/]+$/),
  /** libp2p `host:port`. */
  p2p: text()
    .max(300)
    .regex(/^[^\s/]+:\d{1,5}$/),
  eligible: z.boolean(),
  /**
   * Set if an operator has made the member ineligible for its own sake, and not as the first step of a
   * removal.
   */
  ineligibleByChoice: z.literal(true).optional(),
  /** Set while the member is being removed. The primary finishes the removal as soon as that is safe. */
  removal: removalSchema.optional(),
  draining: z.boolean(),
  /** The member's relative capacity. Its share of the users is proportional to this number. */
  capacity: z.number().min(0).max(1_000),
  /** Log index at which the member joined. */
  joinedIndex: z.int().min(0),
  /** The feature level of the member's release. */
  level: z.int().min(1),
  release: releaseSchema,
  /** The member's failure zone. All members without one are treated as sharing a single extra zone. */
  zone: zoneSchema.optional(),
  /**
   * The fraction of `capacity` that counts when users are assigned. Lowered after an overload. Defaults to 1.
   */
  weight: z.number().gt(0).lt(1).optional(),
  /**
   * Set by an operator when the member's disk is lost. The next node that joins under this name replaces it.
   */
  replaceable: z.literal(true).optional(),
  /** Set on the member that an operator has chosen as primary, in a cluster with several zones. */
  preferred: z.literal(true).optional(),
})
/** A member as stored in the replicated member list. */
export type MemberRecord = z.infer<typeof memberRecordSchema>
/** The fields that a node declares about itself when it joins. */
export const memberJoinSchema = memberRecordSchema.omit({
  joinedIndex: true,
  ineligibleByChoice: true,
  removal: true,
  draining: true,
  weight: true,
  replaceable: true,
  preferred: true,
})
/** The fields that a node declares about itself when it joins. */
export type MemberJoin = z.infer<typeof memberJoinSchema>

/** Returns this node's declaration, built from its flags. */
export function describeSelf(
  options: Environment & {
    commands: { featureLevel: number }
    release: string
  },
): MemberJoin {
  const { selfId, nodeConfig, commands, release } = options
  const { node, nodeUrl: url, p2p, eligible, capacity, zone } = nodeConfig
  const member = { id: selfId, node, url, p2p, eligible, capacity, level: commands.featureLevel, release }
  return zone === null ? member : { ...member, zone }
}
