import { performance } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'

/** Fast enough to feel instant, and cheap even when polling 25 nodes. */
const pollIntervalMs = 50
/** The poll interval for operations that take minutes. */
export const slowPollIntervalMs = 500

/** Calls `check` until it returns a value other than null, at least once. Returns null on timeout. */
export async function poll<T>(
  check: () => Promise<T | null> | T | null,
  timeoutMs: number,
  intervalMs = pollIntervalMs,
): Promise<T | null> {
  const deadlineMs = performance.now() + timeoutMs
  for (;;) {
    const result = await check()
    if (result !== null) return result
    if (performance.now() >= deadlineMs) return null
    await sleep(intervalMs)
  }
}

/** Maps `items` with at most `limit` concurrent tasks. The results are in the order of `items`. */
export async function mapBounded<T, R>(
  items: readonly T[],
  limit: number,
  task: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = []
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < items.length) {
      const index = next++
      results[index] = await task(items[index] as T)
    }
  }
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, worker))
  return results
}
