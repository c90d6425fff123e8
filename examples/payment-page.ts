/**
 * Example integration: a hosted payment page with a fake payment provider.
 *
 * `SOUK_URL=http://localhost:8080 SOUK_KEY_FILE=.souk/admin-token PORT=4242 scripts/with-node node
 * examples/payment-page.ts`
 *
 * Start the nodes with `--payment-url http://localhost:4242`.
 */

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

type Money = { readonly amount: number; readonly currency: string; readonly digits: number }
/** The response of `GET /api/payments/{reference}`. */
type Payment = {
  readonly order: string
  readonly number: string
  readonly total: Money
  readonly due: Money
  readonly lines: readonly { readonly title: string; readonly quantity: number; readonly lineTotal: Money }[]
  readonly paidUrl: string
  readonly unpaidUrl: string
}
type Options = { readonly shop: string; readonly key: string }

/**
 * How long the shopper waits for the shop to record a payment (longer than an election). Retries continue
 * afterwards.
 */
const redirectTimeoutMs = 5_000
const pauseMs = 500
const attemptsMax = 7_200

/** A fake provider whose calls are idempotent. With a real provider, send an idempotency key. */
const provider = {
  charge: (order: string, { amount }: Money): string => `pay_${shortHash(`${order} ${amount}`)}`,
  refund: (payment: string, { amount }: Money): string => `refund_${shortHash(`${payment} ${amount}`)}`,
}

function shortHash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 24)
}

/** Returns the payment, or null if the shop does not know the reference. */
async function fetchPayment({ shop }: Options, reference: string): Promise<Payment | null> {
  const response = await fetch(`${shop}/api/payments/${encodeURIComponent(reference)}`)
  if (response.status === 404) return null
  if (!response.ok) throw new Error(`the shop responded with ${response.status}`)
  return (await response.json()) as Payment
}

/**
 * Reports a payment or refund, and returns the order's balance after it. `reference` makes the retries
 * idempotent.
 */
async function report(
  { shop, key }: Options,
  path: string,
  body: { readonly reference: string; readonly amount: Money },
): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const response = await fetch(`${shop}/api/admin/orders/${path}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${key}`, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    }).catch(() => null)
    if (response?.ok === true) return ((await response.json()) as { balance: Money }).balance.amount
    // A 4xx is permanent and needs manual attention.
    if (response !== null && response.status < 500) throw new Error(`${path}: ${await response.text()}`)
    await sleep(pauseMs)
  }
  throw new Error(`failed to report ${body.reference} to ${path}`)
}

async function recordPayment(options: Options, { order, due }: Payment, payment: string): Promise<void> {
  const balance = await report(options, `${order}/payments`, { reference: payment, amount: due })
  if (balance >= 0) return
  // Meanwhile the order was canceled, reduced, or paid in another window. Refund only this payment's excess.
  const amount = { ...due, amount: Math.min(due.amount, -balance) }
  await report(options, `${order}/refunds`, { reference: provider.refund(payment, amount), amount })
}

const escapes: { readonly [sign: string]: string } = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }
const escape = (raw: string): string => raw.replace(/[&<>"]/g, (sign) => escapes[sign] ?? sign)

function formatMoney({ amount, currency, digits }: Money): string {
  const format = new Intl.NumberFormat('en', { style: 'currency', currency, minimumFractionDigits: digits })
  return format.format(amount / 10 ** digits)
}

function page(title: string, body: string): string {
  const head = '<meta charset="utf-8"><meta name="viewport" content="width=device-width">'
  return `<!doctype html><html lang="en">${head}
    <title>${title}</title><main><h1>${title}</h1>${body}</main></html>`
}

function payPage(reference: string, { number, total, due, lines }: Payment): string {
  const items = lines.map(
    ({ title, quantity, lineTotal }) => `<li>${quantity} × ${escape(title)}: ${formatMoney(lineTotal)}</li>`,
  )
  return page(
    `Pay ${formatMoney(due)}`,
    `<p>Order ${escape(number)}</p><ul>${items.join('')}</ul>
    <p>Total with shipping, tax and discount: ${formatMoney(total)}</p>
    <form method="post"><input type="hidden" name="reference" value="${escape(reference)}">
      <button name="answer" value="accept">Pay</button> <button name="answer" value="decline">Decline</button>
    </form>`,
  )
}

async function serve(options: Options, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const url = new URL(request.url ?? '/', 'http://localhost')
  const form = request.method === 'POST' ? new URLSearchParams(await text(request)) : url.searchParams
  const reference = form.get('reference') ?? ''
  const payment = reference === '' ? null : await fetchPayment(options, reference)
  const show = (status: number, body: string): void =>
    void response.writeHead(status, { 'content-type': 'text/html; charset=utf-8' }).end(body)
  const goTo = (location: string): void => void response.writeHead(303, { location }).end()
  if (payment === null)
    return show(404, page('This link has expired', '<p>Open your order to get a new one.</p>'))
  if (payment.due.amount === 0) return goTo(payment.paidUrl)
  if (request.method !== 'POST') return show(200, payPage(reference, payment))
  if (form.get('answer') !== 'accept') return goTo(payment.unpaidUrl)
  const paid = provider.charge(payment.order, payment.due)
  // In production, persist unreported payments or rely on the provider's webhook retries.
  const recorded = recordPayment(options, payment, paid).catch((error: unknown) =>
    console.error(String(error)),
  )
  await Promise.race([recorded, sleep(redirectTimeoutMs, null, { ref: false })])
  goTo(payment.paidUrl)
}

/** Creates the HTTP server of the payment page. */
export function createPaymentServer(options: Options): Server {
  return createServer((request, response) => {
    serve(options, request, response).catch((error: unknown) => {
      console.error(String(error))
      response.writeHead(503, { 'retry-after': '2' }).end('The shop is unavailable. Please try again.')
    })
  })
}

if (import.meta.main) {
  const {
    SOUK_URL = 'http://localhost:8080',
    SOUK_KEY_FILE = '.souk/admin-token',
    PORT = '4242',
  } = process.env
  const key = readFileSync(SOUK_KEY_FILE, 'utf8').trim()
  createPaymentServer({ shop: SOUK_URL, key }).listen(Number(PORT), () =>
    console.log(`http://localhost:${PORT}`),
  )
}
