import { setTimeout as sleep } from 'node:timers/promises'
import { Progress } from './terminal.ts'

/** The default poll interval: short enough to feel instant, and cheap even when polling 25 nodes. */
const pollIntervalMs = 50
/** The poll interval for operations that take minutes. */
export const slowPollIntervalMs = 500
/**
 * How long to wait for a starting node's HTTP port. A node opens it within ten seconds of loading its code.
 */
export const startTimeoutMs = 15_000

/** Calls `check` until it returns true, at least once. Returns false on timeout. */
export async function waitUntil(
  check: () => Promise<boolean> | boolean,
  timeoutMs: number,
  intervalMs = pollIntervalMs,
): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs
  while (!(await check())) {
    if (performance.now() >= deadlineMs) return false
    await sleep(intervalMs)
  }
  return true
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
  let blocker: string | null = null
  const isClear = async (): Promise<boolean> => {
    blocker = await findBlocker()
    if (blocker !== null) progress.show(blocker)
    return blocker === null
  }
  await waitUntil(isClear, timeoutMs, slowPollIntervalMs)
  return blocker
}
