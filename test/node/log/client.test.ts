/** The outcome for the caller when a command could not run. */
import { Signal } from '../../../node/kit/signal.ts'
import { describe, expect, test } from 'vitest'
import type { CommandBody } from '../../../node/log/commands.ts'
import { Fault } from '../../../node/kit/faults.ts'
import type { CommandId, MemberId, OrderId, Term } from '../../../node/kit/ids.ts'
import { Counters } from '../../../node/kit/counters.ts'
import { LogClient } from '../../../node/log/client.ts'
import { Scheduler, SimClock } from '../../sim/machines/scheduler.ts'
import type { LogClientOptions } from '../../../node/log/reads.ts'

const id = 'c:1' as CommandId
const body = { kind: 'catalog.change', changes: [], by: 'test' } as unknown as CommandBody

/** A node that is no voter; each attempt at the primary fails with the next of `faults`, the last one for ever. */
function client(faults: readonly Fault[], hasPrimary = true, voters = ['other', 'third', 'fourth']) {
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  let attempts = 0
  const peers = {
    answer: () => undefined,
    ask: async () => {
      attempts += 1
      await Promise.resolve()
      throw faults[Math.min(attempts, faults.length) - 1] as Fault
    },
  }
  const options = {
    selfId: 'me' as MemberId,
    clock,
    peers,
    counters: new Counters(),
    voting: {
      primary: () => (hasPrimary ? { id: 'other' as MemberId, term: 1 as Term } : null),
      voters: () => voters,
      followsLog: () => false,
      changed: new Signal(),
    },
    consensus: { applied: new Signal() },
    shop: { replaced: new Signal() },
    presence: { alive: () => true },
    random: { next: () => 0 },
  } as unknown as LogClientOptions
  const log = new LogClient(options)
  const code = async (timeoutMs: number): Promise<{ code: unknown; tookMs: number }> => {
    let ended: unknown = null
    log.run(id, body, { timeoutMs }).then(
      () => (ended = 'done'),
      (error: unknown) => (ended = error instanceof Fault ? error.code : error),
    )
    await scheduler.runUntil(() => ended !== null, 120_000)
    return { code: ended, tookMs: scheduler.nowMs }
  }
  return { code, log, clock }
}

describe('a command that was not run', () => {
  test('without a primary: that is told after a few seconds, however long the command itself may take', async () => {
    const { code, tookMs } = await client([], false).code(60_000)
    expect(code).toBe('no-primary')
    expect(tookMs).toBeLessThan(6_000)
  })

  test('refused by the first primary that heard of it: it did not happen', async () => {
    expect((await client([new Fault('overloaded', 'busy')]).code(3_000)).code).toBe('overloaded')
  })

  test.each(['overloaded', 'forbidden', 'conflict'] as const)(
    'refused as %s by a second primary after the first one fell silent: nobody knows',
    async (refusal) => {
      const faults = [new Fault('outcome-unknown', 'silent'), new Fault(refusal, 'not now, or not from here')]
      expect((await client(faults).code(3_000)).code).toBe('outcome-unknown')
    },
  )

  test('a full disk at the primary: tried on until another voter took over, and said in the end', async () => {
    const full = new Fault('disk-full', 'full')
    const { code, tookMs } = await client([full]).code(3_000)
    expect([code, tookMs >= 3_000]).toEqual(['disk-full', true])
    const later = await client([full, full, new Fault('too-large', 'from another primary')]).code(3_000)
    expect([later.code, later.tookMs < 1_000]).toEqual(['too-large', true])
  })

  test('a full disk at the only voter: said at once, but not of what may be in the log already', async () => {
    const full = new Fault('disk-full', 'full')
    expect(await client([full], true, ['other']).code(3_000)).toMatchObject({ code: 'disk-full', tookMs: 0 })
    const faults = [new Fault('outcome-unknown', 'silent'), full]
    expect((await client(faults, true, ['other']).code(3_000)).code).toBe('outcome-unknown')
  })

  test('a command that can’t be right is refused for good, whoever was silent before', async () => {
    const faults = [new Fault('outcome-unknown', 'silent'), new Fault('too-large', 'large')]
    expect((await client(faults).code(3_000)).code).toBe('too-large')
  })
})

test('a query that no voter can answer is refused at once, as what it is', async () => {
  const { log, clock } = client([new Fault('invalid-request', 'a cursor of another list')])
  await expect(log.query({ kind: 'orders', limit: 1, cursor: 'zzz' })).rejects.toMatchObject({
    code: 'invalid-request',
  })
  expect(clock.monotonicMs()).toBeLessThan(100)
})

test('a read does not wait for a silent primary once there is another, and asks that one', async () => {
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  let primary = 'silent'
  const asked: string[] = []
  const changed = new Signal()
  const request = (to: string, _request: unknown, { timeoutMs }: { timeoutMs: number }): Promise<unknown> => {
    asked.push(to)
    if (to === 'new') return Promise.resolve({ value: 'the order' })
    return new Promise((_resolve, reject) => {
      clock.timer(timeoutMs, () => reject(new Fault('internal', 'no answer')))
    })
  }
  const options = {
    selfId: 'me' as MemberId,
    clock,
    peers: { ask: request, answer: () => undefined },
    consensus: { raft: { role: 'follower' }, halted: null, applied: new Signal() },
    shop: { replaced: new Signal() },
    voting: {
      primary: () => ({ id: primary, term: 1 }),
      voters: () => ['me', 'silent', 'new'],
      followsLog: () => true,
      changed,
    },
    presence: { alive: () => true },
    random: { next: () => 0.5 },
  } as unknown as LogClientOptions
  const log = new LogClient(options)
  const reading = log.query({ kind: 'order', order: 'o1' as OrderId })
  clock.timer(200, () => {
    primary = 'new'
    changed.tell()
  })
  expect(await scheduler.settle(reading, 5_000)).toBe('the order')
  expect(asked).toEqual(['silent', 'new'])
  expect(scheduler.nowMs).toBeLessThan(300)
})

test('a command whose place in the log a snapshot covers has no known outcome, and can be tried again', async () => {
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  const replaced = new Signal<[by: 'full' | 'catalog']>()
  const raft = { role: 'primary', hasCommittedInTerm: false }
  let places = 4
  const propose = async () => await Promise.resolve({ index: (places += 1), term: 1 })
  const consensus = { raft, halted: null, diskFull: null, appliedIndex: 3, applied: new Signal(), propose }
  const log = new LogClient({
    clock,
    consensus,
    peers: { answer: () => undefined },
    counters: new Counters(),
    checks: { refusal: () => null, firstResult: () => null },
    logTime: { advance: () => 0 },
    shop: { replaced },
    voting: { changed: new Signal() },
  } as unknown as LogClientOptions)
  const first = log.proposeHere(id, body, 60_000)
  clock.timer(10, () => {
    consensus.appliedIndex = 9
    replaced.tell('full')
  })
  await expect(scheduler.settle(first, 1_000)).rejects.toMatchObject({ code: 'outcome-unknown' })
  log.proposeHere(id, body, 60_000).catch(() => undefined)
  expect(places).toBe(6)
})
