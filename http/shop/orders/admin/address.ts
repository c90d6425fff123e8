/** The page on which staff correct the recipient and address of an order. */

import { html } from 'hono/html'
import { pickAddress } from '#crdt/order-details.ts'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import { adminPage } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { paragraph, textLink, warningNotice } from '#http/core/ui/components.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { type AddressFormOptions, addressInput } from '#http/shop/addresses/address.ts'
import { billingInput } from '#http/shop/addresses/billing.ts'
import { loadPathOrder } from '#http/shop/orders/actions.ts'
import { loadPaymentRecord } from '#http/shop/orders/payment/refunds.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentRecord } from '#node/shop/payments/payment.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { nameOrder, orderHref, readRevision } from './components.ts'
import { packingNotice } from './holds.ts'

const addressHref = ({ id }: OrderRecord): string => `${orderHref(id)}/address`

function isCorrectable({ contact, status }: OrderRecord): boolean {
  return contact !== undefined && isSale(status)
}

/** Renders the link to the address page, if the order has an address that can be corrected. */
export function addressLink(staff: Staff, order: OrderRecord): Html | '' {
  if (!isCorrectable(order) || !hasPermission(staff, 'orders:write')) return ''
  return paragraph(textLink(addressHref(order), t('Edit address')))
}

/**
 * Returns the options of the address form. If the order has a `quote` (its stored shipping and tax
 * calculation), that calculation is only valid for the order's country, so no other country is offered.
 */
function toOptions({ quote, contact }: OrderRecord): AddressFormOptions {
  return quote === undefined || contact?.country === undefined ? {} : { countries: [contact.country] }
}

function protectionNotice(record: PaymentRecord | null): Html | '' {
  const session = record?.sessions.find(
    ({ status, addressIndex }) =>
      (status === 'paid' || status === 'processing') && addressIndex !== undefined,
  )
  if (session === undefined) return ''
  const text = t(
    'The payment at {provider} names the shipping address. If you ship to another, you may lose seller protection in a dispute.',
    { provider: session.provider },
  )
  return warningNotice(text)
}

const path = '/admin/orders/:id/address'

const editor = new Editor({
  route: { path, listPath: '/admin/orders/:id', donePath: '/admin/orders/:id' },
  noun: msg('order'),
  load: async (visit) => {
    const { shop } = visit
    const order = await loadPathOrder(visit)
    const { contact = {} } = order
    const value = { address: pickAddress(contact), email: contact.email, billing: contact }
    return {
      order,
      record: await loadPaymentRecord(shop, order),
      value,
      revision: Number(formatRevision(shop, order)),
    }
  },
  inputs: (input, { shop, stored }) => ({
    address: addressInput(shop.branding.admin, toOptions(stored.order)),
    email: input.email(t('Email')).default(undefined),
    billing: billingInput(shop.branding.admin),
    ignoreShippingRates: input.checkbox(
      t('Keep the shipping method and its price, whatever my rates say for this address'),
    ),
  }),
  save: ({ address, email, billing, ignoreShippingRates }, { shop, staff, stored, typed }) => {
    const contact = { ...address, ...omitUndefined({ email }), ...billing }
    const revision = readRevision(shop, typed['revision'])
    return shop.node.orders.correctContact(stored.order.id, {
      contact,
      ignoreShippingRates,
      revision,
      by: staff.name,
    })
  },
  layout: (
    { address, email, billing, ignoreShippingRates },
    { shop, stored: { order, record }, isRejected },
  ) => {
    const intro = t(
      'Shipping and tax stay as they are, so the new address must have the same tax. If the order has an invoice, its page then offers a new one.',
    )
    return {
      title: t('Edit address'),
      listLabel: nameOrder(order),
      isWide: true,
      formClass: 'box correction',
      fields: html`${packingNotice(shop, order)} ${protectionNotice(record)}
        <p>
          ${intro}
          ${toOptions(order).countries && t('For another country, cancel the order and place a new one.')}
        </p>
        ${address} ${email} ${billing} ${isRejected && order.quote?.shippingMethod && ignoreShippingRates}
        <button formnovalidate>${t('Save')}</button>`,
      buttons: '',
    }
  },
})

/**
 * The routes of the page that edits an order's address. If the order has changed since the form was rendered,
 * the generic `Editor` responds with status 412. That is replaced by 409, to match the order's other forms.
 */
export const orderAddressPages = [
  adminPage('orders:write').get(path, async (visit) => {
    const order = await loadPathOrder(visit)
    return isCorrectable(order) ? await editor.show(visit) : seeOther(visit.shop, orderHref(order.id))
  }),
  adminPage('orders:write').post(path, async (visit) => {
    const result = await editor.save(visit)
    return result instanceof Response || result.status !== 412 ? result : { ...result, status: 409 }
  }),
]
