import { z } from 'zod'
import { formatInstant } from '#node/core/log/outcome.ts'
import { command, failed, succeeded } from '#node/core/module.ts'
import { hashAddress } from '#node/shop/accounts/address-hash.ts'
import { describeBatch, named } from '#util/audit.ts'
import { hourMs } from '#util/durations.ts'
import { requestLocaleSchema, text } from '#util/id-schemas.ts'
import {
  importOutcomeSchema,
  type ImportOutcome,
  consentSchema,
  importedDetailsSchema,
  isOpen,
  requestLifetimeMs,
  requestsMax,
  secretSchema,
  subscriberIdSchema,
  subscriberSchema,
  subscribersPerPageMax,
  type Subscriber,
} from './subscriber.ts'
import type { SubscriberRows, SubscriberTable } from './subscribers-table.ts'

/** A repeated request to subscribe within this time sends no second email. */
const repeatAfterMs = hourMs

/**
 * An email address in a command. The proposing node computes the normalized `emailKey`, because that depends
 * on the Unicode version and so can't be done in a command. `id` and `unsubscribeSecret` are used only if the
 * address is new.
 */
const addressSchema = subscriberSchema
  .pick({ id: true, email: true, unsubscribeSecret: true })
  .extend({ emailKey: text().max(1_000) })
const unconfirmed = { confirmedAt: null, unsubscribedAt: null, confirmSecret: null, request: null }

/**
 * Deletes an unconfirmed request to subscribe. The subscriber's row is deleted too, unless the address was
 * subscribed or unsubscribed before.
 */
function dropRequest(subscribers: SubscriberTable, one: Subscriber): void {
  if (one.status === 'pending') subscribers.delete(one.id, null)
  else subscribers.update({ ...one, confirmSecret: null, request: null }, null)
}

/**
 * Records a request to subscribe. If there are then too many unconfirmed requests, it drops the oldest. The
 * result is always the same, so it doesn't reveal whether the address is known.
 */
export const requestSubscription = command('subscriber.request', {
  level: 1,
  body: consentSchema.omit({ requestedAt: true }).extend({
    address: addressSchema,
    confirmSecret: secretSchema,
    client: text().max(100),
    locale: requestLocaleSchema,
  }),
  apply({ subscribers }: SubscriberRows, { address: { emailKey, ...address }, ...body }, { atMs }) {
    const before = subscribers.find(emailKey)
    const earlier = before?.request ?? null
    const isRepeated = earlier !== null && atMs < earlier.atMs + repeatAfterMs
    if (before?.status === 'subscribed' || isRepeated) return succeeded(null)
    const consent = { source: body.source, wording: body.wording, requestedAt: formatInstant(atMs) }
    // Reuse the secret of an earlier request that has not expired, so that the link in the earlier email
    // keeps working.
    const confirmSecret = isOpen(earlier, atMs) ? before!.confirmSecret : body.confirmSecret
    const asked = { confirmSecret, request: { ...consent, client: body.client, locale: body.locale, atMs } }
    const event = 'subscriber.requested'
    if (before !== null) subscribers.update({ ...before, ...asked }, event)
    else
      subscribers.insert(
        { ...address, status: 'pending', ...consent, ...unconfirmed, ...asked },
        emailKey,
        event,
      )
    // If there are too many requests, drop the oldest instead of rejecting the new one. Otherwise a few
    // clients could fill the table and block sign-ups for days. Traces of the dropped email address stay in
    // the log and database files until `expireRequests` next starts a purge.
    if (subscribers.countRequests() > requestsMax) dropRequest(subscribers, subscribers.getOldestRequest()!)
    return succeeded(null)
  },
})

/**
 * Confirms an unexpired request to subscribe. Returns true if the secret matches and the address is now
 * subscribed. Idempotent.
 */
export const confirmSubscription = command('subscriber.confirm', {
  level: 1,
  body: z.object({ id: subscriberIdSchema, secret: secretSchema }),
  result: z.boolean(),
  apply({ subscribers }: SubscriberRows, { id, secret }, { atMs }) {
    const before = subscribers.get(id)
    if (before?.confirmSecret !== secret) return succeeded(false)
    if (!isOpen(before.request, atMs)) return succeeded(before.status === 'subscribed')
    const { client: _client, atMs: _atMs, locale, ...consent } = before.request
    const times = { confirmedAt: formatInstant(atMs), unsubscribedAt: null }
    subscribers.update(
      { ...before, ...consent, locale, ...times, status: 'subscribed', request: null },
      'subscriber.subscribed',
    )
    return succeeded(true)
  },
})

/**
 * Unsubscribes an address, and cancels any unconfirmed request to subscribe it. Returns whether its status
 * changed.
 */
function leave(subscribers: SubscriberTable, before: Subscriber, at: string): boolean {
  const isChanged = before.status !== 'unsubscribed'
  const ended = { unsubscribedAt: before.unsubscribedAt ?? at, confirmSecret: null, request: null }
  subscribers.update(
    { ...before, ...ended, status: 'unsubscribed' },
    isChanged ? 'subscriber.unsubscribed' : null,
  )
  return isChanged
}

/**
 * Unsubscribes an address. Its row is retained, so that a later import can't subscribe it again. Idempotent.
 */
export const unsubscribe = command('subscriber.unsubscribe', {
  level: 1,
  body: z.object({ id: subscriberIdSchema }),
  apply({ subscribers }: SubscriberRows, { id }, { atMs }) {
    const before = subscribers.get(id)
    if (before === null) return failed('not-found', 'there is no such subscriber')
    leave(subscribers, before, formatInstant(atMs))
    return succeeded(null)
  },
  audit: (_rows, { id }) => named('subscriber.unsubscribed', id),
})

/**
 * Imports a batch of addresses. It can unsubscribe any address, but never subscribes an address that has
 * unsubscribed, and never adds or subscribes one that was erased.
 */
export const importSubscribers = command('subscribers.import', {
  level: 1,
  body: z.object({
    wording: consentSchema.shape.wording,
    addresses: z
      .array(
        addressSchema.extend({
          isSubscribed: z.boolean(),
          confirmedAt: text().max(40).nullable(),
          details: importedDetailsSchema.optional(),
        }),
      )
      .max(subscribersPerPageMax),
  }),
  result: z.array(importOutcomeSchema),
  apply(rows: SubscriberRows, { wording, addresses }, { atMs }) {
    const { subscribers, erasedAddresses } = rows
    const at = formatInstant(atMs)
    const outcomes = addresses.map(
      ({ emailKey, isSubscribed, confirmedAt, details = {}, ...address }): ImportOutcome => {
        const before = subscribers.find(emailKey)
        if (before !== null && !isSubscribed)
          return leave(subscribers, before, at) ? 'unsubscribed' : 'unchanged'
        if (before !== null && before.status !== 'pending')
          return before.status === 'subscribed' ? 'unchanged' : 'left'
        if (erasedAddresses.has(hashAddress(rows, emailKey))) return 'erased'
        const status = isSubscribed ? 'subscribed' : 'unsubscribed'
        const { link, locale, unsubscribedAt } = details
        const consent = {
          source: details.source ?? 'import',
          wording: details.wording ?? wording,
          requestedAt: details.requestedAt ?? at,
          confirmedAt,
          ...(locale !== undefined && { locale }),
        }
        const fields = {
          ...unconfirmed,
          ...consent,
          status,
          unsubscribedAt: isSubscribed ? null : (unsubscribedAt ?? at),
        } as const
        // Keep the link that earlier emails have, unless it belongs to another address in this shop.
        const keptLink = link && subscribers.get(link.id) === null && link
        if (before === null)
          subscribers.insert({ ...address, ...keptLink, ...fields }, emailKey, `subscriber.${status}`)
        else
          subscribers.update(
            { ...before, ...fields, confirmSecret: before.confirmSecret },
            `subscriber.${status}`,
          )
        return status
      },
    )
    return succeeded(outcomes)
  },
  audit: () => (result) => {
    const changed = (result as ImportOutcome[]).filter((outcome) => outcome.endsWith('subscribed'))
    return describeBatch('subscriber.imported', 'subscribers', changed.length)
  },
})

/**
 * Deletes expired requests to subscribe. It also appends an empty entry to the `erasures` table. Any new
 * entry there starts the purge that removes deleted personal data, such as these addresses, from the log and
 * all other files.
 */
export const expireRequests = command('subscriber-requests.expire', {
  level: 1,
  body: z.object({}),
  apply({ subscribers, erasures }: SubscriberRows, _body, { atMs, index }) {
    const before = formatInstant(Math.max(0, atMs - requestLifetimeMs))
    const expired = subscribers.listRequestedBefore(before, requestsMax)
    for (const one of expired) dropRequest(subscribers, one)
    if (expired.length > 0) erasures.append({ index })
    return succeeded(null)
  },
})
