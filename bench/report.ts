/** Judges the samples of a scenario by its aims, and renders them as a table in bench/README.md. */

import type { Bound, Figure, Pair, Sample, Scenario, Sides } from './scenario.ts'
import { median, sum } from './statistics.ts'
import { fixedBase } from './trees.ts'

/**
 * A figure with its measurements. `ratios` has head / base for each round, and `aim` is null if it has none.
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

/** Returns a row for each figure, and then the checkout's rows, which have ratios but no aims. */
export function evaluate(
  figures: Scenario['figures'],
  samples: Sides<readonly Sample[]>,
  baseName: string,
): Row[] {
  const { base, checkout = [] } = samples
  const ofCheckout = compare(figures, { base, head: checkout }, baseName)
    .filter(({ ratios }) => ratios.length > 0)
    .map((row) => ({
      ...row,
      figure: { ...row.figure, name: `from the sources: ${row.figure.name}` },
      aim: null,
    }))
  return [...compare(figures, samples, baseName), ...ofCheckout]
}

/** A ratio is the median of the rounds' ratios, which cancels the machine's drift. */
function compare(figures: Scenario['figures'], samples: Pair<readonly Sample[]>, baseName: string): Row[] {
  return Object.entries(figures).map(([key, figure]) => {
    const pick = (sample: Sample | undefined): number => sample?.[key] ?? Number.NaN
    const combine = figure.isCount === true ? sum : median
    const base = combine(samples.base.map(pick))
    const head = combine(samples.head.map(pick))
    const ratios = samples.head.map((sample, round) => pick(sample) / pick(samples.base[round]))
    const ratio = (baseName === fixedBase ? figure.ratioToFixedBase : undefined) ?? figure.ratio
    if (ratio !== undefined)
      return { figure, base, head, ratios, aim: judge(ratio, median(ratios), 'ratio ', '') }
    const aim = figure.value === undefined ? null : judge(figure.value, head, '', figure.unit)
    return { figure, base, head, ratios: figure.showsRatio === true ? ratios : [], aim }
  })
}

function formatRatios(ratios: readonly number[]): string {
  if (ratios.length === 0) return ''
  const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) =>
    Number.isFinite(ratio) ? ratio.toFixed(2) : 'n/a',
  )
  return ratios.length === 1 ? `${middle}` : `${middle} (${least}–${most})`
}

/**
 * Renders the rows as a Markdown table. `names` are those of the trees, and `caption` says when and where
 * they ran.
 */
export function renderTable(rows: readonly Row[], names: Pair<string>, caption: string): string {
  const lines = rows.map(({ figure: { name, unit }, base, head, ratios, aim }) => {
    const verdict = aim === null ? ['', ''] : [aim.text, aim.isMet ? 'yes' : '**no**']
    const cells = [name, formatValue(base, unit), formatValue(head, unit), formatRatios(ratios), ...verdict]
    return `| ${cells.join(' | ')} |`
  })
  const header = `| | base (${names.base}) | head (${names.head}) | ratio | aim | met |`
  return [header, '|---|--:|--:|---|---|---|', ...lines, '', `<sub>${caption}</sub>`].join('\n')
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
