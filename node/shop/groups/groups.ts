import { chunk } from 'es-toolkit/array'
import type { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { isEmail, toComparableEmail } from '#util/email.ts'
import { requireFound, rethrowAfterSideEffect } from '#util/errors.ts'
import { requireValid, toFieldErrors } from '#util/field-errors.ts'
import type { UserId } from '#util/ids.ts'
import { addMembers, deleteGroup, putGroup, removeMembers } from './commands.ts'
import {
  classifyListing,
  groupFieldsSchema,
  membersPerBatchMax,
  type AddedCounts,
  type Group,
  type GroupFields,
  type GroupId,
  type Listing,
  type MembersPreview,
  type Membership,
} from './group.ts'
import type { GroupRows } from './groups-table.ts'
import { listingsQuery, memberCountQuery, memberIdQuery, membershipQuery, membersQuery } from './queries.ts'

/** How long a non-voter waits for a shopper's membership. */
const membershipTimeoutMs = 2_000

/** A listed address. It gets the group's prices only if an account has verified it. */
type Member = { readonly email: string; readonly isVerified: boolean }

/**
 * Reads and changes the groups and their members. Every node has the groups, but only voters have the
 * members. So a method about members may throw `no-primary`, and a change also `outcome-unknown`. Lists of
 * addresses must be valid, and come from `toComparableEmail`.
 */
export class GroupService {
  readonly #context: Core<GroupRows>
  readonly #settings: SettingsService

  constructor(context: Core<GroupRows>, settings: SettingsService) {
    this.#context = context
    this.#settings = settings
    const { log, shop } = context
    log.handleQuery(membershipQuery, ({ user }) => shop.groups.findForUser(user))
    log.handleQuery(listingsQuery, ({ emailKeys }) => emailKeys.map((key) => shop.groups.getListing(key)))
    log.handleQuery(memberCountQuery, ({ group }) => shop.groups.countMembers(group))
    log.handleQuery(memberIdQuery, ({ emailKey }) => shop.groups.findMemberId(emailKey))
    log.handleQuery(membersQuery, ({ group, from, limit }) =>
      shop.groups
        .listMembers(group, from, limit)
        .map((email) => ({ email, isVerified: shop.accounts.byEmail(email)?.isEmailVerified === true })),
    )
  }

  /** Returns the groups from the local replica, oldest first. */
  list(): readonly Group[] {
    return this.#context.shop.groups.list()
  }

  find(id: GroupId | null | undefined): Group | undefined {
    return this.#context.shop.groups.find(id)
  }

  /** @throws `not-found` */
  require(id: GroupId | undefined): Group {
    return requireFound(this.find(id), 'there is no such customer group')
  }

  /**
   * Returns the membership of a shopper, or null. A voter reads its own rows, and a non-voter asks a voter. The
   * result may be stale, because the log entry that places an order looks the shopper up again.
   */
  async findForUser(user: UserId, timeoutMs = membershipTimeoutMs): Promise<Membership | null> {
    const { log, shop } = this.#context
    if (!shop.groups.mayBeMember(user)) return null
    if (shop.replicationMode() === 'log') return shop.groups.findForUser(user)
    return await log.query(membershipQuery, { user }, { isLinearizable: false, timeoutMs })
  }

  /** Returns the group that lists an address, or undefined. Only staff may learn that. */
  async findForAddress(email: string): Promise<Group | undefined> {
    const emailKey = toComparableEmail(email)
    if (this.list().length === 0 || !isEmail(emailKey)) return undefined
    return this.find((await this.describe([emailKey]))[0]!.group)
  }

  /** Returns the listing of each address. */
  async describe(all: readonly string[]): Promise<Listing[]> {
    const listings: Listing[] = []
    for (const emailKeys of chunk(all, membersPerBatchMax))
      listings.push(...(await this.#context.log.query(listingsQuery, { emailKeys })))
    return listings
  }

  /** Returns what `addMembers` would do, and changes nothing. */
  async previewMembers(group: GroupId, all: readonly string[]): Promise<MembersPreview> {
    const emails = [...new Set(all)]
    const preview: MembersPreview = { added: 0, moved: 0, unchanged: 0, erased: 0, moves: [] }
    for (const [index, listing] of (await this.describe(emails)).entries()) {
      const outcome = classifyListing(listing, group)
      preview[outcome] += 1
      if (outcome === 'moved') preview.moves.push({ email: emails[index]!, from: listing.group! })
    }
    return preview
  }

  async countMembers(group: GroupId): Promise<number> {
    return await this.#context.log.query(memberCountQuery, { group })
  }

  /** Returns up to 500 members, sorted by address. Pass `next` as `from` to get the next page. */
  async listMembers(group: GroupId, from: string, limit: number) {
    const found: Member[] = await this.#context.log.query(membersQuery, { group, from, limit: limit + 1 })
    return { items: found.slice(0, limit), next: found[limit]?.email ?? null }
  }

  /**
   * Creates or replaces a group. `revision` is a precondition.
   * @throws `invalid-request` with `errors` by field, `conflict`, `not-found`, `precondition-failed`
   */
  async put(fields: GroupFields, revision?: number): Promise<Group> {
    return await this.#submit({ fields, revision })
  }

  /** Like `put`, for a new group. It accepts an equal group that was stored after the revision `newSince`. */
  async create(fields: GroupFields, newSince: number): Promise<Group> {
    return await this.#submit({ fields, revision: 0, newSince })
  }

  /**
   * Deletes a group with its memberships. After a failure, a repeat deletes the rest.
   * @throws `conflict` while a promotion names the group, `not-found`, `precondition-failed`
   */
  async delete(id: GroupId, revision?: number): Promise<void> {
    for (let isGone = false; !isGone;)
      isGone = await this.#context.log.submit(deleteGroup, { id, revision }, { waitLocal: true })
  }

  /**
   * Lists addresses in a group. After a failure, a repeat adds the rest.
   * @throws `not-found`
   */
  async addMembers(group: GroupId, all: readonly string[]): Promise<AddedCounts> {
    const sums = { added: 0, moved: 0, unchanged: 0, erased: 0 }
    await this.#inBatches(all, async (emailKeys) => {
      const counts = await this.#context.log.submit(addMembers, { group, emailKeys }, { waitLocal: true })
      for (const outcome of ['added', 'moved', 'unchanged', 'erased'] as const)
        sums[outcome] += counts[outcome]
    })
    return sums
  }

  /** Removes addresses from a group, and returns how many of them were members. Throws like `addMembers`. */
  async removeMembers(group: GroupId, all: readonly string[]): Promise<number> {
    let count = 0
    await this.#inBatches(all, async (emailKeys) => {
      count += await this.#context.log.submit(removeMembers, { group, emailKeys }, { waitLocal: true })
    })
    return count
  }

  async #submit(body: z.infer<typeof putGroup.body>): Promise<Group> {
    requireValid(toFieldErrors(groupFieldsSchema.safeParse(body.fields).error))
    const group = await this.#context.log.submit(putGroup, body)
    await this.#settings.waitForRevision(group.revision)
    return group
  }

  async #inBatches(all: readonly string[], submit: (emailKeys: string[]) => Promise<void>): Promise<void> {
    for (const [index, emailKeys] of chunk([...new Set(all)], membersPerBatchMax).entries()) {
      try {
        await submit(emailKeys)
      } catch (error) {
        if (index > 0) rethrowAfterSideEffect('some of the addresses were saved', error)
        throw error
      }
    }
  }
}
