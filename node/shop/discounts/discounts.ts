import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { query } from '#node/core/module.ts'
import { collectionRecords } from '#node/shop/collections/collection.ts'
import { isFurther, sellingCurrencySchema, type SellingCurrency } from '#node/shop/currency/conversion.ts'
import { groupsLevel } from '#node/shop/groups/group.ts'
import { settingsKind } from '#node/shop/records/commands.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { conflict, notFound } from '#util/errors.ts'
import { requireValid } from '#util/field-errors.ts'
import { text, userIdSchema } from '#util/id-schemas.ts'
import type { UserId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { deleteDiscount, putDiscount } from './commands.ts'
import {
  appliedDiscountSchema,
  discountCodeLengthMax,
  discountCodeSchema,
  discountRefusalSchema,
  discountSchema,
  findDiscountErrors,
  keptFields,
  type KeptField,
  type AppliedDiscount,
  type Discount,
  type DiscountFields,
  type DiscountRefusal,
} from './discount.ts'
import { automaticSetting, type DiscountRows } from './discounts-table.ts'

const getQuery = query('discount', {
  level: 1,
  request: z.object({ code: discountCodeSchema }),
  response: discountSchema.nullable(),
})
const listQuery = query('discounts', {
  level: 1,
  request: z.object({ after: text().max(discountCodeLengthMax), limit: z.int().min(1).max(201) }),
  response: z.array(discountSchema),
})
const namingQuery = query('discounts-of-collection', {
  level: 4,
  request: z.object({ collection: text().max(255) }),
  response: z.array(discountCodeSchema),
})
const checkQuery = query('discount-check', {
  level: 1,
  request: z.object({
    code: discountCodeSchema,
    subtotal: z.int(),
    user: userIdSchema,
    /** Absent for the shop's own currency. */
    currency: sellingCurrencySchema.optional(),
  }),
  response: z.union([appliedDiscountSchema, discountRefusalSchema]),
})

/**
 * Refuses to delete a collection that a promotion excepts, because that would widen the promotion. The deletion
 * also depends on the promotions' revision, so it fails if a promotion has excepted the collection meanwhile.
 */
function guardExceptedCollections(shop: DiscountRows, records: RecordService): void {
  records.follow(collectionRecords, (batch, handle, renamedTo) => {
    if (renamedTo !== null) return
    const revision = shop.settings.get(automaticSetting)?.revision ?? 0
    batch.require({ kind: settingsKind, id: automaticSetting, revision })
    const [code] = shop.discounts.listExcepting(handle)
    if (code !== undefined)
      throw conflict(
        withValues('the promotion {code} excepts this collection; change that promotion first', { code }),
      )
  })
}

/**
 * Reads and changes discount codes, which only voters store. Every method expects codes from `normalizeCode`.
 */
export function createDiscountService(
  { clusterTime, log, shop }: Core<DiscountRows>,
  records: RecordService,
) {
  guardExceptedCollections(shop, records)
  log.handleQuery(getQuery, ({ code }) => shop.discounts.get(code))
  log.handleQuery(listQuery, ({ after, limit }) => shop.discounts.list(after, limit))
  log.handleQuery(namingQuery, ({ collection }) => shop.discounts.listNaming(collection))
  log.handleQuery(checkQuery, ({ code, subtotal, user, currency }) =>
    shop.discounts.check(
      code,
      subtotal,
      formatInstant(clusterTime.calendarMs()),
      shop.addresses.findOwner(user),
      currency,
    ),
  )

  return {
    /**
     * Returns whether the shop has any code that shoppers can enter. It reads the local replica, which normally
     * lags by under a second.
     */
    hasAny: (): boolean => shop.discounts.hasAny(),

    /** Returns all promotions from the local replica, sorted by code, with `uses` set to 0. */
    listPromotions: (): readonly Discount[] => shop.discounts.listAutomatic(),

    /**
     * Returns the codes of the discounts that name a collection, promotions included. The read may be stale.
     * @throws `no-primary`
     */
    listNaming: (collection: string): Promise<string[]> =>
      log.query(namingQuery, { collection }, { isLinearizable: false }),

    /**
     * Returns a discount, or null.
     * @throws `no-primary`
     */
    async get(code: string): Promise<Discount | null> {
      if (!discountCodeSchema.safeParse(code).success) return null
      return await log.query(getQuery, { code })
    },

    /**
     * Returns up to 200 discounts, sorted by code. Pass `next` as `after` to get the next page.
     * @throws `no-primary`
     */
    async list(after: string, limit: number): Promise<{ items: Discount[]; next: string | null }> {
      const found = await log.query(listQuery, { after, limit: limit + 1 })
      const items = found.slice(0, limit)
      return { items, next: found.length > limit ? items.at(-1)!.code : null }
    },

    /**
     * Returns the discount if the user can use it now, and otherwise the reason. The read may be stale, because
     * the state machine checks the code again when it places the order. Amounts are in `currency`.
     *
     * Earlier uses with the same email address are checked only when the order is placed. Checking them here
     * would let anybody find out whether an address has ordered.
     * @throws `no-primary` if no voter responds
     */
    async check(
      code: string,
      subtotal: number,
      user: UserId,
      currency?: SellingCurrency,
    ): Promise<AppliedDiscount | DiscountRefusal> {
      if (!discountCodeSchema.safeParse(code).success) return { reason: 'unknown' }
      const request = { code, subtotal, user, ...(isFurther(currency) && { currency }) }
      return await log.query(checkQuery, request, { isLinearizable: false })
    },

    /**
     * Creates or replaces a discount. `revision` is a precondition, and 0 requires a new code. The `kept` fields keep
     * their stored values if `fields` omits them.
     * @throws `invalid-request` with `errors` by field, `conflict`, `not-found`, `precondition-failed`,
     * `no-primary`, `outcome-unknown`
     */
    async put(fields: DiscountFields, revision?: number, kept: readonly KeptField[] = []): Promise<Discount> {
      requireValid(findDiscountErrors(fields))
      // An older primary refuses `clears`. Below that level, no discount has a field to clear.
      const clearing = log.supports({ level: groupsLevel }) && {
        clears: keptFields.filter((name) => !kept.includes(name)),
      }
      return await log.submit(putDiscount, { fields, revision, ...clearing }, { waitLocal: true })
    },

    /** Deletes a discount. Throws like `put`. */
    async delete(code: string, revision?: number): Promise<void> {
      if (!discountCodeSchema.safeParse(code).success) throw notFound('there is no such discount code')
      await log.submit(deleteDiscount, { code, revision }, { waitLocal: true })
    },
  }
}

/** The service that `createDiscountService` returns. */
export type DiscountService = ReturnType<typeof createDiscountService>
