/**
 * The gateway to PayPal, by Orders v2. A session is a PayPal order, and a payment is its capture. It uses
 * only what an extension gets.
 */

import type {
  GatewayDefinition,
  GatewayDispute,
  GatewayFailure,
  GatewayHost,
  GatewayNotice,
  GatewayPayment,
  GatewayRefund,
  GatewayResponse,
  GatewaySession,
  NewRefund,
  NewSession,
  NoticePage,
  PaymentGateway,
  Webhook,
} from '../../shop/payments/gateway.ts'

type Money = { currency_code: string; value: string }
type Link = { rel: string; href: string }
type Refund = {
  id: string
  status: string
  status_details?: { reason?: string }
  amount: Money
  custom_id?: string
  invoice_id?: string
  create_time?: string
  links?: Link[]
}
type Order = {
  id: string
  status: string
  links?: Link[]
  purchase_units: {
    custom_id?: string
    amount: Money
    payments?: { captures?: { id: string; status: string; amount: Money }[]; refunds?: Refund[] }
  }[]
}
type Dispute = {
  dispute_id: string
  status: string
  reason: string
  create_time: string
  update_time?: string
  dispute_amount: Money
  dispute_outcome?: { outcome_code?: string; amount_refunded?: Money }
  disputed_transactions?: { seller_transaction_id?: string }[]
}
type Capture = { custom_id?: string; supplementary_data?: { related_ids?: { order_id?: string } } }
type Event = { event_type?: string; create_time: string; resource?: object }
type Problem = {
  name?: string
  message?: string
  error_description?: string
  details?: { issue?: string; description?: string }[]
}

const currencies = new Set(
  'AUD BRL CAD CHF CNY CZK DKK EUR GBP HKD HUF ILS JPY MXN MYR NOK NZD PHP PLN SEK SGD THB TWD USD'.split(
    ' ',
  ),
)
/** Only an account in the currency's own country can take these. */
const domesticCurrencies = new Set(['BRL', 'CNY', 'MYR'])
/** ISO 4217 has two decimal places for HUF and TWD, and PayPal has none. */
const wholeCurrencies = new Set(['HUF', 'JPY', 'TWD'])
/** A refund from the dashboard inherits the `custom_id` of its order, so a token needs a mark. */
const markPattern = /^souk-refund\.[\w-]+\.(.{1,100})$/
/** The issues which say that another request has done the same, or is doing it. */
const repeatedIssues = /_IN_PROGRESS$|^DUPLICATE_/
const eventsKeptMs = 30 * 24 * 3_600_000
const eventsPath = '/v1/notifications/webhooks-events'
const reversedEvent = 'PAYMENT.CAPTURE.REVERSED'
const disputesMax = 5
const captureStatuses: Record<string, GatewaySession['status']> = {
  COMPLETED: 'paid',
  PARTIALLY_REFUNDED: 'paid',
  REFUNDED: 'paid',
  DECLINED: 'failed',
  FAILED: 'failed',
}
/** An order that is `COMPLETED` has a capture, which decides. */
const orderStatuses: Record<string, GatewaySession['status']> = {
  APPROVED: 'approved',
  COMPLETED: 'processing',
  VOIDED: 'expired',
}
const refundStatuses: Record<string, GatewayRefund['status']> = {
  COMPLETED: 'succeeded',
  FAILED: 'failed',
  CANCELLED: 'failed',
}
const failures: Record<number, GatewayFailure> = {
  400: 'rejected',
  401: 'unauthorized',
  403: 'forbidden',
  404: 'missing',
  409: 'server-error',
  422: 'rejected',
}
const signatureHeaders = ['auth_algo', 'cert_url', 'transmission_id', 'transmission_sig', 'transmission_time']

function parseCredentials({ secrets, error }: GatewayHost) {
  const lines = (secrets['paypal-credentials-file'] ?? '').split('\n').filter((line) => line.trim() !== '')
  const pattern = /^\s*(mode|client-id|secret|webhook-id)\s*=\s*([!-~]+)\s*$/
  const values = new Map(lines.map((line) => [pattern.exec(line)?.[1], pattern.exec(line)?.[2]]))
  const mode = values.get('mode')
  const id = values.get('client-id')
  const secret = values.get('secret')
  if (values.has(undefined) || !id || !secret || (mode !== 'live' && mode !== 'sandbox'))
    throw error(
      'unauthorized',
      '--paypal-credentials-file: write mode=sandbox or mode=live, client-id=…, secret=… and optionally ' +
        'webhook-id=…, each on its own line',
    )
  return { mode, basic: btoa(`${id}:${secret}`), webhookId: values.get('webhook-id') }
}

function parseOwner(customId = ''): { shop: string; order: string } {
  const [, shop = '', order = ''] = /^souk\.([\w-]+)\.([\w-]+)$/.exec(customId) ?? []
  return { shop, order }
}

/** Returns the id of the capture that a refund or a reversal belongs to. */
function findCapture({ links = [] }: Refund): string | undefined {
  return /\/captures\/([\w-]+)$/.exec(links.find(({ rel }) => rel === 'up')?.href ?? '')?.[1]
}

function toDisputeStatus({ status, dispute_outcome: outcome }: Dispute): GatewayDispute['status'] {
  if (status !== 'RESOLVED') return 'open'
  // With `RESOLVED_WITH_PAYOUT`, PayPal pays the buyer and the seller keeps the money.
  return ['RESOLVED_BUYER_FAVOUR', 'ACCEPTED'].includes(outcome?.outcome_code ?? '') ? 'lost' : 'won'
}

function toNotices({ event_type: type = '', resource = {} }: Event): GatewayNotice[] {
  if (type === 'CHECKOUT.ORDER.APPROVED') {
    const { id, purchase_units: units } = resource as Partial<Order>
    return id === undefined ? [] : [{ kind: 'session', id, ...parseOwner(units?.[0]?.custom_id) }]
  }
  if (/^PAYMENT\.CAPTURE\.(COMPLETED|PENDING|DECLINED|DENIED)$/.test(type)) {
    const { custom_id: owner, supplementary_data: data } = resource as Capture
    const id = data?.related_ids?.order_id
    return id === undefined ? [] : [{ kind: 'session', id, ...parseOwner(owner) }]
  }
  if (/^PAYMENT\.(CAPTURE\.(REFUNDED|REVERSED)|REFUND\.\w+)$/.test(type)) {
    const refund = resource as Refund
    const payment = findCapture(refund)
    const status = type === reversedEvent ? 'lost' : (refundStatuses[refund.status] ?? 'pending')
    return payment === undefined ? [] : [{ kind: 'payment', payment, change: { id: refund.id, status } }]
  }
  if (!type.startsWith('CUSTOMER.DISPUTE.')) return []
  const dispute = resource as Dispute
  const change = { id: dispute.dispute_id, status: toDisputeStatus(dispute) }
  const payments = (dispute.disputed_transactions ?? []).flatMap((one) => one.seller_transaction_id ?? [])
  return payments.slice(0, disputesMax).map((payment) => ({ kind: 'payment', payment, change }))
}

function describe({ status, json }: GatewayResponse): string {
  const { name, message, error_description: description, details } = (json ?? {}) as Problem
  const [{ issue = name, description: reason = message ?? description } = {}] = details ?? []
  return [issue, reason].filter(Boolean).join(': ') || `status ${status}`
}

function hasIssue({ json }: GatewayResponse, pattern: RegExp): boolean {
  return (json as Problem | undefined)?.details?.some(({ issue = '' }) => pattern.test(issue)) === true
}

/** Returns whether PayPal has refused a request for good, so that it had no effect. */
function isRefusal(response: GatewayResponse): boolean {
  return response.status === 422 && !hasIssue(response, repeatedIssues)
}

class PayPalGateway implements PaymentGateway {
  readonly isLive: boolean
  readonly acceptsWebhooks: boolean
  readonly #host: GatewayHost
  readonly #credentials: ReturnType<typeof parseCredentials>
  readonly #apiUrl: string
  #token: { readonly value: string; readonly untilMs: number } | null = null
  #tokenRequest: Promise<string> | null = null

  constructor(host: GatewayHost, apiUrl: string | null) {
    this.#host = host
    this.#credentials = parseCredentials(host)
    this.isLive = this.#credentials.mode === 'live'
    this.acceptsWebhooks = this.#credentials.webhookId !== undefined
    this.#apiUrl = apiUrl ?? (this.isLive ? 'https://api-m.paypal.com' : 'https://api-m.sandbox.paypal.com')
  }

  async #requestToken(): Promise<string> {
    const { fetch, nowMs, error } = this.#host
    const { basic, mode } = this.#credentials
    const response = await fetch(`${this.#apiUrl}/v1/oauth2/token`, {
      method: 'POST',
      headers: { authorization: `Basic ${basic}`, 'content-type': 'application/x-www-form-urlencoded' },
      body: 'grant_type=client_credentials',
    })
    if (response.status === 401)
      throw error('unauthorized', `the client ID or the secret is wrong, or they are not for mode=${mode}`)
    const token = this.#read<{ access_token: string; expires_in: number }>(response)
    this.#token = { value: token.access_token, untilMs: nowMs() + (token.expires_in - 60) * 1_000 }
    return token.access_token
  }

  async #getToken(): Promise<string> {
    if (this.#token !== null && this.#host.nowMs() < this.#token.untilMs) return this.#token.value
    return await (this.#tokenRequest ??= this.#requestToken().finally(() => (this.#tokenRequest = null)))
  }

  /** Sends a GET, or a POST if there is a body. PayPal may end a token early, so a 401 is tried again. */
  async #send(path: string, body?: string, key?: string): Promise<GatewayResponse> {
    const send = async () => {
      const authorization = `Bearer ${await this.#getToken()}`
      const once = key === undefined ? {} : { 'paypal-request-id': key, prefer: 'return=representation' }
      const headers = { authorization, 'content-type': 'application/json', ...once }
      const request = body === undefined ? { headers } : { method: 'POST', headers, body }
      return await this.#host.fetch(this.#apiUrl + path, request)
    }
    const response = await send()
    if (response.status !== 401) return response
    this.#token = null
    return await send()
  }

  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- Souk validates what is made of it.
  #read<T>(response: GatewayResponse): T {
    const { status, json } = response
    if (status < 300 && json !== undefined) return json as T
    const isPassing = status >= 500 || hasIssue(response, repeatedIssues)
    const failure = hasIssue(response, /CURRENCY/) ? 'currency' : (failures[status] ?? 'unreachable')
    throw this.#host.error(isPassing ? 'server-error' : failure, describe(response))
  }

  #toMoney(amount: number): Money | null {
    const { currency, toDecimal } = this.#host
    const value = toDecimal(amount, wholeCurrencies.has(currency.code) ? 0 : 2)
    return value === null || !currencies.has(currency.code) ? null : { currency_code: currency.code, value }
  }

  #toAmount({ currency_code: code, value }: Money): number {
    const { currency, error, fromDecimal } = this.#host
    if (code !== currency.code) throw error('rejected', `PayPal reports an amount in ${code}`)
    // A reversal may have a negative amount.
    return fromDecimal(value.replace('-', ''))
  }

  #toSession({ id, status, links = [], purchase_units: [unit] }: Order): GatewaySession {
    const owner = parseOwner(unit!.custom_id)
    const captures = unit!.payments?.captures ?? []
    const capture = captures.find((one) => captureStatuses[one.status] !== 'failed') ?? captures[0]
    return {
      id,
      ...owner,
      amount: owner.shop === '' ? 0 : this.#toAmount((capture ?? unit!).amount),
      status: capture ? (captureStatuses[capture.status] ?? 'processing') : (orderStatuses[status] ?? 'open'),
      url: links.find(({ rel }) => rel === 'payer-action' || rel === 'approve')?.href ?? null,
      payment: capture?.id ?? null,
    }
  }

  #toRefund({ id, status: name, status_details: details, amount, ...marks }: Refund): GatewayRefund {
    const status = refundStatuses[name] ?? 'pending'
    const [, token = null] =
      markPattern.exec(marks.custom_id ?? '') ?? markPattern.exec(marks.invoice_id ?? '') ?? []
    const failure = status === 'failed' ? (details?.reason ?? name).toLowerCase() : null
    return { id, token, amount: this.#toAmount(amount), status, failure }
  }

  async verify(): Promise<void> {
    const { currency, error } = this.#host
    if (!currencies.has(currency.code))
      throw error('currency', `PayPal does not take ${currency.code}, only ${[...currencies].join(', ')}`)
    this.#token = null
    await this.#getToken()
    if (!domesticCurrencies.has(currency.code)) return
    // Nobody gets this order's page, and PayPal discards it.
    const body = {
      intent: 'CAPTURE',
      purchase_units: [{ amount: { currency_code: currency.code, value: '10.00' } }],
    }
    this.#read(await this.#send('/v2/checkout/orders', JSON.stringify(body)))
  }

  canCharge(amount: number): boolean {
    return this.#toMoney(amount) !== null
  }

  async createSession(session: NewSession, key: string): Promise<GatewaySession> {
    const amount = this.#toMoney(session.amount)
    if (amount === null) throw this.#host.error('amount', 'PayPal can’t charge this amount')
    // A refund inherits it, and may then have no colon.
    const owner = `souk.${session.shop}.${session.order}`
    const context = {
      // The order has its address already, and the shopper must not choose another one here.
      shipping_preference: 'NO_SHIPPING',
      user_action: 'PAY_NOW',
      return_url: session.paidUrl,
      cancel_url: session.unpaidUrl,
    }
    const body = {
      intent: 'CAPTURE',
      purchase_units: [{ amount, custom_id: owner, description: session.title.slice(0, 127) }],
      payment_source: { paypal: { experience_context: context } },
    }
    const order = this.#read<Order>(await this.#send('/v2/checkout/orders', JSON.stringify(body), key))
    // The response may be minimal, whatever the request prefers.
    return this.#toSession({ ...order, purchase_units: order.purchase_units ?? body.purchase_units })
  }

  async getSession(id: string): Promise<GatewaySession | null> {
    const response = await this.#send(`/v2/checkout/orders/${id}`)
    // PayPal discards an order that is not captured within some hours.
    const isGone = response.status === 404 && (response.json as Problem)?.name === 'RESOURCE_NOT_FOUND'
    return isGone ? null : this.#toSession(this.#read<Order>(response))
  }

  async captureSession(id: string, key: string): Promise<GatewaySession> {
    const response = await this.#send(`/v2/checkout/orders/${id}/capture`, '{}', key)
    if (!isRefusal(response)) this.#read(response)
    // A capture's response lacks fields of the order, and a refusal may only mean that it is captured.
    const session = this.#toSession(this.#read<Order>(await this.#send(`/v2/checkout/orders/${id}`)))
    const isDeclined = isRefusal(response) && !hasIssue(response, /^ORDER_ALREADY_CAPTURED$/)
    return isDeclined && session.payment === null ? { ...session, status: 'failed', url: null } : session
  }

  async createRefund({ payment, amount, token }: NewRefund, key: string): Promise<GatewayRefund> {
    const refused = (failure: string) => ({ id: null, token, amount, status: 'failed', failure }) as const
    const money = this.#toMoney(amount)
    if (money === null) return refused('PayPal can’t refund this fraction of the currency')
    const mark = `souk-refund.${payment}.${token}`
    // PayPal refuses a second refund with the same `invoice_id`, even after it has forgotten the key.
    const body = { amount: money, custom_id: mark, invoice_id: mark }
    const response = await this.#send(`/v2/payments/captures/${payment}/refund`, JSON.stringify(body), key)
    if (isRefusal(response)) return refused(describe(response))
    return this.#toRefund({ ...body, ...this.#read<Pick<Refund, 'id' | 'status'>>(response) })
  }

  async #fetchRefunds({ session }: GatewayPayment): Promise<Refund[]> {
    const order = this.#read<Order>(await this.#send(`/v2/checkout/orders/${session}`))
    return order.purchase_units[0]?.payments?.refunds ?? []
  }

  /** Only an event tells a reversal from a refund. */
  async #fetchReversals({ id }: GatewayPayment): Promise<Refund[]> {
    const response = await this.#send(`${eventsPath}?page_size=100&event_type=${reversedEvent}`)
    const { events = [] } = this.#read<{ events?: Event[] }>(response)
    const reversals = events.filter(({ event_type: type }) => type === reversedEvent)
    return reversals.map(({ resource }) => resource as Refund).filter((one) => findCapture(one) === id)
  }

  /** An app without the feature "Customer disputes" sees none, and still sees the reversal of a lost one. */
  async #fetchDisputes({ id }: GatewayPayment): Promise<Dispute[]> {
    const response = await this.#send(`/v1/customer/disputes?disputed_transaction_id=${id}`)
    if (response.status === 403) return []
    const { items = [] } = this.#read<{ items?: Dispute[] }>(response)
    // The list has no outcomes.
    const complete = async (item: Dispute): Promise<Dispute> =>
      item.status === 'RESOLVED'
        ? this.#read<Dispute>(await this.#send(`/v1/customer/disputes/${item.dispute_id}`))
        : item
    return await Promise.all(items.slice(0, disputesMax).toReversed().map(complete))
  }

  /**
   * Divides the money that went back into refunds and disputes, so that each amount counts once. PayPal shows
   * a lost dispute a second time: as a reversal, or as a refund if the merchant accepted the claim.
   */
  async #divide(payment: GatewayPayment, listed: readonly Refund[] | null) {
    const [found, reversals] = await Promise.all([
      this.#fetchDisputes(payment),
      this.#fetchReversals(payment),
    ])
    const all = listed ?? (found.length === 0 ? [] : await this.#fetchRefunds(payment))
    const isReversal = ({ id }: Refund): boolean => reversals.some((one) => one.id === id)
    const rest = new Set([...reversals, ...all.filter((one) => !isReversal(one))])
    const disputes = found.map((dispute): GatewayDispute => {
      const status = toDisputeStatus(dispute)
      const refunded = status === 'lost' ? dispute.dispute_outcome?.amount_refunded : undefined
      let amount = this.#toAmount(refunded ?? dispute.dispute_amount)
      let left = amount
      const taken: string[] = []
      for (const one of rest) {
        const { token, amount: part, status: outcome } = this.#toRefund(one)
        const isEarlier = Date.parse(one.create_time ?? '') < Date.parse(dispute.create_time)
        const isOther = token !== null || outcome === 'failed' || isEarlier || part > left
        const isLater = Date.parse(one.create_time ?? '') > Date.parse(dispute.update_time ?? '')
        if (isOther || (status === 'won' && (isLater || !isReversal(one)))) continue
        left -= part
        if (payment.recorded.includes(one.id)) {
          if (status === 'lost') amount -= part
          continue
        }
        rest.delete(one)
        // While the dispute is open, its outcome has yet to say what a refund is.
        if (status === 'lost' || isReversal(one)) taken.push(one.id)
      }
      const reason = dispute.reason.toLowerCase().replaceAll('_', ' ')
      return {
        id: dispute.dispute_id,
        payment: payment.id,
        amount,
        status,
        reason,
        reversals: taken.slice(0, 20),
      }
    })
    for (const { id, amount } of [...rest].filter(isReversal))
      disputes.push({
        id,
        payment: payment.id,
        amount: this.#toAmount(amount),
        status: 'lost',
        reason: 'reversed',
      })
    return { disputes, refunds: [...rest].filter((one) => !isReversal(one)) }
  }

  async listRefunds(payment: GatewayPayment): Promise<GatewayRefund[]> {
    const listed = await this.#fetchRefunds(payment)
    const isExplained = (one: Refund) =>
      this.#toRefund(one).token !== null || payment.recorded.includes(one.id)
    const refunds = listed.every(isExplained) ? listed : (await this.#divide(payment, listed)).refunds
    return refunds.map((refund) => this.#toRefund(refund))
  }

  async listDisputes(payment: GatewayPayment): Promise<GatewayDispute[]> {
    return (await this.#divide(payment, null)).disputes
  }

  async listNotices(sinceMs: number, cursor: string | null): Promise<NoticePage> {
    const start = new Date(Math.max(sinceMs, this.#host.nowMs() - eventsKeptMs)).toISOString()
    const response = await this.#send(
      eventsPath + (cursor ?? `?page_size=100&start_time=${start.slice(0, 19)}Z`),
    )
    const { events = [], links = [] } = this.#read<{ events?: Event[]; links?: Link[] }>(response)
    const next = links.find(({ rel }) => rel === 'next')?.href
    return {
      notices: events.flatMap(toNotices),
      newestMs: Math.max(0, ...events.map(({ create_time: time }) => Date.parse(time))),
      // Only the query is taken, so that the token goes to no other host.
      next: next === undefined || events.length === 0 ? null : new URL(next).search,
    }
  }

  async readWebhook({ headers, body }: Webhook): Promise<GatewayNotice[]> {
    const { webhookId } = this.#credentials
    const invalid = (text: string): Error => this.#host.error('signature', text)
    if (webhookId === undefined) throw invalid('this node has no webhook-id')
    const fields = signatureHeaders.map((name) => [name, headers[`paypal-${name.replace('_', '-')}`]])
    if (fields.some(([, value]) => value === undefined)) throw invalid('the request has no signature')
    let event: Event
    try {
      event = JSON.parse(body) as Event
    } catch {
      throw invalid('the body is not JSON')
    }
    // The signature covers the body's exact bytes, so it is embedded as it came. It is one JSON value.
    const signature = JSON.stringify({ ...Object.fromEntries(fields), webhook_id: webhookId })
    const request = `${signature.slice(0, -1)},"webhook_event":${body}}`
    const response = await this.#send('/v1/notifications/verify-webhook-signature', request)
    const { verification_status: status } =
      response.status === 400 ? {} : this.#read<{ verification_status?: string }>(response)
    if (status !== 'SUCCESS') throw invalid('PayPal does not confirm the signature')
    return toNotices(event)
  }
}

/** Returns the gateway to PayPal. `apiUrl` names a server that stands in for PayPal's. */
export function definePayPal(credentialsFile: string, apiUrl: string | null = null): GatewayDefinition {
  return {
    id: 'paypal',
    name: 'PayPal',
    brands: ['PayPal'],
    secretFiles: { 'paypal-credentials-file': credentialsFile },
    webhookEvents: [
      'CHECKOUT.ORDER.APPROVED',
      ...['COMPLETED', 'PENDING', 'DECLINED', 'DENIED', 'REFUNDED', 'REVERSED'].map(
        (one) => `PAYMENT.CAPTURE.${one}`,
      ),
      'PAYMENT.REFUND.PENDING',
      'PAYMENT.REFUND.FAILED',
      ...['CREATED', 'UPDATED', 'RESOLVED'].map((one) => `CUSTOMER.DISPUTE.${one}`),
    ],
    refundIdPattern: /^[0-9A-Z]{17}$/,
    linkToPayment: (payment, isLive) =>
      `https://www.${isLive ? '' : 'sandbox.'}paypal.com/activity/payment/${payment}`,
    create: (host) => new PayPalGateway(host, apiUrl),
  }
}
