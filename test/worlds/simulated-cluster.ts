/** Small clusters of whole nodes in virtual time, for tests of one promise each (test/sim draws its own). */
import { onTestFailed, onTestFinished } from 'vitest'
import type { ScheduleSettings } from '../../node/backup/schedule.ts'
import type { CartChange } from '../../node/carts/cart.ts'
import type {
  PeerRequest,
  PeerRequestKind,
  PeerRequestOf,
  PeerResponseOf,
} from '../../node/network/messages.ts'
import { accountId, guestId } from '../../node/kit/ids.ts'
import type { CommandId, MemberId, NodeName, Sku, UserId } from '../../node/kit/ids.ts'
import type { ProductChange } from '../../node/catalog/product.ts'
import { targetVoterCount } from '../../node/cluster/voters.ts'
import { Cluster } from '../sim/machines/cluster.ts'
import type { ClusterOptions } from '../sim/machines/cluster.ts'
import type { Host } from '../sim/machines/host.ts'
import { replace, variant } from './store-world.ts'
import { wallStartMs } from '../sim/machines/scheduler.ts'

/** The longest that a test waits, in virtual milliseconds. */
export const patienceMs = 60_000

/** A request from one node to another. */
export type Sent = { readonly from: MemberId; readonly to: MemberId; readonly request: PeerRequest }

export class SimulatedCluster extends Cluster {
  /** The requests between nodes. */
  readonly sent: Sent[] = []
  /** Errors that the test brings about. */
  mayLog = /^$/
  #logTimeAheadMs = 0

  constructor(options: ClusterOptions) {
    super(options)
    this.network.asked = (from, to, request) => void this.sent.push({ from, to, request })
  }

  /** Resolves with what `work` gives, while virtual time goes on. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isOver = false
    const end = (): void => {
      isOver = true
    }
    work.then(end, end)
    await this.waitFor('there is an answer', () => isOver)
    return await work
  }

  override async until(condition: () => boolean, limitMs = patienceMs): Promise<boolean> {
    return await super.until(condition, limitMs)
  }

  /** Fails when the condition does not hold in time. */
  async waitFor(what: string, condition: () => boolean): Promise<void> {
    if (!(await this.until(condition))) throw new Error(`at ${this.nowMs} ms: in vain until ${what}`)
  }

  /** By name, or by member id. */
  override host(name: string): Host {
    return this.hosts.find(({ id }) => id === name) ?? super.host(name)
  }

  get up(): Host[] {
    return this.hosts.filter(({ isUp }) => isUp)
  }

  /** The host that acts as primary now. */
  get primary(): Host | null {
    return this.up.find(({ parts }) => parts.consensus.isPrimary()) ?? null
  }

  /** One more machine, which is a member then. */
  async join(): Promise<Host> {
    const host = this.addHost()
    host.start()
    await this.waitFor(`${host.name} is ready`, () => host.api.cluster.ready().ready)
    return host
  }

  /** A member is removed for good and its machine is gone; resolves with the one that takes its place. */
  async replace(host: Host): Promise<Host> {
    host.kill()
    await this.run((this.up[0] as Host).api.cluster.removeMember(host.name, true))
    const other = await this.join()
    await this.votersSettle()
    return other
  }

  /** Voters by name, once each of them that lives knows it for good; empty until then, and without a primary. */
  voters(): NodeName[] {
    const config = this.primary?.parts.consensus.config ?? { voters: [], learners: [] }
    const isSettled = this.up.every(({ id, parts: { consensus } }) => {
      const isSame = consensus.config.voters.join() === config.voters.join()
      return !config.voters.includes(id) || (isSame && consensus.raft.pendingConfigIndex === 0)
    })
    if (config.learners.length > 0 || !isSettled) return []
    return this.hosts.filter(({ id }) => config.voters.includes(id)).map(({ name }) => name)
  }

  /** Waits until as many members vote as should. */
  async votersSettle(): Promise<void> {
    const count = (): number =>
      (this.up[0] as Host).parts.members.list().filter(({ eligible }) => eligible).length
    await this.waitFor('all vote who should', () => this.voters().length === targetVoterCount(count()))
  }

  /** Starts a machine again, until all others that run are connected to it and one has told it who the members are. */
  async bringBack(host: Host): Promise<void> {
    const { id: life } = host.start().stores.log.life()
    const isConnected = (other: Host): boolean =>
      this.network
        .node(other.id)
        ?.connected()
        .some(({ hello }) => hello.life === life) === true
    await this.waitFor(
      `${host.name} is back`,
      () => host.parts.members.isCurrent() && this.up.every((one) => one === host || isConnected(one)),
    )
  }

  async setDraining(host: Host, draining: boolean): Promise<void> {
    await this.run((this.up[0] as Host).api.cluster.patchMember(host.name, { draining }, true))
  }

  /** Has the member act as primary. */
  async lead(host: Host): Promise<void> {
    if (this.primary !== host) await this.run((this.primary as Host).api.cluster.handOver(host.name))
    await this.waitFor(`${host.name} leads`, () => this.primary === host)
  }

  /** Until all that run have the new version. */
  async changeCatalog(...changes: ProductChange[]): Promise<void> {
    const { version } = await this.run((this.up[0] as Host).api.catalog.change(changes, 'test'))
    await this.waitFor('all have the catalog', () =>
      this.up.every(({ api }) => api.catalog.version() >= version),
    )
  }

  /** Sets the log time this far ahead of the real time. */
  setLogTime(aheadMs: number): void {
    this.#logTimeAheadMs = aheadMs
    const nowMs = (): number => this.#logTimeMs()
    for (const { parts } of this.up) Object.assign(parts.logTime, { nowMs, keptMs: nowMs })
  }

  #logTimeMs(): number {
    return wallStartMs + Math.floor(this.nowMs) + this.#logTimeAheadMs
  }

  // ---------------------------------------------------------------- the network

  /** Nothing gets from the one to the other, nor back. */
  cut(one: Host, other: Host): void {
    this.network.block(one.id, other.id)
    this.network.block(other.id, one.id)
  }

  /** A node that runs, but from which nothing is heard. */
  silence(host: Host): void {
    for (const other of this.hosts) if (other !== host) this.cut(host, other)
  }

  heal(): void {
    this.network.heal()
  }

  /** Sends a request from one node to another, as its rooms do. */
  ask<K extends PeerRequestKind>(
    from: Host,
    to: Host,
    request: PeerRequestOf<K>,
  ): Promise<PeerResponseOf<K>> {
    return from.parts.peers.ask(to.id, request, { timeoutMs: 1_000 })
  }

  // ---------------------------------------------------------------- shoppers

  guest(): UserId {
    return guestId(this.#logTimeMs(), this.random.bytes(12))
  }

  account(): UserId {
    return accountId(this.random.bytes(16))
  }

  serverSet(user: UserId): Host[] {
    return (this.up[0] as Host).parts.homes.serverSet(user).map((id) => this.host(id))
  }

  /** One whose server set begins with these nodes, in this order. */
  guestOf(...names: string[]): UserId {
    for (;;) {
      const user = this.guest()
      const set = this.serverSet(user)
      if (names.every((name, index) => set[index]?.name === name)) return user
    }
  }

  /** Asks a node for an addition; resolves with the home that made it, and on how many disks it is. */
  async add(user: UserId, at: Host, quantity = 1, key?: string): Promise<{ home: Host; acks: number }> {
    const change: CartChange = { kind: 'add', sku: 'LAMP' as Sku, quantity }
    const { cart, acks } = await this.run(at.api.carts.change(user, change, key))
    return { home: this.host(cart.home.node), acks }
  }

  /** The home that serves whoever looks at the cart at this node. */
  async homeOf(user: UserId, at: Host): Promise<Host> {
    return this.host((await this.run(at.api.carts.view(user))).home.node)
  }

  /** How many things each node has of this user's; null where it is down or has no cart. */
  quantities(user: UserId): (number | null)[] {
    return this.hosts.map((host) => {
      const view = host.isUp ? host.api.carts.localView(user) : null
      return view === null ? null : view.items.reduce((sum, item) => sum + item.quantity, 0)
    })
  }

  /** Every cart is where it belongs. */
  areCartsSettled(): boolean {
    return this.up.every(({ parts }) => {
      const { undelivered, underReplicated } = parts.carts.counts()
      return undelivered + underReplicated === 0
    })
  }
}

export type Choice = Pick<Partial<ClusterOptions>, 'nodes' | 'eligible' | 'seed' | 'bounds' | 'settings'> & {
  /** Of n1, n2 and so on; 1 where nothing is said. */
  capacities?: readonly number[]
  /** A letter for the zone of each. */
  zones?: string
  /** Three more machines vote, and hold no carts: so whatever happens to the others, there is a primary. */
  hasOwnVoters?: boolean
  /** Back-ups that n1, n2 and so on take by themselves. */
  schedules?: readonly ScheduleSettings[]
}

/** Machines n1, n2 and so on that are not started yet. The caller closes them. */
export function newCluster(choice: Choice = {}): SimulatedCluster {
  const { nodes = 3, capacities = [], zones = '', hasOwnVoters = false, schedules = [], ...more } = choice
  const all = hasOwnVoters ? nodes + 3 : nodes
  const cluster = new SimulatedCluster({
    seed: 1,
    nodes: all,
    eligible: all,
    trace: true,
    flushesAtOnce: true,
    ...more,
  })
  for (const [index, host] of cluster.hosts.entries()) {
    const { eligible } = host.settings
    const capacity = index < nodes ? (capacities[index] ?? 1) : 0
    const zone = zones[index] ?? null
    host.settings = { ...host.settings, capacity, zone, eligible: hasOwnVoters ? index >= nodes : eligible }
    host.schedule = schedules[index] ?? null
  }
  return cluster
}

/** Nodes that have begun a cluster. It ends with the test, which fails if a node met a bug. */
export async function startCluster(choice?: Choice): Promise<SimulatedCluster> {
  const cluster = newCluster(choice)
  onTestFailed(() => console.error(cluster.events.slice(-60).join('\n')))
  onTestFinished(() => {
    cluster.close()
    const bugs = cluster.violations.filter((text) => !cluster.mayLog.test(text))
    if (bugs.length > 0) throw new Error(bugs.join('\n'))
  })
  if (!(await cluster.boot(patienceMs))) throw new Error('the nodes begin no cluster')
  return cluster
}

/** Nodes that all vote, or as many as may, and have products. */
export async function stockedCluster(nodes = 3, choice: Choice = {}): Promise<SimulatedCluster> {
  const cluster = await startCluster({ nodes, ...choice })
  await cluster.votersSettle()
  await cluster.changeCatalog(
    replace('lamp', { title: 'Lamp', variants: [variant('LAMP', 1_000)] }),
    replace('shade', { title: 'Shade', variants: [{ ...variant('SHADE', 250), title: 'Red' }] }),
  )
  return cluster
}

/** An operator says that the disk of `host` is lost, so that the emptied node may have its name. */
export async function allowSuccessor(cluster: SimulatedCluster, host: Host): Promise<void> {
  await cluster.waitFor('there is a primary', () => cluster.primary !== null)
  const { cluster: control } = (cluster.primary as Host).api
  await cluster.run(control.patchMember(host.name, { replaceable: true }))
}

/** Counted per host, so that a test does not depend on which tests ran before it in the same process. */
const changesByHost = new WeakMap<Host, number>()

/** One catalog change, asked of `host`; resolves with the version that it made. */
export async function changeCatalog(host: Host): Promise<number> {
  const count = (changesByHost.get(host) ?? 0) + 1
  changesByHost.set(host, count)
  const id = `${host.name}-${count}`
  const handle = `thing-${id}`
  const variants = [{ sku: `SKU-${id}`, title: '', options: {}, price: { amount: 100, currency: 'USD' } }]
  const change = { op: 'merge', handle, fields: { title: handle, variants } } as const
  const { version } = await host.api.catalog.change([change] as never, 'test', `test-${id}` as CommandId)
  return version
}
