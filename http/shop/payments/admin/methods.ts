/** The settings page for the ways in which shoppers pay. */

import { html } from 'hono/html'
import { instructionsLengthMax } from '../../../../node/shop/orders/payment-methods.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import { hasPermission } from '../../../core/auth/roles.ts'
import type { AppContext } from '../../../core/context.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { editPages } from '../../../core/ui/forms/editor.ts'
import { section } from '../../../core/ui/forms/fields.ts'
import { InputTypes, type InputOptions } from '../../../core/ui/forms/inputs.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { getPaymentProvider } from '../provider.ts'
import { stripeSection } from './stripe.ts'

/** Renders the status of the payment provider, which the operator sets with flags. */
async function providerSection({ shop, staff }: AdminVisit): Promise<Html> {
  const provider = getPaymentProvider(shop)
  const status =
    provider === null
      ? html`<p>Not connected.</p>`
      : html`<p>Shoppers pay online through <strong>${provider.name}</strong>.</p>`
  const isOther = provider !== null && !shop.node.stripe.hasKey
  // Stripe's status names orders.
  const showsStripe = !isOther && hasPermission(staff, 'orders:read')
  return section('Online payments', html`${status} ${showsStripe ? await stripeSection(shop) : ''}`)
}

function describeDeadline(minutes: number | null): string {
  if (minutes === null) return 'stays open, and keeps its stock until you cancel it'
  const [size, unit] =
    minutes % 1_440 === 0 ? [1_440, 'day'] : minutes % 60 === 0 ? [60, 'hour'] : [1, 'minute']
  return `is canceled after ${formatCount(minutes / size, unit)}`
}

function deadlineHtml({ node }: AppContext): Html {
  const { payWithinHours: hours, payOnlineWithinMinutes } = node.quotes.settings().value
  const text = html`<p>
    An order that awaits an online payment ${describeDeadline(payOnlineWithinMinutes)}. One that awaits a
    transfer, or has no payment method and has not shipped,
    ${describeDeadline(hours === null ? null : hours * 60)}.
    <a href="/admin/checkout">Change the deadlines and the limits on unpaid orders</a>
  </p>`
  return section('Payment deadlines', text)
}

const noMethodWarning = html`<p class="notice warning">
  No payment method is on. Shoppers can order, but aren’t told how to pay. If you collect money yourself,
  record each payment or ship the order before its deadline, or remove the deadline.
</p>`

function methodInputs(input: InputTypes) {
  const method = (name: string, offer: string, label: string, options: InputOptions) => {
    const text = input.text(label, {
      name: `${name}Instructions`,
      lengthMax: instructionsLengthMax,
      ...options,
    })
    return input.group({ enabled: input.checkbox(offer, { name }), instructions: text.default('') })
  }
  return {
    bankTransfer: method('bankTransfer', 'Offer bank transfer at checkout', 'Bank details', {
      rows: 4,
      marker: '',
      hint: 'The account holder, and the IBAN and BIC or the routing and account numbers. Shoppers see them after they order, with the amount and the order number as the reference.',
    }),
    onDelivery: method('onDelivery', 'Offer payment on delivery at checkout', 'Instructions', {
      rows: 2,
      hint: 'Such as “Please have the exact amount ready in cash.” Shoppers see them at checkout and after they order.',
    }),
  }
}

/** The admin page for the payment methods. Only operators change them, because they say where the money goes. */
export const paymentPages = editPages({
  route: { path: '/admin/payments', read: 'catalog:read', write: 'system' },
  noun: 'payment methods',
  load: ({ shop }) => shop.node.payments.settings(),
  inputs: methodInputs,
  save: (methods, { shop, revision }) => shop.node.payments.configure(methods, revision),
  layout: async ({ bankTransfer, onDelivery }, visit) => ({
    title: 'Payments',
    intro: html`${visit.shop.node.payments.listMethods().length === 0 ? noMethodWarning : ''}
      <div class="settings-form">${await providerSection(visit)}</div>`,
    fields: html`${section('Bank transfer', bankTransfer, 'An order waits under “Awaiting payment” until you record the transfer.')}
    ${section('Payment on delivery', onDelivery, 'An order is ready to ship at once, and never expires. Record its payment when you receive it.')}
    ${deadlineHtml(visit.shop)}`,
    ...(hasPermission(visit.staff, 'system')
      ? {}
      : { buttons: 'Only an operator can change the payment methods.' }),
  }),
})
