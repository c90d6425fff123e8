/** The results of benchmarks, and the documents made of them: one table, one chart, and the rows that docs/measurements.md shows. */

/** Nearest rank: the smallest value that at least `share` of all values don't exceed. NaN when there are none. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? Number.NaN
}

export function median(values: readonly number[]): number {
  return quantile(values, 0.5)
}

export type Aim = { readonly least: number } | { readonly below: number }

type Extras = {
  /** The 99th percentile of each run's latencies, in milliseconds. */
  readonly p99Ms?: readonly number[]
  readonly aim?: Aim | undefined
  /** Figure of the bare server in the same session; its ratio is reported. */
  readonly baseline?: number
}

/** One measured thing. `runs` has one figure per run; what is reported is their median. */
export type Measure = Extras & {
  readonly what: string
  readonly unit: string
  readonly runs: readonly number[]
}

/** Takes the figures of one benchmark while it runs. */
export class Report {
  readonly measures: Measure[] = []
  readonly notes: string[] = []

  add(what: string, unit: string, runs: readonly number[], extras: Extras = {}): void {
    this.measures.push({ what, unit, runs, ...extras })
  }

  /** Work a second, with the 99th percentile of its latencies beside it. */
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
  /** Cores that others kept busy just before. */
  readonly load: number
}

export type Result = {
  readonly bench: string
  readonly title: string
  /** When it ended, RFC 3339. */
  readonly date: string
  readonly machine: Machine
  readonly measures: readonly Measure[]
  readonly notes: readonly string[]
}

export type Run = {
  /** When it began, RFC 3339. */
  readonly date: string
  /** The short pass: it shows that everything works, and nothing else. */
  readonly isQuick: boolean
  readonly results: readonly Result[]
  readonly failures: readonly { readonly bench: string; readonly reason: string }[]
}

/** undefined when there is no aim. */
export function isMet({ aim, runs }: Measure): boolean | undefined {
  if (aim === undefined) return undefined
  const value = median(runs)
  return 'least' in aim ? value >= aim.least : value < aim.below
}

function figure(value: number | null): string {
  // In JSON a figure that there is none of is null.
  if (value === null || Number.isNaN(value)) return '—'
  if (value === 0) return '0'
  return value >= 100 ? Math.round(value).toLocaleString('en') : value.toFixed(2)
}

const columns = ['benchmark', 'what', 'median', 'p99', 'runs', 'aim', 'met', 'to the bare server']
const runsColumn = columns.indexOf('runs')

function cellsOf(bench: string, measure: Measure): string[] {
  const { what, unit, runs, p99Ms, aim, baseline } = measure
  const met = isMet(measure)
  return [
    bench,
    what,
    `${figure(median(runs))} ${unit}`.trimEnd(),
    p99Ms === undefined ? '' : `${figure(median(p99Ms))} ms`,
    `${figure(Math.min(...runs))} – ${figure(Math.max(...runs))}`,
    aim === undefined ? '' : 'least' in aim ? `≥ ${figure(aim.least)}` : `< ${figure(aim.below)}`,
    met === undefined ? '' : met ? 'yes' : '**no**',
    baseline === undefined ? '' : `${(median(runs) / baseline).toFixed(2)} × of ${figure(baseline)}`,
  ]
}

function tableOf(rows: readonly (readonly string[])[]): string[] {
  const [head = [], ...others] = rows.map((cells) => `| ${cells.join(' | ')} |`)
  return [String(head), `|${'---|'.repeat(rows[0]?.length ?? 0)}`, ...others]
}

/** Above this share of each core somebody else was at work, and the figures say little. */
const idleLoadMax = 0.25

/** One line when all ran on the same machine with the same versions, else a line for each of them. */
function machinesOf(results: readonly Result[]): string[] {
  const lines = Map.groupBy(results, ({ machine }) => {
    const { processor, cores, memoryGib, system, versions } = machine
    const named = Object.entries(versions).map(([name, version]) => `${name} ${version}`)
    return `${processor}, ${cores} cores, ${memoryGib} GiB, ${system}; ${named.join(', ')}.`
  })
  if (lines.size <= 1) return [...lines.keys()]
  return [...lines].map(([line, of]) => `- ${of.map(({ bench }) => bench).join(', ')}: ${line}`)
}

/** From when to when, in days: a run that was cut off may have gone on later. */
function datesOf({ date, results }: Run): string {
  const days = [date, ...results.map((result) => result.date)].map((each) => each.slice(0, 10)).sort()
  return days[0] === days.at(-1) ? date : `${days[0]} to ${days.at(-1)}`
}

export function markdownOf(run: Run): string {
  const { isQuick, results, failures } = run
  const busy = results.filter(({ machine }) => machine.load / machine.cores > idleLoadMax)
  const rows = results.flatMap(({ bench, measures }) => measures.map((measure) => cellsOf(bench, measure)))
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
    [
      `\`npm run bench\`, ${datesOf(run)}. Medians of several runs, with the least and the greatest of them beside.`,
    ],
    isQuick
      ? ['**A quick pass, which shows that everything works: none of these figures can be quoted.**']
      : [],
    machinesOf(results),
    busy.length > 0
      ? [`**The machine was not idle for: ${busy.map(({ bench }) => bench).join(', ')}.**`]
      : [],
    tableOf([columns, ...rows, ...failed]),
    ['![Share of each aim that was reached](bench.svg)'],
    notes,
  ]
  const written = paragraphs.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'))
  return `${written.join('\n\n')}\n`
}

/** The measures that say most to somebody who chooses a shop, by how they begin. */
const headlines: readonly (readonly [bench: string, starts: readonly string[]])[] = [
  [
    'catalog',
    ['detail, distinct, 2,465', 'list of 24, distinct, 2,465', 'list of 24, hottest thousand, 2,465'],
  ],
  ['carts', ['on 2 disks', 'their 99th percentile', 'more for one that is passed on, on 2']],
  ['orders', ['orders,', 'their 99th percentile']],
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
  ['overload', ['best work', 'work done meanwhile', 'wait for what is done']],
  ['rest', ['new: processor', 'new: resident', 'after use: resident']],
  ['scaling', ['25 nodes: processor', '25 nodes: from nothing']],
  ['load', ['elections']],
  ['soak', ['resident memory: growth in this time', 'order, each minute']],
]
const begin = '<!-- bench: begin, written by npm run bench -->'
const end = '<!-- bench: end -->'

/** The document with the rows between its marks replaced, so that nobody copies a figure by hand. Throws when it has no marks. */
export function withHeadlines(measurements: string, results: readonly Result[]): string {
  const [from, to] = [measurements.indexOf(begin), measurements.indexOf(end)]
  if (from < 0 || to < from) throw new Error(`the document has no "${begin}" and "${end}"`)
  const rows = headlines.flatMap(([bench, starts]) => {
    const measures = results.filter((result) => result.bench === bench).flatMap((result) => result.measures)
    const shown = starts.map((start) => measures.find(({ what }) => what.startsWith(start)))
    return shown.filter((measure) => measure !== undefined).map((measure) => cellsOf(bench, measure))
  })
  const verdicts = results.flatMap(({ measures }) => measures.map(isMet)).filter((met) => met !== undefined)
  const summary = `${verdicts.filter(Boolean).length} of ${verdicts.length} aims were met; of the table:`
  const table = tableOf([columns, ...rows].map((cells) => cells.toSpliced(runsColumn, 1)))
  return `${measurements.slice(0, from)}${begin}\n\n${summary}\n\n${table.join('\n')}\n\n${measurements.slice(to)}`
}

/** How many times its aim a measure reached: 1 is the aim, more is better. Null without an aim or a figure. */
export function shareOfAim({ aim, runs }: Pick<Measure, 'aim' | 'runs'>): number | null {
  const value: number | null = median(runs)
  if (aim === undefined || value === null || Number.isNaN(value)) return null
  if ('least' in aim) return aim.least === 0 ? Infinity : value / aim.least
  // A growth below zero, or a count of zero, is as good as it can be.
  return value <= 0 ? Infinity : aim.below / value
}

const rowPx = 20
const topPx = 46
const linePx = 650
const widthPx = 880
/** Twice the aim is as far from the line as half of it. Bars end at eight times. */
const doublingPx = 60
const doublingsMax = 3

function bar(label: string, share: number, row: number): string {
  const y = topPx + row * rowPx
  const doublings = Math.max(-doublingsMax, Math.min(doublingsMax, Math.log2(share)))
  const length = Math.max(1, Math.abs(doublings) * doublingPx)
  const [x, colour] = doublings < 0 ? [linePx - length, '#c62828'] : [linePx, '#2e7d32']
  const text = label.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
  return [
    `<text x="${linePx - doublingsMax * doublingPx - 8}" y="${y + 13}" text-anchor="end">${text}</text>`,
    `<rect x="${x}" y="${y + 3}" width="${length}" height="${rowPx - 7}" fill="${colour}"/>`,
    `<text x="${linePx + doublingsMax * doublingPx + 4}" y="${y + 13}">${Number.isFinite(share) ? `${figure(share)} ×` : ''}</text>`,
  ].join('')
}

/** The chart of how much of each aim was reached: bars to the right of the line are better than the aim. */
export function chartOf({ isQuick, results }: Run): string {
  const bars = results
    .flatMap(({ bench, measures }) => measures.map((measure) => ({ bench, measure })))
    .map(({ bench, measure }) => ({ label: `${bench}: ${measure.what}`, share: shareOfAim(measure) }))
    .flatMap(({ label, share }) => (share === null ? [] : [{ label, share }]))
    .map(({ label, share }, row) => bar(label, share, row))
  const heightPx = topPx + bars.length * rowPx + 16
  const title = `Share of each aim that was reached${isQuick ? ' (a quick pass: not to be quoted)' : ''}`
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${widthPx} ${heightPx}" font-family="system-ui, sans-serif" font-size="11" fill="#222">`,
    `<rect width="100%" height="100%" fill="#fff"/>`,
    `<text x="12" y="20" font-size="14" font-weight="bold">${title}</text>`,
    `<text x="${linePx}" y="${topPx - 10}" text-anchor="middle">aim</text>`,
    `<line x1="${linePx}" y1="${topPx - 6}" x2="${linePx}" y2="${heightPx - 10}" stroke="#333"/>`,
    ...bars,
    '</svg>\n',
  ].join('\n')
}
