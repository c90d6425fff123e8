/** A guest id contains its day of creation, so every node computes a guest's expiry without coordination. */

import { dayMs } from '#util/durations.ts'
import { guestDay, isGuest, type UserId } from '#util/ids.ts'

/** Days between a guest's expiry and the deletion of its data. */
const guestGraceDays = 7

/** Returns whether the user is a guest older than `guestCartDays`, whose requests are rejected. */
export function isExpiredGuest(user: UserId, clusterTimeMs: number, guestCartDays: number): boolean {
  return isGuest(user) && toDay(clusterTimeMs) - guestDay(user) > guestCartDays
}

/**
 * Returns whether the user is a guest past the grace period, whose data is deleted and no longer replicated.
 */
export function isOverdueGuest(user: UserId, clusterTimeMs: number, guestCartDays: number): boolean {
  return isExpiredGuest(user, clusterTimeMs, guestCartDays + guestGraceDays)
}

/** Returns the earliest creation day (days since 1970) of the guests that are retained. */
export function firstRetainedDay(clusterTimeMs: number, guestCartDays: number): number {
  return toDay(clusterTimeMs) - guestCartDays - guestGraceDays
}

function toDay(timeMs: number): number {
  return Math.floor(timeMs / dayMs)
}
