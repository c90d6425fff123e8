import type { LogStore } from '../log/store.ts'
import type { MemberRecord } from './member.ts'
import { capacityInUse } from './capacity/overload.ts'
import type { PlacementMember } from './capacity/overload.ts'
import type { TimelineTable } from './timelines/timelines-table.ts'
import type { CatalogVersion, ClusterId, Digest, LogIndex, MemberId } from '../kit/ids.ts'
import type { LogRows } from '../log/rows.ts'
import type { Connection } from '../sqlite/connection.ts'
import type { Meta } from '../sqlite/meta.ts'
import { legacyCurrency } from '../kit/currencies.ts'
import type { Currency } from '../kit/currencies.ts'

/** The part of `shop.db` that this room sees: its own tables, and how far those of the rooms above are. */
export type ClusterRows = LogRows & {
  readonly members: MemberTable
  readonly timelines: TimelineTable
  readonly versions: { current(): { readonly version: CatalogVersion; readonly digest: Digest } }
  readonly accounts: { newestIndex(): LogIndex; erasedIndex(): LogIndex }
  readonly orders: { newestIndex(): LogIndex; state(): { readonly count: number; readonly digest: Digest } }
  readonly preferences: { newestIndex(): LogIndex }
  startFromLog(): void
}
/** A list of members as carts are placed by it, and the version of the list with which that began. */
export type Placement = {
  readonly since: LogIndex
  /** With the capacity in use. */
  readonly members: readonly Omit<PlacementMember, 'capacityShare'>[]
}
/** Joins come back to back when a cluster grows. Beyond this the oldest lists are forgotten. */
export const placementsMax = 12

/** The same of `local.db`. */
export type ClusterLocal = {
  clusterId(): ClusterId | null
  setClusterId(clusterId: ClusterId): void
  readonly endedSessions: { watermark(): LogIndex }
  writtenRows(): number
}

export type ClusterStores = {
  readonly log: LogStore
  readonly shop: ClusterRows
  readonly local: ClusterLocal
}

/** Tables `members` and `removed_members`, and the shop's currency. */
export class MemberTable {
  readonly #connection: Connection
  readonly #meta: Meta

  constructor(connection: Connection, meta: Meta) {
    this.#connection = connection
    this.#meta = meta
  }

  /** Null until the cluster has begun. */
  currency(): string | null {
    return this.#meta.get<string | null>('currency', null)
  }

  /** Returns the currency with the digits in which its amounts are stored, or null until the cluster has begun. */
  currencyWithDigits(): Currency | null {
    const code = this.currency()
    if (code === null) return null
    return { code, digits: this.#meta.get('currency_digits', legacyCurrency(code).digits) }
  }

  /** Stores the currency. Without `digits` it has those of a shop that began before release 0.6.0. */
  setCurrency(code: string, digits?: number): void {
    this.#meta.set('currency', code)
    if (digits !== undefined) this.#meta.set('currency_digits', digits)
  }

  /** Log index of the newest change. */
  version(): LogIndex {
    return this.#meta.get('members_version', 0)
  }

  /** The list has changed. */
  setVersion(version: LogIndex): void {
    const before = this.placements()
    this.#meta.set('members_version', version)
    const now = { since: version, members: this.#placed() }
    const isAlike = JSON.stringify(before[0]?.members) === JSON.stringify(now.members)
    this.setPlacements(isAlike ? before : [now, ...before].slice(0, placementsMax))
  }

  #placed(): Placement['members'] {
    const placed = this.all().map((member) => ({
      id: member.id,
      capacity: capacityInUse(member),
      zone: member.zone,
    }))
    return placed.sort((one, other) => (one.id < other.id ? -1 : 1))
  }

  /**
   * The list by which carts are placed, then the earlier ones. Older copies of carts may be where these put them, until
   * `member.settled` says that all have moved.
   */
  placements(): readonly Placement[] {
    const known = this.#meta.get<readonly Placement[] | null>('placements', null)
    const since = this.version()
    return known ?? (since === 0 ? [] : [{ since, members: this.#placed() }])
  }

  setPlacements(placements: readonly Placement[]): void {
    this.#meta.set('placements', placements)
  }

  /** Back to before the first command. */
  clear(): void {
    for (const table of ['members', 'removed_members']) this.#connection.run(`DELETE FROM ${table}`)
    for (const key of ['members_version', 'currency', 'currency_digits', 'placements']) this.#meta.delete(key)
  }

  /** In the order in which they joined. */
  all(): MemberRecord[] {
    const rows = this.#connection.all<{ json: string }>('SELECT json FROM members ORDER BY joined_index, id')
    return rows.map((row) => JSON.parse(row.json) as MemberRecord)
  }

  put(member: MemberRecord): void {
    const sql = 'INSERT OR REPLACE INTO members (id, joined_index, json) VALUES (?, ?, ?)'
    this.#connection.run(sql, member.id, member.joinedIndex, JSON.stringify(member))
  }

  /** The id is remembered as removed. */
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
