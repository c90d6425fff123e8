/**
 * Decides when the owners get an alert email, and what the email lists. The content of one email is called
 * a notice. These functions take the time as an argument, and read no clock.
 */

import { dayMs } from '#util/durations.ts'
import { troublesMax, type Alert, type Notice, type NoticeVersion, type Trouble } from './messages.ts'
import { holdKey, type TroubleTracker } from './troubles.ts'

/** The time between reminder emails. An email that can't be delivered is also retried for this long. */
const reminderIntervalMs = dayMs

/** The inputs for deciding whether to create or send an alert email. `last` is the latest such email. */
export type Situation = {
  readonly last: Notice | null
  readonly tracker: TroubleTracker
  readonly nowMs: number
  /** The value of `--alert-after`, which is also the shortest time between two alert emails. */
  readonly afterMs: number
}

/** Returns the fields of a notice (the content of an alert email) that `isLater` compares. */
export function toVersion({ sequence, revision, id, isTold, owed }: Notice): NoticeVersion {
  return { sequence, revision, id, isTold, owedCount: owed.length }
}

/**
 * Returns whether the alert email `one` supersedes `other`. If both have the same sequence number, a
 * delivered email wins over an undelivered one, even if the undelivered one has a higher `revision`. A host
 * that is cut off from the network may count up many revisions that nobody receives.
 */
export function isLater(one: NoticeVersion, other: NoticeVersion | null): boolean {
  if (other === null) return true
  if (one.sequence !== other.sequence) return one.sequence > other.sequence
  if (one.isTold !== other.isTold) return one.isTold
  if (one.revision !== other.revision) return one.revision > other.revision
  return one.id === other.id ? one.owedCount < other.owedCount : one.id > other.id
}

/**
 * Returns the age of an alert email as an absolute value. Otherwise an email that a wrong clock dated in
 * the future would delay the next email until that date.
 */
function getAgeMs({ atMs }: Notice, nowMs: number): number {
  return Math.abs(nowMs - atMs)
}

/**
 * Returns whether a new alert email is needed. That is the case if a trouble (health issue) has lasted long
 * enough, if a reported trouble has ended, or if a reminder is due.
 */
export function isNoticeDue({ last, tracker, nowMs, afterMs }: Situation): boolean {
  const ageMs = last === null ? Infinity : getAgeMs(last, nowMs)
  if (ageMs < afterMs) return false
  const open = (last?.open ?? []).map(({ key }) => key)
  // If the owners already know that the shop is on hold (it elects no primary until they run `souk recover`),
  // send only the daily reminder. Further alerts would not help them. Either the hold itself causes the other
  // health issues, or this host is just a clone of a real host, and its issues don't affect the real shop.
  if (open.includes(holdKey) && tracker.getState(holdKey) === 'present') return ageMs >= reminderIntervalMs
  if (open.length < troublesMax && tracker.listLasting().some((key) => !open.includes(key))) return true
  const states = open.map((key) => tracker.getState(key))
  // Wait if a reported trouble has disappeared, but not yet for long enough to count as ended. Troubles that
  // end at about the same time are then reported in one email.
  if (states.includes('ending')) return false
  return states.includes('ended') || (states.includes('present') && ageMs >= reminderIntervalMs)
}

/**
 * Returns whether the latest alert email should be sent now to the addresses that have not received it. If
 * all of the email's troubles have disappeared meanwhile, it is not sent, and a later email reports their
 * end.
 */
export function isDeliveryDue({ last, tracker, nowMs }: Situation): boolean {
  if (last === null || last.owed.length === 0 || getAgeMs(last, nowMs) >= reminderIntervalMs) return false
  const states = last.open.map(({ key }) => tracker.getState(key))
  return states.length === 0 || states.includes('present')
}

/**
 * Returns the content of the next alert email, or null if there is nothing to report. `troubles` supplies
 * the current wording of each trouble (health issue).
 */
export function createNotice(
  { last, tracker, nowMs }: Situation,
  troubles: ReadonlyMap<string, Trouble>,
  { id, owed }: Pick<Notice, 'id' | 'owed'>,
): Notice | null {
  const before = last?.open ?? []
  // If the previous email was delivered to nobody, this email replaces it. So this email must also report
  // the alerts that the previous one listed as new or ended.
  const undelivered = last?.isTold === false ? last : null
  const hasEnded = ({ key }: Alert): boolean => tracker.getState(key) === 'ended'
  const kept = before
    .filter((alert) => !hasEnded(alert))
    .map((alert) => ({ ...alert, ...troubles.get(alert.key), isNew: undelivered !== null && alert.isNew }))
  const keys = new Set([...tracker.listLasting(), ...tracker.listImminent()])
  const started = [...troubles.values()]
    .filter(({ key }) => keys.has(key) && !before.some((alert) => alert.key === key))
    .map((trouble) => ({ ...trouble, sinceMs: nowMs - tracker.getTimes(trouble.key).ageMs, isNew: true }))
  const ended = before
    .filter(hasEnded)
    .map((alert) => ({ ...alert, untilMs: nowMs - tracker.getTimes(alert.key).quietMs }))
  const isReminder = last !== null && kept.length > 0 && getAgeMs(last, nowMs) >= reminderIntervalMs
  if (started.length + ended.length === 0 && !isReminder) return null
  const endedEarlier = undelivered?.ended.filter(({ untilMs }) => nowMs - untilMs < reminderIntervalMs) ?? []
  return {
    sequence: undelivered?.sequence ?? (last?.sequence ?? 0) + 1,
    revision: undelivered === null ? 0 : undelivered.revision + 1,
    id,
    atMs: nowMs,
    open: [...started.slice(0, troublesMax - kept.length), ...kept],
    ended: [...ended, ...endedEarlier].slice(0, troublesMax),
    owed,
    isTold: false,
  }
}
