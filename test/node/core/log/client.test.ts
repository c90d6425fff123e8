/** The errors that a caller sees when a proposal or query fails. */

import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { LogClient } from '#node/core/log/client.ts'
import type { LogClientOptions } from '#node/core/log/reads.ts'
import { command, query, succeeded } from '#node/core/module.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import { Emitter } from '#util/emitter.ts'
import { SoukError } from '#util/errors.ts'
import type { CommandId, MemberId, Term } from '#util/ids.ts'
import { Metrics } from '#util/metrics.ts'
import { pause } from '#util/timing.ts'

const id = 'c:1' as CommandId
const noop = command('test.noop', { level: 1, body: z.object({}), apply: () => succeeded(null) })
const body = { kind: noop.kind }
const textQuery = query('text', { level: 1, request: z.object({}), response: z.string() })

/** A voter's response to a query, which arrives after a delay unless the request has timed out. */
type SlowResponse = { readonly afterMs: number; readonly value: string }

/**
 * Creates the client of a non-voter. Successive attempts have successive `outcomes`; the last one repeats.
 */
function client(
  outcomes: readonly (SoukError | SlowResponse)[],
  hasPrimary = true,
  voters = ['other', 'third', 'fourth'],
) {
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  let attempts = 0
  const rpc = {
    handle: () => undefined,
    request: async (_to: string, _rpc: unknown, _body: unknown, { timeoutMs }: { timeoutMs: number }) => {
      attempts += 1
      const outcome = await Promise.resolve(outcomes[Math.min(attempts, outcomes.length) - 1]!)
      if (outcome instanceof SoukError) throw outcome
      await pause(clock, Math.min(timeoutMs, outcome.afterMs))
      if (timeoutMs < outcome.afterMs) throw new SoukError('outcome-unknown', 'no response')
      return { value: outcome.value }
    },
  }
  const options = {
    selfId: 'me' as MemberId,
    clock,
    rpc,
    metrics: new Metrics(),
    primaryTracker: {
      primary: () => (hasPrimary ? { id: 'other' as MemberId, term: 1 as Term } : null),
      voters: () => voters,
      followsLog: () => false,
      changed: new Emitter(),
    },
    members: { clusterLevel: () => ({ level: 1 }) },
    raftDriver: { changed: new Emitter(), applied: new Emitter() },
    shop: { replaced: new Emitter() },
    failureDetector: { alive: () => true, isSlow: () => false },
    roundTrips: { distanceMs: () => 0 },
    random: { next: () => 0 },
    checks: { parse: (body: unknown) => body },
    currentActor: () => undefined,
  } as unknown as LogClientOptions
  const log = new LogClient(options)
  const code = async (timeoutMs: number, level = 1): Promise<{ code: unknown; tookMs: number }> => {
    let ended: unknown = null
    log.propose({ ...noop, level }, id, {}, { timeoutMs }).then(
      () => (ended = 'done'),
      (error: unknown) => (ended = error instanceof SoukError ? error.code : error),
    )
    await scheduler.runUntil(() => ended !== null, 120_000)
    return { code: ended, tookMs: scheduler.nowMs }
  }
  return { code, log, clock, scheduler }
}

describe('a failed proposal', () => {
  test('reports a missing primary after a few seconds, even with a long timeout', async () => {
    const { code, tookMs } = await client([], false).code(60_000)
    expect(code).toBe('no-primary')
    expect(tookMs).toBeLessThan(6_000)
  })

  test('is not retried if the first primary rejects it', async () => {
    expect((await client([new SoukError('overloaded', 'busy')]).code(3_000)).code).toBe('overloaded')
  })

  test('fails with a conflict if the primary runs an older release that does not know the command', async () => {
    const errors = [new SoukError('invalid-request', 'not a valid command: body.kind: unknown')]
    expect((await client(errors).code(3_000, 2)).code).toBe('conflict')
    expect((await client(errors).code(3_000, 1)).code).toBe('invalid-request')
  })

  test.each(['overloaded', 'forbidden', 'conflict'] as const)(
    'has an unknown outcome if a second primary responds %s after the first timed out',
    async (refusal) => {
      const errors = [
        new SoukError('outcome-unknown', 'silent'),
        new SoukError(refusal, 'not now, or not from here'),
      ]
      expect((await client(errors).code(3_000)).code).toBe('outcome-unknown')
    },
  )

  test('is retried while the primary’s disk is full, and finally reports disk-full', async () => {
    const full = new SoukError('disk-full', 'full')
    const { code, tookMs } = await client([full]).code(3_000)
    expect(code).toBe('disk-full')
    expect(tookMs).toBeGreaterThanOrEqual(3_000)
    const later = await client([full, full, new SoukError('too-large', 'from another primary')]).code(3_000)
    expect(later.code).toBe('too-large')
    expect(later.tookMs).toBeLessThan(1_000)
  })

  test('reports disk-full at once on a sole voter, unless it may already be in the log', async () => {
    const full = new SoukError('disk-full', 'full')
    expect(await client([full], true, ['other']).code(3_000)).toMatchObject({ code: 'disk-full', tookMs: 0 })
    const errors = [new SoukError('outcome-unknown', 'silent'), full]
    expect((await client(errors, true, ['other']).code(3_000)).code).toBe('outcome-unknown')
  })

  test('reports an invalid command as a definite failure, even after an earlier attempt timed out', async () => {
    const errors = [new SoukError('outcome-unknown', 'silent'), new SoukError('too-large', 'large')]
    expect((await client(errors).code(3_000)).code).toBe('too-large')
  })
})

test('an invalid query is rejected immediately with its own error', async () => {
  const { log, clock } = client([new SoukError('invalid-request', 'a cursor of another list')])
  await expect(log.query(textQuery, {})).rejects.toMatchObject({
    code: 'invalid-request',
  })
  expect(clock.monotonicMs()).toBeLessThan(100)
})

test.for([
  { delaysMs: [720], value: 'attempt 0', tookMs: 720 },
  { delaysMs: [2_000], value: 'attempt 0', tookMs: 2_000 },
  { delaysMs: [Infinity, 10], value: 'attempt 1', tookMs: 760 },
  { delaysMs: [Infinity], value: 'no-primary', tookMs: 3_000 },
])(
  'a query whose successive attempts take $delaysMs ms ends with the result $value',
  async ({ delaysMs, value, tookMs }) => {
    const { log, scheduler } = client(delaysMs.map((afterMs, at) => ({ afterMs, value: `attempt ${at}` })))
    const reading = log.query(textQuery, {}).catch((error: SoukError) => error.code)
    expect(await scheduler.settle(reading, 5_000)).toEqual(value)
    expect(scheduler.nowMs).toEqual(tookMs)
  },
)

test('a read abandons an unresponsive primary as soon as a new one is known', async () => {
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  let primary = 'silent'
  const requests: string[] = []
  const changed = new Emitter()
  const request = (
    to: string,
    _rpc: unknown,
    _body: unknown,
    { timeoutMs }: { timeoutMs: number },
  ): Promise<unknown> => {
    requests.push(to)
    if (to === 'new') return Promise.resolve({ value: 'the order' })
    return new Promise((_resolve, reject) => {
      clock.timer(timeoutMs, () => reject(new SoukError('internal', 'no answer')))
    })
  }
  const options = {
    selfId: 'me' as MemberId,
    clock,
    rpc: { request, handle: () => undefined },
    raftDriver: { raft: { role: 'follower' }, halted: null, changed: new Emitter(), applied: new Emitter() },
    shop: { replaced: new Emitter() },
    primaryTracker: {
      primary: () => ({ id: primary, term: 1 }),
      voters: () => ['me', 'silent', 'new'],
      followsLog: () => true,
      changed,
    },
    failureDetector: { alive: () => true, isSlow: () => false },
    roundTrips: { distanceMs: () => 0 },
    random: { next: () => 0.5 },
    members: { clusterLevel: () => null },
  } as unknown as LogClientOptions
  const log = new LogClient(options)
  const reading = log.query(textQuery, {})
  clock.timer(200, () => {
    primary = 'new'
    changed.emit()
  })
  expect(await scheduler.settle(reading, 5_000)).toBe('the order')
  expect(requests).toEqual(['silent', 'new'])
  expect(scheduler.nowMs).toBeLessThan(300)
})

test('a pending command whose log index is overtaken by an installed snapshot has an unknown outcome, and can be retried', async () => {
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  const replaced = new Emitter<[by: 'full' | 'catalog']>()
  const raft = { role: 'primary', hasCommittedInTerm: false }
  let places = 4
  const propose = async () => await Promise.resolve({ index: (places += 1), term: 1 })
  const raftDriver = {
    raft,
    halted: null,
    diskFull: null,
    appliedIndex: 3,
    changed: new Emitter(),
    applied: new Emitter(),
    propose,
  }
  const log = new LogClient({
    clock,
    raftDriver,
    rpc: { handle: () => undefined },
    metrics: new Metrics(),
    checks: { refusal: () => null, storedResult: () => null, prepare: () => undefined },
    clusterTime: { stamp: () => ({ atMs: 0, clusterTimeMs: 0 }) },
    shop: { replaced },
    primaryTracker: { changed: new Emitter() },
  } as unknown as LogClientOptions)
  const first = log.proposeLocally({ id, body }, 60_000)
  clock.timer(10, () => {
    raftDriver.appliedIndex = 9
    replaced.emit('full')
  })
  await expect(scheduler.settle(first, 1_000)).rejects.toMatchObject({ code: 'outcome-unknown' })
  log.proposeLocally({ id, body }, 60_000).catch(() => undefined)
  expect(places).toBe(6)
})

test.for([
  [null, false],
  [{ level: 10 }, false],
  [{ level: 11 }, true],
] as const)(
  'a command of feature level 11 is supported only if the cluster has that level (cluster: %j)',
  ([clusterLevel, expected]) => {
    const log = new LogClient({
      members: { clusterLevel: () => clusterLevel },
      raftDriver: { changed: new Emitter(), applied: new Emitter() },
      rpc: { handle: () => undefined },
      shop: { replaced: new Emitter() },
      primaryTracker: { changed: new Emitter() },
    } as unknown as LogClientOptions)
    expect(log.supports({ level: 11 })).toBe(expected)
  },
)
