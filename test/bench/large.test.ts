import { expect, test } from 'vitest'
import { renderProgress, renderTables, type PhaseResult } from '#bench/large/table.ts'

function createResult(name: string, outcome: PhaseResult['outcome']): PhaseResult {
  const counts = { unaskedElections: 0, failedVisits: 0, failedStaffRequests: 0 }
  return { name, outcome, fromMs: 0, toMs: 2_000, samples: [], ...counts }
}

test('the report of the large-shop benchmark marks phases that failed, were interrupted or did not run, and counts them as a missed target', () => {
  const results = [
    createResult('exports', 'cut off'),
    createResult('backup', 'failed'),
    createResult('join', 'interrupted'),
  ]
  const { text, missed, unfinished } = renderTables(results, ['removal'], { loggedErrors: 0 })
  for (const { name, outcome } of results) expect(text).toContain(`| ${name} | 2 s, ${outcome} |`)
  expect(text).toContain('| removal | not run |')
  expect(unfinished).toEqual(['backup', 'join', 'removal'])
  expect(missed).toEqual(['phases that failed, were interrupted or did not run'])
})

test('the progress output shows a phase’s duration and measurements', () => {
  const text = renderProgress(createResult('join', 'complete'), { cartsPerSecond: 2_500 })
  expect(text).toMatch(/^\| join \| 2 s \|.*\n {2}carts to the new member: 2,500\/s$/)
})
