/** The withdrawal function (Directive 2011/83/EU, article 11a): a form, a confirmation step and a receipt. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { mailSetting } from '../../../node/shop/mail/mail.ts'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { statementLengthsMax, type Statement } from '../../../node/shop/withdrawals/withdrawal.ts'
import { isSoukError } from '../../../node/util/errors.ts'
import type { AppContext } from '../../core/context.ts'
import { bestEffort, loadProfile, readForm, visitors, type Visit } from '../../core/routes/page.ts'
import { keyField } from '../../core/routes/request-schemas.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { defineAsset } from '../../core/ui/assets/sources.ts'
import { alert, hidden, narrowView } from '../../core/ui/components.ts'
import { formatEmail, toMailtoUrl } from '../../core/ui/email.ts'
import { toQueryString, contentPageHref } from '../../core/ui/format.ts'
import { field, type Errors, type FormValues } from '../../core/ui/forms/fields.ts'
import type { I18n } from '../../core/ui/i18n/messages.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import type { StorefrontParts } from '../../core/ui/layouts/parts.ts'
import { withProblemStatus } from '../../core/ui/problem-view.ts'
import { emailInput } from '../accounts/storefront/components.ts'
import { withdrawPath } from '../content/legal.ts'
import { findOrderNumber, submitWithdrawal, type Receipt } from './actions.ts'
import { statementBody } from './schemas.ts'

/** The styles of the withdrawal function. */
export const withdrawalStyles = defineAsset('withdrawal.css', new URL('./storefront.css', import.meta.url))

const receiptTime = { dateStyle: 'long', timeStyle: 'long' } as const

function view(title: string, content: Html): View {
  return { ...narrowView(title, content, 'narrow withdrawal'), styles: [withdrawalStyles] }
}

function formView({ i18n, node }: AppContext, typed: FormValues, errors: Errors = {}): View {
  const filled = { typed, errors, optional: i18n.t('address.optional') }
  const policy = node.content.findLegalPage('withdrawal')
  const lengths = statementLengthsMax
  return view(
    i18n.t('withdraw.title'),
    html`<p>${i18n.t('withdraw.intro')}</p>
      <form method="post" action="${withdrawPath}" novalidate>
        ${field(filled, { name: 'name', label: i18n.t('withdraw.name'), autocomplete: 'name', lengthMax: lengths.name })}
        ${field(filled, { name: 'order', label: i18n.t('withdraw.order'), hint: i18n.t('withdraw.orderHint'), lengthMax: lengths.order })}
        ${emailInput(filled, i18n.t('withdraw.email'), i18n.t('withdraw.emailHint'))}
        ${field(filled, { name: 'items', label: i18n.t('withdraw.items'), hint: i18n.t('withdraw.itemsHint'), lengthMax: lengths.items, rows: 3, isOptional: true })}
        <button>${i18n.t('withdraw.continue')}</button>
      </form>
      ${policy === null ? '' : html`<p><a href="${contentPageHref(policy)}">${policy.title}</a></p>`}`,
  )
}

type Sources = Pick<AppContext, 'i18n' | 'node' | 'branding'>
type Fact = readonly [label: string, value: string]

function listFacts({ i18n, node, branding }: Sources, { name, order, email, items }: Statement): Fact[] {
  return [
    [i18n.t('withdraw.to'), node.quotes.settings().value.seller?.name ?? branding.brand.name],
    [i18n.t('withdraw.statement'), i18n.t('withdraw.declaration')],
    [i18n.t('withdraw.name'), name],
    [i18n.t('withdraw.order'), order],
    [i18n.t('withdraw.items'), items || i18n.t('withdraw.allItems')],
    [i18n.t('withdraw.email'), formatEmail(email)],
  ]
}

/** Returns what a receipt states: when the withdrawal arrived, and its content. */
export function listReceiptFacts(shop: Sources, { receivedAt, statement }: Receipt): Fact[] {
  const { i18n } = shop
  return [[i18n.t('withdraw.receivedAt'), i18n.date(receivedAt, receiptTime)], ...listFacts(shop, statement)]
}

function factsText(facts: readonly Fact[]): string {
  return facts.map(([label, value]) => `${label}: ${value}\n`).join('')
}

/** Returns a receipt as plain text. */
export function formatReceipt(shop: Sources, receipt: Receipt): string {
  return `${shop.i18n.t('withdraw.receiptTitle')}\n\n${factsText(listReceiptFacts(shop, receipt))}`
}

function factsHtml(facts: readonly Fact[]): Html {
  return html`<dl>
    ${facts.map(
      ([label, value]) =>
        html`<dt>${label}</dt>
          <dd>${value}</dd>`,
    )}
  </dl>`
}

/** Renders a form that sends the statement again. With the same key, it is the same withdrawal. */
function repeatForm(statement: Statement, key: string, buttons: Html): Html {
  return html`<form method="post" action="${withdrawPath}">${hidden({ ...statement, key })} ${buttons}</form>`
}

function reviewView(shop: AppContext, statement: Statement, key: string, failure: Html | null = null): View {
  const { i18n } = shop
  const buttons = html`<button name="step" value="confirm">${i18n.t('withdraw.confirm')}</button>
    <button class="secondary outline" name="step" value="edit">${i18n.t('withdraw.edit')}</button>`
  return view(
    i18n.t('withdraw.reviewTitle'),
    html`${failure === null ? html`<p>${i18n.t('withdraw.review')}</p>` : alert(failure)}
    ${factsHtml(listFacts(shop, statement))} ${repeatForm(statement, key, buttons)}`,
  )
}

/** Renders what to do if the shop can't record a withdrawal. A letter or an e-mail meets the deadline too. */
function failureHtml(shop: AppContext, statement: Statement, isUnknown: boolean): Html {
  const { i18n, node } = shop
  const { seller } = node.quotes.settings().value
  const imprint = node.content.findLegalPage('imprint')
  // Replies to the shop's e-mails go to the same address, so it is no secret.
  const { merchantAddress, senderAddress } = node.settings.read(mailSetting).value
  const email = merchantAddress ?? senderAddress
  const draft = { subject: i18n.t('withdraw.title'), body: factsText(listFacts(shop, statement)) }
  return html`<p><strong>${i18n.t(isUnknown ? 'withdraw.unknown' : 'withdraw.failed')}</strong></p>
    <p>${i18n.t('withdraw.otherWays')}</p>
    ${email === null ? '' : html`<p><a href="${toMailtoUrl(email, draft)}">${i18n.t('withdraw.byEmail', { email: formatEmail(email) })}</a></p>`}
    ${seller === null ? '' : html`<address>${`${seller.name}\n${seller.address}`}</address>`}
    ${imprint === null ? '' : html`<a href="${contentPageHref(imprint)}" target="_blank">${imprint.title}</a>`}`
}

function receiptView(shop: AppContext, receipt: Receipt, key: string): View {
  const { i18n } = shop
  const download = html`<button class="secondary" name="step" value="download">
    ${i18n.t('withdraw.download')}
  </button>`
  return view(
    i18n.t('withdraw.receiptTitle'),
    html`<p role="status">${i18n.t('withdraw.received')}</p>
      ${factsHtml(listReceiptFacts(shop, receipt))} ${repeatForm(receipt.statement, key, download)}`,
  )
}

function receiptFile(shop: AppContext, receipt: Receipt): Response {
  const headers = {
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Disposition': `attachment; filename="withdrawal-${receipt.receivedAt.slice(0, 10)}.txt"`,
    'Cache-Control': 'no-store',
  }
  return new Response(formatReceipt(shop, receipt), { headers })
}

function findErrors(i18n: I18n, typed: FormValues): Errors {
  const missing = {
    name: 'withdraw.nameMissing',
    order: 'withdraw.orderMissing',
    email: 'checkout.emailWrong',
    items: 'withdraw.tooLong',
  } as const
  const errors: { [name: string]: string } = {}
  for (const name of ['name', 'order', 'email', 'items'] as const) {
    const code = statementBody.shape[name].safeParse(typed[name] ?? '').error?.issues[0]?.code
    if (code !== undefined) errors[name] = i18n.t(code === 'too_big' ? 'withdraw.tooLong' : missing[name])
  }
  return errors
}

async function submit({ shop, context }: Visit): Promise<View | Response> {
  const typed = await readForm(context)
  const { name, order, email, items, step } = typed
  if (step === 'edit') return formView(shop, typed)
  const { data: statement } = statementBody.safeParse({ name, order, email, items })
  if (statement === undefined) return { ...formView(shop, typed, findErrors(shop.i18n, typed)), status: 400 }
  const { data: key } = keyField.safeParse(typed['key'])
  if (key === undefined || (step !== 'confirm' && step !== 'download'))
    return reviewView(shop, statement, randomUUID())
  try {
    const receipt = await submitWithdrawal(shop, context, statement, key)
    return step === 'download' ? receiptFile(shop, receipt) : receiptView(shop, receipt, key)
  } catch (error) {
    if (!isSoukError(error) || error.code === 'internal' || step === 'download') throw error
    const failure = failureHtml(shop, statement, error.code === 'outcome-unknown')
    return withProblemStatus(reviewView(shop, statement, key, failure), error)
  }
}

/** Returns the form's initial values. Only the visitor's own account and orders fill in a name and an address. */
async function prefill({ shop, context, shopper }: Visit): Promise<FormValues> {
  const number = findOrderNumber(context.req.query('order')?.slice(0, statementLengthsMax.order) ?? '')
  if (shopper === null) return { order: number ?? '' }
  const own =
    number === null
      ? null
      : await bestEffort(shop.node.orders.list({ user: shopper.claims.user, number, limit: 1 }))
  const { name = '', email = '' } = own?.items[0]?.contact ?? (await loadProfile(shop, shopper))
  return { order: number ?? '', name, email }
}

/** Renders when the shop received a withdrawal from the shopper's own order, and the link to the function. */
export async function orderWithdrawalHtml(
  { i18n, node }: AppContext,
  order: OrderRecord,
  isNew: boolean,
): Promise<Html | ''> {
  const { id, number, status } = order
  if (number === null) return ''
  // The confirmation, which every purchase loads, does without a second read.
  const page = isNew
    ? null
    : await bestEffort(node.withdrawals.list({ order: id, limit: 1 }, { stale: true }))
  const [latest] = page?.items ?? []
  const isOffered = node.content.offersWithdrawal() && status !== 'cancelled' && status !== 'refunded'
  return html`${latest === undefined ? '' : html`<p class="notice">${i18n.t('withdraw.ofOrder', { time: i18n.time(latest.receivedAt) })}</p>`}
  ${isOffered ? html`<p class="no-print"><a href="${withdrawPath}${toQueryString({ order: number })}">${i18n.t('withdraw.link')}</a></p>` : ''}`
}

/** The withdrawal function. It also works while no page links to it, because earlier e-mails may. */
export const withdrawalPages = [
  visitors.get(withdrawPath, { cost: costs.remote }, async (visit) =>
    formView(visit.shop, await prefill(visit)),
  ),
  visitors.post(withdrawPath, { cost: costs.remote }, submit),
]

/** Renders the button that leads to the withdrawal function from every page, if the shop offers it. */
export function withdrawalButton({ node, i18n }: AppContext): StorefrontParts {
  if (!node.content.offersWithdrawal()) return {}
  const link = html`<a href="${withdrawPath}" role="button" class="outline">${i18n.t('withdraw.link')}</a>`
  return { footer: html`<div>${link}</div>` }
}
