/** The admin page of the audit log. */

import { html } from 'hono/html'
import type { AuditEntry } from '../../../node/shop/audit/entry.ts'
import type { FieldChange } from '../../../node/shop/catalog/product.ts'
import type { Handle, OrderId } from '../../../node/util/ids.ts'
import type { AppContext } from '../../core/context.ts'
import { queryTextLengthMax } from '../../core/limits.ts'
import { adminPage, nonEmptyQuery } from '../../core/routes/admin-page.ts'
import { checkQuery } from '../../core/routes/input.ts'
import { dateRange, listTable, pageHead, searchForm, searchInput } from '../../core/ui/admin-lists.ts'
import { itemList, nextPageLink, select } from '../../core/ui/components.ts'
import type { Choice } from '../../core/ui/forms/fields.ts'
import { msg, t } from '../../core/ui/i18n/admin.ts'
import type { Html } from '../../core/ui/layouts/layout.ts'
import { productLink } from '../catalog/paths.ts'
import { orderHref } from '../orders/admin/components.ts'
import { auditQuery, listEntries } from './api.ts'

type Labels = { readonly [name: string]: string }

const path = '/admin/audit-log'

const nouns: Labels = {
  order: msg('Order'),
  product: msg('Product'),
  stock: msg('Stock'),
  discount: msg('Discount code'),
  customer: msg('Customer'),
  withdrawal: msg('Withdrawal'),
  payment: msg('Payment'),
  setting: msg('Setting'),
  staff: msg('Staff'),
  export: msg('noun|Export'),
  backup: msg('Backup'),
  cluster: msg('Cluster'),
  review: msg('Review after a restore'),
}
const verbs: Labels = {
  created: msg('created'),
  updated: msg('changed'),
  edited: msg('items changed'),
  deleted: msg('deleted'),
  imported: msg('imported'),
  downloaded: msg('downloaded'),
  erased: msg('erased'),
  paid: msg('payment recorded'),
  shipped: msg('shipped'),
  'partially-shipped': msg('partially shipped'),
  'shipment-cancelled': msg('shipment canceled'),
  cancelled: msg('canceled'),
  refunded: msg('refunded'),
  credited: msg('credited'),
  reopened: msg('reopened'),
  exchanged: msg('exchanged'),
  invoiced: msg('invoice issued'),
  released: msg('released'),
  settled: msg('settled'),
  ended: msg('ended'),
  'note-added': msg('note added'),
  'note-deleted': msg('note deleted'),
  'refund-requested': msg('refund requested'),
  'refund-withdrawn': msg('refund withdrawn'),
  'payment-requested': msg('payment requested'),
}
const exportNames: Labels = {
  orders: msg('Orders'),
  accounts: msg('Customers'),
  addresses: msg('Addresses'),
  invoices: msg('Invoices'),
  withdrawals: msg('Withdrawals'),
  'month-end': msg('Month-end'),
}
const actorKinds: Labels = { key: msg('API key'), 'admin-token': msg('Admin token') }

/** Matches the fields that hold an amount. */
const amountField =
  /(^|\.)(total|paid|refunded|credited|amount|freeFrom|subtotalMin|subtotalBelow|priceMax|(unitP|p)rice)$/

function label(labels: Labels, name: string): string {
  return Object.hasOwn(labels, name) ? t(labels[name]!) : name
}

function changeHtml({ i18n, node }: AppContext, { field, before, after }: FieldChange): Html {
  const format = (value: string | null): string => {
    const amount = amountField.test(field) ? /^(\d{1,15})( [A-Z]{3})?$/.exec(value ?? '')?.[1] : undefined
    return amount === undefined ? (value ?? '') : i18n.money(Number(amount), node.catalog.currency().code)
  }
  const values = html`${before === null ? '' : html`<del>${format(before)}</del>`}
  ${after === null ? '' : html`<ins>${format(after)}</ins>`}`
  return html`<small translate="no">${field.replaceAll('.', ' › ')}</small> ${values}`
}

function subjectHtml({ action, subject, subjectId }: AuditEntry): Html | string {
  if (action.startsWith('order.')) return html`<a href="${orderHref(subjectId as OrderId)}">${subject}</a>`
  if (action.startsWith('export.')) return label(exportNames, subject)
  return action.startsWith('product.') && subject !== '' ? productLink(subject as Handle) : subject
}

function toRow(shop: AppContext, entry: AuditEntry) {
  const { at, actor, action, changes } = entry
  const [noun = '', verb = ''] = action.split('.')
  const kind = Object.hasOwn(actorKinds, actor.kind)
    ? html`<small>${label(actorKinds, actor.kind)}</small>`
    : ''
  return [
    html`${actor.name}${kind}<small><time datetime="${at}">${shop.branding.admin.time(at)}</time></small>`,
    html`${label(nouns, noun)} ${subjectHtml(entry)}<small>${label(verbs, verb)}</small>`,
    changes.length === 0 ? '' : itemList(changes.map((change) => changeHtml(shop, change))),
  ]
}

/** The page that searches the audit log. */
export const auditPages = [
  adminPage('audit:read').get(path, async ({ shop, context }) => {
    const { cursor, ...filter } = nonEmptyQuery(context)
    const { items, next } = await listEntries(
      shop,
      checkQuery({ ...filter, ...(cursor && { cursor }) }, auditQuery),
    )
    const types = Object.keys(nouns).map((noun): Choice => [noun, label(nouns, noun)])
    const controls = [
      searchInput(filter['q'], {
        placeholder: t('Name, order number or field'),
        lengthMax: queryTextLengthMax,
      }),
      select('type', t('Type'), [['', t('Everything')], ...types], filter['type']),
      dateRange(filter),
    ]
    const rows = items.map((entry) => toRow(shop, entry))
    const empty =
      next === null ? t('No changes recorded.') : t('Nothing so far. The next page searches older entries.')
    const title = t('Audit log')
    const body = html`${pageHead(title)} ${searchForm(path, title, controls)}
    ${listTable('list audit', [t('Changed by'), t('Subject of the change'), t('noun|Change')], rows, empty)}
    ${nextPageLink(path, filter, next)}`
    return { title, body }
  }),
]
