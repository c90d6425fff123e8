/** A peer that knows the secret but writes arbitrary bytes to its lanes. */

import type { Connection, Stream } from '@libp2p/interface'
import { toMultiaddr } from '#node/core/network/address.ts'
import { FrameReader, encodeFrame, type Frame } from '#node/core/network/frames.ts'
import { RejectionScorer } from '#node/core/network/gossip/gossip.ts'
import { GossipPeerFilter } from '#node/core/network/gossip/peers.ts'
import { topicName } from '#node/core/network/gossip/topics.ts'
import { GossipTrafficCounter } from '#node/core/network/gossip/traffic.ts'
import { makeProof } from '#node/core/network/handshake.ts'
import { createIdentity, decodePrivateKey } from '#node/core/network/identity.ts'
import { createLibp2pNode, type Libp2pNode } from '#node/core/network/libp2p-node.ts'
import { PendingConnections } from '#node/core/network/pending-connections.ts'
import type { Lane } from '#node/core/network/port.ts'
import { systemClock } from '#server/runtime/system.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import type { MemberId } from '#util/ids.ts'
import { clusterA, buildHello, type TestNode } from './transport-fixture.ts'

export class RawLane {
  readonly stream: Stream
  readonly frames: Frame[] = []
  readonly #reader = new FrameReader()

  constructor(stream: Stream) {
    this.stream = stream
    this.#reader.sizeBytesMax = 100_000_000
    stream.addEventListener('message', (event) => {
      this.#reader.push(event.data.subarray())
      for (let text = this.#reader.next(); text !== null; text = this.#reader.next())
        this.frames.push(JSON.parse(text) as Frame)
    })
  }

  send(frame: Frame): void {
    this.stream.send(encodeFrame(frame) as Buffer)
  }

  /** Sends any text as a frame. */
  sendText(text: string): void {
    const bytes = Buffer.from(text)
    const length = Buffer.alloc(4)
    length.writeUInt32BE(bytes.length)
    this.stream.send(Buffer.concat([length, bytes]))
  }
}

export class RawPeer {
  readonly id: MemberId
  readonly #node: Libp2pNode
  readonly #keyring: Keyring
  connection: Connection | null = null

  private constructor(id: MemberId, node: Libp2pNode, keyring: Keyring) {
    this.id = id
    this.#node = node
    this.#keyring = keyring
  }

  static async start(listen: string, secret: string): Promise<RawPeer> {
    const identity = createIdentity()
    const keyring = new Keyring(secret)
    const node = await createLibp2pNode({
      privateKey: decodePrivateKey(identity),
      listen: [listen],
      announce: undefined,
      topics: [topicName(clusterA, 'announcement')],
      rejections: new RejectionScorer(systemClock()),
      traffic: new GossipTrafficCounter(),
      isRemoved: () => false,
      gossipPeers: new GossipPeerFilter(async () => undefined),
      pendingConnections: new PendingConnections(10, () => undefined),
    })
    await node.start()
    return new RawPeer(identity.memberId, node, keyring)
  }

  get protocols(): readonly string[] {
    return this.#node.getProtocols()
  }

  async open(target: TestNode, lane: Lane): Promise<RawLane> {
    this.connection = await this.#node.dial(toMultiaddr(target.p2p))
    return new RawLane(await this.connection.newStream(`/souk/${lane}/1`))
  }

  proof(to: MemberId): Frame {
    return { kind: 'proof', proof: makeProof(this.#keyring, this.id, to) }
  }

  /** Completes the handshake on both lanes. */
  async greet(target: TestNode): Promise<{ main: RawLane; bulk: RawLane }> {
    const main = await this.open(target, 'main')
    const bulk = await this.open(target, 'bulk')
    for (const lane of [main, bulk]) {
      lane.send(this.proof(target.id))
      lane.send({ kind: 'hello', hello: buildHello('raw') })
      lane.send({ kind: 'welcome' })
    }
    return { main, bulk }
  }

  async stop(): Promise<void> {
    await this.#node.stop()
  }
}
