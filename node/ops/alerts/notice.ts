/** Decides when the owners get an e-mail, and what it lists. It reads no clock. */

import { dayMs } from '#util/durations.ts'
import { troublesMax, type Alert, type Notice, type NoticeVersion, type Trouble } from './messages.ts'
import { holdKey, type TroubleTracker } from './troubles.ts'

/** The time between reminders. It is also how long an e-mail is retried. */
const reminderIntervalMs = dayMs

/** What a decision depends on. */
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
 * Returns whether a notice supersedes another. What somebody was told outranks what a host that was cut off
 * could not send, however many notices that host has made.
 */
export function isLater(one: NoticeVersion, other: NoticeVersion | null): boolean {
  if (other === null) return true
  if (one.sequence !== other.sequence) return one.sequence > other.sequence
  if (one.isTold !== other.isTold) return one.isTold
  if (one.revision !== other.revision) return one.revision > other.revision
  return one.id === other.id ? one.owedCount < other.owedCount : one.id > other.id
}

/** A notice that a wrong clock dated in the future must not delay the next one. */
function getAgeMs({ atMs }: Notice, nowMs: number): number {
  return Math.abs(nowMs - atMs)
}

/** Returns whether a trouble has started to last or has ended, or whether it is time for a reminder. */
export function isNoticeDue({ last, tracker, nowMs, afterMs }: Situation): boolean {
  const ageMs = last === null ? Infinity : getAgeMs(last, nowMs)
  if (ageMs < afterMs) return false
  const open = last?.open.map(({ key }) => key) ?? []
  // During a hold, send only the daily reminder. Other troubles follow from the hold, or concern a clone.
  if (open.includes(holdKey) && tracker.getState(holdKey) === 'present') return ageMs >= reminderIntervalMs
  if (open.length < troublesMax && tracker.listLasting().some((key) => !open.includes(key))) return true
  const states = open.map((key) => tracker.getState(key))
  // Troubles that end together get one e-mail.
  if (states.includes('ending')) return false
  return states.includes('ended') || (states.includes('present') && ageMs >= reminderIntervalMs)
}

/**
 * Returns whether the last notice should be sent now. Once its troubles are gone, only their end is worth an
 * e-mail.
 */
export function isDeliveryDue({ last, tracker, nowMs }: Situation): boolean {
  if (last === null || last.owed.length === 0 || getAgeMs(last, nowMs) >= reminderIntervalMs) return false
  const states = last.open.map(({ key }) => tracker.getState(key))
  return states.length === 0 || states.includes('present')
}

/**
 * Returns the notice that follows the last one, or null if it would have nothing to say. `troubles` has the
 * latest texts.
 */
export function createNotice(
  { last, tracker, nowMs }: Situation,
  troubles: ReadonlyMap<string, Trouble>,
  { id, owed }: Pick<Notice, 'id' | 'owed'>,
): Notice | null {
  const before = last?.open ?? []
  // Whatever the last notice has told nobody is still news.
  const untold = last?.isTold === false ? last : null
  const hasEnded = ({ key }: Alert): boolean => tracker.getState(key) === 'ended'
  const kept = before
    .filter((alert) => !hasEnded(alert))
    .map((alert) => ({ ...alert, ...troubles.get(alert.key), isNew: untold !== null && alert.isNew }))
  const keys = new Set([...tracker.listLasting(), ...tracker.listImminent()])
  const started = [...troubles.values()]
    .filter(({ key }) => keys.has(key) && !before.some((alert) => alert.key === key))
    .map((trouble) => ({ ...trouble, sinceMs: nowMs - tracker.getTimes(trouble.key).ageMs, isNew: true }))
  const ended = before
    .filter(hasEnded)
    .map((alert) => ({ ...alert, untilMs: nowMs - tracker.getTimes(alert.key).quietMs }))
  const isReminder = last !== null && kept.length > 0 && getAgeMs(last, nowMs) >= reminderIntervalMs
  if (started.length + ended.length === 0 && !isReminder) return null
  const endedEarlier = untold?.ended.filter(({ untilMs }) => nowMs - untilMs < reminderIntervalMs) ?? []
  return {
    sequence: untold?.sequence ?? (last?.sequence ?? 0) + 1,
    revision: untold === null ? 0 : untold.revision + 1,
    id,
    atMs: nowMs,
    open: [...started.slice(0, troublesMax - kept.length), ...kept],
    ended: [...ended, ...endedEarlier].slice(0, troublesMax),
    owed,
    isTold: false,
  }
}
