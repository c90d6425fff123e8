/**
 * Adds Mollie as a payment gateway, for iDEAL, Bancontact and cards on Mollie's own payment page. The API key
 * is read from the file that MOLLIE_KEY_FILE names. See docs/extending/gateways.md. This gateway has been
 * tested only against a fake, never against Mollie itself.
 */

import type { Extension } from 'souk/extension'
import type {
  GatewayDefinition,
  GatewayFailure,
  GatewayHost,
  GatewayNotice,
  GatewayRefund,
  GatewayResponse,
  GatewaySession,
  NoticePage,
  PaymentGateway,
  Recipient,
} from 'souk/gateway'

type Money = { currency: string; value: string }
type Payment = {
  id: string
  status: string
  createdAt: string
  amount: Money
  amountRefunded?: Money
  amountChargedBack?: Money
  isCancelable?: boolean
  metadata: { soukShop?: string; soukOrder?: string } | null
  _links: { checkout?: { href: string } }
}
type Refund = { id: string; status: string; amount: Money; metadata: { soukToken?: string } | null }
type Chargeback = {
  id: string
  amount: Money
  reversedAt: string | null
  reason?: { description: string } | null
}
/** An item of Mollie's account-wide lists of refunds and of chargebacks. */
type Change = {
  id: string
  paymentId: string
  createdAt: string
  status?: string
  reversedAt?: string | null
}
type List<Name extends string, Item> = {
  _embedded: Record<Name, Item[]>
  _links: { next: { href: string } | null }
}

const listedMs = 30 * 24 * 3_600_000
const failures: Record<number, GatewayFailure> = {
  400: 'rejected',
  401: 'unauthorized',
  403: 'forbidden',
  404: 'missing',
  422: 'rejected',
  429: 'rate-limited',
}
/** Maps Mollie's payment statuses to Souk's. Any other status, such as `pending`, becomes `processing`. */
const sessionStatuses: Record<string, GatewaySession['status']> = {
  open: 'open',
  paid: 'paid',
  failed: 'failed',
  canceled: 'expired',
  expired: 'expired',
}
const refundStatuses: Record<string, GatewayRefund['status']> = {
  refunded: 'succeeded',
  failed: 'failed',
  canceled: 'failed',
}

function describe({ status, json }: GatewayResponse): string {
  return (json as { detail?: string } | undefined)?.detail ?? `status ${status}`
}

function toOwner({ metadata }: Payment): { shop: string; order: string } {
  return { shop: metadata?.soukShop ?? '', order: metadata?.soukOrder ?? '' }
}

function toNotices(payment: Payment): GatewayNotice[] {
  const { id, status, amountRefunded, amountChargedBack } = payment
  if (status !== 'paid') return []
  const hasChanged = [amountRefunded, amountChargedBack].some((money) => Number(money?.value ?? 0) !== 0)
  const session = { kind: 'session', id, ...toOwner(payment) } as const
  const version = `${amountRefunded?.value} ${amountChargedBack?.value}`
  return hasChanged ? [session, { kind: 'payment', payment: id, version }] : [session]
}

function toSession(host: GatewayHost, payment: Payment): GatewaySession {
  const { id, amount, _links: links } = payment
  const status = sessionStatuses[payment.status] ?? 'processing'
  const url = links.checkout?.href ?? null
  // Use one id for both the session and the payment, because Mollie has a single object for the two.
  return { id, ...toOwner(payment), amount: host.fromDecimal(amount.value), status, url, payment: id }
}

function toRefund(host: GatewayHost, { id, status: name, amount, metadata }: Refund): GatewayRefund {
  const status = refundStatuses[name] ?? 'pending'
  const failure = status === 'failed' ? name : null
  const refund = { id, token: metadata?.soukToken ?? null, amount: host.fromDecimal(amount.value), status }
  // Report a `queued` refund as waiting for the merchant. Mollie queues a refund until the merchant's balance
  // covers it.
  return { ...refund, failure, ...(name === 'queued' && { turn: 'merchant', reason: 'insufficient funds' }) }
}

function toAddress({ name, line1, line2, ...place }: Recipient): object {
  const [givenName, ...rest] = name.split(' ')
  const parts = { givenName, familyName: rest.join(' '), streetAndNumber: line1, streetAdditional: line2 }
  return Object.fromEntries(Object.entries({ ...parts, ...place }).filter(([, part]) => part !== ''))
}

function createApi(host: GatewayHost) {
  const { key: apiKey = '' } = host.secrets
  if (!/^(test|live)_\w+$/.test(apiKey))
    throw host.error('unauthorized', 'the file must hold one API key that starts with test_ or live_')

  function send(method: string, path: string, body?: object, key?: string): Promise<GatewayResponse> {
    const headers = { authorization: `Bearer ${apiKey}`, 'content-type': 'application/json' }
    return host.fetch(`https://api.mollie.com/v2${path}`, {
      method,
      headers: key === undefined ? headers : { ...headers, 'idempotency-key': key },
      ...(body && { body: JSON.stringify(body) }),
    })
  }

  /**
   * Returns the JSON of a successful response, and throws a gateway error for any other. The JSON is not
   * validated here, because Souk validates everything that the gateway's methods return.
   */
  function read(response: GatewayResponse): unknown {
    if (response.status < 300) return response.json
    throw host.error(failures[response.status] ?? 'server-error', describe(response))
  }

  const get = async (path: string): Promise<unknown> => read(await send('GET', path))
  const toMoney = (amount: number) => ({ currency: host.currency.code, value: host.toDecimal(amount) })
  return { isLive: apiKey.startsWith('live_'), send, read, get, toMoney }
}

function createSessionMethods(host: GatewayHost) {
  const { send, read, get, toMoney } = createApi(host)
  return {
    async verify() {
      const { code } = host.currency
      const response = await send(
        'GET',
        `/methods?amount[currency]=${code}&amount[value]=${host.toDecimal(2_000)}`,
      )
      const isRefused = failures[response.status] === 'rejected'
      if (isRefused || (read(response) as { count: number }).count === 0)
        throw host.error('currency', `no payment method of this Mollie profile takes ${code}`)
    },

    async createSession({ shop, order, amount, title, recipient, paidUrl, unpaidUrl }, key) {
      const payment = {
        amount: toMoney(amount),
        description: title,
        redirectUrl: paidUrl,
        cancelUrl: unpaidUrl,
        metadata: { soukShop: shop, soukOrder: order },
        ...(recipient && { shippingAddress: toAddress(recipient) }),
        // Leave out the webhook URL if the shop has none that Mollie can reach. Mollie would refuse the
        // payment.
        ...(host.webhookUrl === null ? {} : { webhookUrl: host.webhookUrl }),
      }
      return toSession(host, read(await send('POST', '/payments', payment, key)) as Payment)
    },

    async getSession(id) {
      const response = await send('GET', `/payments/${id}`)
      return response.status === 404 ? null : toSession(host, read(response) as Payment)
    },

    // Cancel the payment if Mollie allows that. Most payments can't be canceled. Such a session is returned
    // unchanged, and Souk keeps checking it until it expires.
    async expireSession(id) {
      const payment = (await get(`/payments/${id}`)) as Payment
      if (payment.status !== 'open' || payment.isCancelable !== true) return toSession(host, payment)
      const response = await send('DELETE', `/payments/${id}`)
      return toSession(host, response.status === 422 ? payment : (read(response) as Payment))
    },
  } satisfies Partial<PaymentGateway>
}

/**
 * Returns one page of the account's recent chargebacks and refunds, all chargebacks first. The cursor is the
 * API path of the page.
 */
async function listChanges(host: GatewayHost, sinceMs: number, cursor: string | null): Promise<NoticePage> {
  const name = cursor?.startsWith('/refunds') ? 'refunds' : 'chargebacks'
  const page = (await createApi(host).get(cursor ?? '/chargebacks?limit=250')) as List<typeof name, Change>
  const { _embedded: list, _links: links } = page
  const toMs = ({ reversedAt, createdAt }: Change): number => Date.parse(reversedAt ?? createdAt)
  const recent = list[name].filter((one) => toMs(one) >= Math.max(sinceMs, host.nowMs() - listedMs))
  const notices = recent.map(({ id, paymentId: payment, status = '', reversedAt }): GatewayNotice => {
    if (name === 'chargebacks') return { kind: 'dispute', id, payment, version: reversedAt ?? '' }
    return { kind: 'payment', payment, change: { id, status: refundStatuses[status] ?? 'pending' } }
  })
  const more = links.next && recent.length === list[name].length && new URL(links.next.href).search
  const nextList = name === 'chargebacks' ? '/refunds?limit=250' : null
  return { notices, newestMs: Math.max(0, ...recent.map(toMs)), next: more ? `/${name}${more}` : nextList }
}

function create(host: GatewayHost): PaymentGateway {
  const { isLive, send, read, get, toMoney } = createApi(host)
  return {
    isLive,
    ...createSessionMethods(host),
    listChanges: (sinceMs, cursor) => listChanges(host, sinceMs, cursor),

    async createRefund({ payment, amount, token }, key) {
      const refund = { amount: toMoney(amount), metadata: { soukToken: token } }
      const response = await send('POST', `/payments/${payment}/refunds`, refund, key)
      if (response.status !== 422) return toRefund(host, read(response) as Refund)
      return { id: null, token, amount, status: 'failed', failure: describe(response) }
    },

    async listRefunds({ id }) {
      const { _embedded: list } = (await get(`/payments/${id}/refunds?limit=250`)) as List<'refunds', Refund>
      return list.refunds.map((one) => toRefund(host, one)).toReversed()
    },

    // Report each chargeback as lost, or as won if it was reversed. No dispute is ever open, because Mollie
    // reports a dispute only after it has taken the money.
    async listDisputes({ id: payment }) {
      const { _embedded: list } = (await get(`/payments/${payment}/chargebacks`)) as List<
        'chargebacks',
        Chargeback
      >
      return list.chargebacks.toReversed().map(({ id, amount, reversedAt, reason }) => ({
        id,
        payment,
        amount: host.fromDecimal(amount.value),
        status: reversedAt ? 'won' : 'lost',
        reason: reason?.description ?? 'chargeback',
      }))
    },

    // List recent payments, newest first, because Mollie has no list of events. Souk uses the list to find
    // payments that it has forgotten because the shop was restored from a backup.
    async listNotices(sinceMs, cursor) {
      const page = (await get(`/payments${cursor ?? '?limit=250'}`)) as List<'payments', Payment>
      const { _embedded: list, _links: links } = page
      const startMs = Math.max(sinceMs, host.nowMs() - listedMs)
      const recent = list.payments.filter(({ createdAt }) => Date.parse(createdAt) >= startMs)
      return {
        notices: recent.flatMap(toNotices),
        newestMs: recent[0] ? Date.parse(recent[0].createdAt) : 0,
        next: links.next && recent.length === list.payments.length ? new URL(links.next.href).search : null,
      }
    },

    // Accept the webhook without a signature, since Mollie sends none. That is safe, because the request only
    // names a payment, whose state Souk then fetches from Mollie's API.
    async readWebhook({ body }) {
      const id = new URLSearchParams(body).get('id') ?? ''
      if (!/^tr_\w{1,100}$/.test(id)) throw host.error('signature', 'the request names no payment')
      return [
        { kind: 'session', id },
        { kind: 'payment', payment: id },
      ]
    },
  }
}

/** The gateway. Change `brands` to the methods that your Mollie profile has. */
export const mollie: GatewayDefinition = {
  id: 'mollie',
  name: 'Mollie',
  brands: ['iDEAL', 'Bancontact', 'Visa', 'Mastercard'],
  secretFiles: { key: process.env['MOLLIE_KEY_FILE'] ?? '/etc/souk/mollie-key' },
  refundIdPattern: /^re_\w+$/,
  linkToPayment: (payment) => `https://my.mollie.com/dashboard/payments/${payment}`,
  create,
}

export default { apiVersion: 1, name: 'mollie', gateways: [mollie] } satisfies Extension
