import { formatInstant } from '#node/core/log/outcome.ts'
import type { ResponseOf } from '#node/core/network/messages.ts'
import type { Delivery } from '#node/shop/events/delivery/delivery.ts'
import { Dispatcher, tickIntervalMs } from '#node/shop/events/delivery/dispatcher.ts'
import type { PatiencePort } from '#node/shop/events/delivery/failing.ts'
import { collectReports, mergeDeliveries, timeAttempt } from '#node/shop/events/delivery/history.ts'
import { ascending } from '#util/comparators.ts'
import { SoukError, notFound, conflict } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { every } from '#util/timing.ts'
import { createWebhookChannel, type WebhookContext } from './channel.ts'
import { webhookReportRpc } from './messages.ts'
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

type Report = ResponseOf<typeof webhookReportRpc>

/** Manages webhooks from any node. Methods may also throw `no-primary` or `outcome-unknown`. */
export function createWebhookService(context: WebhookContext & PatiencePort) {
  const { alertAfterMs, clock, clusterTime, nodeConfig, random, records, rpc } = context
  const disable = async (name: string, why: string): Promise<void> => {
    const disabled = { at: formatInstant(clusterTime.calendarMs()), why }
    await update(context, name, (webhook) => webhook && { ...webhook, disabled })
  }
  const channel = createWebhookChannel({ ...context, disable })
  const dispatcher = new Dispatcher(context, channel)

  watchWebhooks(context, channel, alertAfterMs)
  records.onChange(() =>
    channel.history.retainOnly(new Set(records.list(webhookRecords).map(({ name }) => name))),
  )
  rpc.handle(webhookReportRpc, async (_from, { name }) => report(name))

  function report(name: string | null): Report {
    return { states: dispatcher.states(), deliveries: name === null ? [] : [...channel.history.list(name)] }
  }

  /**
   * Asks all members about webhooks. The primary reports delivery state; former primaries report past
   * deliveries.
   */
  async function collectAll(name: string | null): Promise<Report[]> {
    return [report(name), ...(await collectReports(context, webhookReportRpc, { name }))]
  }

  return {
    ...createEditor(context),
    start: (): void => every(clock, tickIntervalMs, () => dispatcher.tick()),
    flushBeforeStop: dispatcher.finishAttempts,
    counts: () => dispatcher.counts(),

    async list(): Promise<WebhookView[]> {
      const webhooks = records.list(webhookRecords)
      if (webhooks.length === 0) return []
      const reports = await collectAll(null)
      return webhooks.toSorted(ascending(({ name }) => name)).map((webhook) => toView(webhook, reports))
    },

    /** Returns a webhook with its recent deliveries, newest first, or null if it does not exist. */
    async find(name: string): Promise<(WebhookView & { readonly deliveries: readonly Delivery[] }) | null> {
      const webhook = findStored(context, name)
      if (webhook === null) return null
      const reports = await collectAll(name)
      return { ...toView(webhook, reports), deliveries: mergeDeliveries(reports) }
    },

    /**
     * Sends a `webhook.test` event from this node.
     * @throws SoukError `not-found`
     */
    async test(name: string): Promise<Delivery> {
      const webhook = findStored(context, name)
      if (webhook === null) throw notFoundError(name)
      const at = formatInstant(clusterTime.calendarMs())
      const event = { number: 0, at, type: 'webhook.test', subject: name }
      const id = `test-${random.bytes(8).toHex()}`
      const startedAtMs = clock.monotonicMs()
      const response = await postEvent(context, webhook, event, id)
      const source = { event: null, type: event.type, subject: name, node: nodeConfig.node }
      const delivery = { ...source, ...timeAttempt(context, startedAtMs), ...response }
      channel.history.add(name, delivery)
      return delivery
    },
  }
}

/** Creates, changes and deletes the stored webhooks. */
function createEditor(context: WebhookContext) {
  const { checkUrl, clusterTime, random } = context
  function newRun(after: number): Webhook['run'] {
    return { id: random.bytes(8).toHex(), after }
  }

  async function updateExisting(name: string, edit: (webhook: Webhook) => Webhook): Promise<void> {
    await update(context, name, (webhook) => {
      if (webhook === null) throw notFoundError(name)
      return edit(webhook)
    })
  }

  return {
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
      const message = isOn || findStored(context, name)?.url !== url ? await checkUrl(url) : null
      if (message !== null) throw invalidField('url', message)
      const fresh = newSecret(context, idempotencyKey)
      const after = await resolveCursor(context, 'latest')
      let shown: string | null = null
      await update(context, name, (before) => {
        const disabled = isOn
          ? null
          : (before?.disabled ?? { at: formatInstant(clusterTime.calendarMs()), why: null })
        const fields = { url, events: [...events], disabled }
        const newest = before?.secrets[0] ?? fresh
        const isOwn =
          newest === fresh || (idempotencyKey !== undefined && newest.idempotencyKey === idempotencyKey)
        if (idempotencyKey !== undefined && !isOwn)
          throw conflict(withValues('the webhook {name} already exists', { name }))
        shown = isOwn ? newest.secret : null
        if (before !== null) return { ...before, ...fields }
        return { name, ...fields, secrets: [fresh], run: newRun(after) }
      })
      return shown
    },

    /** Deletes a webhook. Succeeds if it does not exist. */
    async delete(name: string): Promise<void> {
      await update(context, name, () => null)
    },

    /**
     * Rotates the secret and returns the new one. The old secret keeps signing for a day. A retry with the
     * same `idempotencyKey` returns the same secret.
     * @throws SoukError `not-found`
     */
    async rotateSecret(name: string, idempotencyKey?: string): Promise<string> {
      const fresh = newSecret(context, idempotencyKey)
      const nowMs = clusterTime.calendarMs()
      let shown = fresh.secret
      await updateExisting(name, (webhook) => {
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
    },

    /**
     * Redelivers all events after a feed cursor.
     * @throws SoukError `not-found`, `too-old`, `other-timeline`
     */
    async replay(name: string, after: number | 'latest' | null): Promise<void> {
      const cursor = await resolveCursor(context, after)
      await updateExisting(name, (webhook) => ({ ...webhook, run: newRun(cursor) }))
    },
  }
}

function findStored({ records }: WebhookContext, name: string): Webhook | null {
  return records.find(webhookRecords, name)?.value ?? null
}

/**
 * Stores the result of `edit` as the named webhook (null means none). Calls `edit` again after a write
 * conflict.
 */
async function update(
  context: WebhookContext,
  name: string,
  edit: (webhook: Webhook | null) => Webhook | null,
): Promise<void> {
  await context.records.write((batch) => {
    const after = edit(findStored(context, name))
    if (after === null) batch.delete(webhookRecords, name)
    else batch.put(webhookRecords, after)
  })
}

function newSecret({ random }: WebhookContext, idempotencyKey?: string) {
  return { secret: generateSecret(random), endsAtMs: null, ...omitUndefined({ idempotencyKey }) }
}

/** Resolves `after` to an event number, and validates it against the feed. */
async function resolveCursor({ feed }: WebhookContext, after: number | 'latest' | null): Promise<number> {
  const { events, next } = await feed.read({ after, types: [], limit: 1 })
  if (after === 'latest') return next
  return after ?? (events[0]?.number ?? next + 1) - 1
}

function toView({ name, url, events, disabled }: Webhook, reports: readonly Report[]): WebhookView {
  const states = reports.find((report) => report.states !== null)?.states
  return { name, url, events, disabled, state: states?.find((known) => known.name === name)?.state ?? null }
}

function notFoundError(name: string): SoukError {
  return notFound(withValues('there is no webhook {name}', { name }))
}
