/**
 * Tests that the simulated network and scheduler are deterministic, and that their faults behave as
 * specified.
 */

import { describe, expect, test } from 'vitest'
import { SimulatedFixture } from '#test/node/core/network/simulated-fixture.ts'
import { buildHello, introduce, mesh } from '#test/node/core/network/transport-fixture.ts'
import { seededRandom } from './random.ts'
import { Scheduler, SimClock } from './scheduler.ts'

async function noisyRun(seed: number): Promise<{ trace: number; delivered: number; events: number }> {
  const fixture = new SimulatedFixture(seed, { loss: 0.1, duplication: 0.1, requestLoss: 0.1, reorder: true })
  const nodes = await mesh(fixture, 5)
  const random = seededRandom(seed).fork('traffic')
  for (const node of nodes) node.handlers.respond = async () => ({ index: 1 })
  for (let turn = 0; turn < 200; turn += 1) {
    const from = random.pick(nodes)
    const to = random.pick(nodes.filter((node) => node !== from))
    from.transport.send(to.id, { kind: 'heartbeat', term: 1, commitIndex: turn, round: turn })
    from.transport.request(to.id, { kind: 'read-index' }, { timeoutMs: 50 }).catch(() => undefined)
    from.transport.publish('revocations', { tokens: [{ id: `t${turn}`, expiresAtMs: turn }] })
    if (turn === 50) fixture.network.partition([nodes.slice(0, 2).map((node) => node.id)])
    if (turn === 100) fixture.network.heal()
    if (turn === 120) fixture.network.crash(nodes[4]?.id as never)
    if (turn === 140) fixture.network.pause(nodes[3]?.id as never)
    if (turn === 160) fixture.network.resume(nodes[3]?.id as never)
    await fixture.scheduler.runFor(random.between(0, 200))
  }
  return {
    trace: fixture.network.trace,
    delivered: fixture.network.delivered,
    events: fixture.scheduler.processed,
  }
}

describe('determinism', () => {
  test('the same seed gives the same trace, and a different seed a different one', async () => {
    const one = await noisyRun(7)
    expect(await noisyRun(7)).toEqual(one)
    expect((await noisyRun(8)).trace).not.toBe(one.trace)
    expect(one.delivered).toBeGreaterThan(500)
  })

  test('drawing from a seeded random generator does not change the generators that are forked from it', () => {
    const one = seededRandom(1)
    const other = seededRandom(1)
    one.next()
    expect(one.fork('a').next()).toBe(other.fork('a').next())
    expect(one.fork('a').next()).not.toBe(one.fork('b').next())
    const counts = [0, 0, 0, 0]
    for (let draw = 0; draw < 4000; draw += 1) {
      const value = one.below(4)
      counts[value] = (counts[value] ?? 0) + 1
    }
    expect(counts).toHaveLength(4)
    for (const count of counts) expect(Math.abs(count - 1000)).toBeLessThan(150)
    for (let draw = 0; draw < 100; draw += 1) expect(one.next()).toBeLessThan(1)
  })
})

describe('time', () => {
  test('events run by time, then in scheduling order, and microtasks drain between them', async () => {
    const scheduler = new Scheduler()
    const seen: string[] = []
    scheduler.after(2, () => seen.push('late'))
    scheduler.after(1, () => {
      void (async () => {
        for (let turn = 0; turn < 50; turn += 1) await Promise.resolve()
        seen.push('promise of first')
      })()
      seen.push('first')
    })
    scheduler.after(1, () => seen.push('second'))
    scheduler.after(1, () => seen.push('cancelled'))()
    await scheduler.runFor(5)
    expect(seen).toEqual(['first', 'promise of first', 'second', 'late'])
    expect(scheduler.nowMs).toBe(5)
  })

  test('a paused clock defers timers, a stopped one drops them, and a fast one fires early', async () => {
    const scheduler = new Scheduler()
    const paused = new SimClock(scheduler)
    const stopped = new SimClock(scheduler)
    const fast = new SimClock(scheduler, { rate: 2 })
    const seen: string[] = []
    paused.timer(1, () => seen.push('paused 1'))
    paused.timer(2, () => seen.push('paused 2'))
    stopped.timer(1, () => seen.push('stopped'))
    fast.timer(8, () => seen.push(`fast at ${scheduler.nowMs}`))
    paused.pause()
    stopped.stop()
    await scheduler.runFor(10)
    expect(seen).toEqual(['fast at 4'])
    expect(fast.monotonicMs()).toBe(20)
    paused.resume()
    await scheduler.runFor(0)
    expect(seen).toEqual(['fast at 4', 'paused 1', 'paused 2'])
  })
})

describe('faults of the network', () => {
  test('a one-way cut lets the other direction through', async () => {
    const fixture = new SimulatedFixture(1)
    const [one, other] = await mesh(fixture, 2)
    if (one === undefined || other === undefined) throw new Error('two nodes')
    fixture.network.block(one.id, other.id)
    one.transport.send(other.id, { kind: 'timeout-now', term: 1 })
    other.transport.send(one.id, { kind: 'timeout-now', term: 2 })
    await fixture.scheduler.runFor(100)
    expect(other.handlers.raftMessages).toHaveLength(0)
    expect(one.handlers.raftMessages).toHaveLength(1)
  })

  test('partitioned peers disconnect after the idle timeout, and reconnect after the partition heals', async () => {
    const fixture = new SimulatedFixture(2)
    const [one, other] = await mesh(fixture, 2)
    if (one === undefined || other === undefined) throw new Error('two nodes')
    fixture.network.partition([[one.id], [other.id]])
    expect(await fixture.settle(one.transport.probe(other.p2p))).toBe('unknown')
    expect(one.transport.connected()).toHaveLength(1)
    await fixture.until(
      () => one.transport.connected().length + other.transport.connected().length === 0,
      'cut',
    )
    fixture.network.heal()
    const healedAtMs = fixture.scheduler.nowMs
    await fixture.until(() => one.transport.connected().length === 1, 'healed')
    expect(fixture.scheduler.nowMs - healedAtMs).toBeLessThan(6_000)
  })

  test('a joining node reconnects when its second handshake gets no response', async () => {
    const fixture = new SimulatedFixture(5)
    const member = await fixture.node()
    const joiner = await fixture.node({ cluster: null })
    introduce([member, joiner])
    // Longer than the timeout of the first handshake.
    await fixture.scheduler.runFor(10_000)
    expect(await fixture.settle(joiner.transport.dial(member.p2p, 1_000))).toMatchObject({ id: member.id })
    // The member receives the joiner's new cluster id, but its response is lost.
    fixture.network.block(member.id, joiner.id)
    joiner.transport.setHello(buildHello(joiner.name))
    await fixture.until(() => member.transport.connected().length === 1, 'the member sees the connection')
    await fixture.scheduler.runFor(50)
    expect(joiner.transport.connected()).toEqual([])
    fixture.network.heal()
    const healedAtMs = fixture.scheduler.nowMs
    member.handlers.respond = async () => ({ index: 1 })
    await fixture.until(() => joiner.transport.connected().length === 1, 'connected anew')
    expect(fixture.scheduler.nowMs - healedAtMs).toBeLessThan(10_000)
    const pending = joiner.transport.request(member.id, { kind: 'read-index' }, { timeoutMs: 1_000 })
    expect(await fixture.settle(pending)).toEqual({ index: 1 })
  })

  test('a probe is refused by a crashed process, times out at a dead machine, and finds a paused process unresponsive', async () => {
    const fixture = new SimulatedFixture(3)
    const [one, dead, dark, paused] = await mesh(fixture, 4)
    if (!one || !dead || !dark || !paused) throw new Error('four nodes')
    fixture.network.crash(dead.id)
    fixture.network.crash(dark.id, { dark: true })
    fixture.network.pause(paused.id)
    expect(await fixture.settle(one.transport.probe(dead.p2p))).toBe('refused')
    expect(await fixture.settle(one.transport.probe(dark.p2p))).toBe('unknown')
    expect(await fixture.settle(one.transport.probe(paused.p2p))).toBe('unresponsive')
    expect(one.handlers.disconnectedFrom).toEqual([dead.id])
    one.transport.send(paused.id, { kind: 'timeout-now', term: 1 })
    await fixture.scheduler.runFor(1_000)
    expect(paused.handlers.raftMessages).toHaveLength(0)
    fixture.network.resume(paused.id)
    await fixture.until(() => paused.handlers.raftMessages.length === 1, 'the message waited')
  })

  test('the send queue to a paused node is bounded', async () => {
    const fixture = new SimulatedFixture(4)
    const [one, paused] = await mesh(fixture, 2)
    if (!one || !paused) throw new Error('two nodes')
    fixture.network.pause(paused.id)
    const data = 'x'.repeat(1_000_000)
    for (let index = 1; index <= 40; index += 1) {
      const entries = [{ index, term: 1, kind: 'command' as const, data }]
      const place = { previousIndex: index - 1, previousTerm: 1, commitIndex: 0, round: index }
      one.transport.send(paused.id, { kind: 'append', term: 1, entries, ...place })
    }
    const pending = one.transport.request(paused.id, { kind: 'read-index' }, { timeoutMs: 100 })
    await expect(fixture.settle(pending)).rejects.toMatchObject({
      code: 'overloaded',
      data: { notSent: true },
    })
    fixture.network.resume(paused.id)
    await fixture.scheduler.runFor(100)
    expect(paused.handlers.raftMessages.length).toBeGreaterThan(5)
    expect(paused.handlers.raftMessages.length).toBeLessThan(20)
  })
})
