/** Tests the benchmark table, the chart and the trend fitting. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { mergeResults } from '../../bench/plan.ts'
import {
  renderChart,
  renderMarkdown,
  computeTargetRatio,
  withHeadlines,
  type Measure,
  type Result,
} from '../../bench/report.ts'
import { fitTrend } from '../../bench/soak.ts'
import { root } from '../repository/sources.ts'

const machine = {
  processor: 'One',
  cores: 2,
  memoryGib: 8,
  system: 'linux',
  versions: { node: '26.0.0' },
  load: 0,
}

function createResult(bench: string, measures: readonly Measure[], load = 0): Result {
  const date = '2026-01-01T00:00:00Z'
  return { bench, title: bench, date, machine: { ...machine, load }, measures, notes: [] }
}
const orders: Measure = {
  what: 'orders',
  unit: 'a second',
  runs: [900, 1_000, 1_100],
  p99Ms: [3, 4, 5],
  target: { least: 500 },
  baseline: 2_000,
}
const wait: Measure = { what: 'a <wait>', unit: 'ms', runs: [20], target: { below: 10 } }
const run = {
  date: '2026-01-01T00:00:00Z',
  isQuick: false,
  results: [createResult('one', [orders, wait])],
  failures: [],
}
const rows = (markdown: string): string[] => markdown.split('\n').filter((line) => line.startsWith('| '))

describe('the table', () => {
  test('has a row for each measurement, with its target and baseline', () => {
    expect(rows(renderMarkdown(run))).toEqual([
      '| benchmark | what | median | p99 | runs | target | met | vs. baseline |',
      '| one | orders | 1,000 a second | 4.00 ms | 900 – 1,100 | ≥ 500 | yes | 0.50 × of 2,000 |',
      '| one | a <wait> | 20.00 ms |  | 20.00 – 20.00 | < 10.00 | **no** |  |',
    ])
  })

  test('reports failures, background load and a smoke run', () => {
    const failures = [{ bench: 'two', reason: 'ended with 1' }]
    const results = [createResult('one', [orders], 99)]
    const markdown = renderMarkdown({ ...run, results, failures, isQuick: true })
    expect(rows(markdown).at(-1)).toBe('| two | **failed: ended with 1** |  |  |  |  |  |  |')
    expect(markdown).toContain('**The machine was not idle for: one.**')
    expect(markdown).toContain('none of these figures can be quoted')
  })

  test('can be written when nothing succeeded, and from what was read back from JSON', () => {
    const nothing = { ...run, results: [], failures: [{ bench: 'two', reason: 'ended with 1' }] }
    expect(rows(renderMarkdown(nothing))).toHaveLength(2)
    const unknown: Measure = { what: 'unknown', unit: 'ms', runs: [Number.NaN], target: { below: 1 } }
    const readBack = JSON.parse(JSON.stringify(createResult('one', [unknown]))) as Result
    expect(rows(renderMarkdown({ ...run, results: [readBack] })).at(-1)).toContain('| — ms |')
    expect(renderChart({ ...run, results: [readBack] })).not.toContain('unknown')
  })
})

describe('a resumed run', () => {
  const ran = (bench: string, date: string): Result => ({ ...createResult(bench, [orders]), date })
  const [log, soak] = [ran('log', '2026-01-01T10:00:00Z'), ran('soak', '2026-01-01T11:00:00Z')]

  test('replaces what is run again, and keeps the order of the plan', () => {
    const [carts, again] = [ran('carts', '2026-01-03T10:00:00Z'), ran('log', '2026-01-03T11:00:00Z')]
    expect(mergeResults([log, soak], 'carts', [carts])).toEqual([log, carts, soak])
    expect(mergeResults([log, carts, soak], 'log', [again])).toEqual([again, carts, soak])
    expect(mergeResults([log, soak], 'log', [])).toEqual([soak])
  })

  test('lists the dates, and the machines if there were several', () => {
    expect(renderMarkdown({ ...run, results: [log, soak] })).toContain(
      '`npm run bench`, 2026-01-01T00:00:00Z.',
    )
    const elsewhere = {
      ...ran('carts', '2026-01-03T10:00:00Z'),
      machine: { ...machine, processor: 'Other' },
    }
    const markdown = renderMarkdown({ ...run, results: [log, elsewhere, soak] })
    expect(markdown).toContain('`npm run bench`, 2026-01-01 to 2026-01-03.')
    expect(markdown).toMatch(/^- log, soak: .*\n- carts: Other/mu)
  })
})

describe('the rows in docs/measurements.md', () => {
  const page = readFileSync(join(root, 'docs/measurements.md'), 'utf8')

  test('match the table', () => {
    const { results } = JSON.parse(readFileSync(join(root, 'docs/bench/bench.json'), 'utf8')) as {
      results: readonly Result[]
    }
    expect(withHeadlines(page, results)).toBe(page)
  })

  test('count the targets met, and replace only the earlier rows', () => {
    const load = { ...orders, what: 'elections', target: { least: 5_000 } }
    const results = [createResult('load', [orders, load])]
    const changed = withHeadlines(page, results)
    expect(changed).toContain('1 of 2 targets were met')
    expect(changed).toContain(
      '| load | elections | 1,000 a second | 4.00 ms | ≥ 5,000 | **no** | 0.50 × of 2,000 |',
    )
    expect(changed).not.toContain('| orders |')
    expect(withHeadlines(changed, results)).toBe(changed)
    const outside = (text: string): string => text.replace(/<!-- bench: begin[^]*<!-- bench: end -->/u, '')
    expect(outside(changed)).toBe(outside(page))
    expect(() => withHeadlines('no marks', results)).toThrow('the document has no')
  })
})

describe('the chart', () => {
  test.each([
    [{ runs: [1_000], target: { least: 500 } }, 2],
    [{ runs: [20], target: { below: 10 } }, 0.5],
    [{ runs: [0], target: { below: 1 } }, Infinity],
    [{ runs: [-5], target: { below: 10 } }, Infinity],
    [{ runs: [0], target: { least: 10 } }, 0],
    [{ runs: [20] }, null],
  ])('%j reaches %s times its target', (measure, share) => {
    expect(computeTargetRatio(measure)).toBe(share)
  })

  test('has a bar for each target, right of the line when it is met', () => {
    const chart = renderChart({
      ...run,
      results: [createResult('one', [orders, wait, { ...wait, runs: [-3] }])],
    })
    expect(chart.match(/fill="#2e7d32"/g)).toHaveLength(2)
    expect(chart.match(/fill="#c62828"/g)).toHaveLength(1)
    expect(chart).toContain('one: a &lt;wait&gt;')
    expect(chart).not.toMatch(/NaN|Infinity/)
  })
})

test('fitTrend returns the slope and growth of a series', () => {
  const points = [0, 1, 2, 3].map((x) => ({ x, y: 10 + 2 * x }))
  expect(fitTrend(points)).toEqual({ slope: 2, mean: 13, growthPercent: (100 * 6) / 13 })
  expect(fitTrend(points.map(({ x }) => ({ x, y: 0 })))).toEqual({ slope: 0, mean: 0, growthPercent: 0 })
  expect(fitTrend([{ x: 1, y: 1 }]).slope).toBeNaN()
})
