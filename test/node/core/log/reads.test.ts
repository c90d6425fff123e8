/** How long a voter waits before it serves a query, and how often a query's handler runs. */

import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { readIndexRpc } from '#node/core/log/messages.ts'
import { VoterReads, query, type LogClientOptions, type QueryOptions } from '#node/core/log/reads.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import { Emitter } from '#util/emitter.ts'
import { SoukError } from '#util/errors.ts'
import { outcomeUnknown, pause, withTimeout } from '#util/timing.ts'

const nameQuery = query('name', { level: 1, request: z.object({}), response: z.string() })
const voters = ['primary', 'secondary']

type Scenario = QueryOptions & {
  readonly from: 'primary' | 'secondary' | 'non-voter'
  /** How long the primary takes to confirm a read index. */
  readonly confirmMs?: number
  /** When each voter has applied the read index. */
  readonly appliedAtMs?: { readonly [voter: string]: number }
  /** Whether the secondary's requests for a read index are lost. */
  readonly isSecondaryCutOff?: boolean
  readonly handlerMs?: number
  /** The voter whose handler fails in the end. */
  readonly failsAt?: string
}

/**
 * Runs one query. Returns the voter that served it or the error's code, its duration, and where its handler
 * ran.
 */
async function read(scenario: Scenario) {
  const {
    from,
    confirmMs = 0,
    appliedAtMs = {},
    isSecondaryCutOff,
    handlerMs = 0,
    failsAt,
    ...options
  } = scenario
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  const handlers = new Map<string, (from: string, body: unknown) => Promise<unknown>>()
  const ranAt: string[] = []
  const start = (selfId: string): VoterReads => {
    const raftDriver = {
      raft: { role: selfId },
      halted: null,
      appliedIndex: 0,
      applied: new Emitter<[]>(),
      readIndex: () => pause(clock, confirmMs).then(() => 1),
    }
    const apply = (): void => {
      raftDriver.appliedIndex = 1
      raftDriver.applied.emit()
    }
    clock.timer(appliedAtMs[selfId] ?? 0, apply)
    const rpc = {
      handle: ({ kind }: { kind: string }, handler: never) => handlers.set(`${selfId} ${kind}`, handler),
      request: (to: string, { kind }: { kind: string }, body: unknown, limit: { timeoutMs: number }) => {
        const isLost = isSecondaryCutOff && kind === readIndexRpc.kind
        const response = isLost ? new Promise(() => undefined) : handlers.get(`${to} ${kind}`)!(selfId, body)
        return withTimeout(clock, response, limit.timeoutMs, outcomeUnknown)
      },
    }
    const dependencies = {
      selfId,
      clock,
      rpc,
      raftDriver,
      shop: { replaced: new Emitter() },
      // A non-voter asks the secondary first.
      random: { next: () => 0.9 },
      failureDetector: { alive: () => true, isSlow: () => false },
      roundTrips: { distanceMs: () => 0 },
      primaryTracker: { voters: () => voters, primary: () => ({ id: 'primary', term: 1 }) },
    } as unknown as LogClientOptions
    const reads = new VoterReads(dependencies, {
      waitForPrimary: () => pause(clock, 50),
      whilePrimary: (_primary, response) => response,
    })
    reads.handle(nameQuery, async () => {
      ranAt.push(selfId)
      await pause(clock, handlerMs)
      if (selfId === failsAt) throw new SoukError('overloaded', 'too many reports')
      return selfId
    })
    return reads
  }
  const members = new Map([...voters, 'non-voter'].map((id) => [id, start(id)]))
  const sent = members.get(from)!.send({ kind: nameQuery.kind }, options)
  const outcome = await scheduler.settle(
    sent.catch((error: SoukError) => error.code),
    60_000,
  )
  const tookMs = scheduler.nowMs
  await scheduler.settle(pause(clock, 60_000), 120_000)
  return { outcome, tookMs, ranAt }
}

test.for([
  { from: 'non-voter', isReport: false },
  { from: 'non-voter', isReport: true },
  { from: 'secondary', isReport: true },
  { from: 'primary', isReport: true },
] as const)(
  'a query falls back to the primary if the secondary that it went to is behind or cut off: %o',
  async (scenario) => {
    const expected = { outcome: 'primary', tookMs: 750, ranAt: ['primary'] }
    expect(await read({ ...scenario, appliedAtMs: { secondary: 2_000 } })).toEqual(expected)
    expect(await read({ ...scenario, isSecondaryCutOff: true })).toEqual(expected)
  },
)

test('a secondary answers its own query even if confirming the read takes 1.5 s, because the first attempt stays open', async () => {
  const result = await read({ from: 'secondary', confirmMs: 1_500, timeoutMs: 2_000 })
  expect(result).toMatchObject({ outcome: 'secondary', tookMs: 1_500 })
})

describe.for(['non-voter', 'secondary', 'primary'] as const)(
  'in a slow cluster, a query from a %s',
  (from) => {
    const appliedAtMs = { primary: 2_900, secondary: 5_000 }

    test.for([false, true])('still gets a response (long-running report: %s)', async (isReport) => {
      const result = await read({ from, isReport, confirmMs: 1_500, appliedAtMs })
      expect(result).toMatchObject({ outcome: 'primary', tookMs: 2_900 })
    })

    test('runs only once, even if it is a report that takes almost the maximum time', async () => {
      const result = await read({ from, isReport: true, confirmMs: 2_900, appliedAtMs, handlerMs: 19_900 })
      expect(result).toEqual({ outcome: 'primary', tookMs: 23_550, ranAt: ['primary'] })
    })
  },
)

test.for([
  { isLinearizable: true, confirmMs: 0 },
  { isLinearizable: true, confirmMs: 720 },
  { isLinearizable: false, confirmMs: 0 },
])(
  'a voter that is running a slow query itself waits for the result, and does not send the query elsewhere: %o',
  async (scenario) => {
    const result = await read({ ...scenario, from: 'secondary', timeoutMs: 2_000, handlerMs: 2_500 })
    expect(result).toEqual({ outcome: 'secondary', tookMs: scenario.confirmMs + 2_500, ranAt: ['secondary'] })
  },
)

test('a primary that is slow to answer its own query does not run that query a second time', async () => {
  const result = await read({ from: 'primary', confirmMs: 800, timeoutMs: 2_000, handlerMs: 2_500 })
  expect(result).toEqual({ outcome: 'primary', tookMs: 3_300, ranAt: ['primary'] })
})

test('a query is retried at another voter after its slow handler has failed on this node', async () => {
  const result = await read({ from: 'secondary', failsAt: 'secondary', handlerMs: 800 })
  expect(result).toMatchObject({ outcome: 'primary', tookMs: 1_600 })
})
