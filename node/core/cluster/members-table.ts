import type { LogRows } from '#node/core/log/rows.ts'
import type { LogStore } from '#node/core/log/store.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import type { Meta } from '#node/core/sqlite/meta.ts'
import { Emitter } from '#util/emitter.ts'
import type { ClusterId, LogIndex, MemberId } from '#util/ids.ts'
import { effectiveCapacity, type PlacementMember } from './capacity/overload.ts'
import type { MemberRecord } from './member.ts'
import type { HoldNote } from './timelines/hold-note.ts'
import type { TimelineTable } from './timelines/timelines-table.ts'

/** The part of `shop.db` that the cluster module uses. */
export type ClusterRows = LogRows & {
  readonly members: MemberTable
  readonly timelines: TimelineTable
  startFromLog(): void
}
/**
 * A member list, reduced to the fields that decide which members store each user's data. `since` is the
 * version of the member list at which it took effect.
 */
export type Placement = {
  readonly since: LogIndex
  /** `capacity` is the effective capacity, with the weight applied. */
  readonly members: readonly Omit<PlacementMember, 'weight'>[]
}
/**
 * The maximum number of member lists retained while users' data moves to new replicas. Each membership change
 * during a move adds a list. Beyond this limit, the oldest lists are dropped.
 */
export const placementsMax = 12

/** The part of `local.db` that the cluster module uses. */
export type ClusterLocal = {
  clusterId(): ClusterId | null
  setClusterId(clusterId: ClusterId): void
  writtenRows(): number
  reserve(sizeBytes: number): void
  holdNote(): HoldNote
  setHoldNote(note: HoldNote): void
}

/** The three databases as the cluster module sees them. */
export type ClusterStores = Readonly<{ log: LogStore; shop: ClusterRows; local: ClusterLocal }>

/**
 * Stores the members and the removed members. It also stores earlier member lists while users' data is still
 * moving away from the members that those lists assigned it to.
 */
export class MemberTable {
  /**
   * Emitted inside the transaction that applies `cluster.create` or stores a peer's member list, so that
   * modules can store the fields that they added to that message.
   */
  readonly storing = new Emitter<[message: object]>()
  /** Emitted inside the transaction that applies `cluster.create`. */
  readonly created = new Emitter()
  readonly #connection: Connection
  readonly #meta: Meta

  constructor(connection: Connection, meta: Meta) {
    this.#connection = connection
    this.#meta = meta
  }

  /** Returns the log index of the last change to the member list. */
  version(): LogIndex {
    return this.#meta.get('members_version', 0)
  }

  /**
   * Sets the member list's version after a change. If the change affects which members store users' data, the
   * previous list is retained too, so that data which has not moved yet can be found.
   */
  setVersion(version: LogIndex): void {
    const before = this.placements()
    this.#meta.set('members_version', version)
    const now = { since: version, members: this.#placementMembers() }
    const isUnchanged = JSON.stringify(before[0]?.members) === JSON.stringify(now.members)
    this.setPlacements(isUnchanged ? before : [now, ...before].slice(0, placementsMax))
  }

  #placementMembers(): Placement['members'] {
    const placed = this.all().map((member) => ({
      id: member.id,
      capacity: effectiveCapacity(member),
      zone: member.zone,
    }))
    return placed.sort((one, other) => (one.id < other.id ? -1 : 1))
  }

  /**
   * Returns the member lists from which users' server sets (the replicas of their data) are computed, the
   * current list first. Users' data may remain on the replicas of an earlier list until
   * `member.complete-hand-off` is applied.
   */
  placements(): readonly Placement[] {
    const known = this.#meta.get<readonly Placement[] | null>('placements', null)
    const since = this.version()
    return known ?? (since === 0 ? [] : [{ since, members: this.#placementMembers() }])
  }

  setPlacements(placements: readonly Placement[]): void {
    this.#meta.set('placements', placements)
  }

  /** Returns all members, oldest first. */
  all(): MemberRecord[] {
    const rows = this.#connection.all<{ json: string }>('SELECT json FROM members ORDER BY joined_index, id')
    return rows.map((row) => JSON.parse(row.json) as MemberRecord)
  }

  put(member: MemberRecord): void {
    const sql = 'INSERT OR REPLACE INTO members (id, joined_index, json) VALUES (?, ?, ?)'
    this.#connection.run(sql, member.id, member.joinedIndex, JSON.stringify(member))
  }

  /** Deletes the member and leaves a tombstone in `removed_members`. */
  remove(id: MemberId): void {
    this.#connection.run('DELETE FROM members WHERE id = ?', id)
    this.#connection.run(
      `INSERT OR IGNORE INTO removed_members (id, position)
       VALUES (?, (SELECT coalesce(max(position), 0) + 1 FROM removed_members))`,
      id,
    )
  }

  removed(): MemberId[] {
    const rows = this.#connection.all<{ id: MemberId }>('SELECT id FROM removed_members ORDER BY position')
    return rows.map((row) => row.id)
  }
}
