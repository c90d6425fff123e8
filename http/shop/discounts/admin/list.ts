import { html } from 'hono/html'
import {
  discountCodeLengthMax,
  getDiscountStatus,
  normalizeCode,
  type Discount,
  type DiscountStatus,
} from '../../../../node/shop/discounts/discount.ts'
import type { AppContext } from '../../../core/context.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { capitalize } from '../../../core/ui/admin-components.ts'
import { searchInput, pageHead, addLink, listTable } from '../../../core/ui/admin-lists.ts'
import { nextPageLink } from '../../../core/ui/components.ts'
import { doneNotice } from '../../../core/ui/forms/form-page.ts'
import { formatMoney } from '../../../core/ui/forms/numbers.ts'
import { toDay } from '../../../core/ui/i18n/days.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { toLastDay } from './days.ts'

/** The path of the list of discounts. */
export const discountsPath = '/admin/discounts'
const pageSize = 100
const dayStyle = { dateStyle: 'medium', timeZone: 'UTC' } as const
const badges: { readonly [status in DiscountStatus]: readonly [style: string, label: string] } = {
  active: ['active', 'Active'],
  scheduled: ['pending', 'Scheduled'],
  expired: ['', 'Expired'],
  'used-up': ['', 'Used up'],
  disabled: ['', 'Disabled'],
}

/** Returns the path of a discount's page. */
function discountHref(code: string): string {
  return `${discountsPath}/${encodeURIComponent(code)}`
}

/** Renders a discount's current status. */
export function statusBadge({ now }: AppContext, discount: Discount): Html {
  const [style, label] = badges[getDiscountStatus(discount, new Date(now()).toISOString())]
  return html`<span class="badge ${style}">${label}</span>`
}

function describeValue(shop: AppContext, { value }: Discount): string {
  if (value.type === 'free-shipping') return 'Free shipping'
  return `${value.type === 'percent' ? shop.i18n.percent(value.percent) : formatMoney(shop, value.amount)} off`
}

function describeConditions(
  shop: AppContext,
  { subtotalMin, isOncePerCustomer, startsAt, endsAt }: Discount,
): string {
  const { timeZone } = shop.node.quotes.settings().value
  const format = (day: string): string => new Date(day).toLocaleDateString('en', dayStyle)
  const parts = [
    subtotalMin === null ? [] : `minimum ${formatMoney(shop, subtotalMin)}`,
    isOncePerCustomer ? 'once per customer' : [],
    startsAt === null ? [] : `from ${format(toDay(startsAt, timeZone))}`,
    endsAt === null ? [] : `through ${format(toLastDay(endsAt, timeZone))}`,
  ]
  return capitalize(parts.flat().join(' · '))
}

function discountRow(shop: AppContext, discount: Discount): (Html | string)[] {
  const { code, uses, usesMax } = discount
  return [
    html`<a href="${discountHref(code)}">${code}</a>`,
    html`${describeValue(shop, discount)}<small>${describeConditions(shop, discount)}</small>`,
    statusBadge(shop, discount),
    usesMax === null ? String(uses) : `${uses} of ${usesMax}`,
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
export async function listView(visit: AdminVisit): Promise<View> {
  const { shop, context } = visit
  const { q = '', cursor = '' } = context.req.query()
  const limit = (text: string): string => text.slice(0, discountCodeLengthMax).toWellFormed()
  const { items, next } = await findDiscounts(shop, limit(normalizeCode(limit(q))), limit(cursor))
  const rows = items.map((discount) => discountRow(shop, discount))
  const isFiltered = q + cursor !== ''
  const search = html`<form class="filters" method="get" action="${discountsPath}">
    ${searchInput(q, { placeholder: 'Code starts with', label: 'Find a code', lengthMax: discountCodeLengthMax })}
    <button class="secondary">Find</button>
  </form>`
  const empty = isFiltered
    ? 'No codes found.'
    : 'No discount codes yet. A code takes a percentage or an amount off an order, or makes its shipping free.'
  const body = html`${pageHead('Discounts', addLink(`${discountsPath}/new`, 'Add code'))}
  ${doneNotice(visit, 'Code')} ${rows.length > 20 || isFiltered ? search : ''}
  ${listTable('list amounts discounts', ['Code', 'Discount', 'Status', 'Uses'], rows, empty)}
  ${nextPageLink(discountsPath, { q }, next)}`
  return { title: 'Discounts', body }
}
