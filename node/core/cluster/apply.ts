/** The state machine of the `cluster.*` and `member.*` commands. */
import type { LogIndex, MemberId } from '../../util/ids.ts'
import { commonFeatureLevel } from '../log/commands.ts'
import type { Commands } from '../log/commands.ts'
import { succeeded, failed } from '../log/outcome.ts'
import type { ApplyOutcome } from '../log/outcome.ts'
import type { MemberJoin, MemberRecord } from './member.ts'
import type { ClusterRows } from './members-table.ts'

declare module '../log/outcome.ts' {
  interface CommandEffects {
    readonly membersChanged: true
  }
}

type MemberUpdate = Commands['member.update']
type MemberRetire = Commands['member.retire']
type MemberWeigh = Commands['member.weigh']

function saveMember(tables: ClusterRows, member: MemberRecord, index: LogIndex): ApplyOutcome {
  tables.members.put(member)
  tables.members.setVersion(index)
  return succeeded({ member }, { membersChanged: true })
}

function isSameMember(a: MemberRecord, b: MemberRecord): boolean {
  return (
    a.node === b.node &&
    a.url === b.url &&
    a.p2p === b.p2p &&
    a.eligible === b.eligible &&
    a.draining === b.draining &&
    a.capacity === b.capacity &&
    a.level === b.level &&
    a.zone === b.zone &&
    a.replaceable === b.replaceable &&
    a.capacityShare === b.capacityShare
  )
}

/** Adds the first member and sets the currency, unless a restore has already set it. Result: `{member}`. */
export function applyClusterBegin(
  tables: ClusterRows,
  begin: { readonly currency: string; readonly currencyDigits?: number; readonly member: MemberJoin },
  index: LogIndex,
): ApplyOutcome {
  if (tables.members.all().length > 0) return failed('conflict', 'the cluster has begun already')
  if (tables.members.currency() === null) tables.members.setCurrency(begin.currency, begin.currencyDigits)
  return saveMember(tables, { ...begin.member, draining: false, joinedIndex: index }, index)
}

/** Returns why a new node may not take this member's name, or null if an operator marked the member replaceable. */
export function findNameConflict({ node, replaceable }: MemberRecord): string | null {
  if (replaceable === true) return null
  return (
    `the name ${node} belongs to another member of this cluster. If that one's disk is lost, let this node take its place: ` +
    `souk replace ${node}; else give this node another --name`
  )
}

/**
 * Adds a member or updates its addresses. A wiped node rejoins with a new id under its old name. If the old member is
 * marked replaceable, the node inherits its eligibility and capacity, and the old id is banned. Result: `{member}`.
 */
export function applyMemberJoin(
  tables: ClusterRows,
  join: MemberJoin,
  index: LogIndex,
  draining = false,
): ApplyOutcome {
  if (tables.members.currency() === null) return failed('conflict', 'the cluster has not begun')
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
  const levelInUse = commonFeatureLevel(members.filter((member) => member !== replaced))
  // The log may already hold commands of this feature level. A voter on an older release would halt at them.
  if (existing === undefined && (join.level ?? 1) < levelInUse)
    return failed(
      'conflict',
      `${join.node} runs an older program than the cluster; start it with a newer one`,
    )
  if (replaced !== undefined) tables.members.remove(replaced.id)
  const inherited = existing ?? replaced
  const member: MemberRecord = {
    ...join,
    eligible: inherited?.eligible ?? join.eligible,
    capacity: inherited?.capacity ?? join.capacity,
    draining,
    joinedIndex: existing?.joinedIndex ?? index,
  }
  if (existing?.capacityShare !== undefined) member.capacityShare = existing.capacityShare
  if (existing !== undefined && replaced === undefined && isSameMember(existing, member))
    return succeeded({ member: existing })
  return saveMember(tables, member, index)
}

/** Like `applyMemberJoin`, but preserves the `draining` flag across the member's restart. Result: `{member}`. */
export function applyMemberDeclare(tables: ClusterRows, member: MemberJoin, index: LogIndex): ApplyOutcome {
  const existing = tables.members.all().find(({ id }) => id === member.id)
  return applyMemberJoin(tables, member, index, existing?.draining)
}

/** A cluster without an eligible member could never elect a primary again. */
function isLastEligible(members: readonly MemberRecord[], id: MemberId): boolean {
  return members.every((member) => !member.eligible || member.id === id)
}

/** Changes the given fields of a member. Refuses to make the last eligible member ineligible. Result: `{member}`. */
export function applyMemberUpdate(tables: ClusterRows, update: MemberUpdate, index: LogIndex): ApplyOutcome {
  const members = tables.members.all()
  const before = members.find((member) => member.id === update.id)
  if (before === undefined) return failed('not-found', 'no such member')
  if (update.eligible === false && isLastEligible(members, update.id))
    return failed('conflict', 'the last eligible member must stay eligible')
  const member: MemberRecord = {
    ...before,
    eligible: update.eligible ?? before.eligible,
    draining: update.draining ?? before.draining,
    capacity: update.capacity ?? before.capacity,
    url: update.url ?? before.url,
    p2p: update.p2p ?? before.p2p,
    level: update.level ?? before.level,
  }
  // Setting the capacity resets the weight to 1.
  if (update.capacity !== undefined) delete member.capacityShare
  if (update.replaceable === true) member.replaceable = true
  if (update.replaceable === false) delete member.replaceable
  if (isSameMember(before, member)) return succeeded({ member: before })
  return saveMember(tables, member, index)
}

/**
 * Makes a member ineligible, and requires confirmation if only one eligible member would remain. The check runs in the
 * state machine because only the log serializes concurrent requests. Result: `{member}`.
 */
export function applyMemberRetire(tables: ClusterRows, retire: MemberRetire, index: LogIndex): ApplyOutcome {
  const eligible = tables.members.all().filter((member) => member.eligible)
  const left = eligible.filter(({ id }) => id !== retire.id)
  if (left.length === 1 && eligible.length === 2 && !retire.confirmed)
    return failed('needs-confirmation', `orders would be on one disk, that of ${left[0]?.node}`, {
      confirm: 'one-disk',
    })
  return applyMemberUpdate(tables, { id: retire.id, eligible: false }, index)
}

/** Sets a member's weight. Result: `{member}`. */
export function applyMemberWeigh(
  tables: ClusterRows,
  { id, share }: MemberWeigh,
  index: LogIndex,
): ApplyOutcome {
  const before = tables.members.all().find((member) => member.id === id)
  if (before === undefined) return failed('not-found', 'no such member')
  const member: MemberRecord = { ...before }
  if (share === 1) delete member.capacityShare
  else member.capacityShare = share
  if (isSameMember(before, member)) return succeeded({ member: before })
  return saveMember(tables, member, index)
}

/** Drops the placements older than member list `version`, whose cart hand-off is complete. */
export function applyMemberSettled(tables: ClusterRows, version: LogIndex, index: LogIndex): ApplyOutcome {
  const placements = tables.members.placements()
  const needed = placements.findIndex(({ since }) => since <= version) + 1
  if (needed === 0 || needed === placements.length) return succeeded({})
  tables.members.setPlacements(placements.slice(0, needed))
  tables.members.setVersion(index)
  return succeeded({}, { membersChanged: true })
}

/** Removes a member permanently: its id can never join again. Result: `{id}`. */
export function applyMemberRemove(tables: ClusterRows, id: MemberId, index: LogIndex): ApplyOutcome {
  const members = tables.members.all()
  if (!members.some((member) => member.id === id)) return failed('not-found', 'no such member')
  if (members.length === 1) return failed('conflict', 'the last member cannot be removed')
  if (isLastEligible(members, id)) return failed('conflict', 'the last eligible member cannot be removed')
  tables.members.remove(id)
  tables.members.setVersion(index)
  return succeeded({ id }, { membersChanged: true })
}
