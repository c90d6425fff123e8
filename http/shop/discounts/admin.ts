/** The list of discount codes, and the form of a code. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { type AdminVisit, adminPage } from '#http/core/routes/admin-page.ts'
import { unmatchedRevision } from '#http/core/routes/versions.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import { searchInput, pageHead, addLink, listTable } from '#http/core/ui/admin-lists.ts'
import { badge, introText, nextPageLink, secondaryButton, textLink } from '#http/core/ui/components.ts'
import { editPages, toRecordPaths } from '#http/core/ui/forms/editor.ts'
import { checkbox, fieldGroup, listChecked, pair, section, toChecked } from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, msg, t } from '#http/core/ui/i18n/admin.ts'
import { toDay, toLastDay, toStartOfDay } from '#http/core/ui/i18n/days.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import {
  discountCodeLengthMax,
  discountCollectionsMax,
  getDiscountStatus,
  normalizeCode,
  type Discount,
  type DiscountStatus,
} from '#node/shop/discounts/discount.ts'
import { listMethodNames } from '#node/shop/quotes/shipping.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { Temporal } from '#util/temporal.ts'
import { pathCode } from './actions.ts'

const path = '/admin/discounts'
const pageSize = 100
const usesLimitMax = 1_000_000_000
const dayStyle = { dateStyle: 'medium', timeZone: 'UTC' } as const
const badges: { readonly [status in DiscountStatus]: readonly [style: string, label: string] } = {
  active: ['active', msg('Active')],
  scheduled: ['pending', msg('Scheduled')],
  expired: ['', msg('Expired')],
  'used-up': ['', msg('Used up')],
  disabled: ['', msg('Disabled')],
}

/** Renders a discount's current status. */
function statusBadge({ now }: AppContext, discount: Discount): Html {
  const [style, label] = badges[getDiscountStatus(discount, new Date(now()).toISOString())]
  return badge(t(label), style)
}

function describeValue(shop: AppContext, { value }: Discount): string {
  if (value.type === 'free-shipping') {
    const known = listMethodNames(shop.node.quotes.settings().value.shippingRates)
    const methods = value.methods?.map((name) =>
      known.includes(name) ? name : t('{name} (renamed or deleted)', { name }),
    )
    const text = `${t('Free shipping')}${methods ? `: ${methods.join(', ')}` : ''}`
    if (value.priceMax === undefined) return text
    return t('{discount} up to {amount}', { discount: text, amount: formatMoney(shop, value.priceMax) })
  }
  const amount = value.type === 'percent' ? shop.i18n.percent(value.percent) : formatMoney(shop, value.amount)
  return t('{amount} off', { amount })
}

function nameCollection({ node }: AppContext, handle: string): string {
  return (
    node.collections.all.find((one) => one.handle === handle)?.title ??
    t('{name} (deleted)', { name: handle })
  )
}

function describeConditions(shop: AppContext, discount: Discount): string {
  const { subtotalMin, isOncePerCustomer, startsAt, endsAt, collections } = discount
  const { timeZone } = shop.node.quotes.settings().value
  const format = (day: string): string => new Date(day).toLocaleDateString(getAdminLanguage(), dayStyle)
  const parts = [
    discount.isAutomatic ? t('automatic') : [],
    collections?.map((handle) => nameCollection(shop, handle)).join(', ') ?? [],
    discount.excludesReduced ? t('not for reduced items') : [],
    subtotalMin === null ? [] : t('minimum {amount}', { amount: formatMoney(shop, subtotalMin) }),
    isOncePerCustomer ? t('once per customer') : [],
    startsAt === null ? [] : t('from {day}', { day: format(toDay(startsAt, timeZone)) }),
    endsAt === null ? [] : t('through {day}', { day: format(toLastDay(endsAt, timeZone)) }),
  ]
  return capitalize(parts.flat().join(' · '))
}

function discountRow(shop: AppContext, discount: Discount): (Html | string)[] {
  const { code, uses, usesMax } = discount
  return [
    textLink(`${path}/${encodeURIComponent(code)}`, code),
    html`${describeValue(shop, discount)}<small>${describeConditions(shop, discount)}</small>`,
    statusBadge(shop, discount),
    usesMax === null ? String(uses) : t('{count} of {total}', { count: uses, total: usesMax }),
  ]
}

/** Returns a page of the discounts whose codes start with `prefix`. */
async function findDiscounts({ node: { discounts } }: AppContext, prefix: string, cursor: string) {
  const exact = cursor === '' ? await discounts.get(prefix) : null
  const { items, next } = await discounts.list(cursor || prefix, pageSize)
  const matching = items.filter(({ code }) => code.startsWith(prefix))
  return {
    items: exact === null ? matching : [exact, ...matching],
    next: next?.startsWith(prefix) ? next : null,
  }
}

/** Renders the list of discounts. */
async function listView(visit: AdminVisit): Promise<View> {
  const { shop, context } = visit
  const { q = '', cursor = '' } = context.req.query()
  const limit = (text: string): string => text.slice(0, discountCodeLengthMax).toWellFormed()
  const { items, next } = await findDiscounts(shop, limit(normalizeCode(limit(q))), limit(cursor))
  const rows = items.map((discount) => discountRow(shop, discount))
  const isFiltered = q + cursor !== ''
  const searchField = searchInput(q, {
    placeholder: t('Code starts with'),
    label: t('Find a code'),
    lengthMax: discountCodeLengthMax,
  })
  const search = html`<form class="filters" method="get" action="${path}">
    ${searchField} ${secondaryButton(t('Find'))}
  </form>`
  const empty = isFiltered
    ? t('No codes found.')
    : t(
        'No discount codes yet. A code takes a percentage or an amount off an order, or makes its shipping free.',
      )
  const body = html`${pageHead(t('Discounts'), addLink(`${path}/new`, t('Add code')))}
  ${doneNotice(visit, msg('Code'))} ${rows.length > 20 || isFiltered ? search : ''}
  ${listTable('list amounts discounts', [t('Code'), t('Discount'), t('Status'), t('Uses')], rows, empty)}
  ${nextPageLink(path, { q }, next)}`
  return { title: t('Discounts'), body }
}

/**
 * Returns the checkboxes for the shipping methods that a free-shipping code pays for. They include methods
 * that the stored code names but that no longer exist.
 */
function methodsInput(
  { node }: AppContext,
  stored: Discount['value'] | undefined,
): Input<string[] | undefined> {
  const named = (stored?.type === 'free-shipping' && stored.methods) || []
  const names = new Set([...listMethodNames(node.quotes.settings().value.shippingRates), ...named])
  const prefix = 'method.'
  const explanation = t(
    'Without a method or a highest price, the code pays only for the cheapest delivery within your country.',
  )
  const intro = introText(explanation)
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

/**
 * Returns the checkboxes for the collections that a discount covers. They include collections in `named` that
 * have since been deleted.
 */
function collectionsInput(shop: AppContext, named: readonly string[] = []): Input<string[] | undefined> {
  const handles = new Set([...named, ...shop.node.collections.all.map(({ handle }) => handle)])
  const prefix = 'collection.'
  const intro = introText(t('Choose none to cover all products.'))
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
        : fieldGroup(form, 'collections', t('Only these collections'), [intro, list])
    },
  })
}

/** Returns a checkbox for a field that is true or absent. */
function flagInput(input: InputTypes, name: string, label: string, hint: string) {
  return input
    .checkbox(label, { name, hint })
    .convert<true | undefined>((isSet) => isSet || undefined, Boolean)
}

function linkHtml({ shopUrl }: AppContext, { code, isAutomatic }: Discount): Html | '' {
  if (isAutomatic) return ''
  const url = `${shopUrl}/discount/${encodeURIComponent(code)}`
  return html`<p class="breakable">${t('This link enters the code for the shopper:')} <code>${url}</code></p>`
}

function valueInput(input: InputTypes, shop: AppContext, stored: Discount['value'] | undefined) {
  const { node } = shop
  const hint = node.quotes.settings().value.pricesIncludeTax ? t('Including tax.') : t('Before tax.')
  const parts = {
    type: input.radios(t('discount|Type'), [
      ['percent', t('Percentage off the products')],
      ['amount', t('Amount off the products')],
      ['free-shipping', t('Free shipping')],
    ]),
    percent: input.percent(t('Percentage')).onlyIf(({ type }) => type === 'percent'),
    amount: input
      .money(t('Amount'), { hint, missing: t('Enter an amount.') })
      .onlyIf(({ type }) => type === 'amount'),
    methods: methodsInput(shop, stored),
    priceMax: input
      .money(t('Highest shipping price'), { hint: t('A method that costs more is not free.') })
      .default(undefined),
  }
  return input
    .group(parts, ({ type, percent, amount, methods, priceMax }) => [
      type,
      pair(percent, amount),
      methods,
      priceMax,
    ])
    .refine(({ percent, amount, methods = [], priceMax }): Discount['value'] => {
      if (percent !== null) return { type: 'percent', percent }
      if (amount !== null) return { type: 'amount', amount }
      return { type: 'free-shipping', ...(methods.length > 0 && { methods }), ...omitUndefined({ priceMax }) }
    })
}

/**
 * Returns the input for a discount's first or last day. If the API has set a time of day, that time is
 * preserved unless the day is changed.
 */
function dayInput(input: InputTypes, shop: AppContext, end: 'first' | 'last', stored: string | null = null) {
  const { timeZone } = shop.node.quotes.settings().value
  const format = (instant: string): string => (end === 'first' ? toDay : toLastDay)(instant, timeZone)
  const parse = (day: string): string | Invalid => {
    if (stored !== null && day === format(stored)) return stored
    if (!day.startsWith('2')) return new Invalid(t('Enter a date, such as 2027-01-31.'))
    return toStartOfDay(day, timeZone, end === 'first' ? 0 : 1)
  }
  const local = stored === null ? null : Temporal.Instant.from(stored).toZonedDateTimeISO(timeZone)
  const time = local?.toPlainTime().toString({ smallestUnit: 'minute' }) ?? ''
  const hint =
    local === null || local.equals(local.startOfDay())
      ? ''
      : t('At {time}, unless you change the day.', { time })
  const day = input.day(end === 'first' ? t('First day') : t('Last day'), { name: `${end}Day`, hint })
  return day.convert(parse, format).optional()
}

function codeInput(input: InputTypes) {
  const options = {
    lengthMax: discountCodeLengthMax,
    missing: t('Enter a code.'),
    hint: t('What shoppers enter at checkout, such as WELCOME10. Case and spaces do not matter.'),
  }
  return input.text(t('Code'), options).refine(normalizeCode)
}

const formPages = editPages({
  route: { ...toRecordPaths(path, 'code'), read: 'discounts:read', write: 'discounts:write' },
  noun: msg('code'),
  load: async ({ shop, context }) => {
    const value = await shop.node.discounts.get(pathCode(context))
    return value && { value, revision: value.revision }
  },
  initial: () => ({ value: { value: { type: 'percent' }, isEnabled: true } }),
  inputs: (input, { shop, stored }) => ({
    code: stored ? input.fixed(stored.value.code) : codeInput(input),
    value: valueInput(input, shop, stored?.value.value),
    isAutomatic: flagInput(
      input,
      'automatic',
      t('Apply automatically'),
      t('Shoppers enter nothing, and see the code as its name. An order gets only its best discount.'),
    ),
    collections: collectionsInput(shop, stored?.value.collections),
    excludesReduced: flagInput(
      input,
      'excludesReduced',
      t('Leave out reduced items'),
      t('Items whose price is below their compare-at price get no discount.'),
    ),
    subtotalMin: input.money(t('Minimum order'), { hint: t('Before the discount and shipping.') }).optional(),
    usesMax: input
      .integer(t('Total uses'), 1, usesLimitMax, { hint: t('A canceled order gives its use back.') })
      .optional(),
    isOncePerCustomer: input.checkbox(t('Once per customer'), {
      name: 'oncePerCustomer',
      hint: t('By account and email address. Only orders placed while this is on count.'),
    }),
    startsAt: dayInput(input, shop, 'first', stored?.value.startsAt),
    endsAt: dayInput(input, shop, 'last', stored?.value.endsAt),
    isEnabled: input.checkbox(t('Enabled'), {
      name: 'enabled',
      hint: t('Shoppers are told that a disabled code has expired.'),
    }),
  }),
  // Pass the expected revision. For a new discount that is 0, which means "create", and fails if the code
  // already exists. For an edit, replace a missing or zero revision with `unmatchedRevision`, so that the
  // save fails as a conflict.
  save: (discount, { shop, stored, revision }) =>
    shop.node.discounts.put(discount, stored ? revision || unmatchedRevision : 0),
  remove: ({ shop, context }, revision) =>
    shop.node.discounts.delete(pathCode(context), revision || unmatchedRevision),
  layout: (fields, { shop, stored }) => ({
    title: stored?.value.code ?? t('Add discount code'),
    badge: stored
      ? html`${statusBadge(shop, stored.value)}
          <small>${t('{count, plural, one {# use} other {# uses}}', { count: stored.value.uses })}</small>`
      : '',
    listLabel: t('Discounts'),
    deleteWarning: msg('Orders that used it keep their discount.'),
    fields: [
      section(t('Discount'), [
        fields.code,
        stored ? linkHtml(shop, stored.value) : '',
        fields.value,
        fields.isAutomatic,
      ]),
      section(t('Products'), [fields.collections, fields.excludesReduced]),
      section(t('Conditions'), [pair(fields.subtotalMin, fields.usesMax), fields.isOncePerCustomer]),
      section(
        t('discount|Availability'),
        [pair(fields.startsAt, fields.endsAt), fields.isEnabled],
        t('Both days are included, in the shop’s time zone ({timeZone}).', {
          timeZone: shop.node.quotes.settings().value.timeZone,
        }),
      ),
    ],
  }),
})

/**
 * The admin pages that list, add, edit and delete discount codes. The path `/new` can't clash with a code,
 * because codes are upper case.
 */
export const discountPages = [adminPage('discounts:read').get(path, listView), ...formPages]
