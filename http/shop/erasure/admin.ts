import { html } from 'hono/html'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm } from '#http/core/routes/page.ts'
import { notice, descriptionList, hidden, narrowView, paragraph, textLink } from '#http/core/ui/components.ts'
import { field } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import type { ErasureReport } from '#node/shop/erasure/erasure.ts'
import { erasePerson, erasureBody } from './actions.ts'

const path = '/admin/erasures'
const emailControl = {
  name: 'email',
  inputMode: 'email',
  lengthMax: 254,
  attributes: html`minlength="3"`,
} as const

function searchView(message: Html | '' = ''): View {
  const intro = t(
    'Find a customer’s account and orders by email address. You can review them before anything is erased.',
  )
  const emailField = field({ typed: {}, optional: '' }, { ...emailControl, label: t('Email') })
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

function reportHtml(report: ErasureReport): Html {
  const { account, closedOrders, openOrders, pending, invoices } = report
  const { withdrawals, subscribers } = report.rowsByModule
  const facts = descriptionList({
    [t('Account')]: account === null ? t('account|none') : t('yes'),
    [t('Closed orders')]: closedOrders,
    [t('Open orders')]: openOrders,
    [t('Invoices')]: invoices,
    ...(withdrawals !== undefined && { [t('Withdrawals')]: withdrawals }),
    ...(subscribers !== undefined && { [t('Mailing list')]: subscribers > 0 ? t('yes') : t('no') }),
    ...(report.records > 0 && { [t('Records of extensions')]: report.records }),
  })
  const counts = html`${facts} ${formerAccountsHtml(report)} ${retentionHtml(report)}`
  if (openOrders === 0) return counts
  const intro = t(
    'These open orders keep their contact details until they are shipped, canceled or refunded. An invoice that is issued by then keeps the name and address for your retention period.',
  )
  const more =
    openOrders > pending.length
      ? html`<li>${t('and {count} more', { count: openOrders - pending.length })}</li>`
      : ''
  return html`${counts}
    <p>${intro}</p>
    <ul>
      ${pending.map(({ id, number }) => html`<li>${textLink(orderHref(id), number ?? id)}</li>`)} ${more}
    </ul>`
}

async function readEmail({ context }: AdminVisit): Promise<string> {
  return check(erasureBody, await readForm(context), 'form').email
}

async function preview(visit: AdminVisit): Promise<View> {
  const email = await readEmail(visit)
  const report = await visit.shop.node.erasures.preview(email)
  const count = report.closedOrders + report.openOrders + report.formerAccounts.length + report.records
  if (report.account === null && count === 0 && !Object.values(report.rowsByModule).some(Boolean))
    return searchView(notice(t('No account or orders found for {email}.', { email })))
  const warning = t(
    'This deletes the account, its addresses and its cart. Orders are kept without contact details, notes or tracking numbers, and withdrawals without their statements. This can’t be undone.',
  )
  const body = html`${reportHtml(report)}
    <p>${warning}</p>
    ${buttonForm(path, t('Yes, erase'), '', hidden({ email }))}
    <p>${textLink(path, t('Back'))}</p>`
  return narrowView(t('Erase {email}?', { email }), body)
}

async function erase(visit: AdminVisit): Promise<View> {
  const report = await erasePerson(visit.shop, visit.staff, await readEmail(visit))
  const body = html`${reportHtml(report)}
    <p>${t('Exports, backups and the systems that receive your webhooks may still have the data.')}</p>
    <p>${textLink(path, t('Erase another customer'))}</p>`
  return narrowView(t('Customer data erased'), body)
}

/** The admin pages that erase a person's data: search by email, preview, confirm. Operators only. */
export const erasurePages = [
  adminPage('customers:erase').get(path, () => searchView()),
  adminPage('customers:erase').post(`${path}/preview`, preview),
  adminPage('customers:erase').post(path, erase),
]
