import type { Stream } from '@libp2p/interface'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { encodeFrame, frameSizeBytesMax } from '#node/core/network/frames.ts'
import { GossipTrafficCounter } from '#node/core/network/gossip/traffic.ts'
import { PendingRequests } from '#node/core/network/requests.ts'
import { StreamPipe } from '#node/core/network/stream.ts'
import { SimulatedFixture } from './simulated-fixture.ts'

/** Returns a pipe that writes to `stream`, which stands in for a libp2p stream. */
async function createPipe(stream: EventTarget) {
  const fixture = new SimulatedFixture(1)
  const { id } = await fixture.node()
  const { table } = fixture.network.node(id)!
  const pipe = new StreamPipe({
    stream: stream as Stream,
    peer: id,
    lane: 'main',
    table,
    traffic: new GossipTrafficCounter(),
    close: () => undefined,
    abort: () => undefined,
  })
  return { table, pipe }
}

test('a large frame is written in pieces, so that a peer on a slow link sees that data is arriving', async () => {
  const writes: Buffer[] = []
  const send = (bytes: Buffer): number => writes.push(bytes)
  const { pipe } = await createPipe(Object.assign(new EventTarget(), { writeBufferLength: 0, send }))
  const frame = { kind: 'response', id: 1, value: 'v'.repeat(2_000_000) } as const

  pipe.send(frame)
  pipe.flush()

  expect(Math.max(...writes.map(({ length }) => length))).toBe(256 * 1024)
  expect(Buffer.concat(writes).equals(encodeFrame(frame)!)).toBe(true)
})

// Reporting a closed stream as full would warn of an overload when a peer has only stopped.
test('a request fails with overloaded on a congested stream, but not on a closed stream, and in both cases counts as not sent', async () => {
  const stream = Object.assign(new EventTarget(), { writeBufferLength: 5 * frameSizeBytesMax })
  const { table, pipe } = await createPipe(stream)
  const request = () => new PendingRequests(table, pipe).send({ kind: 'read-index' }, z.unknown(), 1_000)
  const response = { kind: 'response', id: 1, value: {} } as const

  expect(pipe.send(response)).toBe('full')
  await expect(request()).rejects.toMatchObject({ code: 'overloaded', data: { notSent: true } })
  stream.dispatchEvent(new Event('close'))
  expect(pipe.send(response)).toBe('closed')
  await expect(request()).rejects.toMatchObject({ code: 'internal', data: { notSent: true } })
})
