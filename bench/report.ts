/** Judges the samples of a scenario by its aims, and renders them as a table in bench/README.md. */

import type { Bound, Figure, Pair, Sample, Scenario } from './scenario.ts'
import { median, sum } from './statistics.ts'

/**
 * A figure with its measurements. `ratios` has head / base for each round, and is empty without a base. `aim`
 * is null if no aim applies.
 */
export type Row = Pair<number> & {
  readonly figure: Figure
  readonly ratios: readonly number[]
  readonly aim: { readonly text: string; readonly isMet: boolean } | null
}

const numberFormat = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 3 })

/** Formats a value with three significant digits and its unit. */
export function formatValue(value: number, unit: string): string {
  if (!Number.isFinite(value)) return 'n/a'
  return `${numberFormat.format(value)}${unit === '' || unit.startsWith('/') ? '' : ' '}${unit}`
}

/** Returns the text of an aim, which begins with `prefix`, and whether `value` meets it. */
export function judge(bound: Bound, value: number, prefix: string, unit: string): Row['aim'] {
  return 'min' in bound
    ? { text: `${prefix}≥ ${formatValue(bound.min, unit)}`, isMet: value >= bound.min }
    : { text: `${prefix}≤ ${formatValue(bound.max, unit)}`, isMet: value <= bound.max }
}

/** Returns a row for each figure. A ratio is the median of the rounds' ratios, which cancels drift. */
export function evaluate(figures: Scenario['figures'], samples: Pair<readonly Sample[]>): Row[] {
  return Object.entries(figures).map(([key, figure]) => {
    const pick = (sample: Sample | undefined): number => sample?.[key] ?? Number.NaN
    const combine = figure.isCount === true ? sum : median
    const base = combine(samples.base.map(pick))
    const head = combine(samples.head.map(pick))
    const ratios = samples.base.map((sample, round) => pick(samples.head[round]) / pick(sample))
    if (figure.ratio !== undefined && ratios.length > 0)
      return { figure, base, head, ratios, aim: judge(figure.ratio, median(ratios), 'ratio ', '') }
    const aim = figure.value === undefined ? null : judge(figure.value, head, '', figure.unit)
    return { figure, base, head, ratios: figure.showsRatio === true ? ratios : [], aim }
  })
}

function formatRatios(ratios: readonly number[]): string {
  if (ratios.length === 0) return ''
  const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) =>
    Number.isFinite(ratio) ? ratio.toFixed(ratio > 0 && ratio < 0.01 ? 3 : 2) : 'n/a',
  )
  return ratios.length === 1 ? `${middle}` : `${middle} (${least}–${most})`
}

/**
 * Renders the rows as a Markdown table. `baseName` is null if this tree was measured alone. `caption` says
 * which commit ran, when and where. Columns that are empty in every row are left out.
 */
export function renderTable(rows: readonly Row[], baseName: string | null, caption: string): string {
  const allColumns: [title: string, rule: string, render: (row: Row) => string][] = [
    ['', '---', ({ figure }) => figure.name],
    [baseName ?? '', '--:', ({ base, figure }) => (baseName === null ? '' : formatValue(base, figure.unit))],
    [
      baseName === null ? 'measured' : 'this tree',
      '--:',
      ({ head, figure }) => formatValue(head, figure.unit),
    ],
    ['ratio', '---', ({ ratios }) => formatRatios(ratios)],
    ['aim', '---', ({ aim }) => aim?.text ?? ''],
    ['met', '---', ({ aim }) => (aim === null ? '' : aim.isMet ? 'yes' : '**no**')],
  ]
  const columns = allColumns.filter(([, , render]) => rows.some((row) => render(row) !== ''))
  const lines = [
    columns.map(([title]) => title),
    columns.map(([, rule]) => rule),
    ...rows.map((row) => columns.map(([, , render]) => render(row))),
  ]
  return [...lines.map((cells) => `| ${cells.join(' | ')} |`), '', `<sub>${caption}</sub>`].join('\n')
}

/**
 * Replaces the table of one scenario in the document, and nothing else.
 * @throws If its markers are missing.
 */
export function replaceTable(document: string, scenario: string, table: string): string {
  const begin = `<!-- bench: ${scenario} -->`
  const end = `<!-- bench: end of ${scenario} -->`
  const from = document.indexOf(begin)
  const to = document.indexOf(end)
  if (from < 0 || to < from) throw new Error(`the report lacks ${begin} or ${end}`)
  return `${document.slice(0, from)}${begin}\n\n${table}\n\n${document.slice(to)}`
}
