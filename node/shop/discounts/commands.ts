import { pick } from 'es-toolkit/object'
import { z } from 'zod'
import type { Command, Observer } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { command, failed, staleRevision, succeeded } from '#node/core/module.ts'
import { observeProductRenames } from '#node/shop/catalog/renames.ts'
import { collectionRecords } from '#node/shop/collections/collection.ts'
import { groupsLevel } from '#node/shop/groups/group.ts'
import { writeRecords, type RecordsWrite } from '#node/shop/records/commands.ts'
import { largeSettingSizeBytesMax } from '#node/shop/records/stored-size.ts'
import { watch, type Describe } from '#util/audit.ts'
import type { Handle } from '#util/ids.ts'
import { withValues, type Message } from '#util/message.ts'
import { describeUnknownField, findUnknownField } from '#util/stored.ts'
import {
  automaticDiscountsMax,
  discountCodeSchema,
  discountFieldsSchema,
  discountSchema,
  discountsWithCollectionsMax,
  findPromotionField,
  groupPromotionsMax,
  isPlainPercentage,
  keptFields,
  type Discount,
  type DiscountFields,
} from './discount.ts'
import type { DiscountRows } from './discounts-table.ts'

/** Precondition: the discount's current revision, or 0 if the code must be new. */
const revisionSchema = z.int().min(0).optional()

function checkRevision(before: Discount | null, revision: number | undefined): ApplyOutcome<never> | null {
  if (revision === undefined || revision === (before?.revision ?? 0)) return null
  if (before === null) return failed('not-found', 'there is no such discount code')
  const message = 'this discount code exists already'
  if (revision === 0) return failed('conflict', message, { errors: [{ path: 'code', message }] })
  return staleRevision(before.revision)
}

/**
 * Refuses to replace a discount that has a field from a newer release. That field may restrict the discount,
 * and saving would drop it.
 */
function checkKnownFields(before: Discount | null): ApplyOutcome<never> | null {
  const field = findUnknownField(discountSchema, before)
  return field === null ? null : failed('conflict', describeUnknownField(field))
}

/**
 * Returns whether a promotion lowers the price for every shopper. That is a sale, and the lowest price of 30
 * days would have to count it (Directive 98/6/EC, article 6a).
 */
function isUnconditional(fields: DiscountFields): boolean {
  return fields.isAutomatic === true && fields.group === undefined && isPlainPercentage(fields)
}

function reject(message: Message, path = 'automatic'): ApplyOutcome<never> {
  return failed('invalid-request', message, { errors: [{ path, message }] })
}

/** Checks that a discount may have its group, products and excepted collections, and that those exist. */
function checkKeptFields(
  rows: DiscountRows,
  fields: DiscountFields,
  before: Discount | null,
): ApplyOutcome<never> | null {
  const { group, products = [], exceptCollections = [] } = fields
  if (keptFields.every((name) => fields[name] === undefined)) return null
  if (!rows.supports({ level: groupsLevel }))
    return failed('conflict', 'this can be saved only after the upgrade is finalized')
  if (!fields.isAutomatic)
    return reject('is only for a promotion, which applies automatically', findPromotionField(fields))
  if (group !== undefined && rows.groups.find(group) === undefined)
    return reject('there is no such customer group', 'group')
  // Accept a stored product even if it was deleted, so that staff can still change the promotion.
  const added = products.filter((handle) => !before?.products?.includes(handle))
  const handle = added.find((one) => rows.products.status(one as Handle) === null)
  if (handle !== undefined)
    return reject(withValues('there is no product “{handle}”', { handle }), 'products')
  return exceptCollections.some((one) => rows.records.getHead(collectionRecords.kind, one) === null)
    ? reject('there is no such collection', 'exceptCollections')
    : null
}

/**
 * Checks the rules for promotions: their number is limited, and they can't limit their uses.
 * Such a limit could refuse an order whose shopper never asked for a discount. Also, every node prices carts,
 * but only voters know the number of uses.
 */
function checkAutomatic(
  { discounts, variants }: DiscountRows,
  fields: DiscountFields,
  before: Discount | null,
): ApplyOutcome<never> | null {
  if (!fields.isAutomatic) return null
  if (isUnconditional(fields) && (before === null || !isUnconditional(before)))
    return reject(
      'an automatic percentage needs a minimum order or quantity; to lower prices for everybody, start a sale',
      'subtotalMin',
    )
  // Accept the stored gift even if its variant was deleted, so that staff can still disable the promotion.
  const [gift, stored] = [fields.value, before?.value].map((value) => value?.type === 'gift' && value.variant)
  if (gift && gift !== stored && variants.get(gift) === null)
    return reject('there is no such variant', 'value.variant')
  if (fields.usesMax !== null || fields.isOncePerCustomer)
    return reject('a promotion can’t limit its uses, in all or per customer')
  const others = discounts.listAutomatic().filter(({ code }) => code !== fields.code)
  if (Buffer.byteLength(JSON.stringify([...others, fields])) > largeSettingSizeBytesMax)
    return failed('too-large', 'the promotions are too large together; delete those that have ended')
  const count = others.filter(({ group }) => group === fields.group).length
  if (fields.group !== undefined)
    return count < groupPromotionsMax
      ? null
      : reject(withValues('a customer group can have at most {count} promotions', { count }), 'group')
  return count < automaticDiscountsMax
    ? null
    : reject(withValues('a shop can have at most {count} promotions', { count }))
}

function checkCollections({ discounts }: DiscountRows, fields: DiscountFields): ApplyOutcome<never> | null {
  if (fields.collections === undefined) return null
  const count = discounts.listWithCollections().filter((code) => code !== fields.code).length
  return count < discountsWithCollectionsMax
    ? null
    : failed('conflict', withValues('a shop can have at most {count} codes for collections', { count }))
}

function watchDiscount({ discounts }: DiscountRows, code: string): Describe {
  return watch('discount', code, () => {
    const discount = discounts.get(code)
    return discount && { ...discount, id: null, revision: null, uses: null }
  })
}

/** Creates or replaces a discount. It keeps the stored `keptFields` that `fields` omits, except those in `clears`. */
export const putDiscount = command('discount.put', {
  level: 1,
  body: z.object({
    fields: discountFieldsSchema,
    revision: revisionSchema,
    clears: z.array(z.enum(keptFields)).optional(),
  }),
  result: discountSchema,
  apply(rows: DiscountRows, { fields: given, revision, clears = [] }, { index }) {
    const { discounts } = rows
    const before = discounts.get(given.code)
    const kept =
      before &&
      pick(
        before,
        keptFields.filter((name) => given[name] === undefined && !clears.includes(name)),
      )
    const fields = { ...given, ...kept }
    const rejection =
      checkRevision(before, revision) ??
      checkKnownFields(before) ??
      checkKeptFields(rows, fields, before) ??
      checkAutomatic(rows, fields, before) ??
      checkCollections(rows, fields)
    if (rejection !== null) return rejection
    discounts.put(fields, index)
    return succeeded(discounts.get(fields.code)!)
  },
  audit: (rows, { fields }) => watchDiscount(rows, fields.code),
})

/** Deletes a discount. The orders that used it keep their totals. */
export const deleteDiscount = command('discount.delete', {
  level: 1,
  body: z.object({ code: discountCodeSchema, revision: revisionSchema }),
  apply({ discounts }: DiscountRows, { code, revision }, { index }) {
    const before = discounts.get(code)
    if (before === null) return failed('not-found', 'there is no such discount code')
    const rejection = checkRevision(before, revision)
    if (rejection !== null) return rejection
    discounts.delete(code, index)
    return succeeded(null)
  },
  audit: (rows, { code }) => watchDiscount(rows, code),
})

/**
 * Observes commands that rename a collection or a product, and updates its handle in all discounts that refer
 * to it, in the same log entry.
 */
export function observeRenames(rows: DiscountRows, observed: Command): ReturnType<Observer<DiscountRows>> {
  const { body } = observed
  if (body.kind !== writeRecords.kind)
    return observeProductRenames(observed, (from, to, index) => rows.discounts.renameProduct(from, to, index))
  return (_result, index) => {
    for (const { kind, id, previousId } of (body as typeof body & RecordsWrite).changes)
      if (kind === collectionRecords.kind && previousId !== undefined)
        rows.discounts.renameCollection(previousId, id, index)
  }
}
