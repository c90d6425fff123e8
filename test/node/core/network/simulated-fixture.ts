import { SimKeyring, SimNetwork } from '#test/sim/machines/network.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import type { NetworkSettings } from '#test/sim/machines/wire.ts'
import { parseMemberId, parseNodeName } from '#util/ids.ts'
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

/** Timeout for a condition, in virtual time. */
const limitMs = 60_000

/** Runs transport tests on the simulated network. */
export class SimulatedFixture implements TransportFixture {
  readonly scheduler = new Scheduler()
  readonly network: SimNetwork
  readonly clocks = new Map<string, SimClock>()
  readonly #keyrings = new Map<string, SimKeyring>()
  #count = 0

  constructor(seed: number, nodeConfig: Partial<NetworkSettings> = {}) {
    this.network = new SimNetwork(this.scheduler, seededRandom(seed), nodeConfig)
  }

  async node(options: NodeRequest = {}): Promise<TestNode> {
    const number = ++this.#count
    const name = options.like?.name ?? parseNodeName(`n${number}`)
    const id = options.like?.id ?? parseMemberId(`sim${String(number).padStart(3, '0')}`)
    const p2p = options.like?.p2p ?? `sim:${number}`
    const clock = new SimClock(this.scheduler)
    this.clocks.set(id, clock)
    const log: LogLine[] = []
    const random = this.network.random.fork(`${id} ${options.starts ?? 1}`)
    const signer = new SimKeyring(['first'])
    this.#keyrings.set(id, signer)
    const logger = collectingLogger(log)
    const transport = this.network.transport({ id, p2p, clock, random, signer, logger })
    const handlers = new RecordingHandlers()
    const clusterId = options.cluster === undefined ? clusterA : options.cluster
    transport.setHello(buildHello(name, { clusterId, starts: options.starts ?? 1 }))
    await transport.start(handlers)
    return { id, name, p2p, transport, handlers, log }
  }

  changeKeys({ id }: TestNode, keys: readonly ('first' | 'next')[]): void {
    this.#keyrings.get(id)?.setKeys(keys)
  }

  async kill(node: TestNode): Promise<void> {
    this.network.crash(node.id)
  }

  settle<T>(promise: Promise<T>): Promise<T> {
    return this.scheduler.settle(promise, limitMs)
  }

  async until(condition: () => boolean, what: string): Promise<void> {
    if (!(await this.scheduler.runUntil(condition, limitMs))) throw new Error(`never happened: ${what}`)
  }

  async close(): Promise<void> {
    // Nothing runs unless the scheduler is driven.
  }
}
