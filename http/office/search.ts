/** One search box for the whole office: orders by number, name, e-mail or content, and products. */
import { html } from 'hono/html'
import type { Product } from '../../node/catalog/product.ts'
import type { OrderPage, OrderRecord } from '../../node/orders/order.ts'
import { productQueryOf } from '../catalog/routes.ts'
import { checkQuery } from '../kit/input.ts'
import { adminProductsQuery } from '../kit/schemas.ts'
import { queryText } from '../page/format.ts'
import { mayOpen } from '../page/office-frame.ts'
import type { Html, View } from '../page/layout.ts'
import type { Page } from '../page/pages.ts'
import { seeOther } from '../page/pages.ts'
import { table } from '../page/parts.ts'
import type { Shop } from '../shop.ts'
import type { OfficeVisit } from './guard.ts'
import { office } from './guard.ts'
import { badge, customerOf, itemsHtml, orderHref, orderLink } from './orders/parts.ts'
import { when } from './parts.ts'
import { productRow } from './products/list.ts'

const shownMax = 10
/** Each page looks at 5,000 orders. */
const orderPagesMax = 10
/** `S-000123`, or its digits alone. Spaces are ignored, because long numbers are dictated in groups. */
const numberPattern = /^(?:s-?)?(\d{1,14})$/i
const numberDigits = 6

async function orderNumbered(shop: Shop, q: string): Promise<OrderRecord | undefined> {
  const digits = numberPattern.exec(q.replaceAll(' ', ''))?.[1]
  if (digits === undefined) return undefined
  const number = `S-${String(Number(digits)).padStart(numberDigits, '0')}`
  return (await shop.replica.orders.list({ number, limit: 1 })).items[0]
}

async function ordersWith(shop: Shop, q: string): Promise<Pick<OrderPage, 'items' | 'next'>> {
  const items: OrderRecord[] = []
  let next: string | null = null
  for (let page = 0; page < orderPagesMax && items.length < shownMax; page += 1) {
    const cursor: { cursor?: string } = next === null ? {} : { cursor: next }
    const found = await shop.replica.orders.list({ q, limit: shownMax, ...cursor })
    items.push(...found.items)
    next = found.next
    if (next === null) break
  }
  return { items: items.slice(0, shownMax), next }
}

function section(
  title: string,
  href: string,
  rows: readonly (readonly (Html | string | number)[])[],
  isMore: boolean,
): Html {
  return html`<section>
    <h2>${title}</h2>
    ${rows.length === 0 ? html`<p class="nothing">None found.</p>` : table('list brief amounts', [], rows)}
    ${isMore ? html`<p><a href="${href}">Look through all ${title.toLowerCase()}</a></p>` : ''}
  </section>`
}

async function ordersSection(shop: Shop, q: string): Promise<Html> {
  const orders = await ordersWith(shop, q)
  const rows = orders.items.map((order) => [
    html`${orderLink(order)}<small>${when(shop, order.createdAt)}</small>`,
    customerOf(order),
    itemsHtml(order),
    badge(shop, order),
    shop.words.money(order.total, order.currency),
  ])
  return section('Orders', `/admin/orders${queryText({ q })}`, rows, orders.next !== null)
}

async function searchView({ shop, context, staff }: OfficeVisit): Promise<View | Response> {
  const { q = '' } = checkQuery(
    { q: context.req.query('q')?.trim() ?? '' },
    adminProductsQuery.pick({ q: true }),
  )
  if (q === '') return seeOther(shop, '/admin')
  const seesOrders = mayOpen(staff, '/admin/orders')
  const numbered = seesOrders ? await orderNumbered(shop, q) : undefined
  if (numbered !== undefined) return seeOther(shop, orderHref(numbered.id))
  const products = shop.replica.catalog.products(productQueryOf({ q, limit: shownMax }, undefined))
  const productRows = products.items.map((text) => productRow(shop, JSON.parse(text) as Product))
  const body = html`<h1>“${q}”</h1>
    ${seesOrders ? await ordersSection(shop, q) : ''}
    ${section('Products', `/admin/products${queryText({ q })}`, productRows, products.next !== null)}`
  return { title: q, body, q }
}

export const searchPages: readonly Page[] = [office.get('/admin/search', searchView)]
