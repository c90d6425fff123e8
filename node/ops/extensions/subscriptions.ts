import { tickIntervalMs } from '#node/shop/events/delivery/dispatcher.ts'
import { retryWindowMs } from '#node/shop/events/delivery/queue.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'
import { repeatingTask } from '#util/timing.ts'
import { subscriptions, type ExtensionContext } from './channel.ts'
import type { LoadedExtension } from './port.ts'

/** Keeps the stored subscriptions in line with the extensions that the members have loaded. */
export function keepSubscriptions(
  context: ExtensionContext,
  log: ThrottledLog,
  isLoadedAnywhere: (name: string) => boolean,
): void {
  const { clock, extensions, fence, logger, readiness, records } = context
  /**
   * For each extension that has a subscription but is loaded on no live member, the monotonic time at which
   * this node first noticed that.
   */
  const absentSinceMs = new Map<string, number>()
  repeatingTask(context, tickIntervalMs, update, 'could not update the subscriptions of extensions')

  async function update(): Promise<void> {
    if (readiness.reason() !== null || fence.isCopy()) return
    try {
      for (const extension of extensions.loaded) await subscribe(context, extension)
      await deleteAbandoned()
    } catch (error) {
      rethrowUnexpected(error)
      const message = 'could not update the subscriptions of extensions; trying again'
      log.log('warn', { reason: error.message }, message)
    }
  }

  /**
   * Deletes the subscription of an extension that has not been loaded on any member for three days.
   * Otherwise, if the extension were installed again months later, it would get all events of those months.
   */
  async function deleteAbandoned(): Promise<void> {
    const nowMs = clock.monotonicMs()
    for (const { name } of records.list(subscriptions)) {
      if (isLoadedAnywhere(name)) absentSinceMs.delete(name)
      else if (nowMs - absentSinceMs.getOrInsert(name, nowMs) >= retryWindowMs) {
        await records.write((batch) => batch.delete(subscriptions, name))
        absentSinceMs.delete(name)
        logger.warn({ extension: name }, 'no node has had an extension for three days; dropped its events')
      }
    }
  }
}

/**
 * Creates an extension's subscription, or adds missing event types to it. Types are never removed, so that
 * two versions of an extension don't undo each other's writes.
 */
async function subscribe(context: ExtensionContext, { name, eventTypes }: LoadedExtension): Promise<void> {
  const { feed, random, records } = context
  const find = () => records.find(subscriptions, name)?.value
  if (eventTypes.every((type) => find()?.types.includes(type))) return
  const { next: after } = await feed.read({ after: 'latest', types: [], limit: 1 })
  const created = { types: [], run: { id: random.bytes(8).toHex(), after } }
  await records.write((batch) => {
    const { types, run } = find() ?? created
    batch.put(subscriptions, { name, types: [...new Set([...types, ...eventTypes])].sort(), run })
  })
}
