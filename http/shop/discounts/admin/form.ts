/** The form that adds or edits a discount code, and the routes of all discount pages. */

import { html } from 'hono/html'
import {
  discountCodeLengthMax,
  normalizeCode,
  type Discount,
} from '../../../../node/shop/discounts/discount.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import { Temporal } from '../../../../node/util/temporal.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage } from '../../../core/routes/admin-page.ts'
import { capitalize } from '../../../core/ui/admin-components.ts'
import { editPages, toRecordPaths } from '../../../core/ui/forms/editor.ts'
import { section, pair } from '../../../core/ui/forms/fields.ts'
import { InputTypes } from '../../../core/ui/forms/inputs.ts'
import { toDay } from '../../../core/ui/i18n/days.ts'
import { pathCode } from '../actions.ts'
import { toLastDay, toStartOfDay } from './days.ts'
import { discountsPath as path, listView, statusBadge } from './list.ts'

const usesLimitMax = 1_000_000_000

function valueInput(input: InputTypes, { node }: AppContext) {
  const hint = node.quotes.settings().value.pricesIncludeTax ? 'Including tax.' : 'Before tax.'
  const parts = {
    type: input.radios('Type', [
      ['percent', 'Percentage off the products'],
      ['amount', 'Amount off the products'],
      ['free-shipping', 'Free shipping'],
    ]),
    percent: input.percent('Percentage').onlyIf(({ type }) => type === 'percent'),
    amount: input
      .money('Amount', { hint, missing: 'Enter an amount.' })
      .onlyIf(({ type }) => type === 'amount'),
  }
  return input
    .group(parts, ({ type, percent, amount }) => [type, pair(percent, amount)])
    .refine(({ percent, amount }): Discount['value'] => {
      if (percent !== null) return { type: 'percent', percent }
      return amount === null ? { type: 'free-shipping' } : { type: 'amount', amount }
    })
}

/** Returns the input of the first or last day. A time of day, which the API can set, stays unless the day changes. */
function dayInput(input: InputTypes, shop: AppContext, end: 'first' | 'last', stored: string | null = null) {
  const { timeZone } = shop.node.quotes.settings().value
  const format = (instant: string): string => (end === 'first' ? toDay : toLastDay)(instant, timeZone)
  const parse = (day: string): string =>
    stored !== null && day === format(stored) ? stored : toStartOfDay(day, timeZone, end === 'first' ? 0 : 1)
  const local = stored === null ? null : Temporal.Instant.from(stored).toZonedDateTimeISO(timeZone)
  const time = local?.toPlainTime().toString({ smallestUnit: 'minute' })
  const hint =
    local === null || local.equals(local.startOfDay()) ? '' : `At ${time}, unless you change the day.`
  const day = input.day(`${capitalize(end)} day`, { name: `${end}Day`, hint })
  return day.convert(parse, format).optional()
}

const codeOptions = {
  lengthMax: discountCodeLengthMax,
  missing: 'Enter a code.',
  hint: 'What shoppers enter at checkout, such as WELCOME10. Case and spaces do not matter.',
}

const formPages = editPages({
  route: { ...toRecordPaths(path, 'code'), read: 'catalog:read', write: 'catalog:write' },
  noun: 'code',
  load: async ({ shop, context }) => {
    const value = await shop.node.discounts.get(pathCode(context))
    return value && { value, revision: value.revision }
  },
  initial: () => ({ value: { value: { type: 'percent' }, isEnabled: true } }),
  inputs: (input, { shop, stored }) => ({
    code: stored ? input.fixed(stored.value.code) : input.text('Code', codeOptions).refine(normalizeCode),
    value: valueInput(input, shop),
    subtotalMin: input.money('Minimum order', { hint: 'Before the discount and shipping.' }).optional(),
    usesMax: input
      .integer('Total uses', 1, usesLimitMax, { hint: 'A canceled order gives its use back.' })
      .optional(),
    isOncePerCustomer: input.checkbox('Once per customer', {
      name: 'oncePerCustomer',
      hint: 'By account and e-mail address. Only orders placed while this is on count.',
    }),
    startsAt: dayInput(input, shop, 'first', stored?.value.startsAt),
    endsAt: dayInput(input, shop, 'last', stored?.value.endsAt),
    isEnabled: input.checkbox('Enabled', {
      name: 'enabled',
      hint: 'Shoppers are told that a disabled code has expired.',
    }),
  }),
  save: (discount, { shop, stored, revision }) => shop.node.discounts.put(discount, stored ? revision : 0),
  remove: ({ shop, context }, revision) => shop.node.discounts.delete(pathCode(context), revision),
  layout: (fields, { shop, stored }) => ({
    title: stored?.value.code ?? 'Add discount code',
    badge: stored
      ? html`${statusBadge(shop, stored.value)} <small>${formatCount(stored.value.uses, 'use')}</small>`
      : '',
    listLabel: 'Discounts',
    deleteWarning: 'Orders that used it keep their discount.',
    fields: html`${section('Discount', [fields.code, fields.value])}
    ${section('Conditions', [pair(fields.subtotalMin, fields.usesMax), fields.isOncePerCustomer])}
    ${section('Availability', [pair(fields.startsAt, fields.endsAt), fields.isEnabled], `Both days are included, in the shop’s time zone (${shop.node.quotes.settings().value.timeZone}).`)}`,
  }),
})

/** The admin pages that list, add, edit and delete discount codes. No code is `new`, because codes are in capitals. */
export const discountPages = [adminPage('catalog:read').get(path, listView), ...formPages]
