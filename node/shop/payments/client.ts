import { clamp } from 'es-toolkit/math'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { CurrencyService } from '#node/shop/currency/currencies.ts'
import type { Purchase } from '#node/shop/orders/payment-methods.ts'
import { dayMs } from '#util/durations.ts'
import { isSoukError, rethrowUnexpected } from '#util/errors.ts'
import { ThrottledLog } from '#util/throttled-log.ts'
import { overloaded } from '#util/timing.ts'
import { guessStorefront, openTrialSession, type Storefront } from './check.ts'
import { FailureStreaks, generalFailures, type Operation } from './failures.ts'
import type { GatewayDefinition, NewSession, Webhook } from './gateway.ts'
import { GuardedGateway, toKey, type Notice } from './guard.ts'
import type { Connection, Failure } from './payment.ts'
import type { PaymentContext } from './payments-table.ts'
import { gatewayError, getFailure, type GatewayPort } from './port.ts'
import { roundPayment } from './rounding.ts'

type Problem = { readonly failure: Failure; readonly message: string; readonly atMs: number }

/** The most concurrent calls of a gateway. Further ones fail at once, so a slow provider ties up little. */
const requestsMax = 100
/** The most webhooks in progress. Anybody can send one, so they must not use up `requestsMax`. */
const webhooksMax = 20
/**
 * The rate limit (a token bucket) for the webhooks of gateways that must call the provider even to detect a
 * forged webhook.
 */
const webhookRate = { intervalMs: 1_000, burst: 100 }
const logIntervalMs = 60_000
/**
 * How many trial sessions must fail before the checkout is reported as failing. A single failure may be a
 * glitch.
 */
const failedTrialsMin = 2
/** How long after a failed call the gateway is checked again. */
const verifyAgainMs = 30_000
/**
 * How often the primary checks the secrets of a gateway that has no event list to poll. A node also repeats a
 * check this often after it has failed for a missing permission.
 */
const verifyIdleMs = 5 * 60_000
/**
 * How long a failure that affects all requests (`generalFailures`) stays reported. If the failure persists,
 * the primary runs into it again within that time. Other failures stay reported for a day.
 */
const generalFailureMs = 10 * 60_000

/** How long polling pauses after a 429. It doubles with each further one. */
const backoffMs = { min: 10_000, max: 10 * 60_000 }

/**
 * The operations that change existing payments. Each must first ask `fence.permit` whether this cluster may
 * still act for the shop. After a restore, the old cluster may still be running, and must not touch the new
 * cluster's payments.
 */
const changesOldPayments: ReadonlySet<Operation> = new Set(['create-refund', 'expire-session', 'capture'])

/** A gateway with one set of secrets, and the health that this node has observed with those secrets. */
type Instance = {
  readonly gateway: GuardedGateway
  readonly problems: Map<Operation, Problem>
  /** When the secrets are next checked. Null once they have passed the check. */
  verifyAtMs: number | null
  verifiedAtMs: number
  /** Why the provider has refused the secrets or the currency, until a check passes. */
  refusal: Failure | null
  /** Until when each further currency is not offered, because the provider has refused a session in it. */
  readonly refusedUntilMs: Map<string, number>
  /**
   * When the next trial session is due. A trial session tests whether the checkout works, after a shopper's
   * session has failed. Null while sessions work.
   */
  trialAtMs: number | null
  failedTrials: number
  readonly streaks: FailureStreaks
  /** The kinds of troubles that the cluster reported for this gateway when this node last looked. */
  followed: readonly string[]
}

function endTrials(instance: Instance): void {
  instance.trialAtMs = null
  instance.failedTrials = 0
}

/** Makes this node's calls of one gateway, and remembers what fails. */
export class GatewayClient {
  readonly definition: GatewayDefinition
  readonly currencies: CurrencyService
  readonly #context: PaymentContext
  readonly #port: GatewayPort
  readonly #log: ThrottledLog
  #instance: Instance | null = null
  #requests = 0
  #webhooks = 0
  #bucketFullAtMs = -Infinity
  #lastWebhookMs: number | null = null
  #backoff = { durationMs: 0, untilMs: -Infinity }
  #storefront: Storefront

  constructor(context: PaymentContext, port: GatewayPort, currencies: CurrencyService) {
    this.definition = port.definition
    this.#context = context
    this.#port = port
    this.#storefront = guessStorefront(port)
    this.currencies = currencies
    this.#log = new ThrottledLog(context.logger, logIntervalMs, () => context.clock.monotonicMs())
  }

  get id(): string {
    return this.definition.id
  }

  /**
   * Returns the gateway instance for the current secrets and currency, and creates it if either has changed.
   * SIGHUP replaces the secrets, and a node learns the shop's currency only when it joins.
   */
  get #current(): Instance {
    const { clock, clusterTime } = this.#context
    const known = this.#instance?.gateway
    const currency = this.currencies.own()
    if (known?.secrets === this.#port.secrets() && known.currency.code === currency.code)
      return this.#instance!
    const gateway = new GuardedGateway(this.#port, {
      clock,
      currency,
      resolveCurrency: (code) => this.currencies.resolve(code),
      nowMs: () => clusterTime.calendarMs(),
    })
    return (this.#instance = {
      gateway,
      problems: new Map(),
      verifyAtMs: 0,
      verifiedAtMs: 0,
      refusal: null,
      refusedUntilMs: new Map(),
      trialAtMs: null,
      failedTrials: 0,
      streaks: new FailureStreaks(),
      followed: [],
    })
  }

  /** The gateway with the current secrets. Call it through `request`. */
  get gateway(): GuardedGateway {
    return this.#current.gateway
  }

  /** Returns whether shoppers are offered the gateway, for a total and a currency if they are given. */
  isOffered({ total, currency = this.gateway.currency.code }: Purchase = {}): boolean {
    const { gateway, refusal, refusedUntilMs } = this.#current
    if (refusal !== null || gateway.creationError !== null || !gateway.takes(currency)) return false
    if (this.#context.clock.monotonicMs() < (refusedUntilMs.get(currency) ?? -Infinity)) return false
    return total === undefined || this.findChargeable(total, currency) !== undefined
  }

  /** Returns an amount if the provider takes it, or else the rounded amount if the provider takes that. */
  findChargeable(amount: number, currency: string): number | undefined {
    const instance = this.#current
    const rounded = roundPayment(amount, this.currencies.resolve(currency)) || amount
    try {
      return [amount, rounded].find((one) => instance.gateway.canCharge(one, currency))
    } catch (error) {
      this.#remember(instance, 'amount', error)
      return undefined
    }
  }

  /**
   * Returns what is wrong with the gateway at this node. It leaves out failures that a visitor could provoke.
   */
  health() {
    const { gateway, refusal, failedTrials, streaks, problems } = this.#current
    const lasting = streaks.listLasting(this.#context.clock.monotonicMs())
    return {
      refusal: refusal ?? getFailure(gateway.creationError),
      isCheckoutFailing: failedTrials >= failedTrialsMin,
      lacksPermission: [problems.get('verify'), ...lasting].some((one) => one?.failure === 'forbidden'),
      lasting,
    }
  }

  /**
   * Returns whether this node should poll the provider now. Calls on behalf of a shopper don't need to check
   * this.
   */
  mayPoll(): boolean {
    const { fence, log } = this.#context
    // A copy of the shop, such as a test restore beside the live shop, must not call providers. Check
    // that on every call, because a new member learns only after its start that it belongs to a copy.
    return !fence.isCopy() && log.mayRunUrgentJobs() && !this.#isBackingOff()
  }

  #isBackingOff(): boolean {
    return this.#context.clock.monotonicMs() < this.#backoff.untilMs
  }

  /**
   * Pauses polling after a 429, for twice as long as the last time. Further failures during the pause don't
   * extend it.
   */
  #backOff(): void {
    if (this.#isBackingOff()) return
    const durationMs = clamp(2 * this.#backoff.durationMs, backoffMs.min, backoffMs.max)
    this.#backoff = { durationMs, untilMs: this.#context.clock.monotonicMs() + durationMs }
  }

  /**
   * Runs the checks that are due. It verifies the secrets and the currency if they are new, or if a call has
   * failed. It opens a trial session if a shopper's payment session has failed. Each check is repeated until
   * it passes.
   */
  async checkIfDue(): Promise<void> {
    const { fence, hold } = this.#context
    if (fence.isCopy() || !hold.mayLead() || this.#isBackingOff()) return
    const instance = this.#current
    this.#followOthers(instance)
    await this.#verifyIfDue(instance)
    if (instance === this.#current && instance.refusal === null) await this.#trySessionIfDue(instance)
  }

  /**
   * Schedules a check on this node if another member reports a trouble with this gateway. If the check fails
   * here too, the trouble stays visible even after that member has stopped.
   */
  #followOthers(instance: Instance): void {
    const kinds = this.#context.troubles
      .list()
      .flatMap(({ kind, subject }) => (subject === this.id ? kind : []))
    for (const kind of kinds.filter((one) => !instance.followed.includes(one))) {
      if (kind === 'gateway-refused' || kind === 'gateway-down') instance.verifyAtMs ??= 0
      if (kind !== 'checkout-failing') continue
      instance.trialAtMs ??= 0
      instance.failedTrials = Math.max(instance.failedTrials, failedTrialsMin - 1)
    }
    instance.followed = kinds
  }

  async #verifyIfDue(instance: Instance): Promise<void> {
    const { clock, log } = this.#context
    const { traits, creationError } = instance.gateway
    if (!traits.canVerify && creationError === null) return
    // Check the secrets periodically only if the gateway has no event list. Otherwise polling that list
    // already detects a revoked key, without using more of the provider's quota.
    const idleAtMs = !traits.listsNotices && log.isPrimary() ? instance.verifiedAtMs + verifyIdleMs : Infinity
    if (clock.monotonicMs() < (instance.verifyAtMs ?? idleAtMs)) return
    try {
      await this.request('verify', (gateway) => gateway.verify())
      instance.verifyAtMs = null
      instance.verifiedAtMs = clock.monotonicMs()
      instance.refusal = null
    } catch (error) {
      rethrowUnexpected(error)
      const failure = getFailure(error)
      instance.verifyAtMs = clock.monotonicMs() + (failure === 'forbidden' ? verifyIdleMs : verifyAgainMs)
      if (failure === 'forbidden') instance.refusal = null
      if (failure === 'unauthorized' || failure === 'currency') instance.refusal = failure
    }
  }

  /**
   * Opens a trial session if one is due, to test whether the checkout works. A failed session of a shopper
   * proves nothing, because the shopper's input may have caused it. A trial also detects recovery without
   * waiting for the next shopper.
   */
  async #trySessionIfDue(instance: Instance): Promise<void> {
    const { clock, random } = this.#context
    if (clock.monotonicMs() < (instance.trialAtMs ?? Infinity)) return
    const order = `check-${random.bytes(8).toHex()}`
    try {
      await this.request('create-session', (gateway) => openTrialSession(gateway, order, this.#storefront))
    } catch (error) {
      rethrowUnexpected(error)
      const failure = getFailure(error)
      if (failure === 'amount') return endTrials(instance)
      instance.trialAtMs = clock.monotonicMs() + verifyAgainMs
      if (failure !== null) instance.failedTrials += 1
    }
  }

  /**
   * Creates a shopper's payment session. If the provider rejects it, tries once more without the recipient's
   * address. The first rejection is not reported, because its message may quote the address. Throws the same
   * errors as `request`.
   */
  async createSession(session: NewSession, key: string) {
    const { currency } = session
    if (!this.gateway.takes(currency)) throw gatewayError('currency', `the gateway does not take ${currency}`)
    this.#storefront = { url: new URL(session.paidUrl).origin, locale: session.locale }
    return await this.request('create-session', async (gateway) => {
      try {
        return { remote: await gateway.createSession(session, key), hasAddress: session.recipient !== null }
      } catch (error) {
        if (getFailure(error) === 'currency' && currency !== gateway.currency.code)
          this.#current.refusedUntilMs.set(currency, this.#context.clock.monotonicMs() + dayMs)
        if (session.recipient === null || getFailure(error) !== 'rejected') throw error
        const remote = await gateway.createSession({ ...session, recipient: null }, toKey(key, 'no address'))
        return { remote, hasAddress: false }
      }
    })
  }

  /**
   * Makes one call.
   * @throws `overloaded`, or a `gatewayError`
   */
  async request<T>(operation: Operation, send: (gateway: GuardedGateway) => Promise<T>): Promise<T> {
    const { metrics, fence } = this.#context
    if (fence.isCopy()) throw overloaded('a copy of the shop calls no payment provider')
    if (this.#requests >= requestsMax) throw overloaded('too many requests are waiting for the provider')
    const instance = this.#current
    this.#requests += 1
    metrics.add('payment_requests_total')
    try {
      if (changesOldPayments.has(operation) && (await fence.permit()) !== null)
        throw overloaded('this cluster is on hold, or another cluster has replaced it')
      const result = await send(instance.gateway)
      this.#recordSuccess(instance, operation)
      return result
    } catch (error) {
      metrics.add('payment_requests_failed_total')
      this.#remember(instance, operation, error)
      this.#scheduleChecks(instance, operation, getFailure(error))
      throw error
    } finally {
      this.#requests -= 1
    }
  }

  #recordSuccess(instance: Instance, operation: Operation): void {
    if (!this.#isBackingOff()) this.#backoff.durationMs = 0
    for (const [other, { failure }] of instance.problems)
      if (other === operation || generalFailures.has(failure)) instance.problems.delete(other)
    instance.streaks.recordSuccess(operation)
    if (operation === 'create-session') endTrials(instance)
  }

  #scheduleChecks(instance: Instance, operation: Operation, failure: Failure | null): void {
    if (failure === null || failure === 'amount') return
    const soonMs = this.#context.clock.monotonicMs() + verifyAgainMs
    if (failure === 'unauthorized' && instance.refusal === null) instance.verifyAtMs = 0
    if (failure === 'rate-limited') this.#backOff()
    if (generalFailures.has(failure) || failure === 'forbidden') instance.verifyAtMs ??= soonMs
    if (operation === 'create-session') instance.trialAtMs ??= soonMs
  }

  /**
   * Reads a webhook, and calls `handle` for each change (`Notice`) that it announces.
   * @throws `invalid-request`, `overloaded`, and what `handle` throws
   */
  async receive(webhook: Webhook, handle: (notice: Notice) => Promise<void>): Promise<void> {
    if (this.#webhooks >= webhooksMax) throw overloaded('too many webhooks are in progress')
    if (!this.gateway.traits.verifiesWebhooksLocally) this.#chargeWebhook()
    this.#webhooks += 1
    try {
      for (const notice of await this.#read(webhook)) await handle(notice)
    } finally {
      this.#webhooks -= 1
    }
  }

  /**
   * Counts a webhook against the rate limit, and throws `overloaded` if the limit is exceeded. Refusing a
   * real webhook loses nothing: the provider sends it again, and polling finds the same change.
   */
  #chargeWebhook(): void {
    const { intervalMs, burst } = webhookRate
    const nowMs = this.#context.clock.monotonicMs()
    const fullAtMs = Math.max(this.#bucketFullAtMs, nowMs) + intervalMs
    if (fullAtMs - nowMs > burst * intervalMs) throw overloaded('too many webhooks have arrived')
    this.#bucketFullAtMs = fullAtMs
  }

  async #read(webhook: Webhook): Promise<Notice[]> {
    const { clock } = this.#context
    const instance = this.#current
    try {
      const notices = await instance.gateway.readWebhook(webhook)
      this.#lastWebhookMs = clock.wallMs()
      instance.problems.delete('webhook')
      return notices
    } catch (error) {
      // Report an invalid webhook as a problem only if no valid one has arrived for a day. Anybody can send
      // an invalid webhook, so by itself it shows no misconfiguration.
      if (clock.wallMs() - (this.#lastWebhookMs ?? 0) > dayMs) this.#remember(instance, 'webhook', error)
      throw error
    }
  }

  #remember({ problems, streaks }: Instance, operation: Operation, error: unknown): void {
    const failure = getFailure(error)
    if (failure === null || !isSoukError(error)) return
    const { message } = error
    problems.set(operation, { failure, message, atMs: this.#context.clock.wallMs() })
    streaks.recordFailure(operation, failure, this.#context.clock.monotonicMs())
    const fields = { gateway: this.id, operation, failure, reason: message }
    this.#log.log('warn', fields, 'a request to a payment provider failed', failure)
  }

  #listProblems(): [Operation, Problem][] {
    const nowMs = this.#context.clock.wallMs()
    return [...this.#current.problems].filter(
      ([, { failure, atMs }]) => nowMs - atMs < (generalFailures.has(failure) ? generalFailureMs : dayMs),
    )
  }

  /**
   * Counts the kinds of calls that are failing. Invalid webhooks and refused amounts don't count, because a
   * visitor can cause those, and must not be able to page an operator.
   */
  countProblems(): number {
    return this.#listProblems().filter(([name, { failure }]) => name !== 'webhook' && failure !== 'amount')
      .length
  }

  connection(): Connection {
    const { isLive, acceptsWebhooks } = this.gateway.traits
    return {
      gateway: this.id,
      provider: this.definition.name,
      mode: isLive ? 'live' : 'test',
      isOffered: this.isOffered(),
      acceptsWebhooks,
      lastWebhookAt: this.#lastWebhookMs === null ? null : formatInstant(this.#lastWebhookMs),
      problems: this.#listProblems().map(([, { failure, message, atMs }]) => ({
        failure,
        message,
        at: formatInstant(atMs),
      })),
    }
  }
}
