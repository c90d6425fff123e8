import { randomBytes } from 'node:crypto'
import { createServer, type AddressInfo } from 'node:net'
import type { Lookup } from '#node/core/network/address.ts'
import { createIdentity, createTransport } from '#node/core/network/transport.ts'
import { systemClock, systemRandom } from '#server/runtime/system.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import type { Clock } from '#util/clock.ts'
import { parseNodeName } from '#util/ids.ts'
import {
  RecordingHandlers,
  clusterA,
  collectingLogger,
  buildHello,
  type LogLine,
  type NodeRequest,
  type TestNode,
  type TransportFixture,
} from './transport-fixture.ts'

/** Timeout for a condition, in real time. Generous for busy machines. */
const limitMs = 50_000
const pollMs = 5

type RealNode = TestNode & { readonly privateKey: Uint8Array }

/** Returns a currently free port. */
export async function freePort(host = '127.0.0.1'): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, host, resolve))
  const { port } = server.address() as AddressInfo
  await new Promise((resolve) => server.close(resolve))
  return port
}

export function secret(): string {
  return `k${randomBytes(2).toString('hex')}:${randomBytes(32).toString('base64')}`
}

/** Runs transport tests over libp2p on loopback. */
export class Libp2pFixture implements TransportFixture {
  readonly #secret = secret()
  readonly #nextSecret = secret()
  readonly #keyrings = new Map<string, Keyring>()
  readonly #nodes: RealNode[] = []

  async node(
    options: NodeRequest & { secret?: string; clock?: Clock; listen?: string; lookUp?: Lookup } = {},
  ): Promise<RealNode> {
    const like = options.like as RealNode | undefined
    const identity =
      like === undefined ? createIdentity() : { memberId: like.id, privateKey: like.privateKey }
    const name = like?.name ?? parseNodeName(`n${this.#nodes.length + 1}`)
    const p2p = options.listen ?? like?.p2p ?? `127.0.0.1:${await freePort()}`
    const log: LogLine[] = []
    const keyring = new Keyring(options.secret ?? this.#secret)
    this.#keyrings.set(identity.memberId, keyring)
    const transport = createTransport({
      identity,
      listen: p2p,
      keyring,
      logger: collectingLogger(log),
      clock: options.clock ?? systemClock(),
      random: systemRandom(),
      ...(options.lookUp === undefined ? {} : { lookUp: options.lookUp }),
    })
    const handlers = new RecordingHandlers()
    const clusterId = options.cluster === undefined ? clusterA : options.cluster
    transport.setHello(buildHello(name, { clusterId, starts: options.starts ?? 1 }))
    await transport.start(handlers)
    const node = {
      id: identity.memberId,
      privateKey: identity.privateKey,
      name,
      p2p,
      transport,
      handlers,
      log,
    }
    this.#nodes.push(node)
    return node
  }

  get secretText(): string {
    return this.#secret
  }

  changeKeys({ id }: TestNode, keys: readonly ('first' | 'next')[]): void {
    const secrets = { first: this.#secret, next: this.#nextSecret }
    this.#keyrings.get(id)?.replaceKeys(new Keyring(keys.map((key) => secrets[key]).join('\n')))
  }

  async kill(node: TestNode): Promise<void> {
    await node.transport.stop()
  }

  settle<T>(promise: Promise<T>): Promise<T> {
    return promise
  }

  async until(condition: () => boolean, what: string): Promise<void> {
    const untilMs = performance.now() + limitMs
    while (!condition()) {
      if (performance.now() > untilMs) throw new Error(`never happened: ${what}`)
      await new Promise((resolve) => setTimeout(resolve, pollMs))
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.transport.stop()))
  }
}
