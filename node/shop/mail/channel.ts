import { hash } from 'node:crypto'
import { formatInstant } from '../../core/log/outcome.ts'
import type { Core } from '../../core/wiring.ts'
import { dayMs, hourMs } from '../../util/durations.ts'
import { isSoukError } from '../../util/errors.ts'
import type { OrderId, UserId } from '../../util/ids.ts'
import { runSchema, type Checkpoint, type Run } from '../events/delivery/delivery.ts'
import type { Channel, Reader } from '../events/delivery/dispatcher.ts'
import { DeliveryHistory, sanitizeResponse } from '../events/delivery/history.ts'
import type { ProgressTable } from '../events/delivery/progress-table.ts'
import type { DeliveryOutcome, NextStep, QueuePolicy } from '../events/delivery/queue.ts'
import { matchesTypeFilter, type FeedEvent } from '../events/event.ts'
import type { FeedRows } from '../events/events-table.ts'
import type { EventFeed } from '../events/feed.ts'
import { isByStaff, isPaidOrShipped, isSale } from '../orders/ledger.ts'
import type { OrderRecord } from '../orders/order.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import type { Setting } from '../settings/setting.ts'
import type { SettingsService } from '../settings/settings.ts'
import { classifyResponse, outcomes, redactAddresses } from './classify.ts'
import { saveMailProgress } from './commands.ts'
import { MailLimiter } from './limiter.ts'
import { mailSetting, type Audience, type Mail } from './mail.ts'
import type { MailPorts } from './port.ts'
import { mailReaders, toAudience, toReader } from './readers.ts'
import { failedMailsMax, type MailDelivery } from './status.ts'

/** The run of both audiences, or null while e-mail is off. As a setting it is known to every node. */
export const mailRunSetting: Setting<Run | null> = {
  name: 'mail-run',
  schema: runSchema.nullable(),
  initial: null,
}

/** How e-mails are scheduled. Providers allow only a few connections per account. */
export const mailPolicy: QueuePolicy = {
  connectionsMax: 3,
  receiverBackoff: { minMs: 200, maxMs: 200_000 },
  droppedEventsMax: failedMailsMax,
  outlastsOutages: true,
  // A password reset must not wait for a notice to the account's previous address.
  isOrdered: (type) => type.startsWith('order.'),
}

/** The dependencies of the mail services. */
export type MailContext = Core<
  FeedRows & Pick<OrderRows, 'orders' | 'unpaid' | 'accounts'> & { readonly mail: ProgressTable }
> &
  MailPorts & { readonly feed: EventFeed; readonly settings: SettingsService }

/** `delivery` is null if the event has no e-mail for the audience. */
type Attempt = { readonly delivery: MailDelivery | null }
type Result = Pick<MailDelivery, 'problem' | 'status' | 'answer'>
type Source = Pick<MailDelivery, 'event' | 'type' | 'subject' | 'audience'>

/** Connects the audiences to a dispatcher: renders each e-mail, and hands it to the SMTP server. */
export class MailChannel implements Channel<Attempt> {
  readonly name = 'mail'
  readonly policy = mailPolicy
  /** Rendering and encoding an e-mail takes the primary's time, so a backlog must not go out all at once. */
  readonly attemptsPerTick = 40 * mailReaders.length
  readonly history = new DeliveryHistory<MailDelivery>()
  readonly #context: MailContext
  /** Each kind has its own, so that orders never hold up a password reset, nor resets that others request for more than an hour. */
  readonly #limiters = {
    order: new MailLimiter(dayMs),
    account: new MailLimiter(hourMs),
    orderCopy: new MailLimiter(hourMs),
    withdrawalCopy: new MailLimiter(hourMs),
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
      // An empty filter would match every event.
      return types.length === 0 ? [] : { name, run, types, mode: 'on' }
    })
  }

  table(): ProgressTable {
    return this.#context.stores.shop.mail
  }

  saveCheckpoint(checkpoint: Checkpoint): Promise<boolean> {
    return this.#context.log.submit(saveMailProgress, checkpoint, { waitLocal: true })
  }

  async send(reader: string, event: FeedEvent): Promise<Attempt & { readonly outcome: DeliveryOutcome }> {
    const { composeMail, settings, clock, logger } = this.#context
    const audience = toAudience(reader)
    const source = { event: event.number, type: event.type, subject: event.subject, audience }
    // The run's id is random, and a restored shop numbers its new events differently, so no other e-mail has this key.
    const key = `${settings.read(mailRunSetting).value?.id} ${event.number} ${audience}`
    const startedAtMs = clock.monotonicMs()
    let result: Result
    try {
      const mail = await composeMail(event, audience)
      if (mail === null) return { outcome: 'skipped', delivery: null }
      result = await this.#transmitLimited(event, audience, mail, key)
    } catch (error) {
      const answer = sanitizeResponse(redactAddresses(String(error)))
      if (!isSoukError(error))
        logger.error({ event: event.number, reason: answer }, 'failed to render an e-mail')
      result = { problem: 'content', status: null, answer }
    }
    const delivery = this.#record(source, result, startedAtMs)
    // The rest of a flood would otherwise use up the limits for days.
    if (result.problem === 'limit' && this.#isVoidOrder(event)) return { outcome: 'skipped', delivery }
    return { outcome: result.problem === null ? 'accepted' : outcomes[result.problem], delivery }
  }

  /** Sends an e-mail that belongs to no event, once. */
  async sendTest(mail: Mail): Promise<MailDelivery> {
    const startedAtMs = this.#context.clock.monotonicMs()
    const result = await this.sendOnce(mail)
    return this.#record(
      { event: null, type: 'mail.test', subject: '', audience: 'merchant' },
      result,
      startedAtMs,
    )
  }

  /**
   * Makes one attempt to send an e-mail that belongs to no event. Without a `key`, its Message-ID is random.
   */
  async sendOnce(mail: Mail, key?: string): Promise<Result> {
    return await this.#transmit(mail, key ?? Buffer.from(this.#context.random.bytes(16)).toString('hex'))
  }

  onAttempt(_reader: string, { delivery }: Attempt, next: NextStep): void {
    if (delivery === null) return
    const { metrics, logger } = this.#context
    const isLimited = delivery.problem === 'limit'
    metrics.add(isLimited ? 'mail_attempts_limited_total' : 'mail_attempts_total')
    if (next !== 'done' && !isLimited) metrics.add('mail_attempts_failed_total')
    if (next !== 'drop') return
    const { audience, event, type, answer } = delivery
    metrics.add('mails_undeliverable_total')
    logger.warn({ audience, event, type, reason: answer }, 'an e-mail is undeliverable; see /admin/mail')
  }

  #findOrder({ type, subject }: FeedEvent): OrderRecord | null {
    return type.startsWith('order.') ? this.#context.stores.shop.orders.get(subject as OrderId) : null
  }

  #isVoidOrder(event: FeedEvent): boolean {
    const order = this.#findOrder(event)
    return order !== null && !isSale(order.status)
  }

  /** Returns the client that caused an e-mail, if it is known. A canceled order has none. */
  #findClient({ type, subject }: FeedEvent): string | null {
    const { accounts, unpaid } = this.#context.stores.shop
    if (type === 'account.password-forgotten' || type === 'account.verification-requested')
      return accounts.getResetClient(subject as UserId)
    return type.startsWith('order.') ? unpaid.getClient(subject as OrderId) : null
  }

  /** Sends an e-mail, unless it is free to cause and exceeds a limit. The receipts of withdrawals have limits of their own, and an invoice takes a payment or staff. */
  async #transmitLimited(event: FeedEvent, audience: Audience, mail: Mail, key: string): Promise<Result> {
    const { settings, clock } = this.#context
    const order = this.#findOrder(event)
    const isCopy = audience === 'merchant'
    const isExempt =
      order === null
        ? !isCopy && matchesTypeFilter(['withdrawal', 'invoice'], event.type)
        : isPaidOrShipped(order) || isByStaff(order) || event.type === 'order.payment-requested'
    if (isExempt) {
      // It was a customer's order after all, so a sale does not use up the limits.
      if (order !== null)
        for (const kind of ['order', 'orderCopy'] as const) this.#limiters[kind].release(order.id, mail.to)
      return await this.#transmit(mail, key)
    }
    const [ofOrder, other] = isCopy
      ? (['orderCopy', 'withdrawalCopy'] as const)
      : (['order', 'account'] as const)
    const limiter = this.#limiters[order === null ? other : ofOrder]
    // The merchant's copies all go to one address, and use up the same quota at the provider.
    const limits = {
      ...settings.read(mailSetting).value,
      ...(isCopy && { unverifiedPerAddressMax: Infinity }),
    }
    const id = event.type === 'order.placed' ? event.subject : String(event.number)
    if (!limiter.acquire(id, mail.to, limits, clock.monotonicMs(), this.#findClient(event)))
      return { problem: 'limit', status: null, answer: 'over the limit on emails to unverified addresses' }
    const result = await this.#transmit(mail, key)
    if (result.problem !== null) limiter.release(id, mail.to)
    return result
  }

  /** Sends an e-mail under a Message-ID that is derived from `key`. It is a hash, so it does not reveal the shop's volume. */
  async #transmit({ documents = [], ...mail }: Mail, key: string): Promise<Result> {
    const send = this.#context.smtp()
    const from = this.#context.settings.read(mailSetting).value.senderAddress
    if (send === null) return { problem: 'no-smtp', status: null, answer: 'no SMTP server is configured' }
    if (from === null) return { problem: 'no-sender', status: null, answer: 'no sender address is set' }
    const messageId = `<${hash('sha256', key).slice(0, 32)}${from.slice(from.lastIndexOf('@'))}>`
    const attachments = [...mail.attachments]
    for (const { render, ...file } of documents) attachments.push({ ...file, content: await render() })
    const response = await send({ ...mail, attachments, from, messageId })
    const answer = sanitizeResponse(redactAddresses(response.text))
    return { problem: classifyResponse(response), status: response.status, answer }
  }

  #record(source: Source, result: Result, startedAtMs: number): MailDelivery {
    const { clock, clusterTime } = this.#context
    const durationMs = Math.round(clock.monotonicMs() - startedAtMs)
    const delivery = { ...source, ...result, at: formatInstant(clusterTime.calendarMs()), durationMs }
    this.history.add(source.audience, delivery)
    return delivery
  }
}
