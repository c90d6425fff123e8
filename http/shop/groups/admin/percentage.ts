/** The percentage on a group's page. It is an ordinary promotion, which the page creates, changes and deletes. */

import { isDeepStrictEqual } from 'node:util'
import type { AppContext } from '#http/core/context.ts'
import {
  discountCodeLengthMax,
  isPlainPercentage,
  type Discount,
  type DiscountFields,
} from '#node/shop/discounts/discount.ts'
import type { Group, GroupId } from '#node/shop/groups/group.ts'
import { findMemberPercent } from '#node/shop/quotes/promotions.ts'
import { isSoukError } from '#util/errors.ts'

/** What the page shows of the promotion. Without `percent`, the group has no such promotion. */
export type Percentage = {
  readonly percent?: string | undefined
  readonly exceptCollections?: string[] | undefined
}

/** Returns a group's promotions. */
export function listGroupPromotions({ node }: AppContext, id: GroupId): Discount[] {
  return node.discounts.listPromotions().filter(({ group }) => group === id)
}

/** Returns the promotion that a group's page edits: its first percentage with no condition but exceptions. */
export function findMainPromotion(shop: AppContext, id: GroupId): Discount | undefined {
  return listGroupPromotions(shop, id).find(
    (one) =>
      isPlainPercentage(one) &&
      one.isEnabled &&
      !(one.collections ?? one.products ?? one.excludesReduced ?? one.startsAt ?? one.endsAt),
  )
}

/** Returns what the page shows of a promotion. */
export function toPercentage(promotion: DiscountFields | undefined): Percentage {
  return { percent: findMemberPercent(promotion), exceptCollections: promotion?.exceptCollections }
}

/** Returns whether a promotion gives exactly this percentage, with these exceptions. */
export function hasPercentage(
  promotion: DiscountFields | undefined,
  { percent, exceptCollections }: Percentage,
): boolean {
  const stored = toPercentage(promotion)
  if (percent === undefined || stored.percent !== percent) return stored.percent === percent
  return isDeepStrictEqual(new Set(stored.exceptCollections), new Set(exceptCollections))
}

/** Creates the promotion under the first free code of `CLUB`, `CLUB-2` and so on. The club may have had a code. */
async function create(
  { node: { discounts } }: AppContext,
  group: Group,
  fields: Omit<DiscountFields, 'code'>,
): Promise<void> {
  const stem = group.id.slice(0, discountCodeLengthMax - 5).toUpperCase()
  for (let number = 1; ; number += 1) {
    const code = number === 1 ? stem : `${stem}-${number}`
    try {
      await discounts.put({ ...fields, code }, 0)
      return
    } catch (error) {
      const taken = isSoukError(error) && error.code === 'conflict' ? await discounts.get(code) : null
      if (taken === null) throw error
      // The first request of a double click has created it.
      if (
        taken.group === group.id &&
        taken.revision > group.revision &&
        hasPercentage(taken, toPercentage({ ...fields, code }))
      )
        return
    }
  }
}

/**
 * Gives a group a percentage, or takes it away. `before` is the group's name and promotion as the form was saved.
 * A title that was the group's name follows that name.
 * @throws Like `DiscountService.put`
 */
export async function savePercentage(
  shop: AppContext,
  group: Group,
  wanted: Percentage,
  before: { readonly name: string; readonly promotion: Discount | undefined },
): Promise<void> {
  const { discounts } = shop.node
  const { percent, exceptCollections } = wanted
  const { promotion } = before
  if (percent === undefined) return await (promotion && discounts.delete(promotion.code, promotion.revision))
  const terms = { value: { type: 'percent', percent }, exceptCollections } as const
  if (promotion === undefined) {
    const conditions = {
      subtotalMin: null,
      startsAt: null,
      endsAt: null,
      usesMax: null,
      isOncePerCustomer: false,
    }
    return await create(shop, group, {
      ...terms,
      ...conditions,
      isEnabled: true,
      isAutomatic: true,
      title: group.name,
      group: group.id,
    })
  }
  const { id: _id, revision, uses: _uses, changedAt: _changedAt, ...fields } = promotion
  const title = fields.title === before.name ? group.name : fields.title
  if (title !== fields.title || !hasPercentage(promotion, wanted))
    await discounts.put({ ...fields, ...terms, title }, revision)
}
