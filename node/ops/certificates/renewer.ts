import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { BalancerService } from '#node/ops/balancer/balancer.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import type { Semaphore } from '#util/concurrency.ts'
import { formatDuration } from '#util/durations.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { repeatingTask } from '#util/timing.ts'
import { truncate } from '#util/unicode.ts'
import { createPrivateKeys, type PrivateKeys } from './keys.ts'
import {
  orderTimeoutMs,
  type AcmeClient,
  type Certificate,
  type Cipher,
  type HttpsPorts,
  type OrderFailure,
} from './port.ts'
import {
  getInfoDelayMs,
  getRenewalMs,
  getRetryDelayMs,
  isWantedEarly,
  validationsPerHour,
} from './schedule.ts'
import {
  acmeSetting,
  findEntry,
  withEntry,
  type AcmeState,
  type Attempt,
  type Entry,
  type Reach,
  type StoredCertificate,
} from './state.ts'

const pollIntervalMs = 1_000
/**
 * How long other members wait for a live member's certificate order before they try themselves: the order's
 * timeout, plus time to store the outcome.
 */
const attemptLeaseMs = orderTimeoutMs + 30_000
/**
 * A node whose order failed lets the others go first for this many polls, because the fault may be in its own
 * network.
 */
const pollsToYield = 2
const errorLengthMax = 500
const selfCheckToken = 'souk-self-check-of-this-address'

type RenewerOptions = Core & {
  readonly balancer: BalancerService
  readonly settings: SettingsService
  readonly https: HttpsPorts
  readonly acme: AcmeClient
  readonly cipher: Cipher
  /** The domain or an alias. */
  readonly name: string
  /** Shared by a node's renewers, so that it places one order at a time. */
  readonly orders: Semaphore
}

type SelfCheck = { readonly reach: Reach; readonly problem: string | null }

/**
 * Obtains and renews the certificate of one name. It runs on every node. A node records its attempt by
 * compare-and-set before it contacts the CA, so one node orders at a time, and the backoff survives restarts
 * and changes of primary.
 */
export class Renewer {
  readonly #options: RenewerOptions
  readonly #keys: PrivateKeys
  /** The latest self-check, while a certificate is due. */
  #check: SelfCheck | null = null
  /**
   * A pending update of the ACME state with the CA's latest response. It is retained and retried until the
   * log has committed it.
   */
  #storeOutcome: ((state: AcmeState) => AcmeState) | null = null
  /** This node's latest request for renewal information. */
  #inquiry: { chain: string; atMs: number; delayMs: number; failures: number } | null = null
  #isRequested = false
  #pollsToYield = 0

  constructor(options: RenewerOptions) {
    this.#options = options
    this.#keys = createPrivateKeys(options.cipher)
  }

  start(): void {
    const poll = () =>
      this.#poll().catch((error: unknown) => {
        rethrowUnexpected(error)
        this.#options.logger.debug({ reason: error.message }, 'the ACME state was not stored; retrying')
      })
    repeatingTask(this.#options, pollIntervalMs, poll, 'the renewal of the certificate failed unexpectedly')
  }

  /** Skips the backoff once, and asks for renewal information again. The CA's limits still apply. */
  retry(): void {
    this.#isRequested = true
    this.#inquiry = null
  }

  /**
   * Returns the certificate to serve. After the operator has switched to another CA, the old CA's certificate
   * is served until the new CA has issued one.
   */
  current(): Certificate | null {
    const state = this.#read()
    const usable = [this.#entry(state), ...state.entries].flatMap((entry) =>
      entry.name === this.#options.name ? (this.#decrypt(entry) ?? []) : [],
    )
    return usable.find(({ notAfterMs }) => notAfterMs > this.#nowMs()) ?? usable[0] ?? null
  }

  /** Returns when the certificate from the configured CA is due, or null if there is none. */
  renewalMs(): number | null {
    const entry = this.#entry(this.#read())
    return entry.certificate && this.#decrypt(entry) && getRenewalMs(entry.certificate, this.#nowMs())
  }

  /** Returns why the last attempt failed and what the next one waits for, or null if nothing has failed. */
  error(): string | null {
    const entry = this.#entry(this.#read())
    const { attempt } = entry
    if (!this.#isDue() || attempt === null || attempt.error === null) return null
    const delayMs =
      attempt.member === null ? this.#retryDelayMs(entry, this.#check?.reach ?? attempt.reach) : 0
    const problem = this.#check?.problem ?? null
    const sooner = problem === null ? '' : ', or when more addresses answer'
    const next = delayMs === 0 ? 'Retrying now.' : `Retrying in ${formatDuration(delayMs)}${sooner}.`
    const isLate = (entry.certificate?.window?.endMs ?? Infinity) < this.#nowMs()
    const warning = isLate ? 'The CA wanted it replaced by now, and may have revoked it.' : ''
    return `${problem ?? ''} The last attempt failed: ${attempt.error}. ${next} ${warning}`.trim()
  }

  #nowMs(): number {
    return this.#options.clusterTime.calendarMs()
  }

  #read(): AcmeState {
    return this.#options.settings.read(acmeSetting).value
  }

  #entry(state: AcmeState): Entry {
    return findEntry(state, this.#options.name, this.#options.acme.directoryUrl)
  }

  #decrypt({ certificate }: Entry): Certificate | null {
    if (certificate === null) return null
    const key = this.#keys.read(certificate.chain, certificate.key)
    return key === null ? null : { ...certificate, key }
  }

  #isDue(): boolean {
    return (this.renewalMs() ?? 0) <= this.#nowMs()
  }

  #retryDelayMs(entry: Entry, reach: Reach): number {
    if (entry.attempt === null) return 0
    const certificate = this.#decrypt(entry)
    const lifetimeMs = certificate && certificate.notAfterMs - certificate.notBeforeMs
    return getRetryDelayMs(entry.attempt, {
      nowMs: this.#nowMs(),
      reach,
      lifetimeMs,
      isRequested: this.#isRequested,
    })
  }

  async #poll(): Promise<void> {
    const { settings, readiness, primaryTracker, acme, cipher } = this.#options
    await this.#flushOutcome()
    if (readiness.reason() !== null || primaryTracker.primary() === null) return
    const { value: state, revision } = settings.read(acmeSetting)
    const write = async (next: AcmeState) => {
      await settings.write(acmeSetting, next, revision)
    }
    const reencrypted = this.#keys.reencrypt(state)
    if (reencrypted !== null) return await write(reencrypted)
    if (!this.#isDue()) {
      this.#check = null
      this.#isRequested = false
      return await this.#followRenewalInfo(this.#entry(state))
    }
    const { account } = state
    const accountKey = account && this.#keys.read(account.thumbprint, account.key)
    if (account === null || accountKey === null) {
      const { key, thumbprint } = acme.createAccountKey()
      return await write({ ...state, account: { key: cipher.encrypt(key), thumbprint } })
    }
    const entry = this.#entry(state)
    const reach = await this.#measureReach(account.thumbprint)
    if (reach === null || this.#isRunningElsewhere(entry.attempt) || this.#retryDelayMs(entry, reach) > 0)
      return
    if (this.#pollsToYield-- > 0) return
    const attempt = this.#createAttempt(entry.attempt, reach)
    // Place one order at a time. If this had to wait for another name's order, `revision` is stale, so the
    // write fails and the next poll starts over.
    await this.#options.orders.run(async () => {
      await write(withEntry(state, { ...entry, attempt }))
      this.#isRequested = false
      await this.#order(accountKey, attempt)
    })
  }

  /** Asks the CA when to renew, if it is time to ask. Only a window that has changed is stored. */
  async #followRenewalInfo({ certificate }: Entry): Promise<void> {
    const { acme, name, logger, clock, random } = this.#options
    const atMs = this.#nowMs()
    if (certificate === null || certificate.notAfterMs <= atMs) return
    const { chain } = certificate
    const last = this.#inquiry?.chain === chain ? this.#inquiry : null
    if (last !== null && Math.abs(atMs - last.atMs) < last.delayMs) return
    const { window, explanationUrl, retryAfterMs, error } = await acme.fetchRenewalInfo(chain)
    if (clock.isStopped) return
    const failures = error === undefined ? 0 : (last?.failures ?? 0) + 1
    this.#inquiry = { chain, atMs, delayMs: getInfoDelayMs(retryAfterMs, failures), failures }
    if (failures === 1) logger.warn({ name, reason: error }, 'failed to ask the CA when to renew')
    if (window === null) return
    const { startMs, endMs } = window
    const isKnown = (stored: StoredCertificate): boolean =>
      stored.window?.startMs === startMs && stored.window.endMs === endMs
    if (isKnown(certificate)) return
    const about = { name, start: formatInstant(startMs), end: formatInstant(endMs), explanationUrl }
    logger.info(about, 'the CA suggests a window for the renewal')
    const chosen = { ...window, chosenMs: startMs + Math.floor(random.next() * (endMs - startMs)) }
    this.#storeOutcome = (state) => {
      const entry = this.#entry(state)
      if (entry.certificate?.chain !== chain || isKnown(entry.certificate)) return state
      return withEntry(state, { ...entry, certificate: { ...entry.certificate, window: chosen } })
    }
    await this.#flushOutcome()
  }

  /**
   * Checks how many of the name's addresses answer an HTTP-01 challenge. Returns null if some don't answer
   * and the count has just changed, as while a host is starting, or if the name is not answered yet.
   */
  async #measureReach(thumbprint: string): Promise<Reach | null> {
    const { balancer, https, name, members, draining, clock } = this.#options
    if (balancer.isStarting) return null
    const addresses = balancer.resolve(name) ?? (await https.resolve(name))
    const bodies = await Promise.all(
      addresses.map((address) => https.fetchChallenge(address, selfCheckToken)),
    )
    if (clock.isStopped) return null
    const silent = addresses.filter((_, index) => bodies[index] !== `${selfCheckToken}.${thumbprint}`)
    const unanswered = `No node answers on port 80 at ${silent.toSorted().join(', ')}.`
    const problem =
      addresses.length === 0 ? `${name} does not resolve.` : silent.length > 0 ? unanswered : null
    const inService = members.list().filter(({ id }) => draining.acceptsUsers(id)).length
    const reach = {
      count: Math.max(addresses.length - silent.length, inService),
      isComplete: problem === null,
    }
    const isStable = this.#check?.reach.count === reach.count
    this.#check = { reach, problem }
    return reach.isComplete || isStable ? reach : null
  }

  #isRunningElsewhere(attempt: Attempt | null): boolean {
    const { selfId, members, failureDetector } = this.#options
    if (attempt === null || attempt.member === null || attempt.member === selfId) return false
    const isAlive = members.get(attempt.member) !== null && failureDetector.absence(attempt.member) === null
    return isAlive && Math.abs(this.#nowMs() - attempt.atMs) < attemptLeaseMs
  }

  #createAttempt(last: Attempt | null, reach: Reach): Attempt {
    const atMs = this.#nowMs()
    return {
      number: (last?.number ?? 0) + 1,
      member: this.#options.selfId,
      atMs,
      reach,
      error: last && (last.error ?? 'the node that ordered has stopped'),
      retryAfterMs: 0,
      failedValidationsAtMs: [...(last?.failedValidationsAtMs.slice(-validationsPerHour.fixed) ?? []), atMs],
    }
  }

  async #order(accountKey: string, attempt: Attempt): Promise<void> {
    const { acme, name, logger, metrics, clock } = this.#options
    const about = { name, attempt: attempt.number }
    logger.info(about, 'ordering a certificate')
    metrics.add('certificate_orders_total')
    const { certificate } = this.#entry(this.#read())
    const outcome = await acme.order(accountKey, name, certificate?.window && certificate.chain)
    if (clock.isStopped) return
    if ('error' in outcome) {
      this.#pollsToYield = pollsToYield
      const error = truncate(outcome.error, errorLengthMax)
        .replace(/\p{Cc}+/gu, ' ')
        .replace(/\.$/, '')
      metrics.add('certificate_orders_failed_total')
      logger.warn(
        { ...about, reason: error, selfCheck: this.#check?.problem },
        'the certificate order failed',
      )
      this.#storeOutcome = (state) => this.#withFailure(state, attempt, { ...outcome, error })
    } else {
      logger.info(about, 'obtained a certificate')
      this.#storeOutcome = (state) => this.#withCertificate(state, outcome)
    }
    await this.#flushOutcome()
  }

  async #flushOutcome(): Promise<void> {
    if (this.#storeOutcome !== null) await this.#options.settings.update(acmeSetting, this.#storeOutcome)
    this.#storeOutcome = null
  }

  #withCertificate(state: AcmeState, issued: Certificate): AcmeState {
    const entry = this.#entry(state)
    // Discard the issued certificate if another node has already stored a newer one. That happens if this
    // node was cut off for a long time.
    if ((this.#decrypt(entry)?.notBeforeMs ?? 0) > issued.notBeforeMs && entry.attempt === null) return state
    const former = entry.certificate
    const certificate = {
      ...issued,
      key: this.#options.cipher.encrypt(issued.key),
      obtainedAtMs: this.#nowMs(),
      earlyRenewals: former !== null && isWantedEarly(former) ? (former.earlyRenewals ?? 0) + 1 : 0,
    }
    // Discard the ACME account if its key is still encrypted with a retired cluster secret. That secret may
    // have leaked, and anybody with the account key can pass this cluster's challenges.
    const account =
      state.account !== null && this.#keys.hasRetiredKey(state.account.key) ? null : state.account
    return withEntry({ ...state, account }, { ...entry, certificate, attempt: null })
  }

  #withFailure(state: AcmeState, own: Attempt, { error, kind, retryAfterMs }: OrderFailure): AcmeState {
    const entry = this.#entry(state)
    if (entry.attempt?.member !== own.member) return state
    const atMs = this.#nowMs()
    const failedValidationsAtMs = [
      ...own.failedValidationsAtMs.slice(0, -1),
      ...(kind === 'validation' ? [atMs] : []),
    ]
    const attempt = { ...own, member: null, atMs, error, retryAfterMs, failedValidationsAtMs }
    return withEntry({ ...state, account: kind === 'account' ? null : state.account }, { ...entry, attempt })
  }
}
