import { formatInstant } from '#node/core/log/outcome.ts'
import type { ResponseOf, Rpc } from '#node/core/network/messages.ts'
import type { Delivery, ReceiverResponse } from '#node/shop/events/delivery/delivery.ts'
import { Dispatcher, tickIntervalMs } from '#node/shop/events/delivery/dispatcher.ts'
import type { PatiencePort } from '#node/shop/events/delivery/failing.ts'
import { collectReports, mergeDeliveries, timeAttempt } from '#node/shop/events/delivery/history.ts'
import { ascending } from '#util/comparators.ts'
import { SoukError, notFound, conflict } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { every, noPrimary } from '#util/timing.ts'
import { createWebhookChannel, type WebhookChannel, type WebhookContext } from './channel.ts'
import { webhookPositionRpc, webhookReportRpc, webhookRetryRpc } from './messages.ts'
import { postEvent } from './sender.ts'
import { generateSecret } from './signature.ts'
import { watchWebhooks } from './troubles.ts'
import {
  webhookSecretsMax,
  type Webhook,
  type WebhookView,
  type WebhookInput,
  webhookRecords,
} from './webhook.ts'

/** How long a rotated secret keeps signing, so that the receiver can switch over. */
const secretGracePeriodMs = 86_400_000

/** How long the primary may take to answer from its memory. */
const primaryTimeoutMs = 5_000

type Report = ResponseOf<typeof webhookReportRpc>

/** Manages webhooks from any node. Methods may also throw `no-primary` or `outcome-unknown`. */
export class WebhookService {
  readonly #context: WebhookContext
  readonly #channel: WebhookChannel
  readonly #dispatcher: Dispatcher<ReceiverResponse>

  constructor(context: WebhookContext & PatiencePort) {
    const { alertAfterMs, records, rpc } = context
    this.#context = context
    this.#channel = createWebhookChannel({ ...context, disable: (name, why) => this.#disable(name, why) })
    this.#dispatcher = new Dispatcher(context, this.#channel)
    watchWebhooks(context, this.#channel, alertAfterMs)
    records.onChange(() => this.#channel.history.retainOnly(new Set(this.#listNames())))
    rpc.handle(webhookReportRpc, async (_from, { name }) => this.#report(name))
    rpc.handle(webhookPositionRpc, (_from, { name }) => this.#dispatcher.findPosition(name))
    rpc.handle(webhookRetryRpc, async (_from, { name }) => ({
      waiting: await this.#dispatcher.retryReader(name),
    }))
  }

  start(): void {
    every(this.#context.clock, tickIntervalMs, () => this.#dispatcher.tick())
  }

  flushBeforeStop(): Promise<void> {
    return this.#dispatcher.finishAttempts()
  }

  /** Returns the metrics: the number of pending events, and the longest current failure duration. */
  counts(): { readonly waiting: number; readonly failingMs: number } {
    return this.#dispatcher.counts()
  }

  async list(): Promise<WebhookView[]> {
    const webhooks = this.#context.records.list(webhookRecords)
    if (webhooks.length === 0) return []
    const reports = await this.#collectAll(null)
    return webhooks.toSorted(ascending(({ name }) => name)).map((webhook) => toView(webhook, reports))
  }

  /** Returns a webhook with its recent deliveries, newest first, or null if it does not exist. */
  async find(name: string): Promise<(WebhookView & { readonly deliveries: readonly Delivery[] }) | null> {
    const webhook = this.#findStored(name)
    if (webhook === null) return null
    const reports = await this.#collectAll(name)
    return { ...toView(webhook, reports), deliveries: mergeDeliveries(reports) }
  }

  /**
   * Sends a `webhook.test` event from this node.
   * @throws SoukError `not-found`
   */
  async test(name: string): Promise<Delivery> {
    const webhook = this.#requireStored(name)
    const at = formatInstant(this.#context.clusterTime.calendarMs())
    const event = { number: 0, at, type: 'webhook.test', subject: name }
    const id = `test-${this.#context.random.bytes(8).toHex()}`
    const startedAtMs = this.#context.clock.monotonicMs()
    const response = await postEvent(this.#context, webhook, event, id)
    const source = { event: null, type: event.type, subject: name, node: this.#context.nodeConfig.node }
    const delivery = { ...source, ...timeAttempt(this.#context, startedAtMs), ...response }
    this.#channel.history.add(name, delivery)
    return delivery
  }

  /**
   * Creates or updates a webhook. Returns the secret of a new webhook, otherwise null. A new webhook
   * receives only future events. With `idempotencyKey`, the webhook must be new, and a retry returns the
   * same secret.
   * @throws SoukError `conflict`, or `invalid-request` for a URL that delivery would refuse.
   */
  async save(
    name: string,
    { url, events, isOn }: WebhookInput,
    idempotencyKey?: string,
  ): Promise<string | null> {
    // Check the URL, unless the webhook is being saved as disabled with an unchanged URL. Disabling must
    // work even if that URL is no longer allowed.
    const message = isOn || this.#findStored(name)?.url !== url ? await this.#context.checkUrl(url) : null
    if (message !== null) throw invalidField('url', message)
    const fresh = this.#newSecret(idempotencyKey)
    const after = await this.#resolveCursor('latest')
    let shown: string | null = null
    await this.#update(name, (before) => {
      const disabled = isOn
        ? null
        : (before?.disabled ?? { at: formatInstant(this.#context.clusterTime.calendarMs()), why: null })
      const fields = { url, events: [...events], disabled }
      const newest = before?.secrets[0] ?? fresh
      const isOwn =
        newest === fresh || (idempotencyKey !== undefined && newest.idempotencyKey === idempotencyKey)
      if (idempotencyKey !== undefined && !isOwn)
        throw conflict(withValues('the webhook {name} already exists', { name }))
      shown = isOwn ? newest.secret : null
      if (before !== null) return { ...before, ...fields }
      return { name, ...fields, secrets: [fresh], run: this.#newRun(after) }
    })
    return shown
  }

  /**
   * Deletes a webhook.
   * @throws SoukError `not-found`
   */
  async delete(name: string): Promise<void> {
    await this.#updateExisting(name, () => null)
  }

  /**
   * Rotates the secret and returns the new one. The old secret keeps signing for a day. A retry with the
   * same `idempotencyKey` returns the same secret.
   * @throws SoukError `not-found`
   */
  async rotateSecret(name: string, idempotencyKey?: string): Promise<string> {
    const fresh = this.#newSecret(idempotencyKey)
    const nowMs = this.#context.clusterTime.calendarMs()
    let shown = fresh.secret
    await this.#updateExisting(name, (webhook) => {
      const first = webhook.secrets.find(
        (one) => idempotencyKey !== undefined && one.idempotencyKey === idempotencyKey,
      )
      shown = (first ?? fresh).secret
      if (first !== undefined) return webhook
      const old = webhook.secrets
        .map((previous) => ({ ...previous, endsAtMs: previous.endsAtMs ?? nowMs + secretGracePeriodMs }))
        .filter(({ endsAtMs }) => endsAtMs > nowMs)
      // If there are too many previous secrets, keep the oldest ones, which the receiver most likely still
      // uses.
      const retained = old.slice(1 - webhookSecretsMax)
      return { ...webhook, secrets: [fresh, ...retained] }
    })
    return shown
  }

  /**
   * Redelivers all events after a feed cursor, or all retained events if `after` is null. If an earlier event
   * is still pending, the replay begins with that event, because a new run discards the queue.
   * @throws SoukError `not-found`, `too-old`, `other-timeline`, or `conflict` during another replay.
   */
  async replay(name: string, after: number | null): Promise<void> {
    this.#requireStored(name)
    const wanted = await this.#resolveCursor(after)
    // Within one run, `finishedCursor` only grows. So it is still safe when the new run is stored.
    const { run, finishedCursor } = await this.#askPrimary(webhookPositionRpc, name)
    const next = this.#newRun(Math.min(wanted, finishedCursor))
    await this.#updateExisting(name, (webhook) => {
      if (webhook.run.id !== run && webhook.run.id !== next.id)
        throw conflict('another replay has just begun; try again')
      return { ...webhook, run: next }
    })
  }

  /**
   * Discards the pending events, so that the webhook gets only future ones.
   * @throws SoukError `not-found`
   */
  async skipPending(name: string): Promise<void> {
    const run = this.#newRun(await this.#resolveCursor('latest'))
    await this.#updateExisting(name, (webhook) => ({ ...webhook, run }))
  }

  /**
   * Retries the failed events without waiting for their backoff. Returns how many events are pending.
   * @throws SoukError `not-found`, or `conflict` if the webhook is disabled.
   */
  async retry(name: string): Promise<number> {
    if (this.#requireStored(name).disabled !== null)
      throw conflict('this webhook is disabled; enable it to send its events')
    return (await this.#askPrimary(webhookRetryRpc, name)).waiting
  }

  async #askPrimary<Response>(kind: Rpc<{ name: string }, Response>, name: string): Promise<Response> {
    const { log, rpc } = this.#context
    const primary = log.primary()
    if (primary === null) throw noPrimary('no primary is known')
    return await rpc.request(primary.id, kind, { name }, { timeoutMs: primaryTimeoutMs })
  }

  #report(name: string | null): Report {
    const { history } = this.#channel
    return {
      states: this.#dispatcher.states(),
      deliveries: name === null ? [] : [...history.list(name)],
      newest: this.#listNames().flatMap((name) => {
        const [delivery] = history.list(name)
        return delivery === undefined ? [] : { name, delivery }
      }),
    }
  }

  /**
   * Asks all members about webhooks. The primary reports delivery state; former primaries report past
   * deliveries.
   */
  async #collectAll(name: string | null): Promise<Report[]> {
    return [this.#report(name), ...(await collectReports(this.#context, webhookReportRpc, { name }))]
  }

  #listNames(): string[] {
    return this.#context.records.list(webhookRecords).map(({ name }) => name)
  }

  #findStored(name: string): Webhook | null {
    return this.#context.records.find(webhookRecords, name)?.value ?? null
  }

  #requireStored(name: string): Webhook {
    const webhook = this.#findStored(name)
    if (webhook === null) throw notFoundError(name)
    return webhook
  }

  async #disable(name: string, why: string): Promise<void> {
    const disabled = { at: formatInstant(this.#context.clusterTime.calendarMs()), why }
    await this.#update(name, (webhook) => webhook && { ...webhook, disabled })
  }

  /**
   * Stores the result of `edit` as the named webhook (null means none). Calls `edit` again after a write
   * conflict.
   */
  async #update(name: string, edit: (webhook: Webhook | null) => Webhook | null): Promise<void> {
    await this.#context.records.write((batch) => {
      const after = edit(this.#findStored(name))
      if (after === null) batch.delete(webhookRecords, name)
      else batch.put(webhookRecords, after)
    })
  }

  async #updateExisting(name: string, edit: (webhook: Webhook) => Webhook | null): Promise<void> {
    await this.#update(name, () => edit(this.#requireStored(name)))
  }

  #newRun(after: number): Webhook['run'] {
    return { id: this.#context.random.bytes(8).toHex(), after }
  }

  #newSecret(idempotencyKey?: string): Webhook['secrets'][number] {
    const secret = generateSecret(this.#context.random)
    return { secret, endsAtMs: null, ...omitUndefined({ idempotencyKey }) }
  }

  /** Resolves `after` to an event number, and validates it against the feed. */
  async #resolveCursor(after: number | 'latest' | null): Promise<number> {
    const { events, next } = await this.#context.feed.read({ after, types: [], limit: 1 })
    if (after === 'latest') return next
    return after ?? (events[0]?.number ?? next + 1) - 1
  }
}

function toView({ name, url, events, disabled }: Webhook, reports: readonly Report[]): WebhookView {
  const states = reports.find((report) => report.states !== null)?.states
  const state = states?.find((known) => known.name === name)?.state ?? null
  const newest = reports.flatMap((report) => report.newest ?? []).filter((known) => known.name === name)
  const [lastDelivery = null] = mergeDeliveries([{ deliveries: newest.map(({ delivery }) => delivery) }])
  return { name, url, events, disabled, state, lastDelivery }
}

function notFoundError(name: string): SoukError {
  return notFound(withValues('there is no webhook {name}', { name }))
}
