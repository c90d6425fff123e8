/**
 * Wraps a gateway, which may be third-party code: every call gets a timeout, and every result is validated.
 */

import { hash } from 'node:crypto'
import { z } from 'zod'
import type { Clock } from '#util/clock.ts'
import { findIsoCurrency, initialCurrency, type Currency } from '#util/currencies.ts'
import type { SoukError } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'
import { tryParseJson } from '#util/json.ts'
import { currencySchema } from '#util/money.ts'
import { withTimeout } from '#util/timing.ts'
import { truncate } from '#util/unicode.ts'
import type {
  GatewayDefinition,
  GatewayHost,
  GatewayPayment,
  NewRefund,
  NewSession,
  PaymentGateway,
  Webhook,
} from './gateway.ts'
import {
  disputeSchema,
  disputesMax,
  gatewayIdSchema,
  messageLengthMax,
  providerIdSchema as id,
  providerNameSchema,
  refundReportSchema,
  refundsMax,
  turnSchema,
  type Dispute,
  type RefundReport,
} from './payment.ts'
import { gatewayError, getFailure, type GatewayPort } from './port.ts'

/**
 * The timeout of one call to a gateway. A call may make several requests, but a shopper may be waiting for
 * it.
 */
const callTimeoutMs = 15_000
/**
 * Words of a secret file are redacted from messages only from this length on. A shorter word, such as
 * `sandbox`, is no secret.
 */
const secretLengthMin = 8
const emptyPage = { notices: [], newestMs: 0, next: null }

const definitionSchema = z.object({
  id: gatewayIdSchema,
  name: providerNameSchema,
  brands: z
    .array(providerNameSchema.regex(/^[^\p{Cc}]+$/u))
    .min(1)
    .max(8),
  currencies: z.array(currencySchema).optional(),
  secretFiles: z.record(text(), text().min(1)).optional(),
  webhookEvents: z.array(text().max(100)).max(50).optional(),
  refundIdPattern: z.instanceof(RegExp).optional(),
  linkToPayment: z.function().optional(),
  create: z.function(),
})

const urlSchema = text()
  .max(4_000)
  .regex(/^https?:\/\/[!-~]+$/)

function describeIssue({ issues: [issue] }: z.ZodError): string {
  return `${issue!.path.join('.')} (${issue!.message})`.trim()
}

/** Returns why a list of definitions can't be used, or null. */
export function findDefinitionProblem(definitions: readonly GatewayDefinition[]): string | null {
  const ids = new Set<string>()
  for (const definition of definitions) {
    const { error } = definitionSchema.safeParse(definition)
    if (error !== undefined) return `gateway ${definition?.id}: invalid ${describeIssue(error)}`
    if (ids.has(definition.id)) return `gateway ${definition.id}: this id is taken`
    ids.add(definition.id)
  }
  return null
}

/** Returns the idempotency key of a request, which is short enough for every provider. */
export function toKey(...parts: readonly unknown[]): string {
  return `souk-${hash('sha256', JSON.stringify(parts)).slice(0, 32)}`
}

function toDecimal(amount: number, own: number, digits: number): string | null {
  const shifted = digits < own ? amount / 10 ** (own - digits) : amount * 10 ** (digits - own)
  if (!Number.isSafeInteger(shifted) || shifted < 0) return null
  const units = String(shifted).padStart(digits + 1, '0')
  return digits === 0 ? units : `${units.slice(0, -digits)}.${units.slice(-digits)}`
}

/**
 * Parses a decimal such as `12.50` into minor units, and rounds up. Returns NaN for invalid text, so that the
 * gateway's result then fails validation.
 */
function fromDecimal(decimal: string, digits: number): number {
  const [, whole, fraction = ''] = /^(?=.*\d)(\d*)(?:\.(\d+))?$/.exec(decimal) ?? []
  if (whole === undefined) return Number.NaN
  const isRoundedUp = /[1-9]/.test(fraction.slice(digits))
  return Number(whole + fraction.slice(0, digits).padEnd(digits, '0')) + Number(isRoundedUp)
}

/**
 * Returns the schemas of a gateway's results. They pass any free text from the provider through `redact`.
 * `own` is the code of the shop's currency.
 */
function createSchemas(redact: (message: string) => string, own: string) {
  const currency = currencySchema.default(own)
  const remark = z.custom<string>((value) => typeof value === 'string').transform(redact)
  const session = z
    .object({
      id,
      shop: text().max(200),
      order: text().max(200),
      amount: z.int().min(0),
      currency,
      status: z.enum(['open', 'approved', 'processing', 'paid', 'failed', 'expired']),
      url: urlSchema.nullable(),
      payment: id.nullable(),
      turn: turnSchema.optional(),
      reason: remark.optional(),
    })
    .refine(({ status, payment }) => status !== 'paid' || payment !== null, 'a paid session has a payment')
    .refine(({ shop, amount }) => shop === '' || amount > 0, 'a session of a shop has an amount')
  const refund = refundReportSchema
    .extend({ currency, failure: remark.nullable(), reason: remark.optional() })
    .refine((one) => one.id !== null || one.status === 'failed', 'only a refused refund has no id')
  const dispute = disputeSchema.extend({ amount: z.int().min(0), currency, reason: remark })
  // Drop a `change` that has no refund status, such as that of a dispute. Without it, Souk asks the provider
  // about the payment.
  const change = z.object({ id, status: refundReportSchema.shape.status }).optional().catch(undefined)
  const hint = text().max(500).optional()
  const notice = z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('session'), id, shop: hint, order: hint, version: hint }),
    z.object({ kind: z.literal('payment'), payment: id, change, version: hint }),
    dispute.partial().extend({ kind: z.literal('dispute'), id, payment: id, currency, version: hint }),
  ])
  return {
    session,
    refund,
    disputes: z.array(dispute).max(disputesMax),
    webhook: z.array(notice).max(10),
    page: z.object({
      notices: z.array(notice).max(1_000),
      newestMs: z.int().min(0),
      next: text().max(2_000).nullable(),
    }),
  }
}

/** A validated `GatewaySession`. */
export type RemoteSession = z.infer<ReturnType<typeof createSchemas>['session']>
/** A validated `GatewayDispute`. */
export type RemoteDispute = Dispute & { currency: string }
/** A validated `GatewayNotice`. */
export type Notice = z.infer<ReturnType<typeof createSchemas>['webhook']>[number]

/** What `GuardedGateway` needs besides the gateway's port. `nowMs` returns Unix time. */
export type GatewayEnvironment = {
  readonly clock: Clock
  readonly nowMs: () => number
  /** The shop's own currency. */
  readonly currency: Currency
  /** Returns the digits of any currency. By default, they are those that a new shop would get. */
  readonly resolveCurrency?: (code: string) => Currency
}

/** Returns what a gateway can do. A gateway that could not be created can do nothing. */
function readTraits(gateway: Partial<PaymentGateway>) {
  return {
    isLive: gateway.isLive === true,
    listsAllChanges: gateway.listsAllChanges === true,
    listsAllPayments: gateway.listsAllPayments === true,
    acceptsWebhooks: gateway.readWebhook !== undefined && gateway.acceptsWebhooks !== false,
    verifiesWebhooksLocally: gateway.verifiesWebhooksLocally === true,
    canVerify: gateway.verify !== undefined,
    canExpire: gateway.expireSession !== undefined,
    needsCapture: gateway.captureSession !== undefined,
    listsDisputes: gateway.listDisputes !== undefined,
    listsNotices: gateway.listNotices !== undefined,
    listsChanges: gateway.listChanges !== undefined,
  }
}

/**
 * A gateway with one set of secrets. Each call ends in bounded time, with a valid result or a `gatewayError`.
 * An optional method that the gateway lacks has a default.
 */
export class GuardedGateway {
  readonly secrets: GatewayHost['secrets']
  readonly currency: Currency
  /** Why the gateway could not be created. Every call then fails with it. */
  readonly creationError: SoukError | null = null
  readonly traits = readTraits({})
  readonly #clock: Clock
  readonly #gateway: PaymentGateway | null = null
  readonly #schemas: ReturnType<typeof createSchemas>
  readonly #currencies: ReadonlySet<string>

  constructor(port: GatewayPort, environment: GatewayEnvironment) {
    const { clock, currency } = environment
    this.secrets = port.secrets()
    this.currency = currency
    this.#clock = clock
    this.#schemas = createSchemas((message) => this.#redact(message), currency.code)
    this.#currencies = new Set([currency.code, ...(port.definition.currencies ?? [])])
    try {
      const gateway = port.definition.create(this.#createHost(port, environment, currency))
      const required = ['createSession', 'getSession', 'createRefund', 'listRefunds'] as const
      const lacking = required.find((name) => typeof gateway[name] !== 'function')
      if (lacking !== undefined || typeof gateway.isLive !== 'boolean')
        throw gatewayError('defect', `the gateway has no ${lacking ?? 'isLive'}`)
      this.traits = readTraits(gateway)
      this.#gateway = gateway
    } catch (error) {
      this.creationError = this.#toError(error)
    }
  }

  #createHost(port: GatewayPort, environment: GatewayEnvironment, { code, digits }: Currency): GatewayHost {
    const { currency: own, nowMs, resolveCurrency = initialCurrency } = environment
    const isoDigits = Math.max(digits, findIsoCurrency(code)?.digits ?? 0)
    return {
      secrets: { ...this.secrets },
      currency: { code, digits },
      withCurrency: (other) =>
        this.#createHost(port, environment, other === own.code ? own : resolveCurrency(other)),
      webhookUrl: port.webhookUrl,
      nowMs,
      error: (failure, message) => gatewayError(failure, this.#redact(message)),
      toDecimal: (amount, wanted = isoDigits) => toDecimal(amount, digits, wanted),
      fromDecimal: (decimal) => fromDecimal(decimal, digits),
      fetch: async (url, request = {}) => {
        const response = await port.fetch(url, request).catch((error: unknown) => {
          throw gatewayError('unreachable', this.#redact(String(error)))
        })
        return { ...response, json: tryParseJson(response.text) }
      },
    }
  }

  /** Removes secrets, email addresses and URLs with a token from a provider's message, and shortens it. */
  #redact(message: string): string {
    const words = Object.values(this.secrets).flatMap((secret) => secret.split(/[\s=]+/))
    return truncate(
      words
        .filter((word) => word.length >= secretLengthMin)
        .reduce((rest, word) => rest.replaceAll(word, '…'), message)
        .slice(0, 2 * messageLengthMax)
        .replace(/\S+@\S+|\S+token=\S+/g, '…')
        .replace(/\p{Cc}+/gu, ' '),
      messageLengthMax,
    )
  }

  #toError(error: unknown): SoukError {
    if (getFailure(error) !== null) return error as SoukError
    const description = error instanceof Error ? String(error) : `the gateway threw a ${typeof error}`
    return gatewayError('defect', this.#redact(description))
  }

  async #call<T>(schema: z.ZodType<T>, send: (gateway: PaymentGateway) => unknown): Promise<T> {
    try {
      if (this.#gateway === null) throw this.creationError!
      const late = () => gatewayError('unreachable', 'the gateway did not respond in time')
      const result = await withTimeout(this.#clock, Promise.resolve(send(this.#gateway)), callTimeoutMs, late)
      const { data, error } = schema.safeParse(result)
      if (error !== undefined) throw new Error(`the gateway returned an invalid ${describeIssue(error)}`)
      // Drop fields that are `undefined` by a JSON round trip. The stored state lacks such fields, so they
      // would look like a change.
      return JSON.parse(JSON.stringify(data)) as T
    } catch (error) {
      throw this.#toError(error)
    }
  }

  #sessionWith(wanted: string) {
    return this.#schemas.session.refine((session) => session.id === wanted, 'it is another session')
  }

  #refundIn(code: string) {
    return this.#schemas.refund
      .refine((refund) => refund.id === null || refund.currency === code, 'it has another currency')
      .transform(({ currency: _currency, ...refund }) => refund)
  }

  /** Returns whether the gateway may be asked for a payment in a currency. */
  takes(currency: string): boolean {
    return this.#currencies.has(currency)
  }

  async verify(): Promise<void> {
    await this.#call(
      z.unknown().transform(() => null),
      (gateway) => gateway.verify?.(),
    )
  }

  /**
   * Returns whether the provider takes an amount.
   * @throws `defect`
   */
  canCharge(amount: number, currency = this.currency.code): boolean {
    try {
      return this.#gateway?.canCharge?.(amount, currency) !== false
    } catch (error) {
      throw this.#toError(error)
    }
  }

  createSession(session: NewSession, key: string): Promise<RemoteSession> {
    const isAsked = ({ shop, order, amount }: RemoteSession): boolean =>
      shop === session.shop && order === session.order && amount === session.amount
    const schema = this.#schemas.session
      .refine(isAsked, 'it has another shop, order or amount')
      .refine(({ currency }) => currency === session.currency, 'it has another currency')
      .refine(({ status, url }) => status !== 'open' || url !== null, 'an open session has a URL')
    return this.#call(schema, (gateway) => gateway.createSession({ ...session }, key))
  }

  getSession(session: string): Promise<RemoteSession | null> {
    return this.#call(this.#sessionWith(session).nullable(), (one) => one.getSession(session))
  }

  captureSession(session: string, key: string): Promise<RemoteSession> {
    return this.#call(this.#sessionWith(session), (one) => one.captureSession?.(session, key))
  }

  expireSession(session: string): Promise<RemoteSession> {
    return this.#call(this.#sessionWith(session), (one) => one.expireSession?.(session))
  }

  async createRefund(refund: NewRefund, key: string): Promise<RefundReport> {
    const schema = this.#refundIn(refund.currency).refine(
      (one) => one.amount === refund.amount,
      'it has another amount',
    )
    const created = await this.#call(schema, (gateway) => gateway.createRefund({ ...refund }, key))
    return { ...created, token: refund.token }
  }

  listRefunds(payment: GatewayPayment): Promise<RefundReport[]> {
    return this.#call(z.array(this.#refundIn(payment.currency)).max(refundsMax), (gateway) =>
      gateway.listRefunds(payment),
    )
  }

  listDisputes(payment: GatewayPayment): Promise<RemoteDispute[]> {
    const isOwn = (all: Dispute[]): boolean => all.every((one) => one.payment === payment.id)
    const schema = this.#schemas.disputes.refine(isOwn, 'it is a dispute of another payment')
    return this.#call(schema, (gateway) => gateway.listDisputes?.(payment) ?? [])
  }

  listNotices(sinceMs: number, cursor: string | null) {
    return this.#call(this.#schemas.page, (gateway) => gateway.listNotices?.(sinceMs, cursor) ?? emptyPage)
  }

  listChanges(sinceMs: number, cursor: string | null) {
    return this.#call(this.#schemas.page, (gateway) => gateway.listChanges?.(sinceMs, cursor) ?? emptyPage)
  }

  readWebhook(webhook: Webhook): Promise<Notice[]> {
    return this.#call(this.#schemas.webhook, (gateway) => {
      if (gateway.readWebhook === undefined) throw gatewayError('signature', 'the gateway takes no webhooks')
      return gateway.readWebhook(webhook)
    })
  }
}

/** Returns the URL of a payment in its provider's dashboard, or null if the gateway has no valid one. */
export function linkToPayment(
  definition: GatewayDefinition,
  payment: string,
  isLive: boolean,
): string | null {
  try {
    return urlSchema.safeParse(definition.linkToPayment?.(payment, isLive)).data ?? null
  } catch {
    // Ignore an error in the gateway's code. The page then shows the payment's id without a link.
    return null
  }
}
