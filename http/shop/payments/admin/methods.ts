/** The settings page for the ways in which shoppers pay. */

import { html } from 'hono/html'
import { instructionsLengthMax } from '../../../../node/shop/orders/payment-methods.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import { hasPermission } from '../../../core/auth/roles.ts'
import type { AppContext } from '../../../core/context.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { editPages } from '../../../core/ui/forms/editor.ts'
import { pair, section } from '../../../core/ui/forms/fields.ts'
import type { InputTypes } from '../../../core/ui/forms/inputs.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { getPaymentProvider } from '../provider.ts'
import { preparePaymentSettings } from '../settings.ts'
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
  const showsStripe = !isOther && hasPermission(staff, 'finances:read')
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
  const instructions = (name: string, hint: string) =>
    input.text('Instructions', { name, lengthMax: instructionsLengthMax, rows: 3, hint }).default('')
  const account = {
    holder: input.text('Account holder', { lengthMax: 70, marker: '' }).default(''),
    iban: input.text('IBAN', { lengthMax: 50, marker: '' }).default(''),
    bic: input.text('BIC', { lengthMax: 20 }).default(''),
    bank: input.text('Bank', { lengthMax: 100 }).default(''),
  }
  const countriesHint = 'Country codes, such as DE, AT. Leave it empty for all countries.'
  return {
    bankTransfer: input.group({
      enabled: input.checkbox('Offer bank transfer at checkout', { name: 'bankTransfer' }),
      account: input
        .group(account, ({ holder, iban, bic, bank }) => [pair(holder, iban), pair(bic, bank)])
        .default(undefined),
      instructions: instructions(
        'bankTransferInstructions',
        'If your account has no IBAN, enter its holder and numbers here. Shoppers see all this after they order, with the amount and the order number as the reference.',
      ),
    }),
    onDelivery: input.group({
      enabled: input.checkbox('Offer payment on delivery at checkout', { name: 'onDelivery' }),
      countries: input
        .text('Only for these countries', { lengthMax: 1_000, hint: countriesHint })
        .convert<string[]>(
          (text) => [...new Set(text.toUpperCase().match(/[^\s,;]+/g) ?? [text])],
          (codes) => codes.join(', '),
        )
        .default(undefined),
      instructions: instructions(
        'onDeliveryInstructions',
        'Such as “Please have the exact amount ready in cash.” Shoppers see them at checkout and after they order.',
      ),
    }),
  }
}

/** The admin page for the payment methods. Only operators change them, because they say where the money goes. */
export const paymentPages = editPages({
  route: { path: '/admin/payments', read: 'catalog:read', write: 'system' },
  noun: 'payment methods',
  load: ({ shop }) => shop.node.payments.settings(),
  inputs: methodInputs,
  save: (methods, { shop, revision }) =>
    shop.node.payments.configure(preparePaymentSettings(methods), revision),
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
