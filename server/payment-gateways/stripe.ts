/** The gateway to Stripe, on its official SDK. The SDK is loaded only by a node that has a key. */

import type { Stripe } from 'stripe'
import type {
  GatewayDefinition,
  GatewayDispute as Dispute,
  GatewayFailure as Failure,
  GatewayHost,
  GatewayNotice as Notice,
  GatewayPayment,
  GatewayRefund,
  GatewaySession,
  NewRefund,
  NewSession,
  NoticePage,
  PaymentGateway,
  Recipient,
  Webhook,
} from '#node/shop/payments/gateway.ts'
import { canChargeAtStripe, fromStripeAmount, stripeCurrencies, toStripeAmount } from './stripe-amounts.ts'
import { toDispute } from './stripe-disputes.ts'

/** The timeout of a request. Stripe normally responds within a second, and a shopper may be waiting. */
const timeoutMs = 6_000
const pageSize = 100
const refundsMax = 500
/**
 * Stripe accepts an `expires_at` from 30 minutes to a day ahead. These limits are slightly tighter, to allow
 * for network delay and clock skew.
 */
const sessionLifetimeMs = { min: 31 * 60_000, max: (24 * 60 - 5) * 60_000 }
/**
 * The earliest expiry is rounded up to a multiple of this. The expiry is part of the idempotency key, so a
 * retry then usually has the same key.
 */
const expiryStepMs = 2 * 60_000
const withPayment = { expand: ['payment_intent'] }
const listedEvents = [
  'checkout.session.completed',
  'checkout.session.async_payment_succeeded',
  'checkout.session.async_payment_failed',
  'refund.created',
  'refund.updated',
  'refund.failed',
  'charge.dispute.created',
  'charge.dispute.updated',
  'charge.dispute.closed',
  'charge.dispute.funds_withdrawn',
  'charge.dispute.funds_reinstated',
]
/** The languages of the storefront that Checkout also has. For any other, it follows the browser. */
const languages = new Set(['de', 'en', 'es', 'fr', 'it', 'nl', 'pl', 'pt', 'sv'])

/**
 * Parses the API key and the webhook's signing secrets. There are two signing secrets while the secret is
 * being rotated.
 */
function parseSecrets({ secrets, error }: GatewayHost): { key: string; webhookSecrets: string[] } {
  const { 'stripe-key-file': key = '', 'stripe-webhook-secret-file': webhookText } = secrets
  const invalid = (text: string): Error => error('unauthorized', text)
  if (key.startsWith('pk_'))
    throw invalid('--stripe-key-file: this is the publishable key; use the secret key, which starts with sk_')
  if (!/^[sr]k_(test|live)_\w+$/.test(key))
    throw invalid('--stripe-key-file: the file must hold one key that starts with sk_ or rk_')
  const webhookSecrets = webhookText?.split(/\s+/) ?? []
  if (webhookSecrets.length > 2 || !webhookSecrets.every((secret) => /^whsec_\S+$/.test(secret)))
    throw invalid(
      '--stripe-webhook-secret-file: the file must hold one or two secrets that start with whsec_',
    )
  return { key, webhookSecrets }
}

/**
 * Returns the `expires_at` that is closest to an order's deadline, or none if that is a day or more ahead.
 */
function computeExpiry(payByMs: number | null, nowMs: number): number | undefined {
  if (payByMs === null || payByMs > nowMs + sessionLifetimeMs.max) return undefined
  const earliestMs = Math.ceil((nowMs + sessionLifetimeMs.min) / expiryStepMs) * expiryStepMs
  return Math.floor(Math.max(payByMs, earliestMs) / 1_000)
}

/** Returns the SDK's options for a server that stands in for Stripe, or none for Stripe itself. */
export function toServerConfig(url: string | null): Stripe.StripeConfig {
  if (url === null) return {}
  const { hostname, port, protocol } = new URL(url)
  const isSecure = protocol === 'https:'
  return { host: hostname, port: port || (isSecure ? 443 : 80), protocol: isSecure ? 'https' : 'http' }
}

function classify({ statusCode = 0, code = '', message }: Stripe.errors.StripeError): Failure {
  if (statusCode >= 500) return 'server-error'
  if (statusCode === 401) return 'unauthorized'
  if (statusCode === 403) return 'forbidden'
  if (code === 'resource_missing') return 'missing'
  if (code === 'amount_too_small' || code === 'amount_too_large') return 'amount'
  if (message.startsWith('Invalid currency')) return 'currency'
  // Don't report a lock timeout as rate limiting. Stripe also responds with 429 while another request has
  // locked the object.
  if (code === 'lock_timeout') return 'unreachable'
  if (statusCode === 429 || code === 'rate_limit') return 'rate-limited'
  return statusCode === 400 || statusCode === 402 ? 'rejected' : 'unreachable'
}

function toId(object: string | { id: string } | null): string | null {
  return typeof object === 'string' ? object : (object?.id ?? null)
}

function toSessionStatus(session: Stripe.Checkout.Session): GatewaySession['status'] {
  const { status, payment_status: paymentStatus, payment_intent: intent } = session
  if (paymentStatus === 'paid') return 'paid'
  if (status !== 'complete') return status === 'expired' ? 'expired' : 'open'
  // Read the PaymentIntent's status. The session alone looks the same whether its delayed payment has failed
  // or is still processing.
  const intentStatus = typeof intent === 'object' ? intent?.status : undefined
  return intentStatus === 'requires_payment_method' || intentStatus === 'canceled' ? 'failed' : 'processing'
}

/** Returns what a submitted payment waits for, or why it has failed. */
function explain({ status, next_action: action, last_payment_error: error }: Stripe.PaymentIntent) {
  if (status === 'requires_capture') return { turn: 'merchant', reason: 'requires capture' } as const
  if (status !== 'requires_action') {
    // A completed session's payment fails either at the bank, or because the shopper let its voucher expire.
    const isBounced =
      status === 'requires_payment_method' && error?.code !== 'payment_intent_payment_attempt_expired'
    return {
      ...(isBounced && { turn: 'provider' as const }),
      ...(error?.code && { reason: error.code.replaceAll('_', ' ') }),
    }
  }
  // Find the URL of the page on which the shopper must act. Each kind of action names that field differently,
  // such as `hosted_voucher_url`.
  const details = Object.entries((action && Reflect.get(action, action.type)) ?? {})
  const [, url = null] = details.find(([name]) => /^(hosted_\w+_)?url$/.test(name)) ?? []
  const reason = (action?.type ?? status).replaceAll('_', ' ')
  return { turn: 'shopper', reason, url: url as string | null } as const
}

/** Converts an amount that Stripe reports. A session that takes no payment has neither a sum nor a currency. */
function toMoney(host: GatewayHost, units: number | null, code: string | null) {
  const { currency } = code ? host.withCurrency(code.toUpperCase()) : host
  return { amount: fromStripeAmount(units ?? 0, currency), currency: currency.code }
}

function toSession(session: Stripe.Checkout.Session, host: GatewayHost): GatewaySession {
  const { id, url, amount_total: total, payment_intent: intent } = session
  const { souk_shop: shop = '', souk_order: order = '' } = session.metadata ?? {}
  const money = toMoney(host, total, session.currency)
  const status = toSessionStatus(session)
  const isUnpaid = status === 'processing' || status === 'failed'
  const details = isUnpaid && typeof intent === 'object' && intent !== null ? explain(intent) : {}
  return { id, shop, order, url, ...money, status, payment: toId(intent), ...details }
}

function toRefund(remote: Stripe.Refund, host: GatewayHost): GatewayRefund {
  const { id, status, metadata, failure_reason: reason } = remote
  const money = toMoney(host, remote.amount, remote.currency)
  const refund = { id, ...money, token: metadata?.['souk_request']?.slice(0, 100) ?? null }
  if (status === 'succeeded') return { ...refund, status: 'succeeded', failure: null }
  if (status === 'failed' || status === 'canceled')
    return { ...refund, status: 'failed', failure: (reason ?? status).replaceAll('_', ' ') }
  const pending = { ...refund, status: 'pending', failure: null } as const
  // A refund requires action if the shopper paid with a voucher, and Stripe is asking for their bank account.
  if (status === 'requires_action') return { ...pending, turn: 'shopper', reason: 'requires action' }
  if (!remote.pending_reason) return pending
  const turn = remote.pending_reason === 'insufficient_funds' ? 'merchant' : 'provider'
  return { ...pending, turn, reason: remote.pending_reason.replaceAll('_', ' ') }
}

function toNotices({ id: version, data }: Stripe.Event, host: GatewayHost): Notice[] {
  const object = data.object as Stripe.Checkout.Session | Stripe.Refund | Stripe.Dispute | { object: 'other' }
  if (object.object === 'checkout.session') {
    const { souk_shop: shop = '', souk_order: order = '' } = object.metadata ?? {}
    return [{ kind: 'session', id: object.id, shop, order, version }]
  }
  if (object.object !== 'refund' && object.object !== 'dispute') return []
  const payment = toId(object.payment_intent)
  if (payment === null) return []
  if (object.object === 'dispute') return [{ kind: 'dispute', id: object.id, payment, version }]
  return [{ kind: 'payment', payment, change: { id: object.id, status: toRefund(object, host).status } }]
}

function toShipping({ name, line1, line2, postalCode, city, region, country }: Recipient) {
  const parts = Object.entries({ line2, postal_code: postalCode, city, state: region })
  return { name, address: { line1, country, ...Object.fromEntries(parts.filter(([, part]) => part !== '')) } }
}

function toSessionParams(session: NewSession, amount: number): Stripe.Checkout.SessionCreateParams {
  const { shop, order, currency, title, email, recipient, locale, paidUrl, unpaidUrl } = session
  const metadata = { souk_shop: shop, souk_order: order }
  const [language = ''] = locale.toLowerCase().split('-')
  // Send the whole amount as one line item, so that Stripe computes no tax, discount or rounding of its own.
  const price = { currency: currency.toLowerCase(), unit_amount: amount, product_data: { name: title } }
  return {
    mode: 'payment',
    line_items: [{ quantity: 1, price_data: price }],
    // Turn both features off explicitly, because an account may have them on by default. Managed payments
    // make Stripe the seller, and adaptive pricing converts the price for a fee.
    managed_payments: { enabled: false },
    adaptive_pricing: { enabled: false },
    client_reference_id: order,
    metadata,
    payment_intent_data: {
      description: title,
      metadata,
      ...(recipient && { shipping: toShipping(recipient) }),
    },
    locale: languages.has(language) ? language : 'auto',
    success_url: paidUrl,
    cancel_url: unpaidUrl,
    ...(email !== null && { customer_email: email }),
  }
}

let loaded: typeof Stripe | null = null

/** Loads the SDK. Call it before serving, because loading blocks the event loop. */
export async function loadStripeSdk(): Promise<typeof Stripe> {
  if (loaded !== null) return loaded
  const { Stripe: Sdk } = await import('stripe')
  return (loaded = Sdk)
}

/** A refusal or failure of Stripe. */
type Failed = { readonly failure: Failure; readonly message: string }

/**
 * The gateway to Stripe. The SDK's own retries are off, because the primary retries with the same idempotency
 * keys.
 */
class StripeGateway implements PaymentGateway {
  readonly isLive: boolean
  readonly acceptsWebhooks: boolean
  readonly listsAllChanges = true
  readonly listsAllPayments = true
  readonly verifiesWebhooksLocally = true
  readonly #host: GatewayHost
  readonly #config: Stripe.StripeConfig
  readonly #secrets: ReturnType<typeof parseSecrets>
  #sdk: Stripe | null = null

  constructor(host: GatewayHost, config: Stripe.StripeConfig) {
    this.#host = host
    this.#secrets = parseSecrets(host)
    this.#config = { timeout: timeoutMs, maxNetworkRetries: 0, telemetry: false, ...config }
    this.isLive = this.#secrets.key.startsWith('k_live_', 1)
    this.acceptsWebhooks = this.#secrets.webhookSecrets.length > 0
  }

  async #load(): Promise<Stripe> {
    return (this.#sdk ??= new (await loadStripeSdk())(this.#secrets.key, this.#config))
  }

  async #try<T extends { object: string }>(request: (sdk: Stripe) => Promise<T>): Promise<T | Failed> {
    const sdk = await this.#load()
    try {
      return await request(sdk)
    } catch (error) {
      if (!(error instanceof sdk.errors.StripeError)) throw error
      // Treat a conflict over an idempotency key as a server error, not as a refusal. The earlier request
      // with that key may have succeeded.
      const failure =
        error.rawType === 'idempotency_error' || error.statusCode === 409 ? 'server-error' : classify(error)
      // Remove API keys from the message, because Stripe's errors may quote part of the key.
      return { failure, message: error.message.replace(/\b[sr]k_\S+/g, '…') }
    }
  }

  #require<T extends object>(result: T | Failed): T {
    if ('failure' in result) throw this.#host.error(result.failure, result.message)
    return result
  }

  async #send<T extends { object: string }>(request: (sdk: Stripe) => Promise<T>): Promise<T> {
    return this.#require(await this.#try(request))
  }

  /**
   * Checks the API key with two reads. Stripe responds with 401 to a wrong key, and with 403 to a restricted
   * key that lacks a permission.
   */
  async verify(): Promise<void> {
    await this.#send((sdk) => sdk.events.list({ types: listedEvents, limit: 1 }))
    await this.#send((sdk) => sdk.disputes.list({ limit: 1 }))
  }

  canCharge(amount: number, currency: string): boolean {
    return canChargeAtStripe(amount, this.#host.withCurrency(currency).currency)
  }

  async createSession(session: NewSession, key: string): Promise<GatewaySession> {
    const { error, nowMs, currency } = this.#host.withCurrency(session.currency)
    const amount = toStripeAmount(session.amount, currency)
    if (amount === null) throw error('amount', 'Stripe can’t charge this fraction of the currency')
    const create = async (expiry: number | undefined, suffix = '') => {
      const send = (fields: NewSession, idempotencyKey: string) => {
        const params = toSessionParams(fields, amount)
        if (expiry !== undefined) params.expires_at = expiry
        return this.#try((sdk) => sdk.checkout.sessions.create(params, { idempotencyKey }))
      }
      // Include the expiry in the idempotency key, because Stripe rejects a key that is reused with different
      // parameters.
      const ownKey = `${key}-${expiry ?? 0}${suffix}`
      const result = await send(session, ownKey)
      // If Stripe rejects the request, retry without the email address. Stripe accepts fewer addresses than
      // the shop does, and without one, its page asks the shopper.
      const isRejected = 'failure' in result && result.failure === 'rejected' && session.email !== null
      return isRejected ? await send({ ...session, email: null }, `${ownKey}-anonymous`) : result
    }
    const expiry = computeExpiry(session.payByMs, nowMs())
    let result = await create(expiry)
    const failure = 'failure' in result ? result.failure : null
    // If Stripe rejects the request, retry without an expiry, which may be invalid because the cluster's
    // clocks are wrong. The primary ends the session at the order's deadline anyway.
    if (failure === 'rejected' && expiry !== undefined) result = await create(undefined)
    // After a server error, retry with a new idempotency key, because Stripe would replay the 500 for a day.
    // If the first request did create a session, that is harmless: nobody gets its URL.
    if (failure === 'server-error') result = await create(expiry, `-${Math.floor(nowMs() / 1_000)}`)
    return toSession(this.#require(result), this.#host)
  }

  async getSession(id: string): Promise<GatewaySession> {
    return toSession(await this.#send((sdk) => sdk.checkout.sessions.retrieve(id, withPayment)), this.#host)
  }

  async expireSession(id: string): Promise<GatewaySession> {
    const result = await this.#try((sdk) => sdk.checkout.sessions.expire(id))
    if ('failure' in result && result.failure === 'rejected') return await this.getSession(id)
    return toSession(this.#require(result), this.#host)
  }

  async createRefund(
    { payment, amount, currency, token }: NewRefund,
    idempotencyKey: string,
  ): Promise<GatewayRefund> {
    const refused = (failure: string) => ({ id: null, token, amount, status: 'failed', failure }) as const
    const units = toStripeAmount(amount, this.#host.withCurrency(currency).currency)
    if (units === null) return refused('Stripe can’t refund this fraction of the currency')
    const params = { payment_intent: payment, amount: units, metadata: { souk_request: token } }
    const result = await this.#try((sdk) => sdk.refunds.create(params, { idempotencyKey }))
    if ('failure' in result && (result.failure === 'rejected' || result.failure === 'amount'))
      return refused(result.message)
    return toRefund(this.#require(result), this.#host)
  }

  async listRefunds({ id }: GatewayPayment): Promise<GatewayRefund[]> {
    const { data } = await this.#send(async (sdk) => {
      const pages = sdk.refunds.list({ payment_intent: id, limit: pageSize })
      return { object: 'list', data: await pages.autoPagingToArray({ limit: refundsMax }) }
    })
    return data.map((refund) => toRefund(refund, this.#host)).toReversed()
  }

  async listDisputes({ id }: GatewayPayment): Promise<Dispute[]> {
    const { data } = await this.#send((sdk) => sdk.disputes.list({ payment_intent: id, limit: pageSize }))
    return data.map((dispute) => toDispute(dispute, id, this.#host)).toReversed()
  }

  async listNotices(sinceMs: number, cursor: string | null): Promise<NoticePage> {
    const { data, has_more: hasMore } = await this.#send((sdk) =>
      sdk.events.list({
        types: listedEvents,
        limit: pageSize,
        ...(sinceMs > 0 && { created: { gte: Math.floor(sinceMs / 1_000) } }),
        ...(cursor !== null && { starting_after: cursor }),
      }),
    )
    return {
      notices: data.flatMap((event) => toNotices(event, this.#host)),
      newestMs: 1_000 * (data[0]?.created ?? 0),
      next: hasMore ? (data.at(-1)?.id ?? null) : null,
    }
  }

  async readWebhook({ headers, body }: Webhook): Promise<Notice[]> {
    const { webhooks } = await this.#load()
    const signature = headers['stripe-signature'] ?? ''
    const isSignedWith = (secret: string): boolean => {
      try {
        return webhooks.signature!.verifyHeader(body, signature, secret, webhooks.DEFAULT_TOLERANCE)
      } catch {
        // Treat any error as an invalid signature, because some malformed headers throw something other than
        // the SDK's signature error.
        return false
      }
    }
    if (this.#secrets.webhookSecrets.some(isSignedWith)) {
      const event = JSON.parse(body) as Stripe.Event
      // Ignore events of the other mode (live or test), and Stripe's "thin" events, which don't include their
      // object.
      return event.object === 'event' && event.livemode === this.isLive ? toNotices(event, this.#host) : []
    }
    const reason = this.acceptsWebhooks
      ? 'the signature is wrong or too old'
      : 'this node has no signing secret'
    throw this.#host.error('signature', reason)
  }
}

/** Returns the gateway to Stripe Checkout. `secretFiles` maps each flag's name to the path of its file. */
export function defineStripe(
  secretFiles: Readonly<Record<string, string>>,
  config: Stripe.StripeConfig = {},
): GatewayDefinition {
  return {
    id: 'stripe',
    name: 'Stripe',
    brands: ['Visa', 'Mastercard', 'American Express'],
    currencies: stripeCurrencies,
    secretFiles,
    webhookEvents: [...listedEvents, 'checkout.session.expired'].toSorted(),
    refundIdPattern: /^(re|pyr)_\w+$/,
    linkToPayment: (payment, isLive) =>
      `https://dashboard.stripe.com/${isLive ? '' : 'test/'}payments/${payment}`,
    create: (host) => new StripeGateway(host, config),
  }
}
