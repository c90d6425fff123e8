import type { TimelineTable } from '#node/core/cluster/timelines/timelines-table.ts'
import type { Database } from '#node/core/module.ts'
import { Table } from '#node/core/state/table.ts'
import type { AccountRows } from '#node/shop/accounts/accounts-table.ts'
import { hashAddress } from '#node/shop/accounts/address-hash.ts'
import type { SettingRows } from '#node/shop/settings/settings-table.ts'
import { normalizeEmail } from '#util/email.ts'
import { isGuest, type LogIndex, type OrderId, type UserId } from '#util/ids.ts'
import type { Message } from '#util/message.ts'
import type { Group, GroupId, Listing, Membership } from './group.ts'

/** The name of the `settings` row with the groups. Its dot keeps `records.write` from changing it. */
const settingName = 'customers.groups'

/** The `shop.db` tables that the commands of groups use. */
export type GroupRows = AccountRows & SettingRows & { readonly groups: GroupTable }

type OtherRows = Pick<AccountRows & SettingRows, 'accounts' | 'erasedAddresses' | 'settings'> & {
  readonly timelines: TimelineTable
}

/**
 * The groups, which every node has as a setting, and the table `group_members`, which only voters have. So
 * only `list` and `find` work on a non-voter.
 */
export class GroupTable extends Table {
  readonly #rows: OtherRows
  readonly #guards: ((group: Group) => Message | null)[] = []
  #cached: { readonly newestIndex: LogIndex; readonly groups: readonly Group[] } | null = null

  constructor(database: Database, rows: OtherRows) {
    super(database)
    this.#rows = rows
    this.connection.onReset('records', () => (this.#cached = null))
  }

  /** Returns the groups, oldest first. */
  list(): readonly Group[] {
    const newestIndex = this.#rows.settings.newestIndex()
    if (this.#cached?.newestIndex !== newestIndex) {
      const json = this.#rows.settings.get(settingName)?.json ?? '[]'
      this.#cached = { newestIndex, groups: JSON.parse(json) as Group[] }
    }
    return this.#cached.groups
  }

  find(id: GroupId | null | undefined): Group | undefined {
    return this.list().find((group) => group.id === id)
  }

  replaceAll(groups: readonly Group[], index: LogIndex): void {
    this.#rows.settings.put(settingName, groups, index)
    this.#cached = null
  }

  /** Adds a check that returns why a group can't be deleted, or null if it can. */
  guardDeletion(guard: (group: Group) => Message | null): void {
    this.#guards.push(guard)
  }

  /** Returns why a group can't be deleted, or null. */
  findDeletionProblem(group: Group): Message | null {
    return this.#guards.map((guard) => guard(group)).find((problem) => problem !== null) ?? null
  }

  /** Returns whether a user could be a member at all. It works on a non-voter, and reads no member. */
  mayBeMember(user: UserId): boolean {
    return !isGuest(user) && this.list().length > 0
  }

  /** Returns the membership of a shopper: of an account that has verified a listed address. */
  findForUser(user: UserId): Membership | null {
    const account = this.mayBeMember(user) ? this.#rows.accounts.get(user) : null
    return account?.isEmailVerified ? this.findForAddress(account.email) : null
  }

  /**
   * Returns the membership of a stored address, whoever has typed that address. Only what staff enter may be
   * looked up this way.
   */
  findForAddress(email: string): Membership | null {
    if (this.list().length === 0) return null
    const emailKey = normalizeEmail(email)
    const group = this.find(this.#getGroup(emailKey))
    return group === undefined ? null : { emailKey, group }
  }

  /** Describes an address. An erased address may be listed again once a new account has verified it. */
  getListing(emailKey: string): Listing {
    const { accounts, erasedAddresses } = this.#rows
    const isErased =
      erasedAddresses.has(hashAddress(this.#rows, emailKey)) && !accounts.byEmail(emailKey)?.isEmailVerified
    return { group: this.#getGroup(emailKey), isErased }
  }

  /** Returns the id by which an erasure names a listed address, or null. */
  findMemberId(emailKey: string): OrderId | null {
    return this.connection.oneValue('SELECT id FROM group_members WHERE email_key = ?', emailKey)
  }

  countMembers(group: GroupId): number {
    return this.connection.number('SELECT count(*) FROM group_members WHERE "group" = ?', group)
  }

  /** Returns a group's addresses in ascending order, beginning with `from` or the next after it. */
  listMembers(group: GroupId, from: string, limit: number): string[] {
    const sql = 'SELECT email_key FROM group_members WHERE "group" = ? AND email_key >= ? ORDER BY 1 LIMIT ?'
    return this.connection.column(sql, group, from, limit)
  }

  /** Lists an address in a group, and so removes it from any other. */
  putMember(group: GroupId, emailKey: string): void {
    const sql = `INSERT INTO group_members (email_key, "group", id) VALUES (?, ?, ?)
      ON CONFLICT (email_key) DO UPDATE SET "group" = excluded."group"`
    this.connection.run(sql, emailKey, group, hashAddress(this.#rows, emailKey))
  }

  /** Removes an address from a group, and returns whether it was a member. */
  deleteMember(group: GroupId, emailKey: string): boolean {
    if (this.#getGroup(emailKey) !== group) return false
    this.connection.run('DELETE FROM group_members WHERE email_key = ?', emailKey)
    return true
  }

  eraseMember(id: OrderId): void {
    this.connection.run('DELETE FROM group_members WHERE id = ?', id)
  }

  #getGroup(emailKey: string): GroupId | null {
    return this.connection.oneValue('SELECT "group" FROM group_members WHERE email_key = ?', emailKey)
  }
}
