import { z } from 'zod'
import { isFurther, type SellingCurrency } from '#node/shop/currency/conversion.ts'
import { priceFee, toAmountOff, toThreshold } from '#node/shop/currency/prices.ts'
import { groupIdSchema, groupsMax } from '#node/shop/groups/group.ts'
import { toFieldErrors, type FieldError } from '#util/field-errors.ts'
import { omitUndefined, text, variantIdSchema } from '#util/id-schemas.ts'
import {
  percentSchema,
  priceAmountSchema,
  type InCatalogCurrency,
  type InOrderCurrency,
} from '#util/money.ts'
import { normalizeUnicode } from '#util/unicode.ts'

/** Longest discount code, in characters. */
export const discountCodeLengthMax = 40
/** A discount code, as `normalizeCode` returns it. */
export const discountCodeSchema = text().min(1).max(discountCodeLengthMax)

/** Returns a typed code as it is stored: in capitals, without white space or invisible characters. */
export function normalizeCode(typed: string): string {
  return normalizeUnicode(typed, 'NFKC')
    .replace(/[\s\p{Cf}]/gu, '')
    .toUpperCase()
}

/** The maximum number of shipping methods that a free-shipping code can list. */
export const freeShippingMethodsMax = 200

/**
 * The value of a free-shipping code. Without `methods` and `priceMax`, the code covers only the cheapest
 * delivery within the shop's country.
 */
const freeShippingSchema = z.object({
  type: z.literal('free-shipping'),
  /** The names of the shipping methods that the code makes free, to any country. */
  methods: z.array(text().min(1).max(80)).min(1).max(freeShippingMethodsMax).optional(),
  /**
   * The highest shipping price that the code covers, in minor units. For example, with a limit of $5, a $4
   * method is free, but the shopper pays all of a $6 method.
   */
  priceMax: priceAmountSchema.optional(),
})
/** The limits of a free-shipping code. */
export type FreeShipping = z.infer<typeof freeShippingSchema>

/**
 * The value of a discount code: a percentage, an amount, or free shipping. An `amount` is in minor units, and
 * includes tax if prices do.
 */
const codeValueSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('percent'), percent: percentSchema }),
  z.object({ type: z.literal('amount'), amount: priceAmountSchema }),
  freeShippingSchema,
])

/** The largest number of units in a promotion's condition, or in one group of a multi-buy. */
export const promotionUnitsMax = 1_000_000
/** Longest title of a promotion, in characters. */
export const promotionTitleLengthMax = 100
const unitsSchema = z.int().min(1).max(promotionUnitsMax)

/**
 * The value of any discount. Only a promotion can be a multi-buy, such as "3 for 2" with `buy` 3 and `pay` 2,
 * or a gift, which is one unit of a variant.
 */
const discountValueSchema = z.discriminatedUnion('type', [
  ...codeValueSchema.options,
  z.object({ type: z.literal('multi-buy'), buy: unitsSchema, pay: unitsSchema }),
  z.object({ type: z.literal('gift'), variant: variantIdSchema }),
])

/** RFC 3339 in UTC with milliseconds, so that times compare as text. */
const instantSchema = text().regex(
  /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/,
  'must be in the years 0 to 9999',
)

/** The maximum number of collections that one discount can list. */
export const discountCollectionsMax = 50
/**
 * The maximum number of discounts that are limited to collections. Renaming a collection may rewrite all of
 * them in one log entry.
 */
export const discountsWithCollectionsMax = 1_000
/** The most single products that one promotion can name. */
export const promotionProductsMax = 100
/** The most promotions for everybody, including expired ones. Each is tried whenever a cart is priced. */
export const automaticDiscountsMax = 25
/** The most promotions of one group, beside those for everybody. */
export const groupPromotionsMax = 5
/** The most promotions for everybody and for all groups together. */
export const allPromotionsMax = automaticDiscountsMax + groupsMax * groupPromotionsMax

/** The variant of each gift that a shopper saw. Each promotion gives at most one gift. */
export const giftsSchema = z.array(variantIdSchema).max(automaticDiscountsMax + groupPromotionsMax)

const handlesSchema = z.array(text().min(1).max(255)).min(1).max(discountCollectionsMax)

export const discountFieldsSchema = z.object({
  code: discountCodeSchema,
  value: discountValueSchema,
  isEnabled: z.boolean(),
  /** The smallest subtotal, before the discount, in minor units. */
  subtotalMin: priceAmountSchema.nullable(),
  /** The code is valid from `startsAt` until just before `endsAt`. */
  startsAt: instantSchema.nullable(),
  endsAt: instantSchema.nullable(),
  usesMax: z.int().min(1).nullable(),
  /**
   * Whether each customer may use the code only once. Customers are recognized by their account, guest
   * session or email address.
   */
  isOncePerCustomer: z.boolean(),
  /** The handles of the collections whose products it covers. Without `products` too, it covers all. */
  collections: handlesSchema.optional(),
  /** Set if the discount does not apply to items that already cost less than their regular price. */
  excludesReduced: z.literal(true).optional(),
  /**
   * Set for a promotion, which applies without the shopper entering a code. Its uses are unlimited, and its
   * `code` only identifies the promotion for staff.
   */
  isAutomatic: z.literal(true).optional(),
  /** What shoppers read as the promotion's name. */
  title: text().min(1).max(promotionTitleLengthMax).optional(),
  /** The fewest units that the promotion must cover in the cart. */
  quantityMin: unitsSchema.optional(),
  /** The customer group whose members get the promotion. Absent if everybody gets it. */
  group: groupIdSchema.optional(),
  /** The handles of the collections whose products the promotion never covers, such as books at fixed prices. */
  exceptCollections: handlesSchema.optional(),
  /**
   * The handles of the products that the promotion covers, beside those of its `collections`. The handle of a
   * deleted product stays, because an empty list would cover all products.
   */
  products: z.array(text().min(1).max(255)).min(1).max(promotionProductsMax).optional(),
})
/** The fields of a discount that staff set. */
export type DiscountFields = z.infer<typeof discountFieldsSchema>

/**
 * The fields that narrow a promotion, and that older programs don't know. A change that omits such a field
 * keeps it, or an older program would give the trade's price to everybody.
 */
export const keptFields = ['group', 'exceptCollections', 'products'] as const
/** One of `keptFields`. */
export type KeptField = (typeof keptFields)[number]

/** Returns whether a discount has a value that a code can have. */
export function isCode<Fields extends DiscountFields>(
  discount: Fields,
): discount is Fields & Pick<AppliedDiscount, 'value'> {
  return discount.value.type !== 'multi-buy' && discount.value.type !== 'gift'
}

/** Returns whether a discount is a percentage without a minimum, which lowers the price of a single unit. */
export function isPlainPercentage({ value, subtotalMin, quantityMin = 1 }: DiscountFields): boolean {
  return value.type === 'percent' && !subtotalMin && quantityMin === 1
}

/** Returns the path of the first field that only a promotion can have, if any. */
export function findPromotionField(fields: DiscountFields): string | undefined {
  const names = ['title', 'quantityMin', ...keptFields] as const
  return isCode(fields) ? names.find((name) => fields[name]) : 'value.type'
}

/**
 * Validates a discount's fields, and returns the errors. The state machine must not call this, because the
 * result depends on the runtime's Unicode version.
 */
export function findDiscountErrors(fields: DiscountFields): FieldError[] {
  const { code, value, startsAt, endsAt } = fields
  const errors = toFieldErrors(discountFieldsSchema.safeParse(fields).error)
  const add = (path: string, message: string): void => void errors.push({ path, message })
  // Forbid slashes, and codes such as `..`, because the code is used as a segment of URL paths.
  if (!/[\p{L}\p{N}]/u.test(code) || /[/\\\p{Cc}]/u.test(code))
    add('code', 'must have a letter or digit, and no slash')
  if (code !== normalizeCode(code)) add('code', 'must be in capitals, without spaces')
  if (value.type === 'percent' && value.percent === '0') add('value.percent', 'must be above 0')
  if (value.type === 'amount' && value.amount === 0) add('value.amount', 'must be above 0')
  if (value.type === 'multi-buy' && value.pay >= value.buy)
    add('value.pay', 'must be less than the number of items that shoppers get, as in “3 for 2”')
  const promotionField = fields.isAutomatic ? undefined : findPromotionField(fields)
  if (promotionField !== undefined)
    add(promotionField, 'is only for a promotion, which applies automatically')
  if (startsAt !== null && endsAt !== null && endsAt <= startsAt) add('endsAt', 'must be after the start')
  return errors
}

export const discountSchema = discountFieldsSchema.extend({
  /**
   * The log index at which the discount was created. It tells the discount apart from a deleted discount with
   * the same code.
   */
  id: z.int(),
  /** The log index of the last change by staff. */
  revision: z.int(),
  /**
   * The number of orders that have used the code. An order that is canceled or refunded before shipping no
   * longer counts.
   */
  uses: z.int(),
})
/**
 * A discount code or a promotion, with its conditions and use count. Only the promotions from `listAutomatic`
 * have `changedAt`, which is when staff last changed the promotion. Rows from below feature level 3 lack it.
 */
export type Discount = z.infer<typeof discountSchema> & { readonly changedAt?: string }

/**
 * Returns a discount with its amounts in a currency. The limit of free shipping is converted like the price of
 * shipping, so that it covers the same methods in every currency.
 */
export function convertDiscount<Given extends Pick<Discount, 'value' | 'subtotalMin'>>(
  entered: Given & InCatalogCurrency<object>,
  currency: SellingCurrency | undefined,
): InOrderCurrency<Given> {
  const discount: Given = entered
  if (!isFurther(currency)) return discount
  const value = { ...discount.value }
  if (value.type === 'amount') value.amount = toAmountOff(value.amount, { currency })
  if (value.type === 'free-shipping') value.priceMax &&= priceFee(value.priceMax, { currency })
  return {
    ...discount,
    value,
    subtotalMin: discount.subtotalMin && toThreshold(discount.subtotalMin, { currency }),
  }
}

/** The part of a discount that a quote needs. */
export const appliedDiscountSchema = discountSchema
  .pick({ id: true, code: true, value: true, collections: true, excludesReduced: true, isAutomatic: true })
  .extend({
    value: codeValueSchema,
    /** The variants of the order that the discount does not cover. */
    excluded: z.array(variantIdSchema).optional(),
  })
/** A discount whose conditions an order meets. */
export type AppliedDiscount = z.infer<typeof appliedDiscountSchema>

/** Returns the fields of a discount that are stored with an order. */
export function pickApplied(discount: AppliedDiscount): AppliedDiscount {
  const { id, code, value, collections, excludesReduced, isAutomatic, excluded } = discount
  return { id, code, value, ...omitUndefined({ collections, excludesReduced, isAutomatic, excluded }) }
}

/**
 * A promotion that an order got. `title` is the code if the promotion has no title. `amount` is what the
 * promotion took off the lines at the checkout, in minor units, which is 0 for free shipping and for a gift.
 */
export const appliedPromotionSchema = z.object({
  id: z.int(),
  code: text(),
  title: text(),
  type: z.enum(['percent', 'amount', 'free-shipping', 'multi-buy', 'gift']),
  amount: z.int(),
  /** The variant of a gift. */
  variant: variantIdSchema.optional(),
  /** The customer group, if only its members got the promotion. */
  group: groupIdSchema.optional(),
})
/** A promotion that an order got. */
export type AppliedPromotion = z.infer<typeof appliedPromotionSchema>

/**
 * The reason why a code does not apply, with the condition that is not met. With `automatic`, the code names
 * an active promotion, which nobody needs to enter.
 */
export const discountRefusalSchema = z.object({
  reason: z.enum([
    'unknown',
    'not-started',
    'expired',
    'used-up',
    'below-minimum',
    'already-used',
    'email-required',
    'no-eligible-items',
    'automatic',
  ]),
  subtotalMin: z.int().optional(),
  startsAt: text().optional(),
})
/** Why a code does not apply. */
export type DiscountRefusal = z.infer<typeof discountRefusalSchema>

/** The statuses of a discount. Only an `active` one applies. */
export const discountStatuses = ['active', 'scheduled', 'expired', 'used-up', 'disabled'] as const
/** Whether a discount applies at some instant, and otherwise why not. */
export type DiscountStatus = (typeof discountStatuses)[number]

/** Returns the status of a discount at the instant `at`. */
export function getDiscountStatus(discount: Discount, at: string): DiscountStatus {
  const { isEnabled, startsAt, endsAt, uses, usesMax } = discount
  if (!isEnabled) return 'disabled'
  if (endsAt !== null && at >= endsAt) return 'expired'
  if (startsAt !== null && at < startsAt) return 'scheduled'
  return usesMax !== null && uses >= usesMax ? 'used-up' : 'active'
}

/** Returns why a discount does not apply to a subtotal at the instant `at`, or null if it does. */
export function checkConditions(discount: Discount, subtotal: number, at: string): DiscountRefusal | null {
  const { startsAt, subtotalMin } = discount
  const status = getDiscountStatus(discount, at)
  if (status === 'scheduled') return { reason: 'not-started', startsAt: startsAt! }
  if (status !== 'active') return { reason: status === 'disabled' ? 'expired' : status }
  return subtotalMin !== null && subtotal < subtotalMin ? { reason: 'below-minimum', subtotalMin } : null
}

/** What a product's page needs to know about a promotion. */
export type Advertised = Pick<Discount, 'title' | 'value' | 'subtotalMin' | 'quantityMin'>
