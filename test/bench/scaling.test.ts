/** Tests the generated parts of bench/scaling.md. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { replaceTable } from '#bench/report.ts'
import { renderScaling } from '#bench/scaleout/document.ts'
import { root } from '#test/repository/sources.ts'

const sample = {
  cost3: 1,
  cost6: 1.1,
  cost12: 1.3,
  visitSharedMs: 5.7,
  visitFixedMs: 0.1,
  orderSharedMs: 3,
  orderFixedMs: 0.5,
  primaryIdlePercent: 10,
}
const samples = { base: { ...sample, visitFixedMs: 1.1 }, head: sample }
const { document, sections, files } = renderScaling(samples, { base: 'old', head: 'new' }, 'today')

test('the scaling model divides the shared cost among the servers, but not the fixed cost', () => {
  expect(sections['modeled']).toContain('| 3 servers | 300 | 450 | 600 | 600 |')
  expect(sections['modeled']).toContain('| ceiling | 820 | 9,000 | 1,800 | 1,800 |')
})

test('the chart has a point for each measured version and cluster size', () => {
  expect(files['bench/scaling.svg']?.match(/<circle cx="\d+" cy="\d+"/g)).toHaveLength(6)
})

test.each(Object.entries(sections))(
  'bench/scaling.md has markers for the generated section %s',
  (name, text) => {
    expect(replaceTable(readFileSync(join(root, document), 'utf8'), name, text)).toContain(text)
  },
)
