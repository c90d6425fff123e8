/** The cards with which staff confirm or decline a return, and the settings of returns. */

import { sum, sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import { z } from 'zod'
import { hasPermission, type Permission } from '#http/core/auth/roles.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { bestEffort, readForm, seeOther } from '#http/core/routes/page.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { buttonLink, factList, hidden, paragraph, toolbar } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { settingPages } from '#http/core/ui/forms/editor.ts'
import {
  blankForm,
  disclosure,
  field,
  section,
  type Content,
  type FormValues,
} from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import { packingPath } from '#http/shop/orders/admin/packing.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import { prefills, requestedUnits, type PrefilledForm } from '#http/shop/orders/slots.ts'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { countRequested, listUnsettled } from './node/returns.ts'
import { statementLengthsMax, type Withdrawal } from './node/withdrawal.ts'
import { listRest, listSettled, nameState } from './progress.ts'
import { describeItems, listOfOrder } from './returns.ts'
import { addressLengthMax, declineBody, pathWithdrawal, returnsSetting } from './schemas.ts'
import { withdrawalsOf } from './service.ts'

/** Returns the fields that fill in the forms of the refund and the exchange with a return's unsettled units. */
function listFields(order: OrderRecord, one: Withdrawal) {
  const items = listUnsettled(one.return!.items)
  const exchanged = items.filter(({ exchangeFor }) => exchangeFor)
  // If only exchanges are left, offer to refund those instead, because a size may have sold out.
  const refunded = items.filter(({ exchangeFor }) => !exchangeFor || exchanged.length === items.length)
  // Select the shipping if the customer keeps nothing, not even a replacement.
  const isAll =
    listExchanges(order).every(({ isVoided }) => isVoided) &&
    sumBy(refunded, ({ quantity }) => quantity) === sum(getRemainder(order).quantities)
  const exchange = exchanged.map(({ line, quantity, exchangeFor }) => ({
    [`returned-${line}`]: `${quantity}`,
    [`variant-${line}`]: exchangeFor!,
    [`quantity-${line}`]: `${quantity}`,
  }))
  const refund = refunded.map(({ line, quantity }) => ({
    [`quantity-${line}`]: `${quantity}`,
    isReturn: 'true',
    shipping: `${isAll}`,
  }))
  return { exchange, refund }
}

/**
 * Fills in a form for the open return that the URL names, while the order has the URL's `revision`. Otherwise
 * Back or an old tab would offer to credit the same items again.
 */
export const returnPrefill = prefills.fill({
  async read({ shop, context }, order, form) {
    const query = context.req.query()
    if (query['revision'] !== formatRevision(shop, order)) return {}
    const one = (await listOfOrder(shop, order)).find((item) => item.id === query['return'])
    const lines = one?.return && one.resolvedAt === null ? listFields(order, one)[form] : []
    // A primary of the previous release would refuse a change that names its return.
    const isNamed = lines.length > 0 && shop.node.supports({ level: 5 })
    // Items that have arrived are not awaited. If one is said to be damaged, none goes on sale unless staff say so.
    const arrived = lines.length > 0 &&
      one!.return!.arrivedAt && {
        restock: `${!listUnsettled(one!.return!.items).some(({ reason }) => reason === 'damaged')}`,
      }
    return Object.assign(isNamed ? { settles: one!.id } : {}, arrived, ...lines) as FormValues
  },
})

/** Tells an order's page which units open returns claim. If the read fails, the command still checks them. */
export const returnClaims = requestedUnits.fill({
  count: async (shop, order) =>
    countRequested(order, (await bestEffort(listOfOrder(shop, order, true))) ?? []),
})

/** Renders the links to the forms that settle a return, and the forms that decline or close it. */
function actionsHtml({ shop, staff }: AdminVisit, order: OrderRecord, one: Withdrawal): Content {
  // The links only name the return, because the fields of 500 lines don't fit into a URL.
  const query = toQueryString({ revision: formatRevision(shop, order), return: one.id })
  const link = (permission: Permission, form: PrefilledForm, label: string) =>
    listFields(order, one)[form].length > 0 && hasPermission(staff, permission)
      ? buttonLink(`${orderHref(order.id)}/${form}${query}`, label)
      : ''
  const message = field(blankForm, {
    name: `message-${one.id}`,
    label: t('Message to the customer'),
    rows: 3,
    lengthMax: statementLengthsMax.reply,
  })
  const decline = buttonForm(
    `/admin/withdrawals/${one.id}/decline`,
    t('Decline return'),
    'secondary',
    message,
  )
  const close = buttonForm(`/admin/withdrawals/${one.id}`, t('Close return'), 'secondary', [
    hidden({ status: 'resolved' }),
    paragraph(t('The customer is told that these items were not refunded or exchanged.')),
  ])
  return [
    toolbar(
      link('orders:write', 'exchange', t('Review exchange')),
      link('payments:write', 'refund', t('Review refund')),
    ),
    hasPermission(staff, 'orders:write')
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
            `/admin/withdrawals/${one.id}/arrival`,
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

/**
 * Renders a return. While it is open, the card has only the units that are left to settle. A packer sees no text
 * about the customer.
 */
export function returnCard(
  visit: AdminVisit,
  order: OrderRecord,
  one: Withdrawal,
  isScanned = false,
): Content {
  const { shop, staff } = visit
  if (!one.return) return ''
  const i18n = shop.branding.admin
  const isOpen = one.resolvedAt === null
  const items = [...listRest(one), ...(isOpen ? [] : listSettled(order, one))]
  return section(i18n.t(nameState(one)), [
    factList('statement', describeItems(shop, order, items, { ...shop, i18n })),
    isOpen ? [arrivalHtml(visit, one, isScanned), actionsHtml(visit, order, one)] : '',
    one.statement?.reply && hasPermission(staff, 'customers:read') ? paragraph(one.statement.reply) : '',
  ])
}

/** The page of the settings, and the routes that decline a return and mark its arrival. */
export const adminReturnPages = [
  ...settingPages(returnsSetting, {
    route: { path: '/admin/returns', read: 'settings:read', write: 'settings:write' },
    noun: msg('return settings'),
    inputs: (input) => ({
      days: input.integer(t('Return period in days'), 0, 365, {
        hint: t('From delivery or pickup. With 0, customers have only the legal withdrawal form.'),
      }),
      address: input.text(t('Where to send the parcel'), { lengthMax: addressLengthMax, rows: 5 }),
    }),
    layout: (fields) => section(t('Returns'), Object.values(fields)),
  }),
  adminPage('shipments:write').post('/admin/withdrawals/:id/arrival', async ({ shop, context }) => {
    const id = pathWithdrawal(context)
    const answer = check(z.enum(['true', 'false']), (await readForm(context))['hasArrived'], 'form')
    await withdrawalsOf(shop).markArrival(id, answer === 'true')
    const { order } = await withdrawalsOf(shop).get(id)
    return seeOther(shop, packingPath + toQueryString({ order: order!.number }))
  }),
  adminPage('orders:write').post('/admin/withdrawals/:id/decline', async ({ shop, context }) => {
    const id = pathWithdrawal(context)
    const message = (await readForm(context))[`message-${id}`]
    await withdrawalsOf(shop).decline(id, check(declineBody, { message }, 'form').message)
    return seeOther(shop, `/admin/withdrawals/${id}`)
  }),
]
