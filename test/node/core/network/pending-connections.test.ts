// @module-tag deadlines

/** A peer without the cluster secret learns nothing from a node and can't stay connected. */

import { connect, type Socket } from 'node:net'
import type { Libp2p, Stream } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { parseAddress, toMultiaddr } from '#node/core/network/address.ts'
import { encodeFrame, type Frame } from '#node/core/network/frames.ts'
import { unauthenticatedConnectionsMax } from '#node/core/network/libp2p-node.ts'
import { PendingConnections } from '#node/core/network/pending-connections.ts'
import { watchTimers } from '#test/fixtures/timers.ts'
import { Libp2pFixture, freePort } from './libp2p-fixture.ts'
import { RawLane, RawPeer } from './raw-peer.ts'
import { clusterA, buildHello, introduce, type TestNode } from './transport-fixture.ts'

/** libp2p protocol ids. */
const lanes = ['/souk/main/1', '/souk/bulk/1']
const gossip = ['/meshsub/1.2.0', '/meshsub/1.1.0', '/meshsub/1.0.0']
const others = ['/ipfs/id/1.0.0', '/ipfs/id/push/1.0.0', '/ipfs/ping/1.0.0', '/floodsub/1.0.0']

let fixture: Libp2pFixture
let unauthenticated: Libp2p
let member: TestNode
const sockets = new Set<Socket>()
beforeEach(async () => {
  fixture = new Libp2pFixture()
  member = await fixture.node()
  unauthenticated = await createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionGater: { denyDialMultiaddr: () => false },
    connectionMonitor: { enabled: false },
  })
})
afterEach(async () => {
  for (const socket of sockets) socket.destroy()
  sockets.clear()
  await unauthenticated.stop()
  await fixture.close()
})

/** Opens a stream from the unauthenticated peer and records what it receives. */
async function open(protocol: string): Promise<{ stream: Stream; received: () => string }> {
  const connection = await unauthenticated.dial(toMultiaddr(member.p2p))
  const stream = await connection.newStream(protocol)
  const pieces: Buffer[] = []
  stream.addEventListener('message', ({ data }) => pieces.push(Buffer.from(data.subarray())))
  return { stream, received: () => Buffer.concat(pieces).toString('latin1') }
}

describe('a libp2p peer without the secret', () => {
  test.each(lanes)(
    'receives only the node’s proof and a rejection on the protocol %s, and learns nothing about the cluster',
    async (protocol) => {
      const connection = await unauthenticated.dial(toMultiaddr(member.p2p))
      const lane = new RawLane(await connection.newStream(protocol))
      const frames: Frame[] = [
        { kind: 'proof', proof: { protocol: 2, oldestProtocol: 2, signatures: ['x'.repeat(43)] } },
        { kind: 'hello', hello: buildHello('n2') },
        { kind: 'request', id: 1, request: { kind: 'members' } },
        { kind: 'raft', message: { kind: 'heartbeat', term: 9, commitIndex: 0, round: 1 } },
      ]
      for (const frame of frames) lane.stream.send(encodeFrame(frame) as Buffer)
      await fixture.until(() => connection.status !== 'open', 'the node ends the connection')
      expect(lane.frames.map(({ kind }) => kind)).toEqual(['proof', 'refused'])
      const received = JSON.stringify(lane.frames)
      for (const word of [clusterA, `"${member.name}"`]) expect(received).not.toContain(word)
      expect(member.handlers.requests).toEqual([])
      expect(member.handlers.raftMessages).toEqual([])
    },
  )

  test.each(gossip)('receives no data on the gossip protocol %s', async (protocol) => {
    const { stream, received } = await open(protocol)
    await fixture.until(() => stream.status !== 'open', 'the stream is ended')
    expect(received()).toBe('')
  })

  test.each(others)('cannot open a stream for the protocol %s', async (protocol) => {
    await expect(open(protocol)).rejects.toThrow(/protocol/i)
  })

  test('receives no gossip subscriptions', async () => {
    const greeted: string[] = []
    for (const protocol of gossip) await unauthenticated.handle(protocol, () => void greeted.push(protocol))
    const connection = await unauthenticated.dial(toMultiaddr(member.p2p))
    await fixture.until(() => connection.status !== 'open', 'the node ends the connection')
    expect(greeted).toEqual([])
  })
})

test('besides its own two streams, a node offers only the gossip protocols to libp2p peers', async () => {
  const peer = await RawPeer.start(`127.0.0.1:${await freePort()}`, fixture.secretText)
  expect([...peer.protocols].sort()).toEqual([...gossip].sort())
  await peer.stop()
})

describe('unauthenticated connections', () => {
  const knock = (): void => {
    const socket = connect({ ...parseAddress(member.p2p), noDelay: true })
    sockets.add(socket)
    socket.on('error', () => undefined)
    socket.on('close', () => sockets.delete(socket))
  }

  test('are limited in number and duration, and never keep a member from connecting', async () => {
    const timers = watchTimers()
    for (let count = 0; count < unauthenticatedConnectionsMax * 3; count += 1) knock()
    await fixture.until(() => sockets.size <= unauthenticatedConnectionsMax, 'the first give way')
    const other = await fixture.node()
    introduce([member, other])
    await fixture.until(() => {
      knock()
      return other.transport.connected().length === 1
    }, 'a member gets in while they go on')
    await fixture.until(() => {
      // A connection has four seconds to set up its encryption.
      timers.expire(4_000)
      return sockets.size === 0
    }, 'all are sent away')
    expect(member.transport.connected()).toHaveLength(1)
  })

  test('at the limit, the oldest connection of the host that has the most is closed', () => {
    const aborted: string[] = []
    const reported: string[] = []
    const pending = new PendingConnections(3, (host) => void reported.push(host))
    const come = (host: string, port: number): void => {
      const address = `${host}:${port}`
      pending.add(address, { host, abort: () => void aborted.push(address) })
    }
    come('member', 1)
    for (let port = 1; port <= 4; port += 1) come('flood', port)
    expect(aborted).toEqual(['flood:1', 'flood:2'])
    pending.remove('flood:3')
    come('other', 1)
    expect(aborted).toHaveLength(2)
    expect(reported).toEqual(['flood', 'flood'])
    expect(pending.count).toBe(3)
  })
})
