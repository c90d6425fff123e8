import { setTimeout as sleep } from 'node:timers/promises'
import { Progress } from './terminal.ts'

/** The default poll interval: short enough to feel instant, and cheap even when polling 25 nodes. */
export const pollIntervalMs = 50
/** The poll interval for operations that take minutes. */
export const slowPollIntervalMs = 500
/**
 * How long to wait for a starting node's HTTP port. A node opens it within ten seconds of loading its code.
 */
export const startTimeoutMs = 15_000

/** Calls `check` until it returns true, at least once. Returns false on timeout. */
export function waitUntil(
  check: () => Promise<boolean> | boolean,
  timeoutMs: number,
  intervalMs?: number,
): Promise<boolean> {
  return poll(check, Boolean, timeoutMs, intervalMs)
}

/** Reads a value until `isDone` accepts it, or the time is up. Returns the last value. */
export async function poll<Value>(
  read: () => Promise<Value> | Value,
  isDone: (value: Value) => boolean,
  timeoutMs: number,
  intervalMs = pollIntervalMs,
): Promise<Value> {
  const deadlineMs = performance.now() + timeoutMs
  for (;;) {
    const value = await read()
    if (isDone(value) || performance.now() >= deadlineMs) return value
    await sleep(intervalMs)
  }
}

/**
 * Polls `findBlocker` until it returns null, and meanwhile shows the text that it returns as a progress line.
 * Returns null on success, or the last text on timeout.
 */
export async function waitWithProgress(
  findBlocker: () => Promise<string | null>,
  timeoutMs: number,
): Promise<string | null> {
  using progress = new Progress()
  const isClear = (blocker: string | null): boolean => {
    if (blocker !== null) progress.show(blocker)
    return blocker === null
  }
  return await poll(findBlocker, isClear, timeoutMs, slowPollIntervalMs)
}
