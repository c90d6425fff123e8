import type { Progress } from '#node/shop/events/delivery/delivery.ts'
import { listFailingReaders } from '#node/shop/events/delivery/failing.ts'
import { minuteMs } from '#util/durations.ts'
import { withValues } from '#util/message.ts'
import type { MailChannel, MailContext } from './channel.ts'
import { outcomes } from './classify.ts'
import { toAudience } from './readers.ts'
import type { MailProblem } from './status.ts'

/**
 * After a change of primary, how long the former primary keeps reporting why emails were failing. By then
 * the new primary has made its own attempts, and reports the cause itself.
 */
const handOverMs = minuteMs
/**
 * If the server refuses this many emails by policy and accepts none, it is assumed to have blocked the shop.
 */
const refusedMailsMin = 3

/**
 * Returns why the emails of one queue fail, or null if their recipients may be the cause. Such failures must
 * not raise an alert. Otherwise anybody could raise one by ordering with an address that the SMTP server
 * defers.
 */
function findCause(channel: MailChannel, progress: Progress): MailProblem | null {
  const audience = toAudience(progress.name)
  const latest = channel.history
    .list(audience)
    .find(({ event, problem }) => event !== null && problem !== 'recipient' && problem !== 'limit')
  const problem = latest?.problem ?? null
  if (problem === null || outcomes[problem] === 'unavailable' || audience === 'merchant') return problem
  // Leave out the emails that only wait behind an earlier email of their order. Otherwise one refused
  // address would count three times, once its order is paid and shipped.
  const failed = channel.table().deferredRows(progress).scheduledAfter(0, refusedMailsMin)
  return problem !== 'deferred' && progress.active.length + failed.length >= refusedMailsMin ? problem : null
}

/** Registers a check that alerts staff when emails have been failing for `afterMs`. */
export function watchMail(context: MailContext, channel: MailChannel, afterMs: number): void {
  const { clock, log, troubles } = context
  let known: { readonly cause: MailProblem; readonly atMs: number } | null = null
  troubles.addLocal(() => {
    const failing = listFailingReaders(context, channel, afterMs)
    const [cause] = log.isPrimary() ? failing.flatMap((reader) => findCause(channel, reader) ?? []) : []
    if (cause !== undefined) known = { cause, atMs: clock.monotonicMs() }
    if (failing.length === 0 || known === null || clock.monotonicMs() - known.atMs > handOverMs) return []
    const sentence = withValues('The shop’s emails are not being sent ({cause}).', { cause: known.cause })
    const remedy = 'Open /admin/mail, which says what to correct. They are sent as soon as that is done.'
    return [{ kind: 'mail-failing', nodes: [], sentence, remedy }]
  })
}
