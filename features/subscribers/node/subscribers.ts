import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { query } from '#node/core/module.ts'
import { ascending } from '#util/comparators.ts'
import { isSameSecret } from '#util/digest.ts'
import { dayMs, hourMs, minuteMs } from '#util/durations.ts'
import { toComparableEmail } from '#util/email.ts'
import { hasErrorCode, requireFound, rethrowUnexpected } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { backoffMs, pause, repeatingTask } from '#util/timing.ts'
import {
  confirmSubscription,
  expireRequests,
  importSubscribers,
  requestSubscription,
  unsubscribe,
} from './commands.ts'
import {
  isOpen,
  requestLifetimeMs,
  subscriberIdSchema,
  subscriberQuerySchema,
  subscriberSchema,
  toLinkToken,
  type ImportedAddress,
  type LinkKind,
  type Subscriber,
  type SubscriberPage,
  type ImportOutcome,
} from './subscriber.ts'
import type { SubscriberRows } from './subscribers-table.ts'

/**
 * How long this node retries a request to subscribe that failed. A failed attempt may in fact have committed.
 * Retrying it sends no second email, because repeated requests are ignored for an hour (`repeatAfterMs`),
 * which is longer than this.
 */
const retryTimeMs = 30 * minuteMs
const retryDelays = { minMs: 1_000, maxMs: 30_000 }
/** The most requests that one node retries at a time. */
const retriesMax = 1_000

type Consent = Pick<NonNullable<Subscriber['request']>, 'source' | 'wording' | 'client' | 'locale'>

const response = subscriberSchema.nullable()
const getQuery = query('subscriber', { level: 1, request: z.object({ id: subscriberIdSchema }), response })
/** Finds the subscriber with an address. `emailKey` comes from `toComparableEmail`. */
export const findQuery = query('subscriber-by-email', {
  level: 1,
  request: z.object({ emailKey: text() }),
  response,
})
const pageQuery = query('subscribers', {
  level: 1,
  request: z.object({ query: subscriberQuerySchema }),
  response: z.object({ items: z.array(subscriberSchema), next: z.int().nullable() }),
})

/**
 * Reads and changes the mailing list, which only voters store. Any read may throw `no-primary`, and any
 * change may also throw `outcome-unknown`.
 */
export class SubscriberService {
  readonly #context: Core<SubscriberRows>
  #retryCount = 0

  constructor(context: Core<SubscriberRows>) {
    this.#context = context
    const { log, shop } = context
    log.handleQuery(getQuery, ({ id }) => shop.subscribers.get(id))
    log.handleQuery(findQuery, ({ emailKey }) => shop.subscribers.find(emailKey))
    log.handleQuery(pageQuery, (request) => shop.subscribers.page(request.query))
  }

  start(): void {
    repeatingTask(
      this.#context,
      hourMs,
      () => this.#expire(),
      'failed to delete expired requests to subscribe',
    )
  }

  /**
   * Returns the subscriber with this email address, or null. Addresses are compared in normalized form, so
   * case doesn't matter.
   */
  async find(email: string): Promise<Subscriber | null> {
    return await this.#context.log.query(findQuery, { emailKey: toComparableEmail(email) })
  }

  async list(wanted: z.infer<typeof subscriberQuerySchema>): Promise<SubscriberPage> {
    return await this.#context.log.query(pageQuery, { query: wanted })
  }

  /**
   * Returns the subscriber that the token of a confirmation or unsubscribe link belongs to, or null if the
   * token is wrong or has expired. It changes nothing.
   */
  async findByToken(token: string, kind: LinkKind): Promise<Subscriber | null> {
    const { log, clusterTime } = this.#context
    const id = subscriberIdSchema.safeParse(token.split('.')[0]).data
    const found = id === undefined ? null : await log.query(getQuery, { id })
    if (found === null || found[`${kind}Secret`] === null) return null
    if (!isSameSecret(token, toLinkToken(found, kind))) return null
    const isCurrent = found.status === 'subscribed' || isOpen(found.request, clusterTime.calendarMs())
    return kind === 'unsubscribe' || isCurrent ? found : null
  }

  /**
   * Records a request to subscribe, which sends the confirmation email. Nothing is sent if the address is
   * already subscribed or made a request within the last hour. The result doesn't reveal which case applied.
   */
  async request(email: string, consent: Consent): Promise<void> {
    const body = { ...consent, address: this.#toAddress(email), confirmSecret: this.#createSecret() }
    await this.#context.log.submit(requestSubscription, body)
  }

  /**
   * Like `request`, but retries temporary errors, such as having no primary, for up to half an hour. The
   * retries are held in memory only. Use it where the caller does not wait for the result.
   * @throws the last error after half an hour, or the first error if 1,000 requests are already being retried
   */
  async requestWithRetries(email: string, consent: Consent): Promise<void> {
    const { clock, random } = this.#context
    const deadlineMs = clock.monotonicMs() + (this.#retryCount < retriesMax ? retryTimeMs : 0)
    this.#retryCount += 1
    try {
      for (let failures = 1; ; failures += 1) {
        try {
          return await this.request(email, consent)
        } catch (error) {
          const isTransient = hasErrorCode(error, 'no-primary', 'outcome-unknown', 'overloaded')
          if (!isTransient || clock.monotonicMs() >= deadlineMs) throw error
        }
        await pause(clock, backoffMs(failures, random.next(), retryDelays))
      }
    } finally {
      this.#retryCount -= 1
    }
  }

  /**
   * Confirms a subscription with the token from the confirmation link. Returns false if the token is wrong or
   * has expired.
   */
  async confirm(token: string): Promise<boolean> {
    const found = await this.findByToken(token, 'confirm')
    if (found === null) return false
    return await this.#context.log.submit(confirmSubscription, { id: found.id, secret: found.confirmSecret! })
  }

  /**
   * Unsubscribes the subscriber with this id.
   * @throws `not-found`
   */
  async unsubscribe(given: string): Promise<void> {
    const id = requireFound(subscriberIdSchema.safeParse(given).data, 'there is no such subscriber')
    await this.#context.log.submit(unsubscribe, { id })
  }

  /**
   * Imports up to `subscribersPerPageMax` addresses in one command, and returns the outcome of each.
   * Repeating it changes nothing.
   */
  async importBatch(batch: readonly ImportedAddress[], wording: string): Promise<ImportOutcome[]> {
    const { log } = this.#context
    const addresses = batch.map((one) => ({ ...one, ...this.#toAddress(one.email) }))
    return await log.submit(importSubscribers, { wording, addresses })
  }

  /**
   * Like `importBatch`, but an address may be listed as both subscribed and unsubscribed, in which case it is
   * unsubscribed. Returns the count of each outcome.
   */
  async import(all: readonly ImportedAddress[], wording: string): Promise<Record<ImportOutcome, number>> {
    const counts = { subscribed: 0, unsubscribed: 0, unchanged: 0, left: 0, erased: 0 }
    // Import the unsubscribed addresses first, so that an address listed in both states is never subscribed,
    // even for a moment.
    const sorted = all.toSorted(ascending(({ isSubscribed }) => Number(isSubscribed)))
    for (const outcome of await this.importBatch(sorted, wording)) counts[outcome] += 1
    return counts
  }

  #createSecret(): string {
    return this.#context.random.bytes(16).toHex()
  }

  #toAddress(email: string) {
    const id = `o${this.#createSecret()}` as OrderId
    return { id, email, emailKey: toComparableEmail(email), unsubscribeSecret: this.#createSecret() }
  }

  /**
   * Deletes all expired requests to subscribe, but only once the oldest has been expired for a day. Each such
   * deletion starts a purge, which removes deleted personal data from the log and all files. The delay limits
   * these purges to one a day.
   */
  async #expire(): Promise<void> {
    const { log, shop, clusterTime, logger } = this.#context
    const before = formatInstant(Math.max(0, getTrustedMs(clusterTime) - requestLifetimeMs - dayMs))
    if (!log.mayRunJobs() || shop.subscribers.listRequestedBefore(before, 1).length === 0) return
    await log.submit(expireRequests, {}).catch((error: unknown) => {
      rethrowUnexpected(error)
      logger.debug({ code: error.code }, 'failed to delete expired requests to subscribe; retrying')
    })
  }
}
