/**
 * Judges safety and latency separately, because only latency depends on the machine: a lost order is a bug
 * on any machine, but a slow response is one only if the node had a core to run on.
 */

import type { Violation } from './checkers/violation.ts'
import type { Summary } from './summary.ts'

/** The parts of a summary that the verdicts depend on. */
export type Findings = Pick<
  Summary,
  | 'faults'
  | 'kills'
  | 'sales'
  | 'cards'
  | 'isShortRun'
  | 'hadPriority'
  | 'shortfalls'
  | 'latency'
  | 'violations'
>

type Verdict = {
  readonly result: 'passed' | 'failed' | 'inconclusive'
  readonly reason: string
  readonly details: readonly string[]
}

const detailsShown = 6

function formatSeconds(durationMs: number): string {
  return `${(durationMs / 1_000).toFixed(1)} s`
}

/** Returns the first line of a violation. The rest, such as a node's log, is in the summary. */
function describe({ guarantee, text }: Violation): string {
  const [line = ''] = text.split('\n')
  return /^P\d/.test(guarantee) ? `${line} (guarantee ${guarantee})` : line
}

function judgeSafety({ violations, faults, sales, latency, shortfalls }: Findings): Verdict {
  const found = violations.filter(({ guarantee }) => guarantee !== 'latency')
  const details = found.map(describe)
  if (sales.lost > 0)
    return { result: 'failed', reason: 'The shop lost orders that it had confirmed.', details }
  if (found.some(({ guarantee }) => guarantee !== 'progress' && guarantee !== 'error'))
    return { result: 'failed', reason: 'The shop broke a guarantee.', details }
  if (faults === 0)
    return { result: 'inconclusive', reason: 'The run ended before its first fault.', details }
  if (found.some(({ guarantee }) => guarantee === 'error' || latency.isConclusive))
    return { result: 'failed', reason: 'The shop did not recover from the faults.', details }
  if (found.length > 0)
    return {
      result: 'inconclusive',
      reason: 'A wait timed out, maybe because this machine is too busy.',
      details,
    }
  if (shortfalls.length > 0)
    return { result: 'inconclusive', reason: 'The run tested too little.', details: shortfalls }
  return { result: 'passed', reason: 'Orders, carts, stock and payments all add up.', details }
}

function judgeLatency({ violations, faults, latency, hadPriority, shortfalls }: Findings): Verdict {
  if (faults === 0) return { result: 'inconclusive', reason: 'Nothing was measured.', details: [] }
  const late = violations.filter(({ guarantee }) => guarantee === 'latency').map(describe)
  const waitedPercent = Math.ceil(100 - (100 * latency.countedMs) / Math.max(1, latency.totalMs))
  const conditions =
    `measured ${hadPriority ? 'with' : 'without'} real-time priority; ` +
    `a node or the clients waited for a core ${waitedPercent}% of the time`
  const details = [conditions, ...late]
  if (!latency.isConclusive)
    return { result: 'inconclusive', reason: 'This machine is too busy to judge response times.', details }
  if (late.length > 0) return { result: 'failed', reason: 'Some responses were too slow.', details }
  if (shortfalls.length > 0) return { result: 'inconclusive', reason: 'The run tested too little.', details }
  return { result: 'passed', reason: 'Orders and cart changes met their deadlines.', details }
}

/**
 * Returns 1 if a verdict is "failed", 4 if safety is inconclusive, 3 if only latency is, and otherwise 0. The
 * short run is meant for any machine, so it does not demand a verdict on latency.
 */
export function computeExitCode(findings: Findings): number {
  const safety = judgeSafety(findings).result
  const latency = judgeLatency(findings).result
  if (safety === 'failed' || latency === 'failed') return 1
  if (safety === 'inconclusive') return 4
  return latency === 'inconclusive' && !findings.isShortRun ? 3 : 0
}

function renderVerdict(label: string, { result, reason, details }: Verdict): string[] {
  const shown = details.slice(0, detailsShown)
  if (details.length > shown.length) shown.push(`and ${details.length - shown.length} more`)
  return [`${label} ${result.toUpperCase()}. ${reason}`, ...shown.map((detail) => `  - ${detail}`)]
}

function renderFigures({ faults, kills, sales, cards, isShortRun }: Findings, safety: Verdict): string[] {
  if (faults === 0) return []
  const orders = [String(sales.confirmed)]
  if (sales.lost > 0) orders.push(`at least ${sales.lost} lost`)
  if (safety.result === 'passed') orders.push('none lost, none doubled')
  return [
    `Faults injected:      ${faults}`,
    `Nodes killed:         ${kills}`,
    `Orders confirmed:     ${orders.join(', ')}`,
    `Gift card payments:   ${cards.payments}, and ${cards.refusals} refused` +
      (safety.result === 'passed' ? ', none spent twice' : ''),
    `Longest gap in sales: ${formatSeconds(sales.gapWithMajorityMs)} with a majority of the nodes up, ` +
      `${formatSeconds(sales.gapMs)} overall`,
    ...(isShortRun ? [] : ['                      (including times in which no shopper sent a valid order)']),
    '',
  ]
}

/** Renders the last lines of a run: what was at stake, and both verdicts. */
export function renderVerdicts(findings: Findings): string {
  const safety = judgeSafety(findings)
  return [
    ...renderFigures(findings, safety),
    ...renderVerdict('Safety: ', safety),
    ...renderVerdict('Latency:', judgeLatency(findings)),
  ].join('\n')
}
