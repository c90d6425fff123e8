// @module-tag deadlines

/**
 * The real transport gives up connections and dials that wait for TCP, which backs off separately in each
 * direction of each.
 */

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { parseAddress } from '#node/core/network/address.ts'
import { createIdentity } from '#node/core/network/identity.ts'
import { systemClock } from '#server/runtime/system.ts'
import type { Clock } from '#util/clock.ts'
import { Libp2pFixture, freePort } from './libp2p-fixture.ts'
import type { TestNode } from './transport-fixture.ts'

type Proxied = { readonly dialer: Socket; readonly listener: Socket }

/**
 * Returns a clock on which no timer of 5 s or more fires, so that a timeout can't be what ends a connection.
 */
function createClockWithoutTimeouts(): Clock {
  const clock = systemClock()
  return {
    ...clock,
    timer: (delayMs, run) => (delayMs < 5_000 ? clock.timer(delayMs, run) : () => undefined),
  }
}

/**
 * Connects two nodes through proxies that hold the first dial until the second arrives. Returns the proxied
 * connections.
 */
async function connectTwice(fixture: Libp2pFixture, one: TestNode, other: TestNode): Promise<Proxied[]> {
  const connections: Proxied[] = []
  const handshakes: Promise<unknown>[] = []
  const bothDialed = Promise.withResolvers<void>()
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    const proxy = createServer({ noDelay: true }, (dialer) => {
      const listener = connect({ ...parseAddress(to.p2p), noDelay: true })
      for (const [source, target] of [
        [dialer, listener],
        [listener, dialer],
      ] as const) {
        source.on('error', () => target.destroy()).on('close', () => target.destroy())
        void bothDialed.promise.then(() => source.pipe(target))
      }
      if (connections.push({ dialer, listener }) === 2) bothDialed.resolve()
    }).listen(0, '127.0.0.1')
    onTestFinished(() => void proxy.close())
    await once(proxy, 'listening')
    const p2p = `127.0.0.1:${(proxy.address() as AddressInfo).port}`
    from.transport.setPeers([{ id: to.id, p2p }])
    handshakes.push(from.transport.dial(p2p, 60_000))
  }
  await Promise.all(handshakes)
  await fixture.until(
    () => [one, other].every(({ transport }) => transport.connected().length === 1),
    'connected',
  )
  return connections
}

test.for([
  ['in both directions', ['dialer', 'listener']],
  ['in one direction', ['dialer']],
] as const)(
  'a connection that stalls %s is dropped, and the other connection to the same peer stays in use',
  async ([, stalledEnds]) => {
    const fixture = new Libp2pFixture()
    onTestFinished(() => fixture.close())
    const start = () => fixture.node({ clock: createClockWithoutTimeouts() })
    const one = await start()
    const other = await start()
    const [working, stalled] = (await connectTwice(fixture, one, other)) as [Proxied, Proxied]

    for (const end of stalledEnds) stalled[end].unpipe().resume()
    await fixture.until(() => stalled.dialer.destroyed, 'the stalled connection is dropped')
    expect(working.dialer.destroyed).toBe(false)
    other.handlers.respond = async () => ({ index: 1 })
    await expect
      .poll(() => one.transport.request(other.id, { kind: 'read-index' }, { timeoutMs: 1_000 }))
      .toEqual({ index: 1 })
    expect([...one.handlers.disconnectedFrom, ...other.handlers.disconnectedFrom]).toEqual([])
  },
)

test('a dial that hangs is canceled when the member responds to probes again', async () => {
  const fixture = new Libp2pFixture()
  onTestFinished(() => fixture.close())
  const { transport, log } = await fixture.node()
  const port = await freePort()
  const probe = vi.spyOn(transport, 'probe').mockResolvedValue('unknown')
  transport.setPeers([{ id: createIdentity().memberId, p2p: `127.0.0.1:${port}` }])
  await fixture.until(() => probe.mock.calls.length > 0, 'the member is probed')
  const silent = createServer((socket) => socket.on('error', () => socket.destroy()).resume()).listen(
    port,
    '127.0.0.1',
  )
  onTestFinished(() => void silent.close())
  await once(silent, 'connection')

  log.length = 0
  probe.mockResolvedValue('open')
  const findFailure = () => log.find(({ message }) => message === 'a dial failed')
  await fixture.until(() => findFailure() !== undefined, 'the dial ends')
  expect(findFailure()?.data['reason']).toContain('AbortError')
})
