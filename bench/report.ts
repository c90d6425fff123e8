/** Benchmark results, and their rendering as a table, a chart and the rows of docs/measurements.md. */

/** Returns the nearest-rank quantile for `share` between 0 and 1, or NaN if there are no values. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? Number.NaN
}

export function median(values: readonly number[]): number {
  return quantile(values, 0.5)
}

export type Target = { readonly least: number } | { readonly below: number }

type Extras = {
  /** The 99th percentile of each run's latencies, in milliseconds. */
  readonly p99Ms?: readonly number[]
  readonly target?: Target | undefined
  /** The baseline server's figure from the same session, reported as a ratio. */
  readonly baseline?: number
}

/** One measurement. `runs` has a figure per run, and their median is reported. */
export type Measure = Extras & {
  readonly what: string
  readonly unit: string
  readonly runs: readonly number[]
}

/** Collects the measurements of one benchmark. */
export class Report {
  readonly measures: Measure[] = []
  readonly notes: string[] = []

  add(what: string, unit: string, runs: readonly number[], extras: Extras = {}): void {
    this.measures.push({ what, unit, runs, ...extras })
  }

  /** Adds a throughput measurement with its p99 latency. */
  addLoads(
    what: string,
    loads: readonly { readonly perSecond: number; readonly p99Ms: number }[],
    extras: Extras = {},
  ): void {
    const p99Ms = loads.map((load) => load.p99Ms)
    const runs = loads.map(({ perSecond }) => perSecond)
    this.add(what, 'a second', runs, { p99Ms, ...extras })
  }

  note(text: string): void {
    this.notes.push(text)
  }
}

export type Machine = {
  readonly processor: string
  readonly cores: number
  readonly memoryGib: number
  readonly system: string
  readonly versions: { readonly [name: string]: string }
  /** The number of cores that other processes kept busy just before the run. */
  readonly load: number
}

export type Result = {
  readonly bench: string
  readonly title: string
  /** The end time (RFC 3339). */
  readonly date: string
  readonly machine: Machine
  readonly measures: readonly Measure[]
  readonly notes: readonly string[]
}

export type Run = {
  /** The start time (RFC 3339). */
  readonly date: string
  /** Whether this was a smoke run, whose figures are meaningless. */
  readonly isQuick: boolean
  readonly results: readonly Result[]
  readonly failures: readonly { readonly bench: string; readonly reason: string }[]
}

/** Returns whether the median meets the target, or undefined if there is none. */
export function isMet({ target, runs }: Measure): boolean | undefined {
  if (target === undefined) return undefined
  const value = median(runs)
  return 'least' in target ? value >= target.least : value < target.below
}

function formatFigure(value: number | null): string {
  // JSON turns NaN into null.
  if (value === null || Number.isNaN(value)) return '—'
  if (value === 0) return '0'
  return value >= 100 ? Math.round(value).toLocaleString('en') : value.toFixed(2)
}

const columns = ['benchmark', 'what', 'median', 'p99', 'runs', 'target', 'met', 'vs. baseline']
const runsColumn = columns.indexOf('runs')

function toCells(bench: string, measure: Measure): string[] {
  const { what, unit, runs, p99Ms, target, baseline } = measure
  const met = isMet(measure)
  return [
    bench,
    what,
    `${formatFigure(median(runs))} ${unit}`.trimEnd(),
    p99Ms === undefined ? '' : `${formatFigure(median(p99Ms))} ms`,
    `${formatFigure(Math.min(...runs))} – ${formatFigure(Math.max(...runs))}`,
    target === undefined
      ? ''
      : 'least' in target
        ? `≥ ${formatFigure(target.least)}`
        : `< ${formatFigure(target.below)}`,
    met === undefined ? '' : met ? 'yes' : '**no**',
    baseline === undefined ? '' : `${(median(runs) / baseline).toFixed(2)} × of ${formatFigure(baseline)}`,
  ]
}

function renderTable(rows: readonly (readonly string[])[]): string[] {
  const [head = [], ...others] = rows.map((cells) => `| ${cells.join(' | ')} |`)
  return [String(head), `|${'---|'.repeat(rows[0]?.length ?? 0)}`, ...others]
}

/** Above this background load per core, the figures are unreliable. */
const idleLoadMax = 0.25

/** Returns one line for each distinct combination of machine and versions. */
function describeMachines(results: readonly Result[]): string[] {
  const lines = Map.groupBy(results, ({ machine }) => {
    const { processor, cores, memoryGib, system, versions } = machine
    const named = Object.entries(versions).map(([name, version]) => `${name} ${version}`)
    return `${processor}, ${cores} cores, ${memoryGib} GiB, ${system}; ${named.join(', ')}.`
  })
  if (lines.size <= 1) return [...lines.keys()]
  return [...lines].map(([line, of]) => `- ${of.map(({ bench }) => bench).join(', ')}: ${line}`)
}

/** Formats the date range, which spans several days if the run was resumed. */
function formatDateRange({ date, results }: Run): string {
  const days = [date, ...results.map((result) => result.date)].map((each) => each.slice(0, 10)).sort()
  return days[0] === days.at(-1) ? date : `${days[0]} to ${days.at(-1)}`
}

export function renderMarkdown(run: Run): string {
  const { isQuick, results, failures } = run
  const busy = results.filter(({ machine }) => machine.load / machine.cores > idleLoadMax)
  const rows = results.flatMap(({ bench, measures }) => measures.map((measure) => toCells(bench, measure)))
  const failed = failures.map(({ bench, reason }) => [
    bench,
    `**failed: ${reason}**`,
    ...columns.slice(2).map(() => ''),
  ])
  const notes = results
    .filter((result) => result.notes.length > 0)
    .map((result) => `- ${result.bench} (${result.title}): ${result.notes.join(' ')}`)
  const paragraphs = [
    ['# Benchmarks'],
    [`\`npm run bench\`, ${formatDateRange(run)}. Medians of several runs, with their minimum and maximum.`],
    isQuick
      ? ['**A quick pass, which shows that everything works: none of these figures can be quoted.**']
      : [],
    describeMachines(results),
    busy.length > 0
      ? [`**The machine was not idle for: ${busy.map(({ bench }) => bench).join(', ')}.**`]
      : [],
    renderTable([columns, ...rows, ...failed]),
    ['![Share of each target that was reached](bench.svg)'],
    notes,
  ]
  const written = paragraphs.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'))
  return `${written.join('\n\n')}\n`
}

/** The measurements shown in docs/measurements.md, by name prefix. */
const headlines: readonly (readonly [bench: string, starts: readonly string[]])[] = [
  [
    'catalog',
    ['detail, distinct, 2,465', 'list of 24, distinct, 2,465', 'list of 24, hottest thousand, 2,465'],
  ],
  ['carts', ['on 2 disks', 'p99 latency', 'forwarding overhead, on 2']],
  ['orders', ['orders,', 'p99 latency']],
  ['search', ['home page']],
  ['feed', ['events of orders']],
  ['log', ['committed, 1 in flight, p50', 'committed, 128 in flight']],
  ['broadcast', ['one change on all of 3 nodes', 'one change on all of 10 nodes']],
  ['import', ['products a second']],
  ['failover', ['median', 'longest']],
  ['failover-silent', ['median', 'longest']],
  ['takeover', ['median', '99th percentile']],
  ['snapshot', ['a fourth node: ready after']],
  ['cart-memory', ['from the start of a process', 'growth']],
  ['overload', ['peak goodput', 'goodput under overload', 'latency of successful requests']],
  ['rest', ['new: processor', 'new: resident', 'after use: resident']],
  ['scaling', ['25 nodes: processor', '25 nodes: from nothing']],
  ['load', ['elections']],
  ['soak', ['resident memory: growth in this time', 'order, each minute']],
]
const begin = '<!-- bench: begin, written by npm run bench -->'
const end = '<!-- bench: end -->'

/** Returns the document with the rows between its markers regenerated. Throws if the markers are missing. */
export function withHeadlines(measurements: string, results: readonly Result[]): string {
  const [from, to] = [measurements.indexOf(begin), measurements.indexOf(end)]
  if (from < 0 || to < from) throw new Error(`the document has no "${begin}" and "${end}"`)
  const rows = headlines.flatMap(([bench, starts]) => {
    const measures = results.filter((result) => result.bench === bench).flatMap((result) => result.measures)
    const shown = starts.map((start) => measures.find(({ what }) => what.startsWith(start)))
    return shown.filter((measure) => measure !== undefined).map((measure) => toCells(bench, measure))
  })
  const verdicts = results.flatMap(({ measures }) => measures.map(isMet)).filter((met) => met !== undefined)
  const summary = `${verdicts.filter(Boolean).length} of ${verdicts.length} targets were met; of the table:`
  const table = renderTable([columns, ...rows].map((cells) => cells.toSpliced(runsColumn, 1)))
  return `${measurements.slice(0, from)}${begin}\n\n${summary}\n\n${table.join('\n')}\n\n${measurements.slice(to)}`
}

/** Returns the result relative to its target: 1 meets it, more is better. Null without a target or a figure. */
export function computeTargetRatio({ target, runs }: Pick<Measure, 'target' | 'runs'>): number | null {
  const value: number | null = median(runs)
  if (target === undefined || value === null || Number.isNaN(value)) return null
  if ('least' in target) return target.least === 0 ? Infinity : value / target.least
  // Zero or negative values meet any upper bound.
  return value <= 0 ? Infinity : target.below / value
}

const rowPx = 20
const topPx = 46
const linePx = 650
const widthPx = 880
/** The scale is logarithmic, and clamped at a factor of eight. */
const doublingPx = 60
const doublingsMax = 3

function bar(label: string, share: number, row: number): string {
  const y = topPx + row * rowPx
  const doublings = Math.max(-doublingsMax, Math.min(doublingsMax, Math.log2(share)))
  const length = Math.max(1, Math.abs(doublings) * doublingPx)
  const [x, color] = doublings < 0 ? [linePx - length, '#c62828'] : [linePx, '#2e7d32']
  const text = label.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
  return [
    `<text x="${linePx - doublingsMax * doublingPx - 8}" y="${y + 13}" text-anchor="end">${text}</text>`,
    `<rect x="${x}" y="${y + 3}" width="${length}" height="${rowPx - 7}" fill="${color}"/>`,
    `<text x="${linePx + doublingsMax * doublingPx + 4}" y="${y + 13}">${Number.isFinite(share) ? `${formatFigure(share)} ×` : ''}</text>`,
  ].join('')
}

/** Renders an SVG chart of the results relative to their targets. Bars right of the line exceed the target. */
export function renderChart({ isQuick, results }: Run): string {
  const bars = results
    .flatMap(({ bench, measures }) => measures.map((measure) => ({ bench, measure })))
    .map(({ bench, measure }) => ({ label: `${bench}: ${measure.what}`, share: computeTargetRatio(measure) }))
    .flatMap(({ label, share }) => (share === null ? [] : [{ label, share }]))
    .map(({ label, share }, row) => bar(label, share, row))
  const heightPx = topPx + bars.length * rowPx + 16
  const title = `Share of each target that was reached${isQuick ? ' (a quick pass: not to be quoted)' : ''}`
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${widthPx} ${heightPx}" font-family="system-ui, sans-serif" font-size="11" fill="#222">`,
    `<rect width="100%" height="100%" fill="#fff"/>`,
    `<text x="12" y="20" font-size="14" font-weight="bold">${title}</text>`,
    `<text x="${linePx}" y="${topPx - 10}" text-anchor="middle">target</text>`,
    `<line x1="${linePx}" y1="${topPx - 6}" x2="${linePx}" y2="${heightPx - 10}" stroke="#333"/>`,
    ...bars,
    '</svg>\n',
  ].join('\n')
}
