import { MessageFields } from '#node/core/cluster/fields.ts'
import { IncarnationTracker } from '#node/core/cluster/incarnations/incarnations.ts'
import { prepareStores } from '#node/core/cluster/joining/crash-recovery.ts'
import { productionLimits } from '#node/core/log/limits.ts'
import type { FencingRecord } from '#node/core/network/handshake.ts'
import type { GossipVerdict, Protocol } from '#node/core/network/messages.ts'
import type { PeerInfo, TransportHandlers } from '#node/core/network/port.ts'
import { RpcRouter } from '#node/core/network/rpc.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import { SoukError, StaleDataError, isSoukError } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { MemberId } from '#util/ids.ts'
import { Metrics } from '#util/metrics.ts'
import { NodeClock } from '#util/node-clock.ts'
import { noPrimary, pause } from '#util/timing.ts'
import { createServices, type Application } from './application.ts'
import type { Core } from './core.ts'
import { coreCollector, coreCounters } from './metrics.ts'
import type { Combined, Module } from './module.ts'
import type { CoreOptions } from './options.ts'
import { wireCore } from './wiring.ts'

/** How long shutdown waits for another voter to take over as primary. It is longer than an election takes. */
const transferTimeoutMs = 2_500
/** The time allowed for the last messages to be sent before the transport stops. */
const lingerMs = 200
/**
 * When a restored cluster has replaced this node's cluster, the node may take this long to save its last
 * changes and to alert the shop's owners.
 */
const retirementTimeoutMs = 5_000

type BackgroundService = {
  start?(): void
  flushBeforeStop?(): Promise<void>
  beforeRetirement?(reason: string): Promise<void>
  stop?(): void
}

/**
 * A node without its HTTP server. The simulator runs it with a fake network, a virtual clock and in-memory
 * SQLite.
 */
export class ClusterNode<Modules extends readonly Module[]> {
  readonly #options: CoreOptions
  readonly #protocol: Protocol
  readonly #rpc: RpcRouter
  readonly #incarnations: IncarnationTracker
  /** The node's components, for the process, tests and the simulator's checkers. */
  readonly parts: Core<Combined<Modules, 'rows'>, Combined<Modules, 'localRows'>> &
    Combined<Modules, 'services'>
  readonly #background: readonly BackgroundService[]
  /** The services of all modules, by name. */
  readonly services: Combined<Modules, 'services'>
  readonly #moduleServices: readonly BackgroundService[]
  readonly #clock: NodeClock
  #isFenced = false

  constructor(application: Application<Modules>, outer: CoreOptions & Combined<Modules, 'ports'>) {
    this.#clock = new NodeClock(outer.clock)
    const selfId = outer.stores.log.identity().memberId
    const metrics = new Metrics(
      Object.assign({}, coreCounters, ...application.modules.map((module) => module.counters)),
    )
    const options = { ...(outer as CoreOptions), clock: this.#clock, selfId, metrics }
    this.#options = outer
    const { stores, transport } = options
    prepareStores(stores)
    this.#rpc = new RpcRouter(selfId, transport, options.logger)
    this.#incarnations = new IncarnationTracker({
      ...options,
      hasPrimary: () => this.parts.primaryTracker.primary() !== null,
      onRollback: (reason) => this.#onRollbackDetected(reason),
    })
    const { core, background } = wireCore({
      limits: productionLimits,
      ...options,
      commands: application.commands,
      incarnations: this.#incarnations,
      rpc: this.#rpc,
      fields: new MessageFields(application.fields),
      fatal: (error) => this.#fatal(error),
    })
    metrics.collect(coreCollector(core))
    const services = createServices(application, core, outer)
    this.#protocol = application
    this.#rpc.checkComplete(application)
    this.#background = background
    this.services = services as this['services']
    this.#moduleServices = Object.values(services)
    this.parts = { ...core, ...services } as this['parts']
    this.parts.discovery.clusterKnown.on(() => this.#setHello())
    stores.shop.replaced.on(() => this.#setHello())
    this.parts.primaryTracker.changed.on(() => {
      if (!this.#clock.isStopped) this.#setHello()
    })
    this.parts.fence.replaced.on((reason, record) => {
      // This node's cluster has been replaced. Let the modules save their last changes and send alerts, but
      // only if this process has served as the live shop. A node that learns of the replacement right at
      // startup has accepted no request, so it has nothing to save or report.
      const last = this.parts.fence.wasLive ? this.#moduleServices : []
      this.#retireStaleData(reason, record, last)
    })
  }

  /** Bootstraps, joins or resumes. Resolves once the node listens; it becomes a member and ready later. */
  async start(): Promise<void> {
    // A killed process may have left writes in the page cache. Fsync them before this process acknowledges
    // them.
    await this.#options.stores.local.flushed()
    if (this.#clock.isStopped) return
    this.#setHello()
    await this.#options.transport.start(this.#transportHandlers())
    if (this.#clock.isStopped) return
    this.parts.readiness.started()
    this.#incarnations.start()
    const { log, shop } = this.#options.stores
    if (shop.replicationMode() === 'log' || log.lastIndex() > 0) this.parts.raftDriver.wakeUp()
    for (const service of [...this.#background, ...this.#moduleServices]) service.start?.()
  }

  #setHello(fencing = this.parts.fence.createRecord()): void {
    const { transport, nodeConfig, stores } = this.#options
    const { log, shop } = stores
    const { starts, id: incarnation } = log.incarnation()
    const lastIndex = log.lastIndex()
    const lastTerm = log.termAt(lastIndex) ?? 0
    const { clusterId } = log.identity()
    const origin = this.parts.fence.isCopy() ? null : shop.timelines.origin()
    const about = {
      node: nodeConfig.node,
      url: nodeConfig.nodeUrl.slice(0, 300),
      hasPrimary: this.parts.primaryTracker.primary() !== null,
      ...omitUndefined({ origin: origin ?? undefined, fencing: fencing ?? undefined }),
    }
    transport.setHello({ ...about, clusterId, starts, incarnation, lastTerm, lastIndex })
  }

  #onRollbackDetected(reason: string): void {
    if (!this.#clock.isStopped) this.parts.failureDetector.announceShutdown({ isStale: true })
    this.#retireStaleData(reason, null, [])
  }

  /**
   * Stops this node for good, because its data is stale or its cluster was replaced, and marks its data
   * directory as unusable. Raft stops first, so that nothing commits while the `services` finish their work.
   * The process exits after a short delay, in which peers can learn the reason.
   */
  #retireStaleData(
    reason: string,
    fencing: FencingRecord | null,
    services: readonly BackgroundService[],
  ): void {
    if (this.#clock.isStopped) return
    const { stores, clock, logger, onFatal, nodeConfig } = this.#options
    const tasks = services.flatMap((service) => service.beforeRetirement?.(reason) ?? [])
    this.parts.raftDriver.stop()
    if (tasks.length === 0) this.#halt()
    ignoreDiskFull(logger, 'the stale directory will be detected again after a restart', () =>
      stores.log.markStale(reason),
    )
    this.#setHello(fencing)
    void Promise.race([Promise.allSettled(tasks), pause(clock, retirementTimeoutMs)]).then(() => {
      if (!this.#clock.isStopped) this.#halt()
      clock.timer(lingerMs, () => onFatal(new StaleDataError(`node ${nodeConfig.node}`, reason)))
    })
  }

  /** Shuts down gracefully, after transferring the primary role. */
  async stop(): Promise<void> {
    if (this.#clock.isStopped) return
    await this.transferPrimary()
    for (const service of this.#moduleServices) if (service.flushBeforeStop) await service.flushBeforeStop()
    this.parts.failureDetector.announceShutdown({ isStale: false })
    if (!this.#clock.isStopped) this.parts.hold.recordCleanStop()
    this.#halt()
    await this.#options.transport.stop()
  }

  /**
   * Begins a graceful shutdown: fails `/readyz`, transfers the primary role, and starts moving users to other
   * members.
   */
  async drain(): Promise<void> {
    this.parts.draining.beforeStop()
    await this.transferPrimary()
  }

  /** Transfers the primary role to another voter, if this node is primary and there is one. */
  async transferPrimary(): Promise<void> {
    const { raftDriver, clock, selfId, failureDetector } = this.parts
    if (!raftDriver.isPrimary() || raftDriver.config.voters.length < 2) return
    const timeout = pause(clock, transferTimeoutMs).then(() => false)
    const isTransferred = await Promise.race([raftDriver.transfer(null), timeout])
    // Warn only if another voter is alive. When the whole cluster shuts down, the last voter has no
    // successor.
    const others = raftDriver.config.voters.filter((voter) => voter !== selfId)
    if (!isTransferred && others.some((voter) => failureDetector.alive(voter)))
      this.#options.logger.warn({}, 'the primary transfer timed out; the voters will hold an election')
  }

  /**
   * Stops the node immediately after a storage failure, without writing, and notifies the other members. The
   * process keeps running, because its open files may be the last copy of the databases.
   */
  fence(): void {
    if (this.#clock.isStopped) return
    const { clock, logger, transport } = this.#options
    this.#isFenced = true
    try {
      this.parts.draining.storageFailed()
      this.parts.failureDetector.announceShutdown({ isStale: false })
    } catch (error) {
      // Stop anyway if the last heartbeat can't be sent. Building it reads the databases, which have just
      // failed.
      logger.warn({ reason: String(error) }, 'failed to notify the other members that this node is stopping')
    }
    this.#halt()
    clock.timer(lingerMs, () => void transport.stop())
  }

  /** Stops immediately without notifying peers, as if the process were killed. */
  crash(): void {
    this.#halt()
  }

  #halt(): void {
    this.#clock.stop()
    // The stopped clock fires no timeouts, so each service must reject its pending requests itself.
    const { raftDriver, snapshotStore, userEvents, log } = this.parts
    const services = [...this.#moduleServices, raftDriver, snapshotStore, userEvents, log]
    for (const service of services) service.stop?.()
  }

  #fatal(error: unknown): void {
    if (this.#clock.isStopped) return
    this.#halt()
    this.#options.onFatal(error)
  }

  #transportHandlers(): TransportHandlers {
    const { failureDetector, hold, members, primaryTracker, raftDriver } = this.parts
    return {
      protocol: this.#protocol,
      peerConnected: (peer) => {
        // Ignore new connections once stopped, or the peer would record this run of the node (its
        // incarnation) as valid.
        if (this.#clock.isStopped) return
        this.#incarnations.connected(peer)
        raftDriver.input({ kind: 'peer-connected', member: peer.id })
        this.#rpc.connected.emit(peer)
      },
      peerDisconnected: (peer) => {
        if (this.#clock.isStopped) return
        this.#rpc.disconnected.emit(peer)
        this.#incarnations.disconnected(peer)
        raftDriver.input({ kind: 'peer-disconnected', member: peer })
      },
      raft: (from, message) => {
        failureDetector.touch(from)
        primaryTracker.receive(from, message)
      },
      request: (from, kind, request) => this.#handleRequest(from, kind, request),
      gossip: (topic, message, from) => this.#validateGossip(topic, message, from),
      admit: (peer) => this.#admit(peer),
      // If a member was rejected because its data directory is an old copy, mark it as stale. If the rejected
      // peer was only a clone of that member, the real member's next heartbeat clears the mark.
      refused: (peer, { data }) => {
        if (data['staleMember'] === peer && members.get(peer) !== null && !this.#clock.isStopped)
          hold.setStale(peer, true)
      },
      // The handshake normally tells each peer which of its process runs this node saw last. Leave that out
      // if this node's data was moved from another machine, because this node may be a clone. A clone may
      // have seen a run of the peer's clone. The real peer does not know that run, so it would conclude that
      // its own disk is an old copy, and stop.
      knows: (peer) => (hold.isMoved ? null : this.#incarnations.knows(peer)),
      history: () => this.#incarnations.history(),
    }
  }

  /**
   * Throws a SoukError if the peer must be rejected. The transport itself checks the cluster secret and the
   * cluster id.
   */
  #admit(peer: PeerInfo): void {
    this.parts.discovery.onHandshake()
    if (peer.hello.fencing !== undefined) this.parts.fence.observe(peer.hello.fencing)
    this.parts.siblings.observeHello(peer)
    const own = this.#options.stores.log.identity().clusterId
    if (!this.#clock.isStopped && own !== null && own === peer.hello.clusterId) this.#incarnations.admit(peer)
    if (this.#clock.isStopped) throw noPrimary('this node is stopping')
  }

  async #handleRequest(from: MemberId, kind: string, request: unknown): Promise<unknown> {
    if (this.#clock.isStopped) throw new SoukError('internal', 'this node is stopping', { notSent: true })
    const { members, failureDetector } = this.parts
    if (members.get(from) !== null) failureDetector.touch(from)
    else if (!this.#isAllowedForNonMember(from, kind))
      throw new SoukError('forbidden', 'only members may make this request', {
        membersVersion: members.version(),
      })
    try {
      return await this.#rpc.dispatch(from, kind, request)
    } catch (error) {
      // After a storage failure, leave the request unanswered, as a crash would. The peer then retries at
      // another member when the connection closes.
      if (this.#isFenced) return await new Promise<never>(() => undefined)
      if (!isSoukError(error))
        this.#options.logger.error({ from, kind, error }, 'a request from a peer failed')
      throw error
    }
  }

  #isAllowedForNonMember(from: MemberId, kind: string): boolean {
    const openTo = this.#protocol.rpcs[kind]?.openTo
    return openTo === 'removed-members' ? this.parts.members.isRemoved(from) : openTo !== undefined
  }

  /** Validates gossip. Only members are trusted, although any holder of the cluster secret can publish. */
  #validateGossip(topic: string, message: unknown, from: MemberId): GossipVerdict {
    if (this.#clock.isStopped) return 'ignore'
    const { members } = this.parts
    if (members.isRemoved(from)) return 'reject'
    const { membersVersion } = message as { membersVersion?: number }
    if (membersVersion !== undefined) void members.learn(membersVersion, from)
    return members.get(from) === null ? 'ignore' : this.#rpc.validate(topic, message, from)
  }
}
