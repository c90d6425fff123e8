/**
 * The gateway to PayPal, through its Orders v2 API. Souk's session is a PayPal order, and Souk's payment is
 * that order's capture. This file uses only the interfaces that an extension's gateway has too.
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
  Recipient,
  Turn,
  Webhook,
} from '#node/shop/payments/gateway.ts'
import {
  findCapture,
  isHeld,
  listPayments,
  parseOwner,
  readAmount,
  reversedEvent,
  toDisputeNotices,
  toNotices,
  toRefund,
  toWords,
  transactionIdPattern,
  type Capture,
  type Dispute,
  type Event,
  type Link,
  type Money,
  type Order,
  type Refund,
} from './paypal-objects.ts'
import { isHold, isKnownRefund, readStatement } from './paypal-statement.ts'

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
/** The currencies that only a PayPal account in the currency's own country can accept. */
const domesticCurrencies = new Set(['BRL', 'CNY', 'MYR'])
/** The currencies that have no decimal places at PayPal, although ISO 4217 has two for HUF and TWD. */
const wholeCurrencies = new Set(['HUF', 'JPY', 'TWD'])
/**
 * Matches PayPal's error codes which mean that another request has already done the same thing, or is doing
 * it.
 */
const repeatedIssues = /_IN_PROGRESS$|^DUPLICATE_/
const eventsKeptMs = 30 * 24 * 3_600_000
const eventsPath = '/v1/notifications/webhooks-events'
const disputesPath = '/v1/customer/disputes'
/** How far back disputes are listed. PayPal refuses a start time that is more than 180 days ago. */
const disputesKeptMs = 179 * 24 * 3_600_000
/** The most disputes that one call reads by their ids. */
const disputesMax = 20
const cachedDisputesMax = 10_000
/** The reasons for a pending capture that need the merchant to act. PayPal resolves all others by itself. */
const pendingTurns: Record<string, Turn> = {
  INTERNATIONAL_WITHDRAWAL: 'merchant',
  RECEIVING_PREFERENCE_MANDATES_MANUAL_ACTION: 'merchant',
  UNILATERAL: 'merchant',
  VERIFICATION_REQUIRED: 'merchant',
}
const captureStatuses: Record<string, GatewaySession['status']> = {
  COMPLETED: 'paid',
  PARTIALLY_REFUNDED: 'paid',
  REFUNDED: 'paid',
  DECLINED: 'failed',
  FAILED: 'failed',
}
/**
 * Maps the status of a PayPal order that has no capture. A `COMPLETED` order normally has a capture, whose
 * status is used instead.
 */
const orderStatuses: Record<string, GatewaySession['status']> = {
  APPROVED: 'approved',
  COMPLETED: 'processing',
  VOIDED: 'expired',
}
const failures: Record<number, GatewayFailure> = {
  400: 'rejected',
  401: 'unauthorized',
  403: 'forbidden',
  404: 'missing',
  409: 'server-error',
  422: 'rejected',
  429: 'rate-limited',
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

function toShipping({ name, line1, line2, postalCode, city, region, country }: Recipient) {
  const parts = Object.entries({
    address_line_1: line1,
    address_line_2: line2,
    admin_area_2: city,
    admin_area_1: region,
    postal_code: postalCode,
    country_code: country,
  })
  const address = Object.fromEntries(parts.filter(([, part]) => part !== ''))
  return { type: 'SHIPPING', name: { full_name: name }, address }
}

function readCapture(capture: Capture): Pick<GatewaySession, 'status' | 'turn' | 'reason'> {
  // A capture that a dispute has put on hold counts as paid, because its money did arrive.
  const status = isHeld(capture) ? 'paid' : (captureStatuses[capture.status] ?? 'processing')
  const reason = capture.status_details?.reason
  if (status === 'paid' || reason === undefined) return { status }
  if (status === 'failed') return { status, reason: toWords(reason) }
  return { status, reason: toWords(reason), turn: pendingTurns[reason] ?? 'provider' }
}

/**
 * Returns the cursor of a list's next page, or null. The cursor is only the link's query string, so the
 * access token is never sent to another host.
 */
function findNext(links: readonly Link[], items: readonly object[]): string | null {
  const next = links.find(({ rel }) => rel === 'next')?.href
  return next === undefined || items.length === 0 ? null : new URL(next).search
}

function describe({ status, json }: GatewayResponse): string {
  const { name, message, error_description: description, details } = (json ?? {}) as Problem
  const [{ issue = name, description: reason = message ?? description } = {}] = details ?? []
  return [issue, reason].filter(Boolean).join(': ') || `status ${status}`
}

function hasIssue({ json }: GatewayResponse, pattern: RegExp): boolean {
  return (json as Problem | undefined)?.details?.some(({ issue = '' }) => pattern.test(issue)) === true
}

/** Returns whether PayPal has definitely refused a request, so that it had no effect. */
function isRefusal(response: GatewayResponse): boolean {
  return response.status === 422 && !hasIssue(response, repeatedIssues)
}

class PayPalGateway implements PaymentGateway {
  readonly isLive: boolean
  readonly acceptsWebhooks: boolean
  readonly #host: GatewayHost
  readonly #credentials: ReturnType<typeof parseCredentials>
  readonly #apiUrl: string
  /** A cache of the payments that each dispute concerns, by dispute id. They never change. */
  readonly #disputed = new Map<string, string[]>()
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

  /**
   * Sends a GET, or a POST if there is a body. After a 401 it retries once with a new access token, because
   * PayPal may expire a token early.
   */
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

  #toMoney(amount: number, currency: string): Money | null {
    const value = this.#host.withCurrency(currency).toDecimal(amount, wholeCurrencies.has(currency) ? 0 : 2)
    return value === null || !currencies.has(currency) ? null : { currency_code: currency, value }
  }

  #toSession({ id, status, links = [], purchase_units: [unit] }: Order): GatewaySession {
    const owner = parseOwner(unit!.custom_id)
    const captures = unit!.payments?.captures ?? []
    const capture = captures.find((one) => captureStatuses[one.status] !== 'failed') ?? captures[0]
    const { amount } = capture ?? unit!
    const currency = amount?.currency_code
    return {
      id,
      ...owner,
      amount: owner.shop === '' ? 0 : readAmount(this.#host.withCurrency(currency), amount),
      currency,
      ...(capture ? readCapture(capture) : { status: orderStatuses[status] ?? 'open' }),
      url: links.find(({ rel }) => rel === 'payer-action' || rel === 'approve')?.href ?? null,
      payment: capture?.id ?? null,
    }
  }

  async verify(): Promise<void> {
    const { currency, error } = this.#host
    if (!currencies.has(currency.code))
      throw error('currency', `PayPal does not take ${currency.code}, only ${[...currencies].join(', ')}`)
    this.#token = null
    await this.#getToken()
    if (!domesticCurrencies.has(currency.code)) return
    // Check that the account accepts this currency by creating a test order. Nobody gets the order's payment
    // page, and PayPal discards it later.
    const body = {
      intent: 'CAPTURE',
      purchase_units: [{ amount: { currency_code: currency.code, value: '10.00' } }],
    }
    this.#read(await this.#send('/v2/checkout/orders', JSON.stringify(body)))
  }

  canCharge(amount: number, currency: string): boolean {
    return this.#toMoney(amount, currency) !== null
  }

  async createSession(session: NewSession, key: string): Promise<GatewaySession> {
    const amount = this.#toMoney(session.amount, session.currency)
    if (amount === null) throw this.#host.error('amount', 'PayPal can’t charge this amount')
    // Separate the parts with dots instead of colons. Refunds inherit this `custom_id`, and PayPal allows no
    // colon in a refund's `custom_id`.
    const owner = `souk.${session.shop}.${session.order}`
    const shipping = session.recipient && { shipping: toShipping(session.recipient) }
    const { language, region } = new Intl.Locale(session.locale).maximize()
    const context = {
      // PayPal wants a language with a region, such as `fr-FR`. Without a `locale`, PayPal uses the language
      // that the shopper has chosen at PayPal.
      locale: session.isLocaleChosen && region && `${language}-${region}`,
      // Don't let the shopper choose a shipping address at PayPal, because the shop's order already has one.
      shipping_preference: session.recipient === null ? 'NO_SHIPPING' : 'SET_PROVIDED_ADDRESS',
      user_action: 'PAY_NOW',
      return_url: session.paidUrl,
      cancel_url: session.unpaidUrl,
    }
    const body = {
      intent: 'CAPTURE',
      purchase_units: [{ amount, custom_id: owner, description: session.title.slice(0, 127), ...shipping }],
      payment_source: { paypal: { experience_context: context } },
    }
    const order = this.#read<Order>(await this.#send('/v2/checkout/orders', JSON.stringify(body), key))
    // Fall back to the purchase units that were sent. PayPal may return a minimal response, even though the
    // request asks for a full one.
    return this.#toSession({ ...order, purchase_units: order.purchase_units ?? body.purchase_units })
  }

  async getSession(id: string): Promise<GatewaySession | null> {
    const response = await this.#send(`/v2/checkout/orders/${id}`)
    // Return null for an order that no longer exists. PayPal discards an order that is not captured within
    // some hours.
    const isGone = response.status === 404 && (response.json as Problem)?.name === 'RESOURCE_NOT_FOUND'
    return isGone ? null : this.#toSession(this.#read<Order>(response))
  }

  async captureSession(id: string, key: string): Promise<GatewaySession> {
    const response = await this.#send(`/v2/checkout/orders/${id}/capture`, '{}', key)
    if (!isRefusal(response)) this.#read(response)
    // Fetch the order instead of using the capture's response. That response lacks some of the order's
    // fields, and a refusal may only mean that the order was already captured.
    const session = this.#toSession(this.#read<Order>(await this.#send(`/v2/checkout/orders/${id}`)))
    const isDeclined = isRefusal(response) && !hasIssue(response, /^ORDER_ALREADY_CAPTURED$/)
    if (!isDeclined || session.payment !== null) return session
    const reason = toWords((response.json as Problem | undefined)?.details?.[0]?.issue ?? 'declined')
    return { ...session, status: 'failed', url: null, reason }
  }

  async createRefund({ payment, amount, currency, token }: NewRefund, key: string): Promise<GatewayRefund> {
    const refused = (failure: string) => ({ id: null, token, amount, status: 'failed', failure }) as const
    const money = this.#toMoney(amount, currency)
    if (money === null) return refused('PayPal can’t refund this fraction of the currency')
    const mark = `souk-refund.${payment}.${token}`
    // Put the refund's token into `invoice_id` too. PayPal refuses a second refund with the same
    // `invoice_id`, even after it has forgotten the idempotency key.
    const body = { amount: money, custom_id: mark, invoice_id: mark }
    const response = await this.#send(`/v2/payments/captures/${payment}/refund`, JSON.stringify(body), key)
    if (isRefusal(response)) return refused(describe(response))
    return toRefund(this.#host.withCurrency(currency), {
      ...body,
      ...this.#read<Pick<Refund, 'id' | 'status'>>(response),
    })
  }

  async #fetchUnit({ session }: GatewayPayment): Promise<Order['purchase_units'][number]> {
    return this.#read<Order>(await this.#send(`/v2/checkout/orders/${session}`)).purchase_units[0]!
  }

  /**
   * Returns a payment's reversals from PayPal's list of events. For a reversal without a dispute, only its
   * event shows that it isn't a refund.
   */
  async #fetchReversals({ id }: GatewayPayment): Promise<Refund[]> {
    const response = await this.#send(`${eventsPath}?page_size=100&event_type=${reversedEvent}`)
    const { events = [] } = this.#read<{ events?: Event[] }>(response)
    const reversals = events.filter(({ event_type: type }) => type === reversedEvent)
    return reversals.map(({ resource }) => resource as Refund).filter((one) => findCapture(one) === id)
  }

  /**
   * Fetches a dispute, or returns null if PayPal responds with 403 or 404. A missing permission is reported
   * by `listChanges` instead.
   */
  async #fetchDispute(id: string): Promise<Dispute | null> {
    const response = await this.#send(`${disputesPath}/${id}`)
    return response.status === 403 || response.status === 404 ? null : this.#read<Dispute>(response)
  }

  /**
   * Fetches each of a payment's disputes by its id, because PayPal's list omits the money movements. It
   * includes the ids that Souk already knows, because a new dispute can be read minutes before the list shows
   * it.
   */
  async #fetchDisputes(payment: GatewayPayment): Promise<(Dispute | null)[]> {
    const response = await this.#send(`${disputesPath}?disputed_transaction_id=${payment.id}`)
    const { items = [] } = response.status === 403 ? {} : this.#read<{ items?: Dispute[] }>(response)
    const known = payment.disputes.filter(
      (id) => !transactionIdPattern.test(id) && !id.startsWith('unclear-'),
    )
    const ids = new Set([...known, ...items.map(({ dispute_id: id }) => id).toReversed()])
    return await Promise.all([...ids].slice(-disputesMax).map((id) => this.#fetchDispute(id)))
  }

  /**
   * Fetches a payment's disputes and reversals, to classify the items in the refund list of `unit`. The
   * caller must have fetched `unit` first, so that the disputes are at least as recent as those items.
   */
  async #fetchStatement(payment: GatewayPayment, unit: Order['purchase_units'][number]) {
    const [disputes, reversals] = await Promise.all([
      this.#fetchDisputes(payment),
      this.#fetchReversals(payment),
    ])
    return readStatement(this.#host.withCurrency(payment.currency), payment, { unit, disputes, reversals })
  }

  async listRefunds(payment: GatewayPayment): Promise<GatewayRefund[]> {
    const unit = await this.#fetchUnit(payment)
    const listed = unit.payments?.refunds ?? []
    const known = listed.filter((one) => isKnownRefund(one, payment))
    const isComplete = listed.every((one) => known.includes(one) || isHold(one, payment))
    const refunds = isComplete ? known : (await this.#fetchStatement(payment, unit)).refunds
    return refunds.map((refund) => toRefund(this.#host.withCurrency(payment.currency), refund))
  }

  async listDisputes(payment: GatewayPayment): Promise<GatewayDispute[]> {
    const { disputes } = await this.#fetchStatement(payment, await this.#fetchUnit(payment))
    return disputes.map((dispute) => ({ ...dispute, currency: payment.currency }))
  }

  /**
   * Returns the ids of a listed dispute's payments. If the list item doesn't name them, fetches the full
   * dispute.
   */
  async #findPayments(item: Dispute): Promise<string[]> {
    const known = this.#disputed.get(item.dispute_id) ?? listPayments(item)
    if (known.length > 0) return known
    const payments = listPayments((await this.#fetchDispute(item.dispute_id)) ?? item)
    if (this.#disputed.size >= cachedDisputesMax) this.#disputed.clear()
    this.#disputed.set(item.dispute_id, payments)
    return payments
  }

  async listChanges(sinceMs: number, cursor: string | null): Promise<NoticePage> {
    const start = new Date(Math.max(sinceMs, this.#host.nowMs() - disputesKeptMs)).toISOString()
    const query = cursor ?? `?page_size=${disputesMax}&update_time_after=${start}`
    const response = await this.#send(disputesPath + query)
    const { items = [], links = [] } = this.#read<{ items?: Dispute[]; links?: Link[] }>(response)
    const notices = items.map(async (item) => toDisputeNotices(item, await this.#findPayments(item)))
    return {
      notices: (await Promise.all(notices)).flat(),
      newestMs: Math.max(0, ...items.map((item) => Date.parse(item.update_time ?? item.create_time))),
      next: findNext(links, items),
    }
  }

  async listNotices(sinceMs: number, cursor: string | null): Promise<NoticePage> {
    const start = new Date(Math.max(sinceMs, this.#host.nowMs() - eventsKeptMs)).toISOString()
    const response = await this.#send(
      eventsPath + (cursor ?? `?page_size=100&start_time=${start.slice(0, 19)}Z`),
    )
    const { events = [], links = [] } = this.#read<{ events?: Event[]; links?: Link[] }>(response)
    return {
      notices: events.flatMap(toNotices),
      newestMs: Math.max(0, ...events.map(({ create_time: time }) => Date.parse(time))),
      next: findNext(links, events),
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
    // Embed the body in the verification request exactly as it arrived, because the signature covers its
    // bytes. That is safe because `JSON.parse` above has shown that it is a single JSON value.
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
    currencies: [...currencies.difference(domesticCurrencies)],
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
    refundIdPattern: transactionIdPattern,
    linkToPayment: (payment, isLive) =>
      `https://www.${isLive ? '' : 'sandbox.'}paypal.com/activity/payment/${payment}`,
    create: (host) => new PayPalGateway(host, apiUrl),
  }
}
