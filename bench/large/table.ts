/** Judges the run of the large shop by its aims, and renders it. */

import { formatValue, judge } from '#bench/report.ts'
import type { Figure } from '#bench/scenario.ts'
import { sum } from '#bench/statistics.ts'
import type { Figures } from './phases.ts'
import type { ProbeSample } from './samples.ts'

/** What happened in a phase, between two wall-clock times. */
export type PhaseResult = {
  readonly name: string
  readonly fromMs: number
  readonly toMs: number
  /** Work that is cut off has reached its time limit. A signal interrupts it. */
  readonly outcome: 'complete' | 'cut off' | 'failed' | 'interrupted'
  readonly unaskedElections: number
  readonly failedVisits: number
  readonly failedStaffRequests: number
  readonly samples: readonly ProbeSample[]
}

const figures = {
  unfinished: { name: 'phases that failed, were interrupted or did not run', unit: '', value: { max: 0 } },
  memoryMib: { name: 'peak memory of a node', unit: 'MiB', value: { max: 500 } },
  unaskedElections: { name: 'unasked elections', unit: '', value: { max: 0 } },
  failedVisits: { name: 'failed requests of shoppers', unit: '', value: { max: 0 } },
  failedStaffRequests: { name: 'failed requests and searches of staff', unit: '', value: { max: 0 } },
  loggedErrors: { name: 'errors in the logs, such as damaged or diverged rows', unit: '', value: { max: 0 } },
  rankingMicroseconds: { name: 'the former ranking of best sellers, for each order', unit: 'µs' },
  reportSeconds: { name: 'a year’s sales report, in its slowest grouping', unit: 's' },
  reportRatio: { name: 'that report for each order, against the ranking', unit: '×', value: { max: 4 } },
  dashboardRatio: {
    name: 'the dashboard’s sales figures, against those with the ranking',
    unit: '×',
    value: { max: 1.5 },
  },
  orderRatio: { name: 'median order during reports, against the usual', unit: '×', value: { max: 1.5 } },
  cartsPerSecond: { name: 'carts to the new member', unit: '/s', value: { min: 2_000 } },
  removedSeconds: { name: 'from the request until a voter is replaced and removed', unit: 's' },
  guestsPerSecond: { name: 'expired guests that a node deletes', unit: '/s' },
  restartSeconds: { name: 'from a start until the node is ready', unit: 's' },
  mainCpuPercent: { name: 'CPU after that, main thread', unit: '% of a core' },
  cpuPercent: { name: 'CPU after that, all threads', unit: '% of a core' },
} as const satisfies { readonly [key: string]: Figure }

function findMax(samples: readonly ProbeSample[], key: 'turnMs' | 'wallMs' | 'memoryMib'): number {
  return samples.reduce((max, sample) => Math.max(max, sample[key]), 0)
}

/** Renders a phase as a row of the first table. */
function renderPhase(result: PhaseResult): string {
  const { name, fromMs, toMs, outcome, samples } = result
  const turnMs = findMax(samples, 'turnMs')
  const cells = [
    name,
    `${formatValue((toMs - fromMs) / 1_000, 's')}${outcome === 'complete' ? '' : `, ${outcome}`}`,
    `${formatValue(turnMs, 'ms')} (${samples.find((sample) => sample.turnMs === turnMs)?.node ?? 'no node'})`,
    formatValue(findMax(samples, 'wallMs'), 'ms'),
    formatValue(findMax(samples, 'memoryMib'), 'MiB'),
    result.unaskedElections,
    result.failedVisits + result.failedStaffRequests,
  ]
  return `| ${cells.join(' | ')} |`
}

/** Renders a phase that has just ended, and the figures that it measured. */
export function renderProgress(result: PhaseResult, measured: Figures): string {
  const lines = Object.entries(measured).map(([key, value]) => {
    const { name, unit } = figures[key as keyof Figures]
    return `  ${name}: ${formatValue(value, unit)}`
  })
  return [renderPhase(result), ...lines].join('\n')
}

/**
 * Returns the Markdown tables of the phases and of the figures, the names of the figures that missed their
 * aims, and the names of the phases that failed, were interrupted or were `skipped`.
 */
export function renderTables(
  results: readonly PhaseResult[],
  skipped: readonly string[],
  measured: Figures & { loggedErrors: number },
) {
  const broken = results.filter(({ outcome }) => outcome === 'failed' || outcome === 'interrupted')
  const unfinished = [...broken.map(({ name }) => name), ...skipped]
  const samples = results.flatMap((result) => result.samples)
  const values: { readonly [key: string]: number | undefined } = {
    ...measured,
    unfinished: unfinished.length,
    memoryMib: findMax(samples, 'memoryMib'),
    unaskedElections: sum(results.map((result) => result.unaskedElections)),
    failedVisits: sum(results.map((result) => result.failedVisits)),
    failedStaffRequests: sum(results.map((result) => result.failedStaffRequests)),
  }
  const missed: string[] = []
  const rows = Object.entries<Figure>(figures).flatMap(([key, { name, unit, value: bound }]) => {
    const value = values[key]
    if (value === undefined) return []
    const aim = bound === undefined ? null : judge(bound, value, '', unit)
    if (aim?.isMet === false) missed.push(name)
    const verdict = aim === null ? ['', ''] : [aim.text, aim.isMet ? 'yes' : '**no**']
    return [`| ${[name, formatValue(value, unit), ...verdict].join(' | ')} |`]
  })
  const lines = [
    '| phase | duration | longest turn | with waits for a core | memory | unasked elections | failed requests |',
    '|---|--:|--:|--:|--:|--:|--:|',
    ...results.map(renderPhase),
    ...skipped.map((name) => `| ${name} | not run | | | | | |`),
    '',
    '| | measured | aim | met |',
    '|---|--:|---|---|',
    ...rows,
  ]
  return { text: lines.join('\n'), missed, unfinished }
}
