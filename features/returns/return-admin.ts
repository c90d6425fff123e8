/** The card and the page with which staff settle or decline a return, and the settings of returns. */

import { html } from 'hono/html'
import { z } from 'zod'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { bestEffort, readForm, seeOther } from '#http/core/routes/page.ts'
import { breadcrumb, relativeTime } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import {
  buttonLink,
  factList,
  hidden,
  outlineLink,
  paragraph,
  textLink,
  toolbar,
} from '#http/core/ui/components.ts'
import { formatEmail, toMailtoUrl } from '#http/core/ui/email.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { settingPages } from '#http/core/ui/forms/editor.ts'
import { blankForm, disclosure, field, section, type Content } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { loadOrder } from '#http/shop/orders/actions.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import { packingPath } from '#http/shop/orders/admin/packing.ts'
import { requestedUnits } from '#http/shop/orders/slots.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { notFound } from '#util/errors.ts'
import { changeWithdrawal } from './actions.ts'
import { countRequested, findOutcome } from './node/returns.ts'
import { statementLengthsMax, type Withdrawal } from './node/withdrawal.ts'
import { nameState } from './progress.ts'
import { describeFollowUp, itemsHtml, listSteps, returnsPath, statusBadges } from './return-status.ts'
import { listOfOrder } from './returns.ts'
import {
  addressLengthMax,
  declineBody,
  pathWithdrawal,
  returnsSetting,
  withdrawalPatchBody,
} from './schemas.ts'
import { withdrawalsOf } from './service.ts'

/** The path of the settings of returns. */
export const settingsPath = '/admin/return-settings'

/** Tells an order's page which units open returns claim. If the read fails, the command still checks them. */
export const returnClaims = requestedUnits.fill({
  count: async (shop, order) =>
    countRequested(order, (await bestEffort(listOfOrder(shop, order, true))) ?? []),
})

/** Renders the links to the forms that settle a return, and the forms that decline or close it. */
function actionsHtml(visit: AdminVisit, order: OrderRecord, one: Withdrawal): Content {
  const steps = listSteps(visit, order, one)
  const usual = steps.filter(({ isEarly }) => !isEarly)
  const early = steps.filter(({ isEarly }) => isEarly).map(({ href, label }) => outlineLink(href, label))
  const message = field(blankForm, {
    name: `message-${one.id}`,
    label: t('Message to the customer'),
    rows: 3,
    lengthMax: statementLengthsMax.reply,
  })
  const decline = buttonForm(`${returnsPath}/${one.id}/decline`, t('Decline return'), 'secondary', message)
  const close = buttonForm(`${returnsPath}/${one.id}`, t('Close return'), 'secondary', [
    hidden({ status: 'resolved' }),
    paragraph(t('The customer is told that these items were not refunded or exchanged.')),
  ])
  return [
    toolbar(usual.map(({ href, label }, at) => (at === 0 ? buttonLink : outlineLink)(href, label))),
    early.length > 0 ? disclosure(t('Settle before the parcel arrives'), toolbar(early)) : '',
    hasPermission(visit.staff, 'orders:write')
      ? [disclosure(t('Decline return'), decline), disclosure(t('Close without refund or exchange'), close)]
      : '',
  ]
}

/** Renders whether the parcel of an open return is here. After a scan of its slip, staff can change that. */
function arrivalHtml({ shop, staff }: AdminVisit, one: Withdrawal, isScanned: boolean): Content {
  const { arrivedAt } = one.return!
  const canMark = isScanned && hasPermission(staff, 'shipments:write') && shop.node.supports({ level: 5 })
  const button = (label: string, style: string) =>
    canMark
      ? html`<div class="toolbar">
          ${buttonForm(
            `${returnsPath}/${one.id}/arrival`,
            label,
            style,
            hidden({ hasArrived: arrivedAt ? 'false' : 'true' }),
          )}
        </div>`
      : ''
  if (arrivedAt === undefined)
    return canMark
      ? [
          paragraph(t('If an item is missing, don’t mark the parcel, but tell whoever refunds it.')),
          button(t('Mark parcel as arrived'), ''),
        ]
      : ''
  const text = tHtml(
    'The parcel arrived {time}. Keep its items aside until they are refunded or exchanged.',
    { time: relativeTime(shop, arrivedAt) },
  )
  return [paragraph(text), button(t('Undo'), 'secondary outline')]
}

/** Renders a return with its items, and what staff can do with it. A packer sees no text about the customer. */
export function returnCard(
  visit: AdminVisit,
  order: OrderRecord,
  one: Withdrawal,
  isScanned = false,
): Content {
  const { shop, staff } = visit
  if (!one.return) return ''
  const isOpen = one.resolvedAt === null
  return section(shop.branding.admin.t(nameState(one)), [
    itemsHtml(shop, order, one),
    isOpen ? [arrivalHtml(visit, one, isScanned), actionsHtml(visit, order, one)] : '',
    one.statement?.reply && hasPermission(staff, 'customers:read') ? paragraph(one.statement.reply) : '',
  ])
}

function customerCard({ statement, order }: Withdrawal): Html {
  const contact = statement
    ? html`${statement.name}<br />${textLink(toMailtoUrl(statement.email), formatEmail(statement.email))}`
    : t('The customer’s data was erased.')
  const orderLink = textLink(orderHref(order!.id), t('Order {number}', { number: order!.number }))
  return section(t('Customer'), [paragraph(contact, 'breakable'), paragraph(orderLink)])
}

function statusCard({ shop, staff }: AdminVisit, order: OrderRecord, one: Withdrawal): Html {
  const { receivedAt, resolvedAt } = one
  const { arrivedAt } = one.return!
  const times = factList('statement', [
    [t('return|Requested'), relativeTime(shop, receivedAt)],
    arrivedAt !== undefined && [t('Parcel arrived'), relativeTime(shop, arrivedAt)],
    resolvedAt !== null && [t('return|Ended'), relativeTime(shop, resolvedAt)],
  ])
  const followUp = describeFollowUp(order, one)
  // A settled return is reopened by voiding its credit, on the order's page.
  const canReopen =
    resolvedAt !== null && findOutcome(one) !== 'settled' && hasPermission(staff, 'orders:write')
  return section(t('Status'), [
    times,
    followUp && paragraph(outlineLink(orderHref(order.id), followUp)),
    canReopen
      ? buttonForm(`${returnsPath}/${one.id}`, t('Reopen'), 'secondary', hidden({ status: 'open' }))
      : '',
  ])
}

/** Returns the return with this id. @throws `not-found`, also for a withdrawal that is no return */
async function requireReturn(shop: AppContext, id: string): Promise<Withdrawal> {
  const one = await withdrawalsOf(shop).get(id)
  if (!one.return) throw notFound('there is no such withdrawal')
  return one
}

async function returnView(visit: AdminVisit): Promise<View> {
  const { shop, context } = visit
  const one = await requireReturn(shop, pathWithdrawal(context))
  const order = await loadOrder(shop, one.order!.id)
  const title = t('Return for {number}', { number: one.order!.number })
  const body = html`${breadcrumb(returnsPath, t('Returns'))}
    ${pageHead(html`${title} ${statusBadges(shop, order, one)}`)}
    <div class="columns">
      <div>${returnCard(visit, order, one)}</div>
      <div>${customerCard(one)} ${statusCard(visit, order, one)}</div>
    </div>`
  return { title, body }
}

/** The page of the settings, the page of a return, and the routes that change one. */
export const adminReturnPages = [
  ...settingPages(returnsSetting, {
    route: { path: settingsPath, read: 'settings:read', write: 'settings:write' },
    noun: msg('return settings'),
    inputs: (input) => ({
      days: input.integer(t('Return period in days'), 0, 365, {
        hint: t('From delivery or pickup. With 0, customers have only the legal withdrawal form.'),
      }),
      address: input.text(t('Where to send the parcel'), { lengthMax: addressLengthMax, rows: 5 }),
    }),
    layout: (fields) => section(t('Returns'), Object.values(fields)),
  }),
  adminPage('customers:read').get(`${returnsPath}/:id`, returnView),
  adminPage('orders:write').post(`${returnsPath}/:id`, async ({ shop, context }) => {
    const { id } = await requireReturn(shop, pathWithdrawal(context))
    const { status } = await readForm(context)
    await changeWithdrawal(shop, id, check(withdrawalPatchBody, { status }, 'form'))
    return seeOther(shop, `${returnsPath}/${id}`)
  }),
  adminPage('shipments:write').post(`${returnsPath}/:id/arrival`, async ({ shop, context }) => {
    const id = pathWithdrawal(context)
    const answer = check(z.enum(['true', 'false']), (await readForm(context))['hasArrived'], 'form')
    await withdrawalsOf(shop).markArrival(id, answer === 'true')
    const { order } = await withdrawalsOf(shop).get(id)
    return seeOther(shop, packingPath + toQueryString({ order: order!.number }))
  }),
  adminPage('orders:write').post(`${returnsPath}/:id/decline`, async ({ shop, context }) => {
    const id = pathWithdrawal(context)
    const message = (await readForm(context))[`message-${id}`]
    await withdrawalsOf(shop).decline(id, check(declineBody, { message }, 'form').message)
    return seeOther(shop, `${returnsPath}/${id}`)
  }),
]
