/** Runs the counter application on the simulated network. The simulator's own hosts would load the shop. */

import assert from 'node:assert/strict'
import { onTestFinished } from 'vitest'
import { ClusterNode } from '#node/core/node.ts'
import { openStores } from '#node/core/state/databases.ts'
import { SimNetwork } from '#test/sim/machines/network.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import { createIncarnationId, type MemberId, type NodeName } from '#util/ids.ts'
import { application as firstApplication } from './counter.ts'

/** One process of the counter application. */
export type CounterNode = ClusterNode<typeof firstApplication.modules>

/** A version of the counter application. */
export type Release = { readonly release: string; readonly application: typeof firstApplication }
const firstRelease: Release = { release: '1.0.0', application: firstApplication }

const voterAddresses = ['10.0.0.1:7000', '10.0.0.2:7000', '10.0.0.3:7000']
const timeoutMs = 60_000

/** The log is compacted above this many entries. */
export const logEntriesMax = 20

const sharedConfig = {
  capacity: 1,
  zone: null,
  join: voterAddresses,
  expect: voterAddresses.length,
  heartbeatMs: 200,
  electionTimeoutMinMs: 600,
  electionTimeoutMaxMs: 1_000,
  replaceVoterAfterMs: 600_000,
  scrubIntervalMs: 600_000,
  serverSetSize: 3,
  idleAfterMs: 600_000,
  currency: null,
  cartAcks: 2,
  cartSyncIntervalMs: 2_000,
  orderWaitMs: 3_000,
  guestCartDays: 30,
}

/** Nodes n1 to n3 vote, and any others do not. An error in a node fails the test. */
export class CounterCluster {
  /** The errors with which nodes have stopped themselves. A test that expects one must take it out. */
  readonly fatalErrors: unknown[] = []
  readonly #scheduler = new Scheduler()
  readonly #random = seededRandom(1)
  readonly #network = new SimNetwork(this.#scheduler, this.#random.fork('network'))
  readonly #errors: unknown[] = []
  readonly #disks = new Map<MemberId, Parameters<typeof openStores>[0]>()
  readonly #running = new Map<CounterNode, () => void>()

  constructor() {
    onTestFinished(() => {
      for (const kill of this.#running.values()) kill()
      assert.deepEqual([...this.#errors, ...this.fatalErrors], [])
    })
  }

  get nodes(): CounterNode[] {
    return [...this.#running.keys()]
  }

  /** Starts a node, on the data of its previous process if there was one. */
  start(name: string, { release, application } = firstRelease): CounterNode {
    const id = name as MemberId
    const p2p = `10.0.0.${name.slice(1)}:7000`
    const clock = new SimClock(this.#scheduler)
    const random = this.#random.fork(`${name} ${this.#scheduler.nowMs}`)
    const fail = (...error: unknown[]): void => void this.#errors.push(error)
    const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: fail }
    const stores = openStores(this.#disks.get(id) ?? { memory: {} }, {
      application,
      createIdentity: () => ({ memberId: id, privateKey: new Uint8Array([1]) }),
      createIncarnationId: () => createIncarnationId(random.bytes(16)),
    })
    const own = { node: name as NodeName, nodeUrl: `http://${name}.test`, p2p }
    const node = new ClusterNode(application, {
      nodeConfig: { ...sharedConfig, ...own, eligible: voterAddresses.includes(p2p) },
      release,
      machineId: null,
      limits: { logEntriesMax, logStepEntriesMax: 5, snapshotChunkSizeBytes: 64 * 1024 },
      clock,
      random,
      logger,
      stores,
      transport: this.#network.transport({ id, p2p, clock, random, logger }),
      hasher: { hash: async () => '', verify: async () => false },
      signer: { sign: () => [], verify: () => false },
      loadPercent: () => 0,
      cpuTimeMs: () => 0,
      diskSpace: () => ({ freeBytes: 2 ** 30, sizeBytes: 2 ** 31 }),
      currentTrace: () => undefined,
      currentActor: () => undefined,
      onFatal: (error) => void this.fatalErrors.push(error),
    })
    this.#running.set(node, () => {
      this.#disks.set(id, { memory: stores.serialize() })
      this.#network.crash(id)
      node.crash()
      stores.close()
    })
    node.start().catch(fail)
    return node
  }

  /** Cuts all links of a node, which also drops its messages in flight. */
  isolate(node: CounterNode): void {
    this.#network.partition([this.nodes.filter((other) => other !== node).map(({ parts }) => parts.selfId)])
  }

  /** Kills a node's process. Its data stays. */
  kill(node: CounterNode): void {
    this.#running.get(node)?.()
    this.#running.delete(node)
  }

  /** Advances virtual time until `condition` holds, checking it after every event. */
  async until(what: string, condition: () => boolean): Promise<void> {
    assert(await this.#scheduler.runUntil(condition, timeoutMs), `timed out waiting until ${what}`)
  }

  /** Advances virtual time until `work` settles, and returns its result. */
  async run<T>(work: Promise<T>): Promise<T> {
    return await this.#scheduler.settle(work, timeoutMs)
  }
}
