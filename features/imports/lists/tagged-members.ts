/** Turns a tag in a file of customers into the membership of a customer group, if staff ask for that. */

import type { Run } from '#features/imports/run.ts'
import type { ImportReport } from '#features/imports/schemas.ts'
import { actingAs } from '#http/core/auth/actor.ts'
import { unreadable } from '#http/core/csv/table.ts'
import { classifyListing, type GroupId, type Listing } from '#node/shop/groups/group.ts'
import { toComparableEmail } from '#util/email.ts'
import { invalidField } from '#util/field-errors.ts'
import { normalizeUnicode } from '#util/unicode.ts'

/** The most addresses that a preview names. */
const movesMax = 10_000

/** A customer of the file, and whether they have the tag. */
type Tagged = { readonly email: string; readonly isTagged?: true }

const foldTag = (tag: string): string => normalizeUnicode(tag, 'NFKC').trim().toLowerCase()

/** The customers with one tag, who join one group. */
export class TaggedMembers {
  readonly #run: Run
  readonly #tag: string
  readonly #group: GroupId
  /** The lines that join the group. A retried batch finds them listed already, so they are remembered. */
  readonly #joining = new Set<number>()
  readonly #moves = new Map<number, { line: number; email: string; from: GroupId }>()

  private constructor(run: Run, tag: string, group: GroupId) {
    this.#run = run
    this.#tag = foldTag(tag)
    this.#group = group
  }

  /**
   * Returns what staff have chosen, or null if they have chosen nothing.
   * @throws `invalid-request`
   */
  static open(run: Run, hasTags: boolean): TaggedMembers | null {
    const { tag, group } = run.choice
    if (!tag && !group) return null
    if (!tag || !group) throw invalidField(tag ? 'group' : 'tag', 'name both a tag and a customer group')
    if (run.shop.node.groups.find(group) === undefined)
      throw invalidField('group', 'there is no such customer group')
    if (!hasTags) throw unreadable('choose the column of the tags')
    return new TaggedMembers(run, tag, group)
  }

  /** Returns whether a cell of tags has the tag, in any letter case. */
  matches(tags: string): boolean {
    return tags.split(/[,;|]/).some((tag) => foldTag(tag) === this.#tag)
  }

  /** Returns the listing of each customer who has the tag, and null for the others. */
  async inspect(customers: readonly Tagged[]): Promise<(Listing | null)[]> {
    const tagged = customers.filter(({ isTagged }) => isTagged)
    const listings = await this.#run.shop.node.groups.describe(
      tagged.map(({ email }) => toComparableEmail(email)),
    )
    return customers.map((customer) => listings[tagged.indexOf(customer)] ?? null)
  }

  /** Adds a batch's tagged customers to the group, unless this is a dry run. */
  async write(batch: readonly (readonly [line: number, customer: Tagged])[]): Promise<void> {
    const { shop, by, dryRun } = this.#run
    const listings = await this.inspect(batch.map(([, customer]) => customer))
    const emails = batch.flatMap(([line, { email }], at) => {
      const listing = listings[at]
      const outcome = listing && classifyListing(listing, this.#group)
      if (outcome !== 'added' && outcome !== 'moved') return []
      this.#joining.add(line)
      if (outcome === 'moved' && this.#moves.size < movesMax)
        this.#moves.set(line, { line, email, from: listing!.group! })
      return toComparableEmail(email)
    })
    if (!dryRun)
      await actingAs({ kind: 'job', name: by }, () => shop.node.groups.addMembers(this.#group, emails))
  }

  /** Returns whether `write` has added a line's customer to the group. */
  joins(line: number): boolean {
    return this.#joining.has(line)
  }

  /** Returns the report's part about the group. Only that of a preview has addresses. */
  toReport(): ImportReport['members'] {
    return {
      group: this.#group,
      joined: this.#joining.size,
      ...(this.#run.dryRun && { moves: [...this.#moves.values()] }),
    }
  }
}
