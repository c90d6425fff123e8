/** Customer groups, such as a club or the trade. A group's prices are promotions that only its members get. */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { priceAmountSchema } from '#util/money.ts'

/** The feature level of groups, and of the fields that they add to promotions and orders. */
export const groupsLevel = 5
/** The most groups of a shop. */
export const groupsMax = 20
/** The length limit of a group's id and of its name, in characters. */
export const groupNameLengthMax = 60
/** The most addresses in one command or query. */
export const membersPerBatchMax = 500

/** The id of a group, such as `trade`. Promotions, orders and programs name the group by it, so it never changes. */
export const groupIdSchema = text()
  .max(groupNameLengthMax)
  .regex(/^[a-z0-9]+(?:-[a-z0-9]+)*$/, 'use lowercase letters, digits and hyphens')
/** The id of a group. */
export type GroupId = string

/** The schema of {@link GroupFields}. */
export const groupFieldsSchema = z.object({
  id: groupIdSchema,
  name: text().min(1).max(groupNameLengthMax),
  /**
   * The most that each member may owe for orders on invoice, in minor units of the shop's own currency.
   * Without it, members can't order on invoice.
   */
  creditLimit: priceAmountSchema.min(1).optional(),
})
/** The fields of a group that staff set. */
export type GroupFields = z.infer<typeof groupFieldsSchema>

/** The schema of a {@link Group}. */
export const groupSchema = groupFieldsSchema.extend({ revision: z.int() })
/** A stored group. `revision` is the log index of its last change. */
export type Group = z.infer<typeof groupSchema>

/** A listed address, as `toComparableEmail` returns it. */
export const emailKeySchema = text().min(3).max(254)

/** The schema of a {@link Membership}. */
export const membershipSchema = z.object({ emailKey: emailKeySchema, group: groupSchema })
/** A listed address with its group. An address is in at most one group. */
export type Membership = z.infer<typeof membershipSchema>

/** The schema of a {@link Listing}. */
export const listingSchema = z.object({ group: groupIdSchema.nullable(), isErased: z.boolean() })
/** The group of an address, and whether an erasure keeps the address from being listed. */
export type Listing = z.infer<typeof listingSchema>

/** The schema of {@link AddedCounts}. */
export const addedCountsSchema = z.object({
  added: z.int(),
  moved: z.int(),
  unchanged: z.int(),
  erased: z.int(),
})
/** How many addresses were new to all groups, came from another group, were members already, or were skipped. */
export type AddedCounts = z.infer<typeof addedCountsSchema>

/** Returns what adding an address to a group does. */
export function classifyListing({ group, isErased }: Listing, target: GroupId): keyof AddedCounts {
  if (group === null) return isErased ? 'erased' : 'added'
  return group === target ? 'unchanged' : 'moved'
}

/** What adding addresses would do, with each address that would leave another group. */
export type MembersPreview = AddedCounts & {
  readonly moves: { readonly email: string; readonly from: GroupId }[]
}
