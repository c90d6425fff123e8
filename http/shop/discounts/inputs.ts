/** The inputs of the form of a discount code or a promotion. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { introText } from '#http/core/ui/components.ts'
import {
  checkbox,
  fieldGroup,
  listChecked,
  pair,
  toChecked,
  type Choice,
  type FormValues,
} from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { toDay, toLastDay, toStartOfDay } from '#http/core/ui/i18n/days.ts'
import { productsInput } from '#http/shop/catalog/admin/products-input.ts'
import {
  promotionProductsMax,
  discountCodeLengthMax,
  discountCollectionsMax,
  normalizeCode,
  promotionTitleLengthMax,
  promotionUnitsMax,
  type Discount,
} from '#node/shop/discounts/discount.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { VariantId } from '#util/ids.ts'
import { Temporal } from '#util/temporal.ts'
import { listShopMethods } from './dependencies.ts'
import { nameCollection } from './describe.ts'
import { findGift, giftLengthMax, nameGift } from './gifts.ts'

const usesLimitMax = 1_000_000_000

const isPromotion = (typed: FormValues): boolean => Boolean(typed['automatic'])

/** Returns an input that only a promotion has. The form hides it for a code, and ignores what it holds. */
function forPromotion<Value>(input: Input<Value | undefined>): Input<Value | undefined> {
  return input.onlyIf(isPromotion).convert(
    (value) => value ?? undefined,
    (value) => value,
  )
}

function giftInput(input: InputTypes, shop: AppContext, stored?: Discount['value']) {
  const hint = t('Enter a SKU, or search by title. Its stock limits the number of gifts. It may be a draft.')
  return input.text(t('Gift'), { hint, lengthMax: giftLengthMax, suggestions: [] }).convert<VariantId>(
    (text) => {
      // Accept the stored gift even if its variant was deleted, so that staff can still disable the promotion.
      if (stored?.type === 'gift' && text === nameGift(shop, stored.variant)) return stored.variant
      return findGift(shop, text) ?? new Invalid(t('Choose a variant from the list.'))
    },
    (variant) => nameGift(shop, variant),
  )
}

/**
 * Returns the checkboxes for the shipping methods that a free-shipping code pays for. They include methods
 * that the stored code names but that no longer exist.
 */
function methodsInput(shop: AppContext, stored?: Discount['value']): Input<string[] | undefined> {
  const named = (stored?.type === 'free-shipping' && stored.methods) || []
  const names = new Set([...listShopMethods(shop), ...named])
  const prefix = 'method.'
  const intro = introText(
    t('Without a method or a highest price, only the cheapest delivery within your country is free.'),
  )
  return new Input<string[] | undefined>({
    format: (methods = []) => toChecked(methods, prefix),
    parse: (typed) => listChecked(typed, prefix),
    render(form) {
      const boxes = [...names].map((name) => checkbox(form, prefix + name, name))
      return html`<div class="field-methods">
        ${fieldGroup(form, 'methods', t('Pays for these methods, to any country'), [intro, boxes])}
      </div>`
    },
  })
}

/** A list of collections in a form. `name` is its field, and each checkbox is `prefix` and a handle. */
type CollectionList = {
  readonly name: string
  readonly prefix: string
  readonly label: string
  readonly hint: string
}

/** Returns checkboxes for collections. They include collections in `named` that have since been deleted. */
function collectionsInput(
  shop: AppContext,
  { name, prefix, label, hint }: CollectionList,
  named: readonly string[] = [],
): Input<string[] | undefined> {
  const handles = new Set([...named, ...shop.node.collections.all.map((summary) => summary.handle)])
  return new Input<string[] | undefined>({
    format: (chosen = []) => toChecked(chosen, prefix),
    parse(typed) {
      const chosen = listChecked(typed, prefix)
      if (chosen.length <= discountCollectionsMax) return chosen.length === 0 ? undefined : chosen
      return new Invalid(t('Choose at most {count} collections.', { count: discountCollectionsMax }))
    },
    render(form) {
      const boxes = [...handles].map((handle) =>
        checkbox(form, prefix + handle, nameCollection(shop, handle)),
      )
      const list = html`<div class="discount-collections">${boxes}</div>`
      return handles.size === 0
        ? ''
        : html`<div class="field-${name}">${fieldGroup(form, name, label, [introText(hint), list])}</div>`
    },
  })
}

/** Returns the checkboxes for the collections that a promotion never covers. */
export function exceptionsInput(shop: AppContext): Input<string[] | undefined> {
  return collectionsInput(shop, {
    name: 'exceptCollections',
    prefix: 'except.',
    label: t('Except these collections'),
    hint: t('For goods with fixed prices, such as books.'),
  })
}

/** Returns the choice of who gets a promotion. A shop without customer groups has none. */
function groupInput(input: InputTypes, { node }: AppContext): Input<string | undefined> {
  const groups = node.groups.list().map(({ id, name }): Choice => [id, name])
  if (groups.length === 0) return input.fixed(undefined)
  const hint = t('A group’s percentage is taken off the regular price, and never adds to a sale.')
  return input
    .select(t('Customer group'), [['', t('Everybody')], ...groups], { hint })
    .convert<string | undefined>(
      (id) => id || undefined,
      (id) => id ?? '',
    )
    .default(undefined)
}

/** Returns a checkbox for a field that is true or absent. */
function flagInput(input: InputTypes, name: string, label: string, hint: string) {
  return input
    .checkbox(label, { name, hint })
    .convert<true | undefined>((isSet) => isSet || undefined, Boolean)
}

function valueInput(input: InputTypes, shop: AppContext, stored?: Discount['value']) {
  const hint = shop.node.quotes.checkoutSettings.pricesIncludeTax ? t('Including tax.') : t('Before tax.')
  const isMultiBuy = ({ type }: FormValues): boolean => type === 'multi-buy'
  const parts = {
    type: input.radios(t('discount|Type'), [
      ['percent', t('Percentage off the products')],
      ['amount', t('Amount off the products')],
      ['multi-buy', t('Multi-buy, such as “3 for 2”')],
      ['gift', t('Gift')],
      ['free-shipping', t('Free shipping')],
    ]),
    percent: input.percent(t('Percentage')).onlyIf(({ type }) => type === 'percent'),
    amount: input
      .money(t('Amount'), { hint, missing: t('Enter an amount.') })
      .onlyIf(({ type }) => type === 'amount'),
    buy: input.integer(t('Items that shoppers get'), 2, promotionUnitsMax).onlyIf(isMultiBuy),
    pay: input
      .integer(t('Items that they pay for'), 1, promotionUnitsMax, {
        hint: t('The cheapest items are free.'),
      })
      .onlyIf(isMultiBuy),
    variant: giftInput(input, shop, stored).onlyIf(({ type }) => type === 'gift'),
    methods: methodsInput(shop, stored),
    priceMax: input
      .money(t('Highest shipping price'), { hint: t('A method that costs more is not free.') })
      .default(undefined),
  }
  return input
    .group(parts, ({ type, percent, amount, buy, pay, variant, methods, priceMax }) => [
      type,
      pair(percent, amount),
      pair(buy, pay),
      variant,
      methods,
      priceMax,
    ])
    .refine(({ percent, amount, buy, pay, variant, methods = [], priceMax }): Discount['value'] => {
      if (percent !== null) return { type: 'percent', percent }
      if (amount !== null) return { type: 'amount', amount }
      if (buy !== null) return { type: 'multi-buy', buy, pay: pay! }
      if (variant !== null) return { type: 'gift', variant }
      return { type: 'free-shipping', ...(methods.length > 0 && { methods }), ...omitUndefined({ priceMax }) }
    })
}

/**
 * Returns the input for a discount's first or last day. If the API has set a time of day, that time is
 * preserved unless the day is changed.
 */
function dayInput(input: InputTypes, shop: AppContext, end: 'first' | 'last', stored?: string | null) {
  const { timeZone } = shop.i18n
  const format = (instant: string): string => (end === 'first' ? toDay : toLastDay)(instant, timeZone)
  const parse = (day: string): string | Invalid => {
    if (stored && day === format(stored)) return stored
    if (!day.startsWith('2')) return new Invalid(t('Enter a date, such as 2027-01-31.'))
    return toStartOfDay(day, timeZone, end === 'first' ? 0 : 1)
  }
  const local = stored && Temporal.Instant.from(stored).toZonedDateTimeISO(timeZone)
  const hint =
    !local || local.equals(local.startOfDay())
      ? ''
      : t('At {time}, unless you change the day.', {
          time: local.toPlainTime().toString({ smallestUnit: 'minute' }),
        })
  const day = input.day(end === 'first' ? t('First day') : t('Last day'), { name: `${end}Day`, hint })
  return day.convert(parse, format).optional()
}

function codeInput(input: InputTypes) {
  const options = {
    lengthMax: discountCodeLengthMax,
    missing: t('Enter a code.'),
    hint: t('Such as WELCOME10. Case and spaces do not matter.'),
  }
  // A promotion needs no code. It gets one from `createPromotion`.
  return input
    .text(t('Code'), options)
    .refine(normalizeCode)
    .onlyIf((typed) => !isPromotion(typed) || readTrimmed(typed, 'code') !== '')
    .convert(
      (code) => code ?? '',
      (code) => code,
    )
}

function namedProductsInput(shop: AppContext, kept: readonly string[] | undefined) {
  const label = t('Only these products')
  const hint = t('They add to any collections below.')
  return productsInput(shop, { countMax: promotionProductsMax, kept, label, hint }).convert<
    string[] | undefined
  >(
    (handles) => (handles.length === 0 ? undefined : handles),
    (handles) => handles ?? [],
  )
}

/** Returns the inputs of a discount's form. `stored` is undefined for a new discount. */
export function createDiscountInputs(input: InputTypes, shop: AppContext, stored: Discount | undefined) {
  const marker = t('(optional)')
  const title: Input<string | undefined> = input.text(t('Title for shoppers'), {
    lengthMax: promotionTitleLengthMax,
    hint: t('Shown on product pages and in the cart. Include the conditions, as in “10% off from 5 items”.'),
  })
  return {
    code: stored ? input.fixed(stored.code) : codeInput(input),
    value: valueInput(input, shop, stored?.value),
    isAutomatic: flagInput(
      input,
      'automatic',
      t('Apply automatically, as a promotion'),
      t('Shoppers enter nothing. An order can get several promotions, but each item gets only one.'),
    ),
    // A stored promotion may lack a title, because the API and earlier releases don't require one.
    title: forPromotion(stored?.title || !stored ? title : title.default(undefined)),
    collections: collectionsInput(
      shop,
      {
        name: 'collections',
        prefix: 'collection.',
        label: t('Only these collections'),
        hint: t('With no product or collection chosen, it covers all products.'),
      },
      stored?.collections,
    ),
    products: forPromotion(namedProductsInput(shop, stored?.products)),
    exceptCollections: forPromotion(exceptionsInput(shop)),
    group: forPromotion(groupInput(input, shop)),
    excludesReduced: flagInput(
      input,
      'excludesReduced',
      t('Leave out reduced items'),
      t('Items whose price is below their compare-at price get no discount.'),
    ),
    subtotalMin: input.money(t('Minimum order'), { hint: t('Before the discount and shipping.') }).optional(),
    quantityMin: forPromotion(
      input
        .integer(t('Minimum quantity'), 1, promotionUnitsMax, {
          marker,
          hint: t('Of the items that it covers.'),
        })
        .default(undefined),
    ),
    usesMax: input
      .integer(t('Total uses'), 1, usesLimitMax, { marker, hint: t('A canceled order gives its use back.') })
      .optional()
      .onlyIf((typed) => !isPromotion(typed)),
    isOncePerCustomer: input
      .checkbox(t('Once per customer'), {
        name: 'oncePerCustomer',
        hint: t('By account and email address. Only orders placed while this is on count.'),
      })
      .refine((isSet, typed) => isSet && !isPromotion(typed)),
    startsAt: dayInput(input, shop, 'first', stored?.startsAt),
    endsAt: dayInput(input, shop, 'last', stored?.endsAt),
    isEnabled: input.checkbox(t('Enabled'), {
      name: 'enabled',
      hint: t('Shoppers are told that a disabled code has expired.'),
    }),
  }
}
