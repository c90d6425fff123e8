/** The commands that create a cluster and change its members. */

import { isEqual } from 'es-toolkit/predicate'
import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { findLevelRefusal } from '#node/core/log/feature-level.ts'
import { succeeded, failed, effect, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { watch, type Describe } from '#util/audit.ts'
import { memberIdSchema } from '#util/id-schemas.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'
import {
  memberJoinSchema,
  memberRecordSchema,
  removalSchema,
  type MemberJoin,
  type MemberRecord,
} from './member.ts'
import type { ClusterRows } from './members-table.ts'

/** Reports that the member list has changed. */
export const membersChanged = effect('members.changed')

const lastEligibleMessage = 'the last eligible member must stay eligible'

type MemberOutcome = ApplyOutcome<{ member: MemberRecord }>

/**
 * Restarts the waiting period after which an upgrade is finalized automatically. Call it whenever the
 * releases in the cluster may have changed: a member joins, leaves, or starts running another release.
 */
export function noteReleaseChange(tables: ClusterRows): void {
  const clusterLevel = tables.clusterLevel()
  if (clusterLevel !== null) tables.setClusterLevel({ ...clusterLevel, upgradedAtMs: tables.clusterTimeMs() })
}

function saveMember(tables: ClusterRows, member: MemberRecord, index: LogIndex): MemberOutcome {
  const before = tables.members.all().find(({ id }) => id === member.id)
  if (before?.release !== member.release || before.level !== member.level) noteReleaseChange(tables)
  tables.members.put(member)
  tables.members.setVersion(index)
  return succeeded({ member }, membersChanged())
}

function isSameMember(a: MemberRecord, b: MemberRecord): boolean {
  const fields = Object.keys(memberRecordSchema.shape) as (keyof MemberRecord)[]
  return fields.every((field) => isEqual(a[field], b[field]))
}

/** The body of `cluster.create`. Modules extend it with `fields`. */
export const createClusterSchema = z.object({ member: memberJoinSchema })

/** The first command of a cluster, which adds the first member. */
export const createCluster = command('cluster.create', {
  level: 1,
  body: createClusterSchema,
  apply(tables: ClusterRows, body, { index }) {
    if (tables.members.all().length > 0) return failed('conflict', 'the cluster already exists')
    tables.members.storing.emit(body)
    tables.members.created.emit()
    const { level, release } = body.member
    tables.setClusterLevel({ level, release, index: 0, upgradedAtMs: 0 })
    return saveMember(tables, { ...body.member, draining: false, joinedIndex: index }, index)
  },
})

/**
 * Returns why a new node may not take this member's name, or null if an operator marked the member
 * replaceable.
 */
export function findNameConflict({ node, replaceable }: MemberRecord): string | null {
  if (replaceable === true) return null
  return (
    `the name ${node} belongs to another member of this cluster. ` +
    "If that member's disk is lost, let this node replace it: " +
    `souk replace ${node}; otherwise give this node another --name`
  )
}

/**
 * Adds a member, or updates an existing member's addresses. A node whose disk was wiped rejoins under its old
 * name with a new id. That requires an operator to have marked the old member as replaceable. The new node
 * then inherits the old member's capacity and eligibility to vote, and the old id is banned.
 */
function applyMemberJoin(tables: ClusterRows, join: MemberJoin, index: LogIndex): MemberOutcome {
  if (tables.members.version() === 0) return failed('conflict', 'the cluster does not exist yet')
  if (tables.members.removed().includes(join.id))
    return failed(
      'forbidden',
      `${join.node} was removed from the cluster; wipe its directory and let it join as a new member`,
    )
  const members = tables.members.all()
  const existing = members.find((member) => member.id === join.id)
  const replaced = members.find((member) => member.node === join.node && member.id !== join.id)
  const nameConflict = replaced === undefined ? null : findNameConflict(replaced)
  if (nameConflict !== null) return failed('conflict', nameConflict)
  const refusal = findLevelRefusal(join.level, tables.clusterLevel())
  if (existing === undefined && refusal !== null) return failed('conflict', refusal)
  if (replaced !== undefined) tables.members.remove(replaced.id)
  const inherited = existing ?? replaced
  const member: MemberRecord = {
    ...join,
    eligible: inherited?.eligible ?? join.eligible,
    capacity: inherited?.capacity ?? join.capacity,
    draining: existing?.draining ?? false,
    joinedIndex: existing?.joinedIndex ?? index,
  }
  if (existing?.weight !== undefined) member.weight = existing.weight
  if (existing?.removal !== undefined) member.removal = existing.removal
  if (inherited?.preferred === true) member.preferred = true
  if (inherited?.ineligibleByChoice === true) member.ineligibleByChoice = true
  if (existing !== undefined && replaced === undefined && isSameMember(existing, member))
    return succeeded({ member: existing })
  return saveMember(tables, member, index)
}

/**
 * Adds a member, or updates one whose flags have changed. The `draining` flag survives the member's restart.
 */
export const declareMember = command('member.declare', {
  level: 1,
  body: z.object({ member: memberJoinSchema }),
  apply: (tables: ClusterRows, { member }, { index }) => applyMemberJoin(tables, member, index),
})

/**
 * Returns whether no member other than `id` is eligible to be a voter. Without an eligible member, the
 * cluster could never elect a primary.
 */
function isLastEligible(members: readonly MemberRecord[], id: MemberId): boolean {
  return members.every((member) => !member.eligible || member.id === id)
}

function watchMember({ members }: ClusterRows, { id }: { readonly id: MemberId }): Describe {
  const read = () => members.all().find((member) => member.id === id) ?? null
  return watch('cluster', read()?.node ?? id, read)
}

/** Changes the given fields of a member. Refuses to make the last eligible member ineligible. */
export const updateMember = command('member.update', {
  level: 1,
  body: z.object({
    id: memberIdSchema,
    eligible: z.boolean().optional(),
    draining: z.boolean().optional(),
    capacity: z.number().min(0).max(1_000).optional(),
    url: memberRecordSchema.shape.url.optional(),
    p2p: memberRecordSchema.shape.p2p.optional(),
    level: memberRecordSchema.shape.level.optional(),
    release: memberRecordSchema.shape.release.optional(),
    replaceable: z.boolean().optional(),
  }),
  apply(tables: ClusterRows, update, { index }) {
    const members = tables.members.all()
    const before = members.find((member) => member.id === update.id)
    if (before === undefined) return failed('not-found', 'no such member')
    if (update.eligible === false && isLastEligible(members, update.id))
      return failed('conflict', lastEligibleMessage)
    const member: MemberRecord = {
      ...before,
      eligible: update.eligible ?? before.eligible,
      draining: update.draining ?? before.draining,
      capacity: update.capacity ?? before.capacity,
      url: update.url ?? before.url,
      p2p: update.p2p ?? before.p2p,
      level: update.level ?? before.level,
      release: update.release ?? before.release,
    }
    // An operator's new capacity overrides any automatic reduction for overload, so reset the weight to its
    // default of 1.
    if (update.capacity !== undefined) delete member.weight
    // An operator who decides whether the member may vote wants to keep the member.
    if (update.eligible !== undefined) delete member.removal
    if (update.eligible === false) member.ineligibleByChoice = true
    if (update.eligible === true) delete member.ineligibleByChoice
    if (update.replaceable === true) member.replaceable = true
    if (update.replaceable === false) delete member.replaceable
    if (isSameMember(before, member)) return succeeded({ member: before })
    return saveMember(tables, member, index)
  },
  audit: watchMember,
})

/**
 * Makes a member ineligible to vote, and requires confirmation if only one eligible member would remain. The
 * check runs in the state machine because only the log serializes concurrent requests. With `removal`, it also
 * records that the member is to be removed.
 */
export const retireMember = command('member.retire', {
  level: 1,
  body: z.object({
    id: memberIdSchema,
    confirmed: z.boolean(),
    removal: removalSchema.pick({ acceptsDataLoss: true }).optional(),
  }),
  apply(tables: ClusterRows, retire, { index }) {
    const members = tables.members.all()
    const before = members.find(({ id }) => id === retire.id)
    if (before === undefined) return failed('not-found', 'no such member')
    if (isLastEligible(members, retire.id)) return failed('conflict', lastEligibleMessage)
    const eligible = members.filter((member) => member.eligible)
    const left = eligible.filter(({ id }) => id !== retire.id)
    if (left.length === 1 && eligible.length === 2 && !retire.confirmed)
      return failed('needs-confirmation', `committed data would be on one disk, that of ${left[0]?.node}`, {
        confirm: 'one-disk',
      })
    const member: MemberRecord = { ...before, eligible: false }
    // A recovery makes its survivor eligible, but leaves the mark of an earlier choice.
    if (before.eligible) delete member.ineligibleByChoice
    if (retire.removal !== undefined)
      member.removal = { ...retire.removal, wasEligible: before.removal?.wasEligible ?? before.eligible }
    if (isSameMember(before, member)) return succeeded({ member: before })
    return saveMember(tables, member, index)
  },
  audit: watchMember,
})

/**
 * Sets a member's weight, the fraction of its capacity that counts when users are assigned. The primary
 * proposes this command when a member becomes overloaded or recovers.
 */
export const weighMember = command('member.weigh', {
  level: 1,
  body: z.object({ id: memberIdSchema, weight: z.number().gt(0).max(1) }),
  apply(tables: ClusterRows, { id, weight }, { index }) {
    const before = tables.members.all().find((member) => member.id === id)
    if (before === undefined) return failed('not-found', 'no such member')
    const member: MemberRecord = { ...before }
    if (weight === 1) delete member.weight
    else member.weight = weight
    if (isSameMember(before, member)) return succeeded({ member: before })
    return saveMember(tables, member, index)
  },
})

/** Records which member the operator wants as the primary. An `id` of null withdraws that preference. */
export const preferMember = command('member.prefer', {
  level: 1,
  body: z.object({ id: memberIdSchema.nullable() }),
  apply(tables: ClusterRows, { id }, { index }) {
    for (const { preferred, ...member } of tables.members.all()) {
      if (member.id === id) tables.members.put({ ...member, preferred: true })
      else if (preferred) tables.members.put(member)
    }
    tables.members.setVersion(index)
    return succeeded({}, membersChanged())
  },
  audit: ({ members }) =>
    watch('cluster', 'primary', () => ({
      node: members.all().find(({ preferred }) => preferred)?.node ?? null,
    })),
})

/**
 * Records that a move of users' data is complete: all data is now on the nodes that version `version` of the
 * member list assigns it to. Older member lists were retained to find data that had not moved yet, so this
 * command drops them.
 */
export const completeHandOff = command('member.complete-hand-off', {
  level: 1,
  body: z.object({ version: z.int().min(0) }),
  apply(tables: ClusterRows, { version }, { index }) {
    const placements = tables.members.placements()
    const needed = placements.findIndex(({ since }) => since <= version) + 1
    if (needed === 0 || needed === placements.length) return succeeded({})
    tables.members.setPlacements(placements.slice(0, needed))
    tables.members.setVersion(index)
    return succeeded({}, membersChanged())
  },
})

/**
 * Removes a member permanently: its id can never join again. With `isRecorded`, it fails if the member's recorded
 * removal was canceled meanwhile.
 */
export const removeMember = command('member.remove', {
  level: 1,
  body: z.object({ id: memberIdSchema, isRecorded: z.literal(true).optional() }),
  apply(tables: ClusterRows, { id, isRecorded }, { index }) {
    const members = tables.members.all()
    const member = members.find((each) => each.id === id)
    if (member === undefined) return failed('not-found', 'no such member')
    if (isRecorded && (member.removal === undefined || member.eligible))
      return failed('conflict', `the removal of ${member.node} was canceled`)
    if (members.length === 1) return failed('conflict', 'the last member cannot be removed')
    if (isLastEligible(members, id)) return failed('conflict', 'the last eligible member cannot be removed')
    if (member.level === tables.clusterLevel()?.level) noteReleaseChange(tables)
    tables.members.remove(id)
    tables.members.setVersion(index)
    return succeeded({ id }, membersChanged())
  },
  audit: watchMember,
})

/**
 * Finalizes an upgrade: raises the cluster's feature level to `level`, which every member's release must
 * have. Later log entries may use the new level's commands and columns, so no member can be downgraded
 * afterward.
 *
 * When the upgrade is finalized automatically after a waiting period, `upgradedAtMs` is the start of that
 * period. The command then fails if a member's release has changed since that time.
 */
export const finalizeUpgrade = command('upgrade.finalize', {
  level: 1,
  body: z.object({ level: z.int().min(1), upgradedAtMs: z.int().optional() }),
  apply(tables: ClusterRows, { level, upgradedAtMs }, { index }) {
    const current = tables.clusterLevel()
    if (current === null) return failed('conflict', 'the cluster does not exist yet')
    if (level <= current.level) return succeeded(null)
    const members = tables.members.all()
    const other = members.find((member) => member.level !== level)
    if (other !== undefined)
      return failed('conflict', `${other.node} runs Souk ${other.release}; upgrade or remove it first`)
    if (upgradedAtMs !== undefined && upgradedAtMs !== current.upgradedAtMs)
      return failed('conflict', 'a member has changed its release meanwhile')
    tables.setClusterLevel({ ...current, level, release: members[0]!.release, index })
    tables.members.setVersion(index)
    return succeeded(null, membersChanged())
  },
  audit: (rows) =>
    watch('cluster', 'upgrade', () => {
      const { level, release } = rows.clusterLevel() ?? {}
      return { featureLevel: level, release }
    }),
})

/**
 * Stores the current cluster time, as every command does, and changes nothing else. The primary proposes this
 * command while the log is idle. It is called `state.check`, because a released command's name never changes.
 */
export const persistClusterTime = command('state.check', {
  level: 1,
  body: z.object({}),
  apply: () => succeeded(null),
})

/** The commands of the core. They change the member list, the feature level and the cluster time. */
export const clusterCommands = [
  createCluster,
  declareMember,
  updateMember,
  retireMember,
  weighMember,
  preferMember,
  completeHandOff,
  removeMember,
  finalizeUpgrade,
  persistClusterTime,
]
