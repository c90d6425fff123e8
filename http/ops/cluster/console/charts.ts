import { sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import { strongText, withDetail } from '#http/core/ui/components.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { Measure, Series, StatsSeries } from '#node/ops/monitoring/stats.ts'
import { ascending } from '#util/comparators.ts'
import { minuteMs } from '#util/durations.ts'

/** Each chart point shows the maximum of this many consecutive samples, so downsampling hides no peak. */
const valuesPerPoint = 3
const height = 40

type Line = { readonly node: string | null; readonly series: Series }
type Chart = {
  readonly title: string
  readonly unit: string
  readonly lines: readonly Line[]
  /** The minimum top of the y-axis, so that small values do not fill the chart. */
  readonly topMin: number
  /** The chart is highlighted when the current value reaches this threshold. */
  readonly alertFrom: number
}

/** Replaces each value with the sum of the values in the preceding minute, including itself. */
function perMinute(series: Series, intervalMs: number): Series {
  const count = minuteMs / intervalMs
  return series.map((value, end) => {
    if (value === null) return null
    return sumBy(series.slice(Math.max(0, end + 1 - count), end + 1), (one) => one ?? 0)
  })
}

function highest(values: readonly (number | null)[]): number | null {
  const known = values.filter((value) => value !== null)
  return known.length === 0 ? null : Math.max(...known)
}

function downsample(series: Series): Series {
  const points: (number | null)[] = []
  for (let end = series.length; end > 0; end -= valuesPerPoint)
    points.unshift(highest(series.slice(Math.max(0, end - valuesPerPoint), end)))
  return points
}

/** Returns SVG path data. Points inside a flat run are omitted, and a gap starts a new subpath. */
function toSvgPath(points: Series, top: number): string {
  const levels = points.map((value) =>
    value === null ? null : Math.round((height - (Math.min(value, top) / top) * height) * 10) / 10,
  )
  return levels
    .map((level, x) => {
      if (level === null) return ''
      const previous = levels[x - 1] ?? null
      if (previous === null) return `M${x} ${level}h0`
      return previous === level && levels[x + 1] === level ? '' : `L${x} ${level}`
    })
    .join('')
}

/** Rounds up to 1, 2 or 5 times a power of ten. */
function roundUp(value: number): number {
  const unit = 10 ** Math.floor(Math.log10(value))
  return ([1, 2, 5, 10].find((step) => step * unit >= value) ?? 10) * unit
}

function formatNumber(value: number): string {
  return value.toLocaleString('en', { maximumFractionDigits: value < 10 ? 1 : 0 })
}

/**
 * Renders a chart, and highlights and labels the line with the highest current value, so that an outlier
 * stands out.
 */
function chartHtml({ title, unit, lines, topMin, alertFrom }: Chart): Html {
  const drawn = lines.map((line) => ({ ...line, points: downsample(line.series) }))
  const ranked = drawn.toSorted(ascending(({ series }) => series.at(-1) ?? -1))
  const worst = ranked.at(-1)
  const now = worst?.series.at(-1) ?? null
  const peak = highest(drawn.flatMap(({ points }) => points)) ?? 0
  const top = roundUp(Math.max(topMin, peak))
  const width = Math.max(1, (worst?.points.length ?? 1) - 1)
  const isBad = now !== null && now >= alertFrom
  const at = now && worst?.node ? ` on ${worst.node}` : ''
  return html`<figure class="chart ${isBad && 'bad'}">
    <figcaption>${title} ${strongText(withDetail(now === null ? '–' : formatNumber(now), unit))}</figcaption>
    <svg
      viewBox="0 0 ${width} ${height}"
      preserveAspectRatio="none"
      role="img"
      aria-label="${title}, last hour"
    >
      ${ranked.map(
        (line) =>
          html`<path class="${line === worst && 'worst'}" d="${toSvgPath(line.points, top)}">
            <title>${line.node ?? title}</title>
          </path>`,
      )}
    </svg>
    <small class="scale spread muted"><span>max ${formatNumber(top)}</span><span>${at}</span></small>
  </figure>`
}

/** Renders SVG charts of the last hour: orders, failed requests, p95 latency, load and disk usage. */
export function chartsHtml({ intervalMs, orders, members }: StatsSeries): Html {
  const toLines = (measure: Measure): Line[] =>
    members.map((member) => ({ node: member.node, series: member[measure] }))
  const failures = members.map((one) => ({ node: one.node, series: perMinute(one.failures, intervalMs) }))
  const placed = [{ node: null, series: perMinute(orders, intervalMs) }]
  const charts: Chart[] = [
    { title: 'Orders', unit: ' per minute', lines: placed, topMin: 5, alertFrom: Infinity },
    { title: 'Failed requests', unit: ' per minute', lines: failures, topMin: 5, alertFrom: 1 },
    { title: 'p95 latency', unit: ' ms', lines: toLines('slowMs'), topMin: 50, alertFrom: 1_000 },
    { title: 'Load', unit: '%', lines: toLines('loadPercent'), topMin: 100, alertFrom: 90 },
    { title: 'Disk usage', unit: '%', lines: toLines('diskPercent'), topMin: 100, alertFrom: 90 },
  ]
  return html`<div class="charts">${charts.map(chartHtml)}</div>`
}
