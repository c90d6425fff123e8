/** Renders the chart and the tables of bench/scaling.md. */

import type { Appendix, Pair, Sample } from '#bench/scenario.ts'

/** The cluster size that the others are compared with. */
export const referenceSize = 3
/** The cluster sizes that are measured. */
export const measuredSizes = [referenceSize, 6, 12] as const
const modeledSizes = [3, 6, 12, 25, 50, 100]
const sides = ['base', 'head'] as const

const frame = { width: 680, height: 340, left: 48, right: 560, top: 56, bottom: 290 }
/**
 * Mid-tones on no background, because a page's theme need not be the one that an image sees in
 * `prefers-color-scheme`.
 */
const colors = { text: '#737c87', base: '#c2660a', head: '#2b7de9' }

const read = (sample: Sample, key: string): number => sample[key] ?? Number.NaN

function format(value: number, maximumSignificantDigits = 3): string {
  return Number.isFinite(value) ? value.toLocaleString('en-US', { maximumSignificantDigits }) : 'n/a'
}

function renderRows(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const rule = header.map((_, column) => (column === 0 ? '---' : '--:'))
  return [header, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

function renderText(x: number, y: number, content: string, attributes = ''): string {
  return `<text x="${x}" y="${y}" ${attributes}>${content}</text>`
}

function renderChart(samples: Pair<Sample>, names: Pair<string>): string {
  const { width, height, left, right, top, bottom } = frame
  const getCost = (side: keyof typeof samples, size: number): number => read(samples[side], `cost${size}`)
  const highest = Math.max(...sides.flatMap((side) => measuredSizes.map((size) => getCost(side, size))))
  const step = [0.25, 0.5, 1].find((candidate) => 8 * candidate >= highest) ?? highest
  const ticks = Array.from({ length: Math.ceil(highest / step) + 1 }, (_, tick) => tick * step)
  const toX = (size: number): number => Math.round(left + ((right - left) * (size - 2.5)) / 10)
  const toY = (cost: number): number => Math.round(bottom - ((bottom - top) * cost) / Math.max(...ticks))
  const curves = sides.map((side) => {
    const points = measuredSizes.map((size) => {
      const isUpper = side === (getCost('base', size) > getCost('head', size) ? 'base' : 'head')
      const x = toX(size)
      const y = toY(getCost(side, size))
      return { x, y, labelY: y + (isUpper ? -10 : 20), label: format(getCost(side, size)) }
    })
    const dashes = side === 'base' ? ' stroke-dasharray="6 4"' : ''
    const coordinates = points.map(({ x, y }) => `${x},${y}`).join(' ')
    return [
      `<g fill="${colors[side]}">`,
      `<polyline points="${coordinates}" fill="none" stroke="${colors[side]}" stroke-width="2"${dashes}/>`,
      ...points.map(
        ({ x, y, labelY, label }) => `<circle cx="${x}" cy="${y}" r="4"/>${renderText(x, labelY, label)}`,
      ),
      renderText(right + 4, points.at(-1)?.labelY ?? top, `${side} (${names[side]})`, 'text-anchor="start"'),
      '</g>',
    ]
  })
  const title = 'Processor time of a visit over all nodes, against 3 nodes. If servers add up, it is flat.'
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" ` +
      `viewBox="0 0 ${width} ${height}" role="img" font-family="system-ui, sans-serif" ` +
      `font-size="14" text-anchor="middle" fill="${colors.text}">`,
    `<title>${title}</title>`,
    renderText(8, 20, title, 'text-anchor="start"'),
    ...ticks.map(
      (cost) => `<path d="M${left} ${toY(cost)}H${right}" stroke="${colors.text}" opacity="0.3"/>`,
    ),
    ...ticks.map((cost) => renderText(left - 10, toY(cost) + 5, format(cost), 'text-anchor="end"')),
    ...measuredSizes.map((size) => renderText(toX(size), bottom + 24, `${size} nodes`)),
    ...curves.flat(),
    '</svg>\n',
  ].join('\n')
}

function renderMeasured(samples: Pair<Sample>, names: Pair<string>): string {
  const rows = [
    ...measuredSizes.map((size) => [
      `a visit over all nodes, ${size} nodes / ${referenceSize} nodes`,
      `cost${size}`,
      '×',
    ]),
    ...measuredSizes.map((size) => [`an idle node, ${size} nodes`, `idlePercent${size}`, '% of a core']),
    ['in bursts: a visit, shared', 'visitSharedMs', 'ms'],
    ['in bursts: a visit, fixed', 'visitFixedMs', 'ms'],
    ['in bursts: an order, shared', 'orderSharedMs', 'ms'],
    ['in bursts: an order, fixed', 'orderFixedMs', 'ms'],
    ['the idle primary', 'primaryIdlePercent', '% of a core'],
  ]
  return renderRows(
    ['measured', ...sides.map((side) => `${side} (${names[side]})`)],
    rows.map(([name = '', key = '', unit]) => [
      name,
      ...sides.map((side) => `${format(read(samples[side], key))} ${unit}`),
    ]),
  )
}

/**
 * Returns how many operations a second saturate the primary's core, if it also takes an equal share of the
 * rest.
 */
function modelRate(sample: Sample, operation: 'visit' | 'order', size: number): number {
  const availableMs = 1_000 * (1 - read(sample, 'primaryIdlePercent') / 100)
  return availableMs / (read(sample, `${operation}SharedMs`) / size + read(sample, `${operation}FixedMs`))
}

function renderModel(samples: Pair<Sample>): string {
  const columns = (['visit', 'order'] as const).flatMap((operation) =>
    sides.map((side) => ({ operation, side })),
  )
  return renderRows(
    ['modeled', ...columns.map(({ operation, side }) => `${operation}s a second, ${side}`)],
    [...modeledSizes, Number.POSITIVE_INFINITY].map((size) => [
      Number.isFinite(size) ? `${size} servers` : 'ceiling',
      ...columns.map(({ operation, side }) => format(modelRate(samples[side], operation, size), 2)),
    ]),
  )
}

/** Returns the generated parts of bench/scaling.md. */
export function renderScaling(samples: Pair<Sample>, names: Pair<string>, caption: string): Appendix {
  const image = '![Processor time of a visit by cluster size](scaling.svg)'
  return {
    document: 'bench/scaling.md',
    sections: {
      measured: `${image}\n\n${renderMeasured(samples, names)}\n\n<sub>${caption}</sub>`,
      modeled: renderModel(samples),
    },
    files: { 'bench/scaling.svg': renderChart(samples, names) },
  }
}
