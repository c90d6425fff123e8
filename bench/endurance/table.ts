/** Judges the simulated weeks by their aims, and renders them. */

import { formatValue, judge } from '#bench/report.ts'
import type { Figure } from '#bench/scenario.ts'
import { median } from '#bench/statistics.ts'
import { faults } from './days.ts'
import type { Week } from './measure.ts'

type NumberKey = { [Key in keyof Week]: Week[Key] extends number ? Key : never }[keyof Week]

/** A column of the first table. `growthMax` is the aim for its late weeks divided by its earlier weeks. */
type Column = {
  readonly key: NumberKey
  readonly name: string
  readonly unit?: string
  readonly growthMax?: number
}

/** What the whole run has counted. */
export type Totals = { readonly [key in keyof typeof totalFigures]: number }

const columns: readonly Column[] = [
  { key: 'memoryMib', name: 'memory', unit: 'MiB', growthMax: 1.15 },
  { key: 'heapMib', name: 'heap', unit: 'MiB', growthMax: 1.1 },
  { key: 'openFiles', name: 'open files', growthMax: 1.15 },
  { key: 'diskMib', name: 'disk', unit: 'MiB' },
  { key: 'localRows', name: 'rows in `local.db`', growthMax: 1.05 },
  { key: 'requests', name: 'bucket requests', growthMax: 1.15 },
  { key: 'objects', name: 'objects', growthMax: 1.1 },
  { key: 'bucketMib', name: 'bucket', unit: 'MiB' },
  { key: 'startMs', name: 'start', unit: 'ms' },
  { key: 'startCpuMs', name: 'CPU time of the start', unit: 'ms', growthMax: 1.25 },
  { key: 'startRequests', name: 'bucket requests of the start', growthMax: 1.25 },
]

/** The minimums prove that the periodic work has really run. */
const totalFigures = {
  loggedErrors: { name: 'errors in the logs', unit: '', value: { max: 0 } },
  fullBackups: { name: 'full backups', unit: '', value: { min: 91 } },
  deletedGuests: { name: 'expired guests that a node has deleted', unit: '', value: { min: 2_000 } },
  scrubs: { name: 'comparisons of a node’s rows with the other voters’', unit: '', value: { min: 1 } },
} as const satisfies { readonly [key: string]: Figure }

function renderRow(cells: readonly (string | number)[]): string {
  return `| ${cells.join(' | ')} |`
}

/** Renders the week at a position, which begins at 0, as a row of the first table. */
export function renderWeek(week: Week, at: number): string {
  return renderRow([at + 1, week.fault, ...columns.map(({ key, unit = '' }) => formatValue(week[key], unit))])
}

/** Returns the median of the last round of faults, divided by the median of the round before. */
function measureGrowth(weeks: readonly Week[], key: NumberKey): number {
  const values = weeks.map((week) => week[key])
  return median(values.slice(-faults.length)) / median(values.slice(-2 * faults.length, -faults.length))
}

/** Returns the Markdown tables of the weeks and of the aims, and the names of the figures that missed theirs. */
export function renderTables(weeks: readonly Week[], totals: Totals) {
  const growths = columns.map(({ key, name, growthMax }) => ({
    figure: {
      name: `growth: ${name}`,
      unit: '×',
      ...(growthMax !== undefined && { value: { max: growthMax } }),
    },
    value: measureGrowth(weeks, key),
  }))
  const counts = Object.entries(totalFigures).map(([key, figure]) => ({
    figure,
    value: totals[key as keyof Totals],
  }))
  const missed: string[] = []
  const rows = [...growths, ...counts].map(({ figure: { name, unit, value: bound }, value }) => {
    const aim = bound === undefined ? null : judge(bound, value, '', unit)
    if (aim?.isMet === false) missed.push(name)
    const verdict = aim === null ? ['', ''] : [aim.text, aim.isMet ? 'yes' : '**no**']
    return renderRow([name, formatValue(value, unit), ...verdict])
  })
  const lines = [
    renderRow(['week', 'fault', ...columns.map(({ name }) => name)]),
    `|--:|---|${'--:|'.repeat(columns.length)}`,
    ...weeks.map(renderWeek),
    '',
    '| | measured | aim | met |',
    '|---|--:|---|---|',
    ...rows,
  ]
  return { text: lines.join('\n'), missed }
}
