/** The withdrawal function (Directive 2011/83/EU, article 11a): a form, a confirmation step and a receipt. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { z } from 'zod'
import type { Contact } from '#crdt/order-details.ts'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import { checkForm } from '#http/core/routes/input.ts'
import { keepResult, readResult } from '#http/core/routes/link-tokens.ts'
import { bestEffort, loadProfile, readForm, visitors, type Visit } from '#http/core/routes/page.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import {
  alert,
  buttonLink,
  hidden,
  narrowView,
  definitions,
  paragraph,
  quietNotice,
  textLink,
  postForm,
  strongText,
  valueButton,
  newTabLink,
} from '#http/core/ui/components.ts'
import { formatEmail, toMailtoUrl } from '#http/core/ui/email.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { FormValues, Content } from '#http/core/ui/forms/fields.ts'
import { shopperForm, shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { StorefrontParts } from '#http/core/ui/layouts/parts.ts'
import { withProblemStatus } from '#http/core/ui/problem-view.ts'
import { ownEmail } from '#http/shop/accounts/storefront/components.ts'
import { listSellerAddress } from '#http/shop/addresses/seller.ts'
import { isUnderEuLaw } from '#http/shop/content/eu-law.ts'
import type { MailLink } from '#http/shop/content/slots.ts'
import { contentPageHref, legalPageLink } from '#http/shop/content/storefront.ts'
import type { ShopperOrder, ShopperTasks } from '#http/shop/orders/slots.ts'
import { findOrderNumber } from '#http/shop/orders/typed-number.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { isSoukError } from '#util/errors.ts'
import { submitWithdrawal, type Receipt } from './actions.ts'
import { statementLengthsMax, type Statement } from './node/withdrawal.ts'
import { listReturnTasks } from './return-pages.ts'
import { listOfOrder } from './returns.ts'
import { statementBody } from './schemas.ts'

const withdrawPath = '/withdraw'
const keptSchema = z.object({
  receipt: z.object({ id: z.string(), receivedAt: z.string(), statement: statementBody }),
  key: z.string(),
})
const receiptTime = { dateStyle: 'long', timeStyle: 'long' } as const

function view(title: string, content: Html): View {
  return narrowView(title, content, 'narrow withdrawal')
}

type Sources = Pick<AppContext, 'i18n' | 'node' | 'branding'>
type Fact = readonly [label: string, value: string]

function listFacts({ i18n, node, branding }: Sources, { name, order, email, items }: Statement): Fact[] {
  return [
    [i18n.t('withdraw.to'), node.quotes.checkoutSettings.seller?.name ?? branding.brand.name],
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

function factsText({ i18n }: Sources, facts: readonly Fact[]): string {
  return facts.map(([label, value]) => `${i18n.labeled(label, value)}\n`).join('')
}

/** Returns a receipt as plain text. */
export function formatReceipt(shop: Sources, receipt: Receipt): string {
  return `${shop.i18n.t('withdraw.receiptTitle')}\n\n${factsText(shop, listReceiptFacts(shop, receipt))}`
}

/**
 * Renders a form that posts the statement again in hidden fields. It carries the same idempotency `key`, so
 * it never records a second withdrawal.
 */
function repeatForm(statement: Statement, key: string, buttons: Html): Html {
  return postForm(withdrawPath, html`${hidden({ ...statement, key })} ${buttons}`)
}

function reviewView(shop: AppContext, statement: Statement, key: string, failure: Html | null = null): View {
  const { i18n } = shop
  const buttons = html`${valueButton('step', 'confirm', i18n.t('withdraw.confirm'))}
  ${valueButton('step', 'edit', i18n.t('withdraw.edit'), 'secondary outline')}`
  const body = html`${failure === null ? paragraph(i18n.t('withdraw.review')) : alert(failure)}
    <dl>${definitions(listFacts(shop, statement))}</dl>
    ${repeatForm(statement, key, buttons)}`
  return view(i18n.t('withdraw.reviewTitle'), body)
}

/**
 * Renders the message for when the shop could not record a withdrawal. It tells the consumer to send a letter
 * or an email instead, which also meets the legal deadline.
 */
function failureHtml(shop: AppContext, statement: Statement, isUnknown: boolean): Html {
  const { i18n, node } = shop
  const { seller, country } = node.quotes.checkoutSettings
  const imprint = node.content.findLegalPage('imprint')
  // Offer the merchant's own email address. Showing it reveals nothing, because replies to the shop's
  // emails already go to that address.
  const { merchantAddress, senderAddress } = node.settings.read(mailSetting).value
  const email = merchantAddress ?? senderAddress
  const draft = { subject: i18n.t('withdraw.title'), body: factsText(shop, listFacts(shop, statement)) }
  const mailLink = (to: string): Html =>
    textLink(toMailtoUrl(to, draft), i18n.t('withdraw.byEmail', { email: formatEmail(to) }))
  const address = seller && [seller.name, ...listSellerAddress(seller, country)].join('\n')
  const imprintLink =
    imprint === null ? '' : newTabLink(contentPageHref(imprint), i18n.translate(imprint.title, 'page'))
  return html`${paragraph(strongText(i18n.t(isUnknown ? 'withdraw.unknown' : 'withdraw.failed')))}
  ${paragraph(i18n.t('withdraw.otherWays'))} ${email !== null && paragraph(mailLink(email))}
  ${address !== null && html`<address>${address}</address>`} ${imprintLink}`
}

function receiptView(shop: AppContext, receipt: Receipt, key: string): View {
  const { i18n } = shop
  const download = valueButton('step', 'download', i18n.t('withdraw.download'), 'secondary')
  const body = html`<p role="status">${i18n.t('withdraw.received')}</p>
    <dl>${definitions(listReceiptFacts(shop, receipt))}</dl>
    ${repeatForm(receipt.statement, key, download)}`
  return view(i18n.t('withdraw.receiptTitle'), body)
}

function receiptFile(shop: AppContext, receipt: Receipt): Response {
  // The merchant can change the name, so remove whatever doesn't belong in a header.
  const name = shop.i18n.t('withdraw.fileName').replaceAll(/[^\w-]/g, '')
  const headers = {
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Disposition': `attachment; filename="${name}-${receipt.receivedAt.slice(0, 10)}.txt"`,
    'Cache-Control': 'no-store',
  }
  return new Response(formatReceipt(shop, receipt), { headers })
}

async function withdraw({ shop, context }: Visit, statement: Statement, typed: FormValues) {
  const { step } = typed
  const { data: key } = keyField.safeParse(typed['key'])
  if (key === undefined || (step !== 'confirm' && step !== 'download'))
    return reviewView(shop, statement, randomUUID())
  try {
    const receipt = await submitWithdrawal({ shop, context }, statement, key)
    if (step === 'download') return receiptFile(shop, receipt)
    return keepResult({ shop, context }, receiptView(shop, receipt, key), { receipt, key })
  } catch (error) {
    if (!isSoukError(error) || error.code === 'internal' || step === 'download') throw error
    const failure = failureHtml(shop, statement, error.code === 'outcome-unknown')
    return withProblemStatus(reviewView(shop, statement, key, failure), error)
  }
}

const form = shopperForm({
  inputs(input, i18n) {
    const invalid = i18n.t('withdraw.tooLong')
    const text = (name: 'name' | 'order' | 'items', options: Parameters<typeof input.text>[1]) =>
      input.text(i18n.t(`withdraw.${name}`), { lengthMax: statementLengthsMax[name], invalid, ...options })
    const email = ownEmail(i18n, i18n.t('withdraw.emailHint'), i18n.t('checkout.emailWrong'))
    return {
      name: text('name', { autocomplete: 'name', missing: i18n.t('withdraw.nameMissing') }),
      order: text('order', { hint: i18n.t('withdraw.orderHint'), missing: i18n.t('withdraw.orderMissing') }),
      email: input.email(i18n.t('withdraw.email'), email),
      items: text('items', { hint: i18n.t('withdraw.itemsHint'), rows: 3 }).default(undefined),
    }
  },
  run: (values, visit) => withdraw(visit, checkForm(statementBody, values), visit.typed),
  view(fields, { shop }) {
    const { i18n } = shop
    const policy = legalPageLink(shop, 'withdrawal')
    const body = html`${paragraph(i18n.t('withdraw.intro'))}
    ${shopperFormHtml(withdrawPath, i18n.t('withdraw.continue'), Object.values(fields))}
    ${policy && paragraph(policy)}`
    return view(i18n.t('withdraw.title'), body)
  },
})

/**
 * Returns the form's initial values. The name and email address are prefilled only from the visitor's own
 * order or account, so an order number in the URL reveals nothing about another customer.
 */
async function prefill({ shop, context, shopper }: Visit): Promise<FormValues> {
  const number = findOrderNumber(context.req.query('order')?.slice(0, statementLengthsMax.order) ?? '')
  if (shopper === null) return { order: number ?? '' }
  const { user } = shopper.claims
  const own = number === null ? null : await bestEffort(shop.node.orders.list({ user, number, limit: 1 }))
  const { name = '', email = '' } = own?.items[0]?.contact ?? (await loadProfile(shop, shopper))
  return { order: number ?? '', name, email }
}

/** Renders an order's returns for the top of its page, and when the shop received the latest other withdrawal. */
export async function readOrderTasks(shop: AppContext, access: ShopperOrder): Promise<ShopperTasks> {
  const { i18n } = shop
  const { order } = access.found
  const isSkipped = order.number === null || access.isConfirmation
  const all = isSkipped ? null : await bestEffort(listOfOrder(shop, order, true))
  if (all === null) return { cards: '', hasNextAction: false, actions: '' }
  const latest = all.find((one) => !one.return)
  const received = latest
    ? quietNotice(i18n.t('withdraw.ofOrder', { time: i18n.time(latest.receivedAt) }))
    : ''
  const tasks = listReturnTasks(shop, access, all)
  return { ...tasks, cards: [received, tasks.cards] }
}

function offersWithdrawal(shop: SharedContext, buyer?: Contact): boolean {
  return shop.node.content.offersWithdrawal(isUnderEuLaw(shop, buyer))
}

/** Renders the link from an order's page to the withdrawal form, if the shop offers it. */
export function orderWithdrawalLink(shop: AppContext, { found }: ShopperOrder): Content {
  const { i18n } = shop
  const { number, status, contact } = found.order
  if (number === null || !offersWithdrawal(shop, contact) || status === 'cancelled' || status === 'refunded')
    return ''
  return paragraph(
    textLink(withdrawPath + toQueryString({ order: number }), i18n.t('withdraw.link')),
    'no-print',
  )
}

/**
 * The pages of the withdrawal form. They work even if the shop no longer offers the form, because earlier
 * emails may link to them.
 */
export const withdrawalPages = [
  visitors.get(withdrawPath, costs.remote, async (visit) => {
    const kept = readResult(visit, keptSchema)
    return kept
      ? receiptView(visit.shop, kept.receipt, kept.key)
      : await form.show(visit, await prefill(visit))
  }),
  visitors.post(withdrawPath, costs.remote, async (visit) => {
    const typed = await readForm(visit.context)
    return await (typed['step'] === 'edit' ? form.show : form.submit)(visit, typed)
  }),
]

/** Renders the button that leads to the withdrawal function from every page, if the shop offers it. */
export function withdrawalButton(shop: SharedContext): StorefrontParts {
  if (!offersWithdrawal(shop)) return {}
  const link = buttonLink(withdrawPath, shop.i18n.t('withdraw.link'), 'secondary')
  return { footer: link }
}

/**
 * Returns the link that leads to the withdrawal function from a customer's emails, if the shop offers it.
 */
export function listWithdrawalLinks(shop: AppContext, buyer?: Contact): MailLink[] {
  return offersWithdrawal(shop, buyer) ? [{ label: shop.i18n.t('withdraw.link'), path: withdrawPath }] : []
}
