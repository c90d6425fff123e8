import { z } from 'zod'
import { memberIdSchema } from '../../util/id-schemas.ts'
import { currencyDigitsSchema, currencySchema } from '../../util/money.ts'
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
} from './apply.ts'
import { memberJoinSchema, memberRecordSchema } from './member.ts'
import type { ClusterRows } from './members-table.ts'

/** For the command kinds that predate zones. */
const withoutZone = memberJoinSchema.omit({ zone: true })

const bodies = {
  /** The first command of a cluster. */
  'cluster.create': z.object({
    currency: currencySchema,
    currencyDigits: currencyDigitsSchema,
    member: memberJoinSchema,
  }),
  /** The first command of a cluster created before release 0.6.0. */
  'cluster.begin': z.object({ currency: currencySchema, member: withoutZone }),
  'member.join': z.object({ member: withoutZone }),
  /** Adds a member, or updates a member whose flags have changed. */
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
  /** Makes a member ineligible to vote. `confirmed`: even if that leaves a single replica of the orders. */
  'member.retire': z.object({ id: memberIdSchema, confirmed: z.boolean() }),
  /** Sets a member's weight. Proposed by the primary according to load. */
  'member.weigh': z.object({ id: memberIdSchema, share: z.number().gt(0).max(1) }),
  'member.remove': z.object({ id: memberIdSchema }),
  /** Records that the cart hand-off for this version of the member list is complete. */
  'member.settled': z.object({ version: z.int().min(0) }),
}

declare module '../log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

/** The log commands that create a cluster and change its members. */
export const clusterCommands: CommandRules<keyof typeof bodies, ClusterRows> = {
  'cluster.create': {
    level: 9,
    body: bodies['cluster.create'],
    apply: (rows, body, { index }) => applyClusterBegin(rows, body, index),
  },
  'cluster.begin': {
    level: 1,
    body: bodies['cluster.begin'],
    apply: (rows, body, { index }) => applyClusterBegin(rows, body, index),
  },
  'member.join': {
    level: 1,
    body: bodies['member.join'],
    apply: (rows, { member }, { index }) => applyMemberJoin(rows, member, index),
  },
  'member.declare': {
    level: 6,
    body: bodies['member.declare'],
    apply: (rows, { member }, { index }) => applyMemberDeclare(rows, member, index),
  },
  'member.update': {
    level: 1,
    body: bodies['member.update'],
    apply: (rows, body, { index }) => applyMemberUpdate(rows, body, index),
  },
  'member.retire': {
    level: 4,
    body: bodies['member.retire'],
    apply: (rows, body, { index }) => applyMemberRetire(rows, body, index),
  },
  'member.weigh': {
    level: 3,
    body: bodies['member.weigh'],
    apply: (rows, body, { index }) => applyMemberWeigh(rows, body, index),
  },
  'member.remove': {
    level: 1,
    body: bodies['member.remove'],
    apply: (rows, { id }, { index }) => applyMemberRemove(rows, id, index),
  },
  'member.settled': {
    level: 5,
    body: bodies['member.settled'],
    apply: (rows, { version }, { index }) => applyMemberSettled(rows, version, index),
  },
}
