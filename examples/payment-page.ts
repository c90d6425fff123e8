/**
 * A payment page with a pretended provider: shoppers come from the shop, pay, and go back.
 *
 *   SOUK_URL=http://localhost:8080 SOUK_KEY_FILE=.souk/admin-token PORT=4242 scripts/with-node node examples/payment-page.ts
 *
 * The nodes must know its address: --payment-url http://localhost:4242
 */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

type Money = { readonly amount: number; readonly currency: string; readonly digits: number }
/** `GET /api/payments/{reference}` */
type Payment = {
  readonly order: string
  readonly number: string
  readonly due: Money
  readonly lines: readonly { readonly title: string; readonly quantity: number; readonly lineTotal: Money }[]
  readonly paidUrl: string
  readonly unpaidUrl: string
}
type Options = { readonly shop: string; readonly key: string }

/** Longer than an election. Then the shopper goes on, and the shop hears of the payment later. */
const patienceMs = 5_000
const pauseMs = 500
const attemptsMax = 7_200

/** The provider takes a payment once, however often it is asked. Yours has an idempotency key for this. */
const provider = {
  pay: (order: string, { amount }: Money): string => `pay_${hashOf(`${order} ${amount}`)}`,
  refund: (payment: string): string => `refund_${hashOf(payment)}`,
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 24)
}

/** Null when the shop does not know the reference. */
async function lookUp({ shop }: Options, reference: string): Promise<Payment | null> {
  const answer = await fetch(`${shop}/api/payments/${encodeURIComponent(reference)}`)
  if (answer.status === 404) return null
  if (!answer.ok) throw new Error(`the shop answered ${answer.status}`)
  return (await answer.json()) as Payment
}

/** Repeated until the shop has decided: with one reference it is one change. Returns how the order's payment stands. */
async function tell(
  { shop, key }: Options,
  order: string,
  status: string,
  reference: string,
): Promise<string> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const answer = await fetch(`${shop}/api/admin/orders/${order}`, {
      method: 'PATCH',
      headers: { authorization: `Bearer ${key}`, 'content-type': 'application/json' },
      body: JSON.stringify({ status, reference }),
    }).catch(() => null)
    if (answer?.ok === true) return ((await answer.json()) as { payment: string }).payment
    // The shop refuses it for good: somebody has to look.
    if (answer !== null && answer.status < 500) throw new Error(`${status}: ${await answer.text()}`)
    await sleep(pauseMs)
  }
  throw new Error(`the shop never heard that ${order} is ${status}: ${reference}`)
}

async function settle(options: Options, { order }: Payment, payment: string): Promise<void> {
  const standing = await tell(options, order, 'paid', payment)
  // The order was cancelled meanwhile, or paid in another window. The shop has noted the money, and wants to give it back.
  if (standing === 'refund-due') await tell(options, order, 'refunded', provider.refund(payment))
}

const escapes: { readonly [sign: string]: string } = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }
const escape = (raw: string): string => raw.replace(/[&<>"]/g, (sign) => escapes[sign] ?? sign)

function moneyText({ amount, currency, digits }: Money): string {
  const format = new Intl.NumberFormat('en', { style: 'currency', currency, minimumFractionDigits: digits })
  return format.format(amount / 10 ** digits)
}

function page(title: string, body: string): string {
  return `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
    <title>${title}</title><main><h1>${title}</h1>${body}</main></html>`
}

function payPage(reference: string, { number, due, lines }: Payment): string {
  const items = lines.map(
    ({ title, quantity, lineTotal }) => `<li>${quantity} × ${escape(title)}: ${moneyText(lineTotal)}</li>`,
  )
  return page(
    `Pay ${moneyText(due)}`,
    `<p>Order ${escape(number)}</p><ul>${items.join('')}</ul>
    <form method="post"><input type="hidden" name="reference" value="${escape(reference)}">
      <button name="answer" value="accept">Pay</button> <button name="answer" value="decline">Decline</button>
    </form>`,
  )
}

async function serve(options: Options, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const url = new URL(request.url ?? '/', 'http://localhost')
  const form = request.method === 'POST' ? new URLSearchParams(await text(request)) : url.searchParams
  const reference = form.get('reference') ?? ''
  const payment = reference === '' ? null : await lookUp(options, reference)
  const show = (status: number, body: string): void =>
    void response.writeHead(status, { 'content-type': 'text/html; charset=utf-8' }).end(body)
  const goTo = (location: string): void => void response.writeHead(303, { location }).end()
  if (payment === null) return show(404, page('This link is too old', '<p>Your order has a new one.</p>'))
  if (payment.due.amount === 0) return goTo(payment.paidUrl)
  if (request.method !== 'POST') return show(200, payPage(reference, payment))
  if (form.get('answer') !== 'accept') return goTo(payment.unpaidUrl)
  const paid = provider.pay(payment.order, payment.due)
  // A real page keeps what it has not told yet on disk, or lets the provider repeat it.
  const settled = settle(options, payment, paid).catch((error: unknown) => console.error(String(error)))
  await Promise.race([settled, sleep(patienceMs, null, { ref: false })])
  goTo(payment.paidUrl)
}

export function paymentPage(options: Options): Server {
  return createServer((request, response) => {
    serve(options, request, response).catch((error: unknown) => {
      console.error(String(error))
      response.writeHead(503, { 'retry-after': '2' }).end('The shop gives no answer. Please try again.')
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
  paymentPage({ shop: SOUK_URL, key }).listen(Number(PORT), () => console.log(`http://localhost:${PORT}`))
}
