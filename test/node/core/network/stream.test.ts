/**
 * A closed stream is not reported as a full queue, which would warn of an overload when a peer has only
 * stopped.
 */

import type { Stream } from '@libp2p/interface'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { frameSizeBytesMax } from '../../../../node/core/network/frames.ts'
import { GossipTrafficCounter } from '../../../../node/core/network/gossip/traffic.ts'
import { PendingRequests } from '../../../../node/core/network/requests.ts'
import { StreamPipe } from '../../../../node/core/network/stream.ts'
import { SimulatedFixture } from './simulated-fixture.ts'

test('a congested stream is full, and a closed one is not', async () => {
  const fixture = new SimulatedFixture(1)
  const { id } = await fixture.node()
  const { table } = fixture.network.node(id)!
  const stream = Object.assign(new EventTarget(), { writeBufferLength: 5 * frameSizeBytesMax })
  const pipe = new StreamPipe({
    stream: stream as unknown as Stream,
    peer: id,
    lane: 'main',
    table,
    traffic: new GossipTrafficCounter(),
    close: () => undefined,
    abort: () => undefined,
  })
  const request = () => new PendingRequests(table, pipe).send({ kind: 'read-index' }, z.unknown(), 1_000)
  const response = { kind: 'response', id: 1, value: {} } as const

  expect(pipe.send(response)).toBe('full')
  await expect(request()).rejects.toMatchObject({ code: 'overloaded', data: { notSent: true } })
  stream.dispatchEvent(new Event('close'))
  expect(pipe.send(response)).toBe('closed')
  await expect(request()).rejects.toMatchObject({ code: 'internal', data: { notSent: true } })
})
