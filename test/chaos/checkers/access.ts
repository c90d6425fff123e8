/**
 * Checks the responses under faults (P9, P10): no request gets a 500, users are isolated, and a revoked token
 * is rejected everywhere within a second.
 */

import type { Attempt, History } from '#test/chaos/history.ts'
import type { Timeline } from '#test/chaos/timeline.ts'
import { stalledMs } from './availability.ts'
import type { Checker, Violation } from './violation.ts'

/** Connected nodes must reject a revoked token within this time. */
const revocationDelayMs = 1_000

function checkUserIsolation({ attempts }: History): Violation[] {
  return attempts.flatMap((attempt) => {
    const { input, output, outcome, node, returnedMs, kind } = attempt
    if (outcome !== 'ok' || input.user === undefined || kind === 'login' || kind === 'register') return []
    const { cart, order, orders: list } = output
    const seen = [cart?.user, order?.user, ...(list ?? []).map(({ user }) => user)]
    const other = seen.find((user) => user !== undefined && user !== input.user)
    if (other === undefined) return []
    return [{ guarantee: 'P10', text: `${node} showed ${input.user} the data of ${other}`, atMs: returnedMs }]
  })
}

/**
 * Checks revocations, but only while every node was reachable. A partitioned or stopped node learns of them
 * later.
 */
function checkRevocations(history: History, timeline: Timeline): Violation[] {
  const ended = new Map<string, number>()
  for (const { kind, outcome, input, returnedMs } of history.operations)
    if (kind === 'logout' && outcome === 'ok' && input.key !== undefined) ended.set(input.key, returnedMs)
  const isLate = ({ kind, outcome, input, calledMs }: Attempt): boolean => {
    const endedMs = ended.get(input.key ?? '')
    return (
      kind === 'session' &&
      outcome === 'ok' &&
      endedMs !== undefined &&
      calledMs > endedMs + revocationDelayMs * history.run.patience &&
      timeline.hasAtMostUnavailable(0, endedMs - revocationDelayMs, calledMs)
    )
  }
  // A node that got no core may not have read the revocation yet, which makes it slow and not wrong.
  const isExplainedByStalls = ({ input, calledMs }: Attempt): boolean => {
    const endedMs = ended.get(input.key ?? '') ?? 0
    const runningMs = calledMs - endedMs - stalledMs(history, endedMs, calledMs)
    return runningMs <= revocationDelayMs * history.run.patience
  }
  return history.attempts.filter(isLate).map((attempt) => ({
    guarantee: isExplainedByStalls(attempt) ? 'latency' : 'P10',
    text: `${attempt.node} accepted a revoked session of ${attempt.input.user}`,
    atMs: attempt.returnedMs,
  }))
}

/** Reports unexpected 5xx responses. */
function internalErrors({ attempts }: History): Violation[] {
  return attempts.flatMap(({ status, node, kind, output, returnedMs }) =>
    status === 500
      ? [
          {
            guarantee: 'P9',
            text: `${kind} got 500 by ${node}: ${output.detail}`,
            atMs: returnedMs,
          },
        ]
      : [],
  )
}

export const access: Checker = {
  name: 'doors',
  check: (history, timeline) => [
    ...checkUserIsolation(history),
    ...checkRevocations(history, timeline),
    ...internalErrors(history),
  ],
}
