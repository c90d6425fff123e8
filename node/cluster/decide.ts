/** Decides `cluster.*` and `member.*`. */
import type { LogIndex, MemberId } from '../kit/ids.ts'
import { lowestLevel } from '../log/commands.ts'
import type { Commands } from '../log/commands.ts'
import { done, refused } from '../log/outcome.ts'
import type { ApplyOutcome } from '../log/outcome.ts'
import type { MemberJoin, MemberRecord } from './member.ts'
import type { ClusterRows } from './members-table.ts'

declare module '../log/outcome.ts' {
  interface CommandFacts {
    readonly membersChanged: true
  }
}

type MemberUpdate = Commands['member.update']
type MemberRetire = Commands['member.retire']
type MemberWeigh = Commands['member.weigh']

function changed(tables: ClusterRows, member: MemberRecord, index: LogIndex): ApplyOutcome {
  tables.members.put(member)
  tables.members.setVersion(index)
  return done({ member }, { membersChanged: true })
}

function sameMember(a: MemberRecord, b: MemberRecord): boolean {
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

/** Sets the first member, once, and the currency, which a restored shop has already. Value: `{member}`. */
export function applyClusterBegin(
  tables: ClusterRows,
  begin: { readonly currency: string; readonly currencyDigits?: number; readonly member: MemberJoin },
  index: LogIndex,
): ApplyOutcome {
  if (tables.members.all().length > 0) return refused('conflict', 'the cluster has begun already')
  if (tables.members.currency() === null) tables.members.setCurrency(begin.currency, begin.currencyDigits)
  return changed(tables, { ...begin.member, draining: false, joinedIndex: index }, index)
}

/** Why a node may not have the name of another member; null when an operator has allowed it. */
export function nameRefusal({ node, replaceable }: MemberRecord): string | null {
  if (replaceable === true) return null
  return (
    `the name ${node} belongs to another member of this cluster. If that one's disk is lost, let this node take its place: ` +
    `souk replace ${node}; else give this node another --name`
  )
}

/**
 * A new member, or one that says where it is now. A node that was emptied comes with a new id under its old name: when an
 * operator has allowed that, it replaces the entry and inherits what was decided about it, and the old id is refused from
 * then on. Value: `{member}`.
 */
export function applyMemberJoin(
  tables: ClusterRows,
  join: MemberJoin,
  index: LogIndex,
  draining = false,
): ApplyOutcome {
  if (tables.members.currency() === null) return refused('conflict', 'the cluster has not begun')
  if (tables.members.removed().includes(join.id))
    return refused(
      'forbidden',
      `${join.node} was removed from the cluster; wipe its directory and let it join as a new member`,
    )
  const members = tables.members.all()
  const own = members.find((member) => member.id === join.id)
  const replaced = members.find((member) => member.node === join.node && member.id !== join.id)
  const nameIsTaken = replaced === undefined ? null : nameRefusal(replaced)
  if (nameIsTaken !== null) return refused('conflict', nameIsTaken)
  const levelInUse = lowestLevel(members.filter((member) => member !== replaced))
  // The log may hold commands of this level already. As a voter the older program would halt at them.
  if (own === undefined && (join.level ?? 1) < levelInUse)
    return refused(
      'conflict',
      `${join.node} runs an older program than the cluster; start it with a newer one`,
    )
  if (replaced !== undefined) tables.members.remove(replaced.id)
  const inherited = own ?? replaced
  const member: MemberRecord = {
    ...join,
    eligible: inherited?.eligible ?? join.eligible,
    capacity: inherited?.capacity ?? join.capacity,
    draining,
    joinedIndex: own?.joinedIndex ?? index,
  }
  if (own?.capacityShare !== undefined) member.capacityShare = own.capacityShare
  if (own !== undefined && replaced === undefined && sameMember(own, member)) return done({ member: own })
  return changed(tables, member, index)
}

/** As a join, but an operator's wish to drain the member outlives its restart. Value: `{member}`. */
export function applyMemberDeclare(tables: ClusterRows, member: MemberJoin, index: LogIndex): ApplyOutcome {
  const own = tables.members.all().find(({ id }) => id === member.id)
  return applyMemberJoin(tables, member, index, own?.draining)
}

/** A cluster without an eligible member could never have a primary again. */
function isLastEligible(members: readonly MemberRecord[], id: MemberId): boolean {
  return members.every((member) => !member.eligible || member.id === id)
}

/** Value: `{member}`. */
export function applyMemberUpdate(tables: ClusterRows, update: MemberUpdate, index: LogIndex): ApplyOutcome {
  const members = tables.members.all()
  const before = members.find((member) => member.id === update.id)
  if (before === undefined) return refused('not-found', 'no such member')
  if (update.eligible === false && isLastEligible(members, update.id))
    return refused('conflict', 'the last eligible member must stay eligible')
  const member: MemberRecord = {
    ...before,
    eligible: update.eligible ?? before.eligible,
    draining: update.draining ?? before.draining,
    capacity: update.capacity ?? before.capacity,
    url: update.url ?? before.url,
    p2p: update.p2p ?? before.p2p,
    level: update.level ?? before.level,
  }
  // An operator's capacity counts in full.
  if (update.capacity !== undefined) delete member.capacityShare
  if (update.replaceable === true) member.replaceable = true
  if (update.replaceable === false) delete member.replaceable
  if (sameMember(before, member)) return done({ member: before })
  return changed(tables, member, index)
}

/** Asks before only one disk is left for orders. Only the log puts two such requests in order. Value: `{member}`. */
export function applyMemberRetire(tables: ClusterRows, retire: MemberRetire, index: LogIndex): ApplyOutcome {
  const eligible = tables.members.all().filter((member) => member.eligible)
  const left = eligible.filter(({ id }) => id !== retire.id)
  if (left.length === 1 && eligible.length === 2 && !retire.confirmed)
    return refused('needs-confirmation', `orders would be on one disk, that of ${left[0]?.node}`, {
      confirm: 'one-disk',
    })
  return applyMemberUpdate(tables, { id: retire.id, eligible: false }, index)
}

/** Value: `{member}`. */
export function applyMemberWeigh(
  tables: ClusterRows,
  { id, share }: MemberWeigh,
  index: LogIndex,
): ApplyOutcome {
  const before = tables.members.all().find((member) => member.id === id)
  if (before === undefined) return refused('not-found', 'no such member')
  const member: MemberRecord = { ...before }
  if (share === 1) delete member.capacityShare
  else member.capacityShare = share
  if (sameMember(before, member)) return done({ member: before })
  return changed(tables, member, index)
}

/** All carts are where the list of this version puts them, so the lists before it are forgotten. */
export function applyMemberSettled(tables: ClusterRows, version: LogIndex, index: LogIndex): ApplyOutcome {
  const placements = tables.members.placements()
  const needed = placements.findIndex(({ since }) => since <= version) + 1
  if (needed === 0 || needed === placements.length) return done({})
  tables.members.setPlacements(placements.slice(0, needed))
  tables.members.setVersion(index)
  return done({}, { membersChanged: true })
}

/** Out of the cluster for good: the id can never join again. Value: `{id}`. */
export function applyMemberRemove(tables: ClusterRows, id: MemberId, index: LogIndex): ApplyOutcome {
  const members = tables.members.all()
  if (!members.some((member) => member.id === id)) return refused('not-found', 'no such member')
  if (members.length === 1) return refused('conflict', 'the last member cannot be removed')
  if (isLastEligible(members, id)) return refused('conflict', 'the last eligible member cannot be removed')
  tables.members.remove(id)
  tables.members.setVersion(index)
  return done({ id }, { membersChanged: true })
}
