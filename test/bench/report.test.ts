/** Tests the statistics, aims and tables of the benchmarks. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { evaluate, renderTable, replaceTable } from '#bench/report.ts'
import type { Figure } from '#bench/scenario.ts'
import { scenarios } from '#bench/scenarios.ts'
import { median, quantile } from '#bench/statistics.ts'
import { renderSummary, summaries } from '#bench/summary.ts'
import { root } from '#test/repository/sources.ts'

const speed: Figure = { name: 'speed', unit: '/s', ratio: { min: 0.8 } }
const cost: Figure = { name: 'cost', unit: 'ms', ratio: { max: 1.25 } }
const wait: Figure = { name: 'wait', unit: 'ms', value: { max: 500 } }
const errors: Figure = { name: 'errors', unit: '', value: { max: 0 }, isCount: true }

function measure(figure: Figure, base: number[], head: number[]) {
  const toSamples = (values: number[]) => values.map((key) => ({ key }))
  return evaluate({ key: figure }, { base: toSamples(base), head: toSamples(head) })
}

test('medians and quantiles sort their values numerically, and are NaN for an empty list', () => {
  expect(median([10, 9, 100])).toBe(10)
  expect(median([10, 9, 100, 2])).toBe(9.5)
  expect(median([7])).toBe(7)
  expect(median([])).toEqual(NaN)
  const values = Array.from({ length: 200 }, (_, number) => 200 - number)
  expect(quantile(values, 0.99)).toBe(199)
  expect(quantile(values, 1)).toBe(200)
  expect(quantile([], 0.99)).toEqual(NaN)
})

describe('a benchmark’s aim (its target)', () => {
  test('is compared with the median of the rounds’ ratios, not with the ratio of the medians', () => {
    const [row] = measure(cost, [1, 2, 4], [1, 4, 4])
    expect(row).toMatchObject({ base: 2, head: 4, ratios: [1, 2, 1], aim: { isMet: true } })
  })

  test('for a ratio does not apply if this tree is measured alone', () => {
    expect(measure(speed, [], [150])).toMatchObject([{ head: 150, ratios: [], aim: null }])
  })

  test.each([
    ['a ratio at its minimum', speed, [100], [80], true],
    ['a ratio below its minimum', speed, [100], [79], false],
    ['a ratio above its maximum', cost, [100], [126], false],
    ['a value, whatever the base', wait, [1], [500], true],
    ['a value above its maximum', wait, [900], [501], false],
    ['a count in a single round', errors, [0, 0, 0], [0, 1, 0], false],
    ['a value that was not measured', wait, [], [], false],
  ])('is correctly reported as met or missed for %s', (_, figure, base, head, isMet) => {
    expect(measure(figure, base, head)[0]?.aim?.isMet).toBe(isMet)
  })
})

test('a result table shows the values of base and head, their ratio, and whether each aim is met', () => {
  const rows = [
    ...measure(speed, [1_000, 1_234, 2_000], [2_000, 2_345, 3_000]),
    ...measure(cost, [0], [0.12345]),
    ...measure(wait, [60], [57.33]),
    ...measure({ name: 'shed', unit: '%' }, [1], [2]),
  ]
  expect(renderTable(rows, 'old', 'today').split('\n')).toEqual([
    '|  | old | this tree | ratio | aim | met |',
    '| --- | --: | --: | --- | --- | --- |',
    '| speed | 1,230/s | 2,350/s | 1.90 (1.50–2.00) | ratio ≥ 0.8 | yes |',
    '| cost | 0 ms | 0.123 ms | n/a | ratio ≤ 1.25 | **no** |',
    '| wait | 60 ms | 57.3 ms |  | ≤ 500 ms | yes |',
    '| shed | 1 % | 2 % |  |  |  |',
    '',
    '<sub>today</sub>',
  ])
})

test('a result table of this tree alone has no empty columns', () => {
  expect(renderTable(measure(speed, [], [150]), null, 'today')).toContain(
    '| --- | --: |\n| speed | 150/s |\n',
  )
})

describe.each([...summaries])('the summary in %s', (path, lines) => {
  const samples = (keys: string[]) => ({ base: [], head: [Object.fromEntries(keys.map((key) => [key, 7]))] })
  const results = new Map(
    Array.from(scenarios, ([name, { figures }]) => [name, evaluate(figures, samples(Object.keys(figures)))]),
  )

  test('is rewritten with the figures of a run', () => {
    const summary = renderSummary(lines, results, 'today') ?? ''
    const document = replaceTable(readFileSync(join(root, path), 'utf8'), 'summary', summary)
    expect(document).toContain('| memory of all three nodes after a sale | 7 MiB |')
  })

  test('is left alone by a run that lacks one of its scenarios', () => {
    const partial = new Map([...results].filter(([name]) => name !== 'visit'))
    expect(renderSummary(lines, partial, 'today')).toBeNull()
  })
})

describe('bench/README.md', () => {
  const document = readFileSync(join(root, 'bench/README.md'), 'utf8')

  test('has a table for each scenario, and no other', () => {
    const names = [...document.matchAll(/<!-- bench: ([\w-]+) -->/g)].map(([, name]) => name)
    expect(names).toEqual(['summary', ...scenarios.keys(), 'large', 'endurance'])
  })

  test.each([...scenarios.keys()])('changes only in the table for %s when that table is replaced', (name) => {
    const first = replaceTable(document, name, 'FIRST')
    expect(replaceTable(first, name, 'SECOND')).toBe(first.replace('FIRST', 'SECOND'))
    const withoutTable = (text: string) => text.replace(new RegExp(`bench: ${name} [^]*end of ${name} `), '')
    expect(withoutTable(first)).toBe(withoutTable(document))
  })

  test('can’t get a table for which it has no marker comment', () => {
    expect(() => replaceTable(document, 'carts', '')).toThrow('the report lacks <!-- bench: carts -->')
  })
})
