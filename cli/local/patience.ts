/**
 * The launcher's way to wait for nodes. A fixed time limit can't suit every machine: a start takes 4 s with a
 * core of its own, and 90 s with a twentieth of one. So a limit counts only the time in which the nodes are
 * idle. A node that computes, or waits for a processor or the disk, is still making progress.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { pollIntervalMs } from '#cli/wait.ts'
import { minuteMs } from '#util/durations.ts'
import { progress } from './caller.ts'
import type { LocalNode } from './directory.ts'
import { isIdle } from './process.ts'

/** The longest wait for nodes that are never idle, because a node may also be caught in a loop. */
export const waitMaxMs = 10 * minuteMs
/** The time until a wait first says what it waits for, and between such messages. */
const reportIntervalMs = 15_000

/** How long to wait. */
export type Patience = {
  /** For how long in total all nodes may be idle. */
  readonly idleMs: number
  /** The limit of the whole wait. The default is {@link waitMaxMs}. */
  readonly totalMs?: number
}

/** How a wait has ended. */
export type WaitResult = { readonly isDone: boolean; readonly waitedSeconds: number }

/**
 * Calls `check` until it returns true or the patience is used up, and at least once.
 * @param describe returns what is being waited for, such as `n1, which is starting`. A long wait prints it.
 */
export async function waitForNodes(
  nodes: readonly LocalNode[],
  { idleMs, totalMs = waitMaxMs }: Patience,
  check: () => Promise<boolean> | boolean,
  describe?: () => Promise<string> | string,
): Promise<WaitResult> {
  const startMs = performance.now()
  let idleSoFarMs = 0
  let reportDueMs = reportIntervalMs
  for (let roundStartMs = startMs; ;) {
    // Look at the nodes before the check, because its requests wake them up.
    const wereIdle = nodes.every(isIdle)
    const isDone = await check()
    const nowMs = performance.now()
    if (wereIdle) idleSoFarMs += nowMs - roundStartMs
    roundStartMs = nowMs
    const waitedMs = nowMs - startMs
    if (isDone || idleSoFarMs >= idleMs || waitedMs >= totalMs)
      return { isDone, waitedSeconds: Math.round(waitedMs / 1_000) }
    if (describe !== undefined && waitedMs >= reportDueMs) {
      reportDueMs = waitedMs + reportIntervalMs
      progress(`waiting for ${await describe()}`)
    }
    await sleep(pollIntervalMs)
  }
}
