import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkForm } from '#http/core/routes/input.ts'
import { readForm } from '#http/core/routes/page.ts'
import {
  notice,
  descriptionList,
  hidden,
  itemList,
  narrowView,
  paragraph,
  textLink,
  warningNotice,
} from '#http/core/ui/components.ts'
import { blankForm, field } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import type { ErasureReport } from '#node/shop/erasure/erasure.ts'
import { parseOrderNumber } from '#node/shop/orders/order-number.ts'
import type { Business } from '#node/shop/orders/unfinished-business.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { erasePerson, erasureBody, findPerson, previewErasure, type Person } from './actions.ts'
import { erasureWarnings } from './slots.ts'

const path = '/admin/erasures'
const emailControl = {
  name: 'email',
  lengthMax: 254,
  attributes: html`minlength="3"`,
} as const

const businessLabels: Record<Business, string> = {
  delivery: msg('Not shipped'),
  pickup: msg('Ready for pickup'),
  return: msg('Awaiting return'),
  payment: msg('Awaiting payment'),
  refund: msg('Refund due'),
  request: msg('Open return or withdrawal'),
  dispute: msg('On hold'),
  invoice: msg('Awaiting its invoice'),
}

function searchView(message: Html | '' = ''): View {
  const intro = t(
    'Find a customer’s account and orders by email address. For a customer without one, enter the number of one of their orders. You can review everything before anything is erased.',
  )
  const emailField = field(blankForm, { ...emailControl, label: t('Email or order number') })
  const body = html`${message}
    <p>${intro}</p>
    ${buttonForm(`${path}/preview`, t('Find'), '', emailField)}`
  return narrowView(t('Erase customer data'), body)
}

function retentionHtml({ invoices, invoicesRetainedUntil: until }: ErasureReport): Html | '' {
  if (invoices === 0) return ''
  if (until === null)
    return paragraph(
      t('Invoices lose the name and address with their orders, because the shop has no retention period.'),
    )
  const text = t(
    'Invoices and credit notes keep the name and address for your retention period, the newest through December 31, {year}. Only staff can see them. They are then erased automatically.',
    { year: until.slice(0, 4) },
  )
  return paragraph(text)
}

function formerAccountsHtml({ formerAccounts }: ErasureReport): Html | '' {
  if (formerAccounts.length === 0) return ''
  const text = t(
    'This is a previous address of {count, plural, one {# account} other {# accounts}}, from which only the address is erased. To erase such an account, enter its current address.',
    { count: formerAccounts.length },
  )
  return paragraph(text)
}

/** Renders links to orders with their unfinished business, and how many more of `total` there are. */
function ordersHtml(orders: ErasureReport['pending'], total: number): Html {
  const more = total > orders.length ? [t('and {count} more', { count: total - orders.length })] : []
  const links = orders.map(({ id, number, waitsFor = [] }) => [
    textLink(orderHref(id), number ?? id),
    ...waitsFor.map((business) => ` · ${t(businessLabels[business])}`),
  ])
  return itemList([...links, ...more])
}

function reportHtml(report: ErasureReport): Html {
  const { account, closedOrders, openOrders, pending, unpaid, invoices } = report
  const { withdrawals, subscribers, groups, 'gift-cards': giftCards } = report.rowsByModule
  const facts = descriptionList({
    [t('Account')]: account ? t('yes') : t('account|none'),
    [t('Orders that are erased at once')]: closedOrders,
    [t('Orders that are erased later')]: openOrders,
    [t('Invoices')]: invoices,
    ...omitUndefined({ [t('Withdrawals')]: withdrawals, [t('Gift cards and store credit')]: giftCards }),
    ...(subscribers !== undefined && { [t('Mailing list')]: subscribers > 0 ? t('yes') : t('no') }),
    ...(Boolean(groups) && { [t('Customer group')]: t('yes') }),
    ...(report.records > 0 && { [t('Records of extensions')]: report.records }),
  })
  const intro = t(
    'These orders keep their contact details until their unfinished business ends, and are then erased automatically. An invoice that is issued by then keeps the name and address for your retention period.',
  )
  const debt = t(
    'The customer has not paid these shipped orders in full. Without their contact details, you can’t ask for the money.',
  )
  return html`${facts} ${formerAccountsHtml(report)} ${retentionHtml(report)}
  ${unpaid.length > 0 && [warningNotice(debt), ordersHtml(unpaid, unpaid.length)]}
  ${openOrders !== 0 && [paragraph(intro), ordersHtml(pending, openOrders)]}`
}

/** Reads the person from a form. Its field `email` may also hold an order's number. */
async function readPerson({ shop, context }: AdminVisit): Promise<Person> {
  const { email, order } = checkForm(erasureBody, await readForm(context))
  const number = parseOrderNumber(email ?? '')
  const named = await shop.node.orders.findByNumber(number)
  return await findPerson(shop, named ? { order: named.id } : { email, order })
}

async function namePerson({ node }: AppContext, person: Person): Promise<string> {
  if ('email' in person) return person.email
  const { contact, number } = (await node.orders.get(person.order)).order
  return contact?.name ?? number ?? person.order
}

async function preview(visit: AdminVisit): Promise<View> {
  const person = await readPerson(visit)
  const email = await namePerson(visit.shop, person)
  const report = await previewErasure(visit.shop, person)
  const count = report.closedOrders + report.openOrders + report.formerAccounts.length + report.records
  if (report.account === null && count === 0 && !Object.values(report.rowsByModule).some(Boolean))
    return searchView(notice(t('No account or orders found for {email}.', { email })))
  const warning = t(
    'This deletes the account, its addresses and its cart. Orders are kept without contact details, notes or tracking numbers, and withdrawals without their statements. This can’t be undone.',
  )
  const body = html`${reportHtml(report)} ${'email' in person && (await erasureWarnings.render(visit, email))}
    <p>${warning}</p>
    ${buttonForm(path, t('Yes, erase'), '', hidden(person))}
    <p>${textLink(path, t('Back'))}</p>`
  return narrowView(t('Erase {email}?', { email }), body)
}

async function erase(visit: AdminVisit): Promise<View> {
  const report = await erasePerson(visit.shop, visit.staff, await readPerson(visit))
  const body = html`${reportHtml(report)}
    <p>${t('Exports, backups and the systems that receive your webhooks may still have the data.')}</p>
    <p>${textLink(path, t('Erase another customer'))}</p>`
  return narrowView(t('Customer data erased'), body)
}

/** The admin pages that erase a person's data: search, preview, confirm. Operators only. */
export const erasurePages = [
  adminPage('customers:erase').get(path, () => searchView()),
  adminPage('customers:erase').post(`${path}/preview`, preview),
  adminPage('customers:erase').post(path, erase),
]
