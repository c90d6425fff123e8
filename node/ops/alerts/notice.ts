/**
 * Decides when the owners get an alert e-mail, and what the e-mail lists. The content of one e-mail is called
 * a notice. These functions take the time as an argument, and read no clock.
 */

import { dayMs } from '#util/durations.ts'
import { troublesMax, type Alert, type Notice, type NoticeVersion, type Trouble } from './messages.ts'
import { holdKey, type TroubleTracker } from './troubles.ts'

/** The time between reminders. It is also how long an e-mail is retried. */
const reminderIntervalMs = dayMs

/** The inputs for deciding whether to create or send a notice. */
export type Situation = {
  readonly last: Notice | null
  readonly tracker: TroubleTracker
  readonly nowMs: number
  /** `--alert-after`, which is also the shortest time between two notices. */
  readonly afterMs: number
}

/** Returns the version of a notice. */
export function toVersion({ sequence, revision, id, isTold, owed }: Notice): NoticeVersion {
  return { sequence, revision, id, isTold, owedCount: owed.length }
}

/**
 * Returns whether notice `one` supersedes notice `other`. A delivered notice outranks an undelivered one with
 * the same sequence number, however many revisions a partitioned host has made while it couldn't send.
 */
export function isLater(one: NoticeVersion, other: NoticeVersion | null): boolean {
  if (other === null) return true
  if (one.sequence !== other.sequence) return one.sequence > other.sequence
  if (one.isTold !== other.isTold) return one.isTold
  if (one.revision !== other.revision) return one.revision > other.revision
  return one.id === other.id ? one.owedCount < other.owedCount : one.id > other.id
}

/**
 * Returns the notice's age as an absolute value, so that a notice that a wrong clock dated in the future
 * doesn't delay the next notice.
 */
function getAgeMs({ atMs }: Notice, nowMs: number): number {
  return Math.abs(nowMs - atMs)
}

/**
 * Returns whether a new notice is needed: a trouble has lasted long enough to alert, an alerted trouble has
 * ended, or a reminder is due.
 */
export function isNoticeDue({ last, tracker, nowMs, afterMs }: Situation): boolean {
  const ageMs = last === null ? Infinity : getAgeMs(last, nowMs)
  if (ageMs < afterMs) return false
  const open = last?.open.map(({ key }) => key) ?? []
  // While the shop is on hold (it elects no primary until `souk recover` is run), send only the daily
  // reminder. Any other trouble is a consequence of the hold, or concerns a cloned host.
  if (open.includes(holdKey) && tracker.getState(holdKey) === 'present') return ageMs >= reminderIntervalMs
  if (open.length < troublesMax && tracker.listLasting().some((key) => !open.includes(key))) return true
  const states = open.map((key) => tracker.getState(key))
  // Wait while another trouble is about to end, so that troubles that end together are reported in one
  // e-mail.
  if (states.includes('ending')) return false
  return states.includes('ended') || (states.includes('present') && ageMs >= reminderIntervalMs)
}

/**
 * Returns whether the last notice should be sent now to the addresses that still lack it. A notice about
 * troubles that have all gone away is not sent; a later notice reports their end.
 */
export function isDeliveryDue({ last, tracker, nowMs }: Situation): boolean {
  if (last === null || last.owed.length === 0 || getAgeMs(last, nowMs) >= reminderIntervalMs) return false
  const states = last.open.map(({ key }) => tracker.getState(key))
  return states.length === 0 || states.includes('present')
}

/**
 * Returns the next notice, or null if there is nothing to report. `troubles` supplies the current wording of
 * each trouble.
 */
export function createNotice(
  { last, tracker, nowMs }: Situation,
  troubles: ReadonlyMap<string, Trouble>,
  { id, owed }: Pick<Notice, 'id' | 'owed'>,
): Notice | null {
  const before = last?.open ?? []
  // If the last notice reached nobody, carry its new and ended alerts over into this notice.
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
