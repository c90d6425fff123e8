import { expect, test } from 'vitest'
import { History, type HistoryLine } from '#test/chaos/history.ts'
import { summarize } from '#test/chaos/summary.ts'
import { PerfectShop } from './good-history.ts'

/** Summarizes a correct run of a minute, with stalls whose times count from when its faults begin. */
function summarizeWith(...stalls: [fromSeconds: number, toSeconds: number][]) {
  const lines = new PerfectShop(1).run().map((line) => (line.type === 'run' ? { ...line, minutes: 1 } : line))
  const firstPoll = new History(lines).views[0]!
  const beganMs = firstPoll.calledMs
  lines.push({ ...firstPoll, atMs: beganMs + 61_000 })
  const added = stalls.map(([from, to]): HistoryLine => {
    return { type: 'stall', who: 'nodes', atMs: beganMs + 1_000 * to, lastedMs: 1_000 * (to - from) }
  })
  return summarize(new History([...lines, ...added]), null, [])
}

test('the latency verdict is conclusive if the machine was not overloaded for four fifths of the time under faults, whatever happened before and after', () => {
  const summary = summarizeWith([-30, 2], [20, 29], [59, 200])
  expect(summary.latency).toEqual({ totalMs: 60_000, countedMs: 48_000, isConclusive: true })
})

test('the latency verdict is inconclusive if the machine was overloaded for more than a fifth of the time under faults', () => {
  const summary = summarizeWith([10, 16], [20, 27])
  expect(summary.latency).toEqual({ totalMs: 60_000, countedMs: 47_000, isConclusive: false })
})
