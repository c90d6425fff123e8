/** The settings page for the ways in which shoppers pay. */

import { html } from 'hono/html'
import { instructionsLengthMax, type PaymentSettings } from '../../../../node/shop/orders/payment-methods.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import { hasPermission } from '../../../core/auth/roles.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import { field, type FormValues } from '../../../core/ui/forms/fields.ts'
import {
  checkbox,
  createForm,
  FormReader,
  section,
  submit,
  type SettingsForm,
} from '../../../core/ui/forms/settings-form.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { settingsHead } from '../../../core/ui/layouts/settings-head.ts'
import { doneNotice, settingsView } from '../../quotes/admin/editing.ts'
import { getPaymentProvider } from '../payments.ts'
import { stripeSection } from './stripe.ts'

const path = '/admin/payments'

type Method = keyof PaymentSettings

const methods = {
  bankTransfer: {
    title: 'Bank transfer',
    intro: 'An order waits under “Awaiting payment” until you record the transfer.',
    label: 'Offer bank transfer at checkout',
    field: 'Bank details',
    hint: 'The account holder, and the IBAN and BIC or the routing and account numbers. Shoppers see them after they order, with the amount and the order number as the reference.',
  },
  onDelivery: {
    title: 'Payment on delivery',
    intro: 'An order is ready to ship at once, and never expires. Record its payment when you receive it.',
    label: 'Offer payment on delivery at checkout',
    field: 'Instructions',
    hint: 'Such as “Please have the exact amount ready in cash.” Shoppers see them at checkout and after they order.',
  },
}
const methodNames = Object.keys(methods) as Method[]

function toFormValues({ node }: AppContext): FormValues {
  const { value, revision } = node.payments.settings()
  const fields = methodNames.flatMap((name) => [
    ...(value[name].enabled ? [[name, 'on'] as const] : []),
    [`${name}Instructions`, value[name].instructions] as const,
  ])
  return { revision: String(revision), ...Object.fromEntries(fields) }
}

function methodSection(form: SettingsForm, name: Method): Html {
  const { title, intro, label, field: fieldLabel, hint } = methods[name]
  const instructions = field(name === 'bankTransfer' ? { ...form, optional: '' } : form, {
    name: `${name}Instructions`,
    label: fieldLabel,
    lengthMax: instructionsLengthMax,
    rows: name === 'bankTransfer' ? 4 : 2,
    isOptional: true,
    hint,
  })
  return section(title, html`${checkbox(form, name, label)} ${instructions}`, intro)
}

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

function paymentsView({ shop, staff }: AdminVisit, form: SettingsForm, provider: Html): View {
  const warning = html`<p class="notice warning">
    No payment method is on. Shoppers can order, but aren’t told how to pay. If you collect money yourself,
    record each payment or ship the order before its deadline, or remove the deadline.
  </p>`
  const save = hasPermission(staff, 'system')
    ? html`<div class="toolbar"><button>Save</button></div>`
    : html`<p>Only an operator can change the payment methods.</p>`
  const body = html`${settingsHead(shop, path)} ${form.message}
    ${shop.node.payments.listMethods().length === 0 ? warning : ''}
    <div class="settings-form">${provider}</div>
    <form class="settings-form" method="post" action="${path}">
      ${hidden({ revision: form.typed['revision'] })} ${methodNames.map((name) => methodSection(form, name))}
      ${deadlineHtml(shop)} ${save}
    </form>`
  return settingsView('Payments', body)
}

async function save(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const reader = new FormReader(shop, await readForm(context))
  const read = (name: Method): PaymentSettings[Method] => {
    const instructions = reader.text(`${name}Instructions`) ?? ''
    if (instructions.length > instructionsLengthMax)
      reader.fail(`${name}Instructions`, `Enter at most ${instructionsLengthMax} characters.`)
    return { enabled: reader.isChecked(name), instructions }
  }
  const value = { bankTransfer: read('bankTransfer'), onDelivery: read('onDelivery') }
  const provider = await providerSection(visit)
  const revision = Number(/^\d{1,15}$/.exec(reader.typed['revision'] ?? '')?.[0] ?? 0)
  return await submit(reader, {
    save: async () => {
      await shop.node.payments.configure(value, revision)
      return seeOther(shop, `${path}?done=saved`)
    },
    toInput: (at) => (at === 'bankTransfer.instructions' ? 'bankTransferInstructions' : undefined),
    view: (form) => paymentsView(visit, form, provider),
    staleView: ({ typed }) => {
      const message = html`Not saved. Someone else changed the payment methods while you were editing.
        <a href="${path}" target="_blank">View their changes</a>, or save again to overwrite them.`
      const newest = String(shop.node.payments.settings().revision)
      return paymentsView(visit, createForm({ ...typed, revision: newest }, alert(message)), provider)
    },
  })
}

/** The admin page for the payment methods. Only operators change them, because they say where the money goes. */
export const paymentPages = [
  adminPage('catalog:read').get(path, async (visit) =>
    paymentsView(
      visit,
      createForm(toFormValues(visit.shop), doneNotice(visit, 'Payment methods')),
      await providerSection(visit),
    ),
  ),
  adminPage('system').post(path, save),
]
