import { hash } from 'node:crypto'
import type { Core } from '#node/core/core.ts'
import type { Checkpoint } from '#node/shop/events/delivery/delivery.ts'
import type { Attempt, Channel, Reader } from '#node/shop/events/delivery/dispatcher.ts'
import { DeliveryHistory, sanitizeResponse, timeAttempt } from '#node/shop/events/delivery/history.ts'
import type { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'
import type { DeliveryOutcome, NextStep, QueuePolicy } from '#node/shop/events/delivery/queue.ts'
import type { Prepared } from '#node/shop/events/delivery/senders.ts'
import { matchesTypeFilter, type FeedEvent } from '#node/shop/events/event.ts'
import type { FeedRows } from '#node/shop/events/events-table.ts'
import type { EventFeed } from '#node/shop/events/feed.ts'
import { sumCardPayments } from '#node/shop/orders/ledger/gift-cards.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { isByStaff, isPaidOrShipped } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { RecordRows } from '#node/shop/records/records-table.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { dayMs, hourMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'
import type { OrderId, UserId } from '#util/ids.ts'
import { classifyResponse, outcomes, redactAddresses } from './classify.ts'
import { saveMailProgress } from './commands.ts'
import { createMailLimiter, type MailLimiter } from './limiter.ts'
import { mailRunSetting, mailSetting, type Mail } from './mail.ts'
import { mailSenderRpcs } from './messages.ts'
import { sendTimeoutMs, smtpConnections, type MailPorts } from './port.ts'
import { findQueuedMail, type QueuedMail } from './queued.ts'
import { mailReaders, toAudience, toReader } from './readers.ts'
import { failedMailsMax, type MailDelivery, type MailResult } from './status.ts'

/**
 * How emails are scheduled in each reader's queue. In addition, all readers together must stay within the
 * SMTP server's connection limit.
 */
export const mailPolicy: QueuePolicy = {
  connectionsMax: 12,
  receiverBackoff: { minMs: 200, maxMs: 200_000 },
  droppedEventsMax: failedMailsMax,
  outlastsOutages: true,
  // Only emails about orders are sent in sequence. For accounts, a password reset must not wait behind an
  // undeliverable notification to the account's previous address.
  isOrdered: (type) => type.startsWith('order.'),
}

/** The dependencies of the mail services. */
export type MailContext = Core<
  FeedRows & RecordRows & Pick<OrderRows, 'orders' | 'unpaid' | 'accounts'> & { readonly mail: ProgressTable }
> &
  MailPorts & {
    readonly feed: EventFeed
    readonly settings: SettingsService
    readonly records: RecordService
  }

/**
 * The delivery channel for email. It renders each email that the dispatcher schedules, and hands it to the
 * SMTP server.
 */
export class MailChannel implements Channel<MailResult> {
  readonly name = 'mail'
  readonly policy = mailPolicy
  readonly rpcs = mailSenderRpcs
  readonly transmitTimeoutMs = sendTimeoutMs
  /**
   * Limits the sending rate, so that rendering and encoding a backlog of emails does not overload the
   * sending node.
   */
  readonly attemptsPerTick = 40 * mailReaders.length
  readonly history = new DeliveryHistory<MailDelivery>()
  readonly #context: MailContext
  /**
   * Rate limiters, one per kind of email, so that a flood of orders never delays a password reset. The
   * argument is the time window of the limit per recipient address. A stranger can use up that limit by
   * requesting password resets for somebody's account. The window for accounts is therefore only an hour.
   */
  readonly #limiters = {
    order: createMailLimiter(dayMs),
    account: createMailLimiter(hourMs),
    subscription: createMailLimiter(dayMs),
    queuedByVisitor: createMailLimiter(dayMs),
    queuedByShop: createMailLimiter(dayMs),
    orderCopy: createMailLimiter(hourMs),
    withdrawalCopy: createMailLimiter(hourMs),
  }

  constructor(context: MailContext) {
    this.#context = context
  }

  readers(): Reader[] {
    const run = this.#context.settings.read(mailRunSetting).value
    if (run === null) return []
    return mailReaders.flatMap<Reader>((name) => {
      const audience = toAudience(name)
      const types = this.#context.mailedEvents[audience].filter((type) => toReader(audience, type) === name)
      // Leave out a reader that has no event types, because an empty filter would match every event.
      return types.length === 0 ? [] : { name, run, types, mode: 'on' }
    })
  }

  table(): ProgressTable {
    return this.#context.shop.mail
  }

  saveCheckpoint(checkpoint: Checkpoint): Promise<boolean> {
    return this.#context.log.submit(saveMailProgress, checkpoint, { waitLocal: true })
  }

  /**
   * Returns the limit on concurrent SMTP connections. If the provider's limit is configured, slow
   * transmissions count toward it too. Otherwise they don't count, so that they can't delay other emails.
   */
  connectionLimit() {
    const given = this.#context.smtp()?.connectionsMax ?? null
    return { connectionsMax: given ?? smtpConnections.standard, countsSlow: given !== null }
  }

  canSend(): boolean {
    return this.#context.smtp() !== null
  }

  async prepare(reader: string, event: FeedEvent): Promise<Prepared<MailResult> | MailResult | 'skipped'> {
    const { composeMail, settings, failedItems } = this.#context
    const audience = toAudience(reader)
    // The Message-ID is derived from this key. The key is unique: the run's id is random, and a restored shop
    // never reuses an event number.
    const key = `${settings.read(mailRunSetting).value?.id} ${event.number} ${audience}`
    const item = `email to ${audience}: event ${event.number}`
    try {
      const mail = await composeMail(event, audience)
      failedItems.clear(item)
      return mail === null ? 'skipped' : await this.#complete(mail, key)
    } catch (error) {
      const answer = sanitizeResponse(redactAddresses(String(error)))
      // Report a bug with the redacted text, because the error may quote an email address.
      if (!isSoukError(error)) failedItems.report(item, answer)
      return { problem: 'content', status: null, answer }
    }
  }

  /**
   * Applies the rate limits to emails that an anonymous visitor can trigger for free. Returns null to allow
   * the email, or a `limit` result to hold it back.
   *
   * Emails about paid, shipped or staff-created orders are exempt. So are emails with an invoice or a
   * gift card, which require a payment or staff, and the receipts of withdrawals, which have limits of their own.
   * An invoice does not exempt an order that gift cards have paid, because canceling that order is free.
   */
  admit(reader: string, event: FeedEvent, to: string): MailResult | null {
    const { settings, clock } = this.#context
    if (this.#findQueued(event)?.cause === 'purchase') return null
    const order = this.#findOrder(event)
    const isCopy = toAudience(reader) === 'merchant'
    const hasType = (name: string) =>
      (event.batch ?? [event]).some(({ type }) => matchesTypeFilter([name], type))
    const isExempt =
      order === null
        ? !isCopy && matchesTypeFilter(['withdrawal', 'invoice', 'gift-card'], event.type)
        : isPaidOrShipped(order) ||
          isByStaff(order) ||
          order.isOnInvoice === true ||
          hasType('order.payment-requested') ||
          (hasType('invoice') && sumCardPayments(order) === 0)
    if (isExempt) {
      // The order is paid, shipped or otherwise known to be genuine, so stop counting its earlier emails
      // toward the rate limits. Otherwise real orders during a sale would use up the limits.
      if (order !== null)
        for (const kind of ['order', 'orderCopy'] as const) this.#limiters[kind].release(order.id, to)
      return null
    }
    // Don't apply the per-address limit to the merchant's copies, because they all go to one address. The
    // hourly limit still applies, because the copies use up the same quota at the SMTP provider.
    const limits = {
      ...settings.read(mailSetting).value,
      ...(isCopy && { unverifiedPerAddressMax: Infinity }),
    }
    const { limiter, id } = this.#findLimiter(reader, event)
    if (limiter.acquire(id, to, limits, clock.monotonicMs(), this.#findClient(event))) return null
    return { problem: 'limit', status: null, answer: 'over the limit on emails to unverified addresses' }
  }

  conclude({ reader, event, recipient, delivery }: Attempt<MailResult>): DeliveryOutcome {
    const audience = toAudience(reader)
    this.history.add(audience, { ...delivery, audience })
    if (delivery.problem === null) return 'accepted'
    const { limiter, id } = this.#findLimiter(reader, event)
    if (recipient !== null) limiter.release(id, recipient)
    // Drop a rate-limited email if its order was canceled or refused. Otherwise the backlog from a flood of
    // fake orders would use up the limits for days.
    return delivery.problem === 'limit' && this.#isVoidOrder(event) ? 'skipped' : outcomes[delivery.problem]
  }

  /** Makes one attempt to send a test email, and adds the attempt to the delivery history. */
  async sendTest(mail: Mail): Promise<MailDelivery> {
    const { clock, nodeConfig } = this.#context
    const startedAtMs = clock.monotonicMs()
    const result = await this.sendOnce(mail)
    const source = { event: null, type: 'mail.test', subject: '', audience: 'merchant' } as const
    const timing = timeAttempt(this.#context, startedAtMs)
    const delivery = { ...source, node: nodeConfig.node, ...timing, ...result }
    this.history.add(source.audience, delivery)
    return delivery
  }

  /**
   * Makes one attempt to send an email that belongs to no event. Without a `key`, its Message-ID is random.
   */
  async sendOnce(mail: Mail, key?: string): Promise<MailResult> {
    const prepared = await this.#complete(mail, key ?? this.#context.random.bytes(16).toHex())
    return 'transmit' in prepared ? await prepared.transmit() : prepared
  }

  onAttempt({ reader, delivery }: Attempt<MailResult>, next: NextStep): void {
    const { metrics, logger } = this.#context
    const isLimited = delivery.problem === 'limit'
    metrics.add(isLimited ? 'mail_attempts_limited_total' : 'mail_attempts_total')
    if (next !== 'done' && !isLimited) metrics.add('mail_attempts_failed_total')
    if (next !== 'drop') return
    const { event, type, answer } = delivery
    const audience = toAudience(reader)
    metrics.add('mails_undeliverable_total')
    logger.warn({ audience, event, type, reason: answer }, 'an email is undeliverable; see /admin/mail')
  }

  #findOrder({ type, subject }: FeedEvent): OrderRecord | null {
    return type.startsWith('order.') ? this.#context.shop.orders.get(subject as OrderId) : null
  }

  #findQueued({ type, subject }: Pick<FeedEvent, 'type' | 'subject'>): QueuedMail | null {
    return type === 'mail.queued' ? findQueuedMail(this.#context.shop.records, subject) : null
  }

  #isVoidOrder(event: FeedEvent): boolean {
    const order = this.#findOrder(event)
    return order !== null && !isSale(order.status)
  }

  /**
   * Returns the id of the client (the visitor) whose request caused an email, or null if it is unknown, as
   * it is for a canceled order.
   */
  #findClient({ type, subject }: FeedEvent): string | null {
    const { shop } = this.#context
    if (type === 'mail.queued') return this.#findQueued({ type, subject })?.client ?? null
    if (type === 'account.password-forgotten' || type === 'account.verification-requested')
      return shop.accounts.getResetClient(subject as UserId)
    if (type.startsWith('order.')) return shop.unpaid.getClient(subject as OrderId)
    const declared = shop.application.events.find(({ types }) => types.includes(type))
    return declared?.findClient?.(shop, { type, subject }) ?? null
  }

  /**
   * Returns the rate limiter that is responsible for an email, and the id under which that limiter counts
   * the email.
   */
  #findLimiter(reader: string, { type, subject, number }: FeedEvent): { limiter: MailLimiter; id: string } {
    const { order, account, subscription, orderCopy, withdrawalCopy } = this.#limiters
    if (reader === 'subscribers') return { limiter: subscription, id: String(number) }
    if (reader === 'queued') {
      const isByShop = this.#findQueued({ type, subject })?.cause === 'shop'
      return { limiter: this.#limiters[isByShop ? 'queuedByShop' : 'queuedByVisitor'], id: String(number) }
    }
    const [ofOrder, other] =
      toAudience(reader) === 'merchant' ? [orderCopy, withdrawalCopy] : [order, account]
    const id = type === 'order.placed' ? subject : String(number)
    return { limiter: type.startsWith('order.') ? ofOrder : other, id }
  }

  /**
   * Prepares an email for transmission: renders its documents as attachments, and adds the sender address
   * and the Message-ID. The Message-ID is a hash of `key`, so it does not reveal the event number, and with
   * it the shop's volume.
   */
  async #complete(
    { documents = [], ...mail }: Mail,
    key: string,
  ): Promise<Prepared<MailResult> | MailResult> {
    const client = this.#context.smtp()
    const from = this.#context.settings.read(mailSetting).value.senderAddress
    if (client === null) return { problem: 'no-smtp', status: null, answer: 'no SMTP server is configured' }
    if (from === null) return { problem: 'no-sender', status: null, answer: 'no sender address is set' }
    const messageId = `<${hash('sha256', key).slice(0, 32)}${from.slice(from.lastIndexOf('@'))}>`
    const attachments = [...mail.attachments]
    for (const { render } of documents) attachments.push(...(await render()))
    return {
      recipient: mail.to,
      async transmit() {
        const outgoing = { ...mail, attachments, from, messageId }
        const response = await client.send(outgoing)
        const probe = (to: string) => client.send({ ...outgoing, to, isProbe: true })
        const problem = await classifyResponse(response, mail.to, probe)
        const answer = sanitizeResponse(redactAddresses(response.text))
        return { problem, status: response.status, answer }
      },
    }
  }
}
