import { describe, expect, test } from 'vitest'
import type { AbilityName } from '#test/chaos/harness/abilities.ts'
import { History, type Attempt, type HistoryLine } from '#test/chaos/history.ts'
import { findVolumeShortfalls } from '#test/chaos/shortfalls.ts'
import { summarize } from '#test/chaos/summary.ts'
import { computeExitCode, renderVerdicts, type Findings } from '#test/chaos/verdicts.ts'
import { checkHistory } from './all.ts'
import { PerfectShop } from './good-history.ts'
import { getOrder } from './orders.ts'
import { auditor } from './sales.ts'

describe('the verdicts on safety and latency, and the exit code', () => {
  const clean: Findings = {
    faults: 8,
    kills: 5,
    cards: { payments: 40, refusals: 6 },
    sales: { confirmed: 90, lost: 0, gapMs: 4_000, gapWithMajorityMs: 900 },
    isShortRun: false,
    hadPriority: true,
    shortfalls: [],
    latency: { totalMs: 100, countedMs: 90, isConclusive: true },
    violations: [],
  }
  const busy = { ...clean, latency: { totalMs: 100, countedMs: 30, isConclusive: false } }
  const violate = (guarantee: string, findings: Findings): Findings => ({
    ...findings,
    violations: [{ guarantee, text: 'what happened\nthe log of a node', atMs: 1 }],
  })

  test.each([
    ['a clean run', clean, 'PASSED', 'PASSED', 0],
    ['a busy machine', busy, 'PASSED', 'INCONCLUSIVE', 3],
    ['the short run on a busy machine', { ...busy, isShortRun: true }, 'PASSED', 'INCONCLUSIVE', 0],
    ['a slow response', violate('latency', clean), 'PASSED', 'FAILED', 1],
    ['a slow response on a busy machine', violate('latency', busy), 'PASSED', 'INCONCLUSIVE', 3],
    ['a broken guarantee on a busy machine', violate('P4', busy), 'FAILED', 'INCONCLUSIVE', 1],
    ['an error on a busy machine', violate('error', busy), 'FAILED', 'INCONCLUSIVE', 1],
    ['a timeout', violate('progress', clean), 'FAILED', 'PASSED', 1],
    ['a timeout on a busy machine', violate('progress', busy), 'INCONCLUSIVE', 'INCONCLUSIVE', 4],
    ['a failed setup', violate('error', { ...clean, faults: 0 }), 'INCONCLUSIVE', 'INCONCLUSIVE', 4],
    ['too little tested', { ...clean, shortfalls: ['no order'] }, 'INCONCLUSIVE', 'INCONCLUSIVE', 4],
  ])('are correct for %s', (_what, findings, safety, latency, exitCode) => {
    const text = renderVerdicts(findings)
    expect(text).toContain(`Safety:  ${safety}.`)
    expect(text).toContain(`Latency: ${latency}.`)
    expect(text.includes('none lost')).toBe(safety === 'PASSED')
    expect(text).not.toContain('the log of a node')
    expect(computeExitCode(findings)).toBe(exitCode)
  })
})

const run = { type: 'run', seed: 1, nodes: 1, minutes: null, command: '', patience: 1, atMs: 0 } as const

describe('the summary of a chaos run', () => {
  const perfect = new History(new PerfectShop(1).run())
  const placed = perfect.attempts.find(({ kind, status }) => kind === 'order.place' && status === 201)!
  const attempt = (atMs: number, fields: Partial<Attempt>): Attempt => ({
    ...placed,
    operation: atMs,
    calledMs: atMs,
    returnedMs: atMs,
    ...fields,
  })
  const confirm = (key: string, atMs: number) => attempt(atMs, { input: { ...placed.input, key } })
  const summarizeLines = (...lines: HistoryLine[]) => {
    const view = { ...perfect.views[0]!, primary: 'n1', voters: ['n1'] }
    const history = new History([
      run,
      { type: 'node', node: 'n1', condition: 'live', atMs: 0 },
      { ...view, atMs: 0 },
      { type: 'fault', fault: 1, kind: 'kill', nodes: [], phase: 'begin', atMs: 0 },
      ...lines,
      { ...view, atMs: 100 },
    ])
    return summarize(history, null, checkHistory(history))
  }

  test('counts an order once if it is confirmed twice, and reports the longest gap in sales both with and without the time that had no quorum', () => {
    const { sales } = summarizeLines(
      confirm('first', 10),
      { type: 'node', node: 'n1', condition: 'dead', atMs: 20 },
      { type: 'node', node: 'n1', condition: 'live', atMs: 70 },
      confirm('first', 80),
      confirm('second', 90),
    )
    expect(sales).toEqual({ confirmed: 2, lost: 0, gapMs: 80, gapWithMajorityMs: 30 })
  })

  test('counts the time from the last sale to the end of the run as a gap in sales', () => {
    expect(summarizeLines(confirm('first', 10)).sales.gapMs).toBe(90)
  })

  test('reports a confirmed order as lost if a later read does not find it, even if the run recorded no final state', () => {
    const confirmation = confirm('first', 10)
    const input = { order: getOrder(confirmation) }
    const lookup = attempt(20, { process: auditor, kind: 'order.read', outcome: 'fail', status: 404, input })
    const text = renderVerdicts(summarizeLines(confirmation, lookup))
    expect(text).toContain('FAILED. The shop lost orders that it had confirmed.')
    expect(text).toContain(`confirmed order ${placed.output.order?.number} to a shopper`)
  })

  test('reports a session that outlives its logout as a latency problem if stalled nodes explain the delay, and otherwise as a broken guarantee', () => {
    const judge = (lastedMs: number) =>
      summarizeLines(attempt(2_000, { kind: 'logout' }), attempt(3_500, { kind: 'session' }), {
        type: 'stall',
        who: 'nodes',
        atMs: 3_000,
        lastedMs,
      }).violations.map(({ guarantee }) => guarantee)
    expect(judge(400)).toEqual(['P10'])
    expect(judge(600)).toEqual(['latency'])
  })
})

test('on a machine that can’t inject some faults, a run is still required to include all other faults', () => {
  const find = (...lacks: AbilityName[]) =>
    findVolumeShortfalls(new History([{ ...run, minutes: 10, lacks }]))
  const remaining = find('partitions', 'priority', 'failing fsync')
  expect(find().filter((shortfall) => !remaining.includes(shortfall))).toEqual([
    'the run had no failed fsyncs',
  ])
})
