/** Tests the statistics, aims and tables of the benchmarks. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { evaluate, renderTable, replaceTable } from '#bench/report.ts'
import type { Figure } from '#bench/scenario.ts'
import { scenarios } from '#bench/scenarios.ts'
import { median, quantile } from '#bench/statistics.ts'
import { root } from '#test/repository/sources.ts'

const speed: Figure = { name: 'speed', unit: '/s', ratio: { min: 0.8 }, ratioToFixedBase: { min: 1.7 } }
const cost: Figure = { name: 'cost', unit: 'ms', ratio: { max: 1.25 } }
const wait: Figure = { name: 'wait', unit: 'ms', value: { max: 500 } }
const errors: Figure = { name: 'errors', unit: '', value: { max: 0 }, isCount: true }

function measure(figure: Figure, base: number[], head: number[], baseName = '1234567') {
  const toSamples = (values: number[]) => values.map((key) => ({ key }))
  return evaluate({ key: figure }, { base: toSamples(base), head: toSamples(head) }, baseName)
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

  test.each([
    ['5a8e490f', 'ratio ≥ 1.7', false],
    ['1.0.0', 'ratio ≥ 0.8', true],
    ['6533446', 'ratio ≥ 0.8', true],
  ])('depends on the base: against %s, it is "%s"', (baseName, text, isMet) => {
    expect(measure(speed, [100], [150], baseName)[0]?.aim).toEqual({ text, isMet })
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
    expect(measure(figure, base, head, '1.0.0')[0]?.aim?.isMet).toBe(isMet)
  })

  test.each([['real-orders', ['≥ 0.8', '≤ 1', '≤ 1.15']]])(
    'has special bounds for the scenario %s against the default base commit',
    (name, aims) => {
      const rows = evaluate(scenarios.get(name)?.figures ?? {}, { base: [], head: [] }, '5a8e490f')
      expect(rows.slice(0, aims.length).map(({ aim }) => aim?.text.replace('ratio ', ''))).toEqual(aims)
    },
  )

  test('applies only to the bundle’s results, not to the extra rows that measure the unbundled sources', () => {
    const base = [{ cost: 2, wait: 1 }]
    const head = [{ cost: 1, wait: 1 }]
    const checkout = [{ cost: 4, wait: 1 }]
    expect(evaluate({ cost, wait }, { base, head, checkout }, 'old')).toMatchObject([
      { ratios: [0.5], aim: { isMet: true } },
      { figure: wait },
      { figure: { name: 'from the sources: cost' }, head: 4, ratios: [2], aim: null },
    ])
  })
})

test('a result table shows the values of base and head, their ratio, and whether each aim is met', () => {
  const rows = [
    ...measure(speed, [1_000, 1_234, 2_000], [2_000, 2_345, 3_000]),
    ...measure(cost, [0], [0.12345]),
    ...measure(wait, [60], [57.33]),
    ...measure({ name: 'shed', unit: '%' }, [1], [2]),
  ]
  expect(renderTable(rows, { base: 'old', head: 'new' }, 'today').split('\n')).toEqual([
    '| | base (old) | head (new) | ratio | aim | met |',
    '|---|--:|--:|---|---|---|',
    '| speed | 1,230/s | 2,350/s | 1.90 (1.50–2.00) | ratio ≥ 0.8 | yes |',
    '| cost | 0 ms | 0.123 ms | n/a | ratio ≤ 1.25 | **no** |',
    '| wait | 60 ms | 57.3 ms |  | ≤ 500 ms | yes |',
    '| shed | 1 % | 2 % |  |  |  |',
    '',
    '<sub>today</sub>',
  ])
})

describe('bench/README.md', () => {
  const document = readFileSync(join(root, 'bench/README.md'), 'utf8')

  test('has a table for each scenario, and no other', () => {
    const names = [...document.matchAll(/<!-- bench: ([\w-]+) -->/g)].map(([, name]) => name)
    expect(names).toEqual([...scenarios.keys(), 'large'])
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
