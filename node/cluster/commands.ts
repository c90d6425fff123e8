/** Commands about the cluster and its members. */
import { z } from 'zod'
import { memberIdSchema } from '../kit/id-schemas.ts'
import { currencyDigitsSchema, currencySchema } from '../kit/money.ts'
import type { BodiesOf, CommandRules } from '../log/commands.ts'
import {
  applyClusterBegin,
  applyMemberDeclare,
  applyMemberJoin,
  applyMemberRemove,
  applyMemberRetire,
  applyMemberSettled,
  applyMemberUpdate,
  applyMemberWeigh,
} from './decide.ts'
import { memberJoinSchema, memberRecordSchema } from './member.ts'
import type { ClusterRows } from './members-table.ts'

/** These kinds are older than zones. */
const withoutZone = memberJoinSchema.omit({ zone: true })

const bodies = {
  /** First command of a cluster. */
  'cluster.create': z.object({
    currency: currencySchema,
    currencyDigits: currencyDigitsSchema,
    member: memberJoinSchema,
  }),
  /** First command of a cluster that began before release 0.6.0. */
  'cluster.begin': z.object({ currency: currencySchema, member: withoutZone }),
  'member.join': z.object({ member: withoutZone }),
  /** A new member, or one whose flags have changed. */
  'member.declare': z.object({ member: memberJoinSchema }),
  'member.update': z.object({
    id: memberIdSchema,
    eligible: z.boolean().optional(),
    draining: z.boolean().optional(),
    capacity: z.number().min(0).max(1_000).optional(),
    url: memberRecordSchema.shape.url.optional(),
    p2p: memberRecordSchema.shape.p2p.optional(),
    level: memberRecordSchema.shape.level,
    replaceable: z.boolean().optional(),
  }),
  /** Never a voter again. `confirmed`: also when that leaves orders on one disk. */
  'member.retire': z.object({ id: memberIdSchema, confirmed: z.boolean() }),
  /** The primary asks a member for less, or for more again. */
  'member.weigh': z.object({ id: memberIdSchema, share: z.number().gt(0).max(1) }),
  'member.remove': z.object({ id: memberIdSchema }),
  /** All carts have moved to the server sets by this version of the list. */
  'member.settled': z.object({ version: z.int().min(0) }),
}

declare module '../log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

export const clusterCommands: CommandRules<keyof typeof bodies, ClusterRows> = {
  'cluster.create': {
    level: 9,
    body: bodies['cluster.create'],
    decide: (rows, body, { index }) => applyClusterBegin(rows, body, index),
  },
  'cluster.begin': {
    level: 1,
    body: bodies['cluster.begin'],
    decide: (rows, body, { index }) => applyClusterBegin(rows, body, index),
  },
  'member.join': {
    level: 1,
    body: bodies['member.join'],
    decide: (rows, { member }, { index }) => applyMemberJoin(rows, member, index),
  },
  'member.declare': {
    level: 6,
    body: bodies['member.declare'],
    decide: (rows, { member }, { index }) => applyMemberDeclare(rows, member, index),
  },
  'member.update': {
    level: 1,
    body: bodies['member.update'],
    decide: (rows, body, { index }) => applyMemberUpdate(rows, body, index),
  },
  'member.retire': {
    level: 4,
    body: bodies['member.retire'],
    decide: (rows, body, { index }) => applyMemberRetire(rows, body, index),
  },
  'member.weigh': {
    level: 3,
    body: bodies['member.weigh'],
    decide: (rows, body, { index }) => applyMemberWeigh(rows, body, index),
  },
  'member.remove': {
    level: 1,
    body: bodies['member.remove'],
    decide: (rows, { id }, { index }) => applyMemberRemove(rows, id, index),
  },
  'member.settled': {
    level: 5,
    body: bodies['member.settled'],
    decide: (rows, { version }, { index }) => applyMemberSettled(rows, version, index),
  },
}
