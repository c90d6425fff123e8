/** The page on which staff correct the recipient and address of an order. */

import { html } from 'hono/html'
import { isSale } from '../../../../node/shop/orders/ledger.ts'
import type { OrderRecord } from '../../../../node/shop/orders/order.ts'
import { toStoredEmail } from '../../../../node/util/email.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { emailField } from '../../../core/routes/request-schemas.ts'
import { breadcrumb } from '../../../core/ui/admin-components.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import { formatEmail } from '../../../core/ui/email.ts'
import { field, hasErrors, type FormValues } from '../../../core/ui/forms/fields.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import {
  addressFields,
  addressToFormValues,
  validateAddress,
  type AddressFormOptions,
} from '../../addresses/address.ts'
import { pathOrder } from '../schemas.ts'
import { formatRevision } from '../serializers.ts'
import { describeFailure, formatOrderNumber, orderHref, readRevision, type Failure } from './components.ts'

const addressHref = ({ id }: OrderRecord): string => `${orderHref(id)}/address`

function isCorrectable({ contact, status }: OrderRecord): boolean {
  return contact !== undefined && isSale(status)
}

/** Renders the link to the address page, if the order has an address that can be corrected. */
export function addressLink(order: OrderRecord): Html | '' {
  if (!isCorrectable(order)) return ''
  return html`<p class="needs-write"><a href="${addressHref(order)}">Edit address</a></p>`
}

/** An order that was priced by destination keeps its country. */
function toOptions({ quote, contact }: OrderRecord): AddressFormOptions {
  return quote === undefined || contact?.country === undefined ? {} : { countries: [contact.country] }
}

function addressView(
  shop: AppContext,
  order: OrderRecord,
  typed: FormValues,
  failure: Partial<Failure> = {},
): View {
  const state = { typed, errors: failure.errors ?? {}, optional: '(optional)' }
  const title = 'Edit address'
  const body = html`${breadcrumb(orderHref(order.id), `Order ${formatOrderNumber(order)}`)}
    <h1>${title}</h1>
    ${alert(failure.message ?? null)}
    <form class="box correction" method="post" action="${addressHref(order)}">
      ${hidden({ revision: formatRevision(shop, order) })}
      <p>
        Shipping, tax and issued invoices stay as they are.
        ${toOptions(order).countries === undefined ? '' : 'For another country, cancel the order and place a new one.'}
      </p>
      ${addressFields(shop.branding.english, state, toOptions(order))}
      ${field(state, { name: 'email', label: 'Email', type: 'email', lengthMax: 254, isOptional: true })}
      <button>Save</button>
    </form>`
  return { title, body, status: failure.status ?? 200 }
}

async function save({ shop, context, staff }: AdminVisit): Promise<View | Response> {
  const { orders } = shop.node
  const { english } = shop.branding
  const typed = await readForm(context)
  const revision = readRevision(shop, typed)
  const { order } = await orders.get(pathOrder(context))
  const { address, errors: addressErrors } = validateAddress(english, typed, toOptions(order))
  const email = (typed['email'] ?? '').trim()
  const wrongEmail =
    email === '' || emailField.safeParse(email).success ? null : english.t('entry.emailWrong')
  const errors = wrongEmail === null ? addressErrors : { ...addressErrors, email: wrongEmail }
  if (hasErrors(errors)) return addressView(shop, order, typed, { status: 400, errors })
  try {
    const contact = email === '' ? address : { ...address, email: toStoredEmail(email) }
    await orders.correctContact(order.id, { contact, revision, by: staff.name })
    return seeOther(shop, orderHref(order.id))
  } catch (error) {
    return addressView(shop, order, typed, describeFailure(shop, error))
  }
}

/** The address page of an order. */
export const orderAddressPages = [
  adminPage('orders:write').get('/admin/orders/:id/address', async ({ shop, context }) => {
    const { order } = await shop.node.orders.get(pathOrder(context))
    if (!isCorrectable(order)) return seeOther(shop, orderHref(order.id))
    return addressView(shop, order, {
      ...addressToFormValues(order.contact ?? {}),
      email: formatEmail(order.contact?.email ?? ''),
    })
  }),
  adminPage('orders:write').post('/admin/orders/:id/address', save),
]
