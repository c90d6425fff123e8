/** The settings page for the ways in which shoppers pay. */

import { html } from 'hono/html'
import { isQRIBAN } from 'ibantools'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { paragraph, table, textLink, warningNotice } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { pair, section } from '#http/core/ui/forms/fields.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { methodLabels } from '#http/shop/orders/admin/payment.ts'
import { lacksBic } from '#http/shop/orders/payment/epc-qr.ts'
import { preparePaymentSettings } from '#http/shop/payments/settings.ts'
import { instructionsLengthMax } from '#node/shop/orders/payment-methods.ts'
import { gatewaySections } from './gateways.ts'

/**
 * Renders the status of the payment providers. They can't be edited here, because the operator configures
 * them with command-line flags.
 */
async function providerSection({ shop, staff }: AdminVisit): Promise<Html> {
  const provider = shop.node.gateways
    .listOffered()
    .map((definition) => definition.name)
    .join(', ')
  const status =
    provider === ''
      ? t('Not connected.')
      : tHtml('Shoppers pay online through <strong>{provider}</strong>.', { provider })
  // The gateways' details mention orders and their amounts, so they need the permission `finances:read`.
  const details = hasPermission(staff, 'finances:read') ? await gatewaySections(shop) : ''
  return section(t('Online payments'), [paragraph(status), details])
}

/** Renders the methods that the checkout offers in each further currency, if the shop has any. */
function currenciesHtml({ node }: AppContext): Html | '' {
  const rows = node.currency
    .listOffered()
    .slice(1)
    .map((currency) => {
      const names = node.payments
        .listMethods({ currency })
        .flatMap((method) =>
          method === 'online'
            ? node.gateways.listOffered({ currency }).map((definition) => definition.name)
            : t(methodLabels[method]),
        )
      const none = node.payments.isPayable({ currency })
        ? '–'
        : warningNotice(t('No payment method takes this currency, so its orders are refused.'))
      return [currency, names.join(', ') || none]
    })
  const hint = t('Bank transfer is offered only in a currency that has a bank account.')
  return rows.length === 0
    ? ''
    : section(t('Further currencies'), table('list', [t('Currency'), t('Payment methods')], rows), hint)
}

function describeDeadline(minutes: number | null): string {
  if (minutes === null) return t('stays open, and keeps its stock until you cancel it')
  if (minutes % 1_440 === 0)
    return t('is canceled after {count, plural, one {# day} other {# days}}', { count: minutes / 1_440 })
  if (minutes % 60 === 0)
    return t('is canceled after {count, plural, one {# hour} other {# hours}}', { count: minutes / 60 })
  return t('is canceled after {count, plural, one {# minute} other {# minutes}}', { count: minutes })
}

function deadlineHtml({ node }: AppContext): Html {
  const { payWithinHours: hours, payOnlineWithinMinutes } = node.quotes.checkoutSettings
  const deadlines = t(
    'An order that awaits an online payment {online}. One that awaits a transfer, or has no payment method and has not shipped, {transfer}.',
    {
      online: describeDeadline(payOnlineWithinMinutes),
      transfer: describeDeadline(hours === null ? null : hours * 60),
    },
  )
  const link = textLink('/admin/checkout', t('Change the deadlines and the limits on unpaid orders'))
  return section(t('Payment deadlines'), paragraph([deadlines, ' ', link]))
}

function noMethodWarning({ node }: AppContext): Html | '' {
  if (node.payments.listMethods().length > 0) return ''
  return warningNotice(
    t(
      'No payment method is on. Shoppers can order, and are told that you will get in touch about the payment. Record each payment or ship the order before its deadline, or remove the deadline.',
    ),
  )
}

function accountWarning({ node }: AppContext): Html | '' {
  const { account } = node.payments.settings().value.bankTransfer
  if (account === undefined) return ''
  // Warn if the stored account is a Swiss QR-IBAN. The form rejects those now, but earlier releases accepted
  // them.
  if (isQRIBAN(account.iban))
    return warningNotice(
      t(
        'Banks refuse transfers to your QR-IBAN, because orders have no QR reference. Enter your account’s ordinary IBAN.',
      ),
    )
  if (node.catalog.currency().code !== 'EUR' || !lacksBic(account)) return ''
  return warningNotice(
    t('Enter your BIC to give shoppers a QR code. It is required for an account outside the EEA.'),
  )
}

/** Returns the input of a bank account, which `prepareAccount` has yet to check. */
export function accountInput(input: InputTypes) {
  const account = {
    holder: input.text(t('Account holder'), { lengthMax: 70, marker: '' }).default(''),
    iban: input.text('IBAN', { lengthMax: 50, marker: '' }).default(''),
    bic: input.text('BIC', { lengthMax: 20 }).default(''),
    bank: input.text(t('Bank'), { lengthMax: 100 }).default(''),
  }
  return input.group(account, ({ holder, iban, bic, bank }) => [pair(holder, iban), pair(bic, bank)])
}

function methodInputs(input: InputTypes) {
  const instructions = (name: string, hint: string) =>
    input
      .text(t('payment|Instructions'), { name, lengthMax: instructionsLengthMax, rows: 3, hint })
      .default('')
  const countriesHint = t('Country codes, such as DE, AT. Leave it empty for all countries.')
  return {
    bankTransfer: input.group({
      enabled: input.checkbox(t('Offer bank transfer at checkout'), { name: 'bankTransfer' }),
      account: accountInput(input).default(undefined),
      instructions: instructions(
        'bankTransferInstructions',
        t(
          'If your account has no IBAN, enter its holder and numbers here. Shoppers see all this after they order, with the amount and the order number as the reference.',
        ),
      ),
    }),
    onDelivery: input.group({
      enabled: input.checkbox(t('Offer payment on delivery at checkout'), { name: 'onDelivery' }),
      countries: input
        .text(t('Only for these countries'), { lengthMax: 1_000, hint: countriesHint })
        .convert<string[]>(
          (text) => [...new Set(text.toUpperCase().match(/[^\s,;]+/g) ?? [text])],
          (codes) => codes.join(', '),
        )
        .default(undefined),
      instructions: instructions(
        'onDeliveryInstructions',
        t(
          'Such as “Please have the exact amount ready in cash.” Shoppers see them at checkout and after they order.',
        ),
      ),
    }),
  }
}

/**
 * The admin page for the payment methods. Changing them needs the `system` permission, because they include
 * the bank account that shoppers pay into.
 */
export const paymentPages = editPages({
  route: { path: '/admin/payments', read: 'catalog:read', write: 'system', isSensitive: true },
  noun: msg('payment methods'),
  load: ({ shop }) => shop.node.payments.settings(),
  inputs: methodInputs,
  save: (methods, { shop, revision }) =>
    shop.node.payments.configure(preparePaymentSettings(methods), revision),
  layout: async ({ bankTransfer, onDelivery }, visit) => ({
    title: t('Payments'),
    intro: html`${noMethodWarning(visit.shop)} ${accountWarning(visit.shop)}
      <div class="settings-form">${await providerSection(visit)}</div>`,
    fields: [
      section(
        t('Bank transfer'),
        bankTransfer,
        t('An order waits under “Awaiting payment” until you record the transfer.'),
      ),
      section(
        t('Payment on delivery'),
        onDelivery,
        t(
          'An order is ready to ship at once. If it takes tracked stock or a limited code, it expires like a transfer unless you ship, edit or confirm it. Record its payment when you receive it.',
        ),
      ),
      currenciesHtml(visit.shop),
      deadlineHtml(visit.shop),
    ],
    ...(!hasPermission(visit.staff, 'system') && {
      buttons: t('Only an owner can change the payment methods.'),
    }),
  }),
})
