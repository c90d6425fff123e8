/** Members as the log knows them. */
import { z } from 'zod'
import type { Environment } from '../kit/environment.ts'
import { memberIdSchema, nodeNameSchema, text, zoneSchema } from '../kit/id-schemas.ts'
import type { NodeName } from '../kit/ids.ts'
import { commandLevel } from '../log/commands.ts'

export type NodeAddress = { readonly node: NodeName; readonly url: string }

export const memberRecordSchema = z.object({
  id: memberIdSchema,
  node: nodeNameSchema,
  /** Public HTTP base URL, without trailing slash. */
  url: text()
    .max(300)
    .regex(/^https?:\/\/[^\s/]+$/),
  /** libp2p `host:port`. */
  p2p: text()
    .max(300)
    .regex(/^[^\s/]+:\d{1,5}$/),
  eligible: z.boolean(),
  draining: z.boolean(),
  /** Relative weight in placement. */
  capacity: z.number().min(0).max(1_000),
  /** Log index at which it joined. */
  joinedIndex: z.int().min(0),
  /** `commandLevel` of the program it runs, as it announced it; absent: 1. */
  level: z.int().min(1).optional(),
  /** Members without one count as those of one more zone. */
  zone: zoneSchema.optional(),
  /** The share of its capacity that placement uses, because it was overloaded (capacity/overload.ts); absent: all. */
  capacityShare: z.number().gt(0).lt(1).optional(),
  /** An operator said that its disk is lost: the next node that joins under its name takes its place. */
  replaceable: z.literal(true).optional(),
})
export type MemberRecord = z.infer<typeof memberRecordSchema>
/** A node's description of itself. */
export const memberJoinSchema = memberRecordSchema.omit({
  joinedIndex: true,
  draining: true,
  capacityShare: true,
  replaceable: true,
})
export type MemberJoin = z.infer<typeof memberJoinSchema>

/** This node as its flags describe it. */
export function describeSelf({ selfId, settings }: Pick<Environment, 'selfId' | 'settings'>): MemberJoin {
  const { node, nodeUrl: url, p2p, eligible, capacity, zone } = settings
  const member = { id: selfId, node, url, p2p, eligible, capacity, level: commandLevel }
  return zone === null ? member : { ...member, zone }
}
