/** The admin pages that list the customers and show a single customer. */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery, pathParameter } from '#http/core/routes/input.ts'
import { pageQuery } from '#http/core/routes/request-schemas.ts'
import { breadcrumb, relativeTime } from '#http/core/ui/admin-components.ts'
import {
  indexingNotice,
  listTable,
  pageHead,
  searchForm,
  searchInput,
  headedView,
} from '#http/core/ui/admin-lists.ts'
import {
  buttonLink,
  factList,
  hidden,
  mutedText,
  nextPageLink,
  paragraph,
  textLink,
  toolbar,
  withDetail,
  type Cells,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { paginate } from '#http/core/ui/forms/record-pages.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { addressHtml } from '#http/shop/addresses/address.ts'
import { resultsShownMax, resultsSection, resultsHref } from '#http/shop/dashboard/search.ts'
import { searchResults } from '#http/shop/dashboard/slots.ts'
import { groupHref } from '#http/shop/groups/admin/paths.ts'
import { loadOrder } from '#http/shop/orders/actions.ts'
import { numberCell, statusBadge } from '#http/shop/orders/admin/components.ts'
import { customerPaths } from '#http/shop/orders/slots.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { toComparableEmail } from '#util/email.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { customersQuery } from './api.ts'
import { examinedOrdersMax, type Customer } from './node/customer.ts'
import { notesCard } from './notes.ts'
import { customersOf } from './service.ts'

const listPath = '/admin/customers'

/**
 * Returns the path of a customer's admin page. `id` is the id of the customer's account, or of any of their
 * orders.
 */
function customerHref(id: string): string {
  return `${listPath}/${id}`
}

function formatCount({ orderCount: count, isComplete }: Customer): string {
  return isComplete
    ? t('{count, plural, one {# order} other {# orders}}', { count })
    : t('More than {count, number} orders', { count })
}

/** Returns what pages call a customer. */
/** Names a customer for staff, by the email address if there is no name. */
export function nameCustomer({ name, email }: Customer): string {
  return name ?? (formatEmail(email) || t('No name'))
}

/** Returns the cells that summarize a customer in a list. */
function customerCells(shop: AppContext, customer: Customer): Cells {
  const { id, name, email, addresses, lastOrder, paid } = customer
  const place = [addresses[0]?.city, addresses[0]?.country].filter(Boolean).join(', ')
  return [
    withDetail(
      textLink(customerHref(id), nameCustomer(customer)),
      [name && formatEmail(email), place].filter(Boolean).join(' · '),
    ),
    withDetail(formatCount(customer), lastOrder && relativeTime(shop, lastOrder.at)),
    formatMoney(shop, paid),
  ]
}

async function listView({ shop, context }: AdminVisit): Promise<View> {
  const query = checkQuery(nonEmptyQuery(context), customersQuery)
  const { q } = query
  const { items, next, isIndexing } = await customersOf(shop).list(omitUndefined(query))
  const title = t('Customers')
  const search = searchInput(q, { placeholder: t('Name, email or address'), lengthMax: queryTextLengthMax })
  const none =
    q === undefined ? t('Customers appear here with their first order or account.') : t('No customers found.')
  const empty = next === null ? none : t('Nothing so far. The next page searches older entries.')
  const rows = items.map((customer) => customerCells(shop, customer))
  return headedView(title, [
    searchForm(listPath, title, search),
    indexingNotice({ isIndexing }),
    listTable('list amounts customers', [t('Customer'), t('Orders'), t('Amount spent')], rows, empty),
    nextPageLink(listPath, { q }, next),
  ])
}

function contactHtml({ branding }: AppContext, { email, account, addresses, contact }: Customer): Html {
  const date = account ? branding.admin.day(account.createdAt) : ''
  const status = account?.isEmailVerified
    ? t('Has an account since {date}, and has verified the email address.', { date })
    : t('Has an account since {date}. The email address is not verified.', { date })
  const imported = t('Imported on {date}. Has not set a password yet.', { date })
  const places = addresses.map((address) => addressHtml(branding.admin, address))
  return html`${section(
    t('Contact'),
    html`${paragraph(email ? textLink(`mailto:${email}`, formatEmail(email)) : t('No email address'), 'breakable')}
    ${contact?.phone && paragraph(contact.phone)}
    ${mutedText(account === null ? t('Has no account.') : account.hasPassword ? status : imported)}`,
  )}
  ${places.length > 0 && section(t('Addresses'), places)}`
}

async function figuresHtml(shop: AppContext, customer: Customer): Promise<Html> {
  const { email, paid, amountDue, refundDue, isComplete } = customer
  const group = await shop.node.groups.findForAddress(email)
  const debt = email === '' ? 0 : await shop.node.debts.sum(toComparableEmail(email))
  const partial = t('The sums cover the latest {count, number} orders.', { count: examinedOrdersMax })
  return await html`${factList('facts', [
    [t('Orders'), formatCount(customer)],
    [t('Amount spent'), formatMoney(shop, paid)],
    amountDue > 0 && [t('The customer owes'), formatMoney(shop, amountDue)],
    refundDue > 0 && [t('Refund due'), formatMoney(shop, refundDue)],
    group !== undefined && [t('Customer group'), textLink(groupHref(group.id), group.name)],
    group?.creditLimit !== undefined && [t('Credit limit'), formatMoney(shop, group.creditLimit)],
    (debt > 0 || group?.creditLimit !== undefined) && [t('Owed on invoice'), formatMoney(shop, debt)],
  ])}
  ${isComplete ? '' : mutedText(partial)}
  ${group && !customer.account?.isEmailVerified && mutedText(t('The checkout gives the group’s prices only once an account has verified this address.'))}`
}

/** Returns a page of a customer's orders, and the links to the other pages. */
async function listOrders(visit: AdminVisit, { id, email, orderIds }: Customer) {
  const { orders } = visit.shop.node
  if (orderIds !== undefined) {
    const { shown, links } = paginate(visit, customerHref(id), orderIds)
    return { items: await Promise.all(shown.map((one) => loadOrder(visit.shop, one))), links }
  }
  const query = omitUndefined(checkQuery(nonEmptyQuery(visit.context), pageQuery))
  const { items, next } = await orders.list({ email, ...query })
  return { items, links: nextPageLink(customerHref(id), {}, next) }
}

function ordersTable(shop: AppContext, orders: readonly OrderRecord[]): Html {
  const rows = orders.map((order) => [
    numberCell(shop, order),
    statusBadge(shop, order),
    shop.i18n.money(getCurrent(order).total, order.currency),
  ])
  return listTable('list amounts', [], rows, t('No orders yet.'))
}

/** Renders the unpaid orders that count against a customer's limit, but that their list of orders lacks. */
async function otherDebtsHtml(shop: AppContext, { email }: Customer): Promise<Html | ''> {
  if (email === '') return ''
  const emailKey = toComparableEmail(email)
  const ids = await shop.node.debts.listOrders(emailKey)
  const owed = await Promise.all(ids.map((id) => loadOrder(shop, id)))
  const others = owed.filter(({ contact }) => toComparableEmail(contact?.email ?? '') !== emailKey)
  if (others.length === 0) return ''
  return section(t('Owed on invoice, with another email address'), ordersTable(shop, others))
}

async function customerView(visit: AdminVisit): Promise<View> {
  const { shop, context, staff } = visit
  const customer = await customersOf(shop).get(pathParameter(context, 'id'))
  const { id, email, notes } = customer
  const page = await listOrders(visit, customer)
  const create = buttonLink(`/admin/orders/new?from=${id}`, t('Create order'))
  const erase = buttonForm(
    '/admin/erasures/preview',
    t('Erase data…'),
    'secondary outline',
    hidden(email ? { email } : { order: id }),
  )
  const actions = toolbar(
    hasPermission(staff, 'customers:erase') ? erase : '',
    hasPermission(staff, 'orders:write') ? create : '',
  )
  const title = nameCustomer(customer)
  const orders = ordersTable(shop, page.items)
  const body = html`${breadcrumb(listPath, t('Customers'))} ${pageHead(title, actions)}
    ${await figuresHtml(shop, customer)}
    <div class="columns customer">
      <div>${section(t('Orders'), [orders, page.links])} ${await otherDebtsHtml(shop, customer)}</div>
      <div>${contactHtml(shop, customer)} ${notesCard(visit, 'customers', id, notes)}</div>
    </div>`
  return { title, body }
}

/** The admin pages of customers. */
export const customerPages = [
  adminPage('customers:read').get(listPath, listView),
  adminPage('customers:read').get(`${listPath}/:id`, customerView),
]

/**
 * Provides the link from an order's admin page to its customer's page. There is no link if the order has no
 * contact, was never placed or was erased, or if the staff member may not view customers.
 */
export const customerOfOrder = customerPaths.fill({
  find: ({ staff }, { id, contact = {}, number, erasure }) =>
    Object.keys(contact).length > 0 && number !== null && !erasure && hasPermission(staff, 'customers:read')
      ? customerHref(id)
      : null,
})

/** Adds the matching customers to the results of the admin's global search. */
export const foundCustomers = searchResults.fill({
  position: 20,
  permission: 'customers:read',
  async render({ shop }, q) {
    const { items, next } = await customersOf(shop).list({ q, limit: resultsShownMax })
    const rows = items.map((customer) => customerCells(shop, customer))
    const more = next === null ? null : t('View all customers')
    return [resultsSection(t('Customers'), rows, resultsHref(listPath, q, { items, next }), more)]
  },
})
