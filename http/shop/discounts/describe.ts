/** Describes a discount to staff. */

import type { AppContext } from '#http/core/context.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { toDay, toLastDay } from '#http/core/ui/i18n/days.ts'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import type { Handle } from '#util/ids.ts'
import { listShopMethods } from './dependencies.ts'

const dayStyle = { dateStyle: 'medium', timeZone: 'UTC' } as const

/** Returns what a discount gives, such as "10% off". */
export function describeValue(shop: AppContext, { value }: Pick<DiscountFields, 'value'>): string {
  if (value.type === 'multi-buy') return t('{buy} for the price of {pay}', value)
  if (value.type === 'gift') {
    const { title } = shop.node.catalog.variantLabel(value.variant)
    const isDeleted = shop.node.catalog.variant(value.variant) === null
    return t('a gift: {title}', { title: isDeleted ? t('{name} (deleted)', { name: title }) : title })
  }
  if (value.type === 'free-shipping') {
    const known = listShopMethods(shop)
    const methods = value.methods?.map((name) =>
      known.includes(name) ? name : t('{name} (renamed or deleted)', { name }),
    )
    const text = `${t('free shipping')}${methods ? `: ${methods.join(', ')}` : ''}`
    if (value.priceMax === undefined) return text
    return t('{discount} up to {amount}', { discount: text, amount: formatMoney(shop, value.priceMax) })
  }
  const amount = value.type === 'percent' ? shop.i18n.percent(value.percent) : formatMoney(shop, value.amount)
  return t('{amount} off', { amount })
}

/** Returns a collection's title, also if the collection was deleted. */
export function nameCollection({ node }: AppContext, handle: string): string {
  return (
    node.collections.all.find((summary) => summary.handle === handle)?.title ??
    t('{name} (deleted)', { name: handle })
  )
}

/** How many products a description names before it counts the rest. */
const productsNamedMax = 3

function nameProducts({ node }: AppContext, handles: readonly string[] = []): string[] {
  const names = handles
    .slice(0, productsNamedMax)
    .map((name) => node.catalog.product(name as Handle)?.title ?? t('{name} (deleted)', { name }))
  const count = handles.length - names.length
  return count > 0 ? [...names, t('{count} more', { count })] : names
}

/** Returns a discount's conditions, each as a part of a sentence. */
export function listConditions(shop: AppContext, discount: Omit<DiscountFields, 'code'>): string[] {
  const { subtotalMin, quantityMin, isOncePerCustomer, startsAt, endsAt, collections } = discount
  const { timeZone } = shop.i18n
  const format = (day: string): string => new Date(day).toLocaleDateString(getAdminLanguage(), dayStyle)
  const names = [
    ...(collections ?? []).map((handle) => nameCollection(shop, handle)),
    ...nameProducts(shop, discount.products),
  ].join(', ')
  const excepted = discount.exceptCollections?.map((handle) => nameCollection(shop, handle)).join(', ')
  return [
    names !== '' && t('only for {names}', { names }),
    excepted !== undefined && t('not for {names}', { names: excepted }),
    discount.excludesReduced && t('not for reduced items'),
    quantityMin !== undefined && t('when they buy at least {count}', { count: quantityMin }),
    subtotalMin !== null && t('on orders from {amount}', { amount: formatMoney(shop, subtotalMin) }),
    isOncePerCustomer && t('once per customer'),
    startsAt && t('from {day}', { day: format(toDay(startsAt, timeZone)) }),
    endsAt && t('through {day}', { day: format(toLastDay(endsAt, timeZone)) }),
  ].filter((text) => typeof text === 'string')
}

/** Returns one sentence that says what a discount does. */
export function summarize(shop: AppContext, discount: Omit<DiscountFields, 'code'>): string {
  const offer = [describeValue(shop, discount), ...listConditions(shop, discount)].join(', ')
  const group = shop.node.groups.find(discount.group)
  if (group) return t('Members of {name} automatically get {offer}.', { name: group.name, offer })
  return discount.isAutomatic
    ? t('Shoppers automatically get {offer}.', { offer })
    : t('Shoppers who enter the code get {offer}.', { offer })
}

/** Returns a sentence about the reduced variants on which a group's percentage saves nothing, or ''. */
export async function describeUnsaved(
  shop: AppContext,
  discount: Omit<DiscountFields, 'code'>,
): Promise<string> {
  const count = await shop.node.memberPrices.countUnsaved(discount)
  return count === 0
    ? ''
    : t(
        '{count, plural, one {# variant gets} other {# variants get}} no saving, because the price is already that far below the compare-at price.',
        { count },
      )
}
