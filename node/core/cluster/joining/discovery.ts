import type { Announcer } from '#node/core/cluster/announcements.ts'
import type { MessageFields } from '#node/core/cluster/fields.ts'
import { describeSelf } from '#node/core/cluster/member.ts'
import type { ClusterStores } from '#node/core/cluster/members-table.ts'
import type { Members } from '#node/core/cluster/members.ts'
import { bootstrapRpc, joinRpc, bootstrapSchema, joinSchema } from '#node/core/cluster/messages.ts'
import type { Readiness } from '#node/core/cluster/readiness.ts'
import type { LogClient } from '#node/core/log/client.ts'
import type { PeerInfo, Transport } from '#node/core/network/port.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { CancelTimer } from '#util/clock.ts'
import { Emitter } from '#util/emitter.ts'
import type { Environment } from '#util/environment.ts'
import { isSoukError } from '#util/errors.ts'
import type { ClusterId, MemberId } from '#util/ids.ts'
import { Bootstrap, type BootstrapStep, type DialResult } from './bootstrap.ts'
import { prepareStores } from './crash-recovery.ts'

/**
 * Mean time between rounds of dialing `--join` while this node has no cluster. Short, because an operator is
 * waiting.
 */
const searchIntervalMs = 400
const reconnectIntervalMs = 2_000
/**
 * The delay between a peer's handshake and dialing the `--join` addresses, so that the peer is connected
 * first.
 */
const wakeDelayMs = 10
const dialTimeoutMs = 3_000
const joinTimeoutMs = 6_000
const proposalTimeoutMs = 1_500
/**
 * How long a node waits for a cluster before it first logs a warning. Nodes that start together connect
 * sooner.
 */
const firstWarningAfterMs = 5_000
const warningIntervalMs = 30_000
const diskFullRetryDelayMs = 500
/**
 * A node that reaches no member within this time after its start serves requests from its local data anyway.
 */
const cutOffAfterMs = 3_000
const clusterIdSizeBytes = 16
const pending: DialResult = { kind: 'pending' }

type DiscoveryOptions = Environment & {
  announcer: Announcer
  commands: { featureLevel: number }
  fields: MessageFields
  log: LogClient
  members: Members
  readiness: Readiness
  release: string
  rpc: RpcRouter
  stores: ClusterStores
  transport: Transport
}

/** Dials the `--join` addresses to join a cluster, bootstrap a new one, or reconnect after losing contact. */
export class Discovery {
  /** Emitted when this node has created or joined a cluster. */
  readonly clusterKnown = new Emitter()
  readonly #options: DiscoveryOptions
  readonly #bootstrap: Bootstrap
  /** The resolved addresses of each `--join` entry. */
  readonly #addresses: Map<string, readonly string[]>
  #dialResults = new Map<string, DialResult>()
  readonly #resolving = new Set<string>()
  readonly #dialing = new Set<string>()
  #cancelRound: CancelTimer = () => undefined
  #joining = false
  #joinAttempts = 0
  #stepKind: BootstrapStep['kind'] = 'wait'
  #reason = 'searching for other nodes'
  #warningDueMs = 0

  constructor(options: DiscoveryOptions) {
    this.#options = options
    const { nodeConfig, selfId: self } = options
    this.#bootstrap = new Bootstrap({ ...nodeConfig, self })
    this.#addresses = new Map(nodeConfig.join.map((entry) => [entry, [entry]]))
    for (const address of nodeConfig.join)
      this.#dialResults.set(address, address === nodeConfig.p2p ? { kind: 'self' } : pending)
    options.rpc.handle(bootstrapRpc, async (from, proposal) => ({
      refusal: this.#bootstrap.refusal(from, proposal.nodes, options.fields.check(bootstrapSchema, proposal)),
    }))
    options.readiness.add(() => this.#notReadyReason(options.readiness.uptimeMs()))
  }

  /** Returns why this node is not ready, or null if it is a member and in contact with the cluster. */
  #notReadyReason(upMs: number): string | null {
    const { members, announcer, selfId } = this.#options
    if (members.isRemoved(selfId)) return 'removed from the cluster'
    if (!members.selfIsMember()) return this.#hasData ? 'not a member yet' : this.#reason
    const refusal = members.refusal()
    if (refusal !== null) return refusal
    const hasContact = members.list().length === 1 || members.hasReceivedList() || announcer.hint() !== null
    return hasContact || upMs >= cutOffAfterMs ? null : 'no contact with another member yet'
  }

  start(): void {
    this.#warningDueMs = this.#options.clock.monotonicMs() + firstWarningAfterMs
    // A restarted member first dials the members that it knows, and only later the `--join` addresses.
    if (this.#hasData) {
      this.#bootstrap.end()
      this.#scheduleRound(reconnectIntervalMs)
    } else this.#round()
  }

  get #hasData(): boolean {
    return this.#options.stores.log.identity().clusterId !== null
  }

  /** Returns whether this node is the only member, or has a connection and knows a primary. */
  #isConnected(): boolean {
    const { members, transport, log } = this.#options
    if (members.list().length === 1 && members.selfIsMember()) return true
    return transport.connected().length > 0 && log.primary() !== null
  }

  /** Starts a dial round at once if this node has no cluster yet. Called on every handshake. */
  onHandshake(): void {
    if (!this.#hasData) this.#scheduleRound(wakeDelayMs)
  }

  #scheduleRound(delayMs: number): void {
    this.#cancelRound()
    this.#cancelRound = this.#options.clock.timer(delayMs, () => this.#round())
  }

  #round(): void {
    const { random, nodeConfig } = this.#options
    const isEmpty = !this.#hasData
    // Dial all `--join` entries again, even those that led back to this node: a host name may resolve to
    // another node next time.
    if (isEmpty || !this.#isConnected())
      for (const entry of this.#addresses.keys()) if (entry !== nodeConfig.p2p) this.#dialAll(entry)
    if (isEmpty) this.#proceed()
    this.#scheduleRound((isEmpty ? searchIntervalMs : reconnectIntervalMs) * (0.5 + random.next()))
  }

  /** Resolves a `--join` entry and dials all its addresses. */
  #dialAll(entry: string): void {
    if (this.#resolving.has(entry)) return
    this.#resolving.add(entry)
    const resolved = this.#options.transport.resolve(entry).catch((): readonly string[] => [])
    void resolved.then((found) => {
      this.#resolving.delete(entry)
      if (this.#options.clock.isStopped) return
      // A name that does not resolve counts as an unreachable address.
      const addresses = found.length === 0 ? [entry] : found
      this.#addresses.set(entry, addresses)
      const all = [...this.#addresses.values()].flat()
      this.#dialResults = new Map(all.map((address) => [address, this.#dialResults.get(address) ?? pending]))
      for (const address of addresses) this.#dial(address)
    })
  }

  #dial(address: string): void {
    if (this.#dialing.has(address)) return
    this.#dialing.add(address)
    const onResult = (result: DialResult): void => {
      this.#dialing.delete(address)
      if (this.#dialResults.has(address)) this.#dialResults.set(address, result)
      this.#options.members.trust(
        [...this.#dialResults.values()].flatMap((one) => (one.kind === 'member' ? [one.id] : [])),
      )
      if (!this.#options.clock.isStopped) this.#proceed()
    }
    this.#options.transport.dial(address, dialTimeoutMs).then(
      ({ id, hello }: PeerInfo) => onResult({ kind: hello.clusterId === null ? 'empty' : 'member', id }),
      (error: unknown) => {
        this.#options.logger.debug({ address, reason: String(error) }, 'a --join address is unreachable')
        onResult({ kind: isSoukError(error) && error.data['self'] === true ? 'self' : 'silent' })
      },
    )
  }

  #proceed(): void {
    if (this.#hasData) return
    this.#bootstrap.observe(this.#dialResults)
    const step = this.#bootstrap.next()
    // Replace the reason of the previous step, which may name addresses that have responded since. Within a
    // step, keep the reason, which says why its last attempt has failed.
    if (step.kind !== this.#stepKind)
      this.#reason = step.kind === 'join' ? 'joining the cluster' : 'waiting to bootstrap a cluster'
    this.#stepKind = step.kind
    if (step.kind === 'join') this.#joinThrough(step.through)
    else if (step.kind === 'ask') this.#requestConsent(step.others, step.nodes)
    else this.#reportWaiting(step.reason)
  }

  /**
   * Reports at /readyz why this node is still waiting for a cluster, and logs a warning if the wait lasts.
   */
  #reportWaiting(reason: string): void {
    this.#reason = reason
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs < this.#warningDueMs) return
    this.#warningDueMs = nowMs + warningIntervalMs
    this.#options.logger.warn({ reason }, 'this node is not in a cluster yet; retrying')
  }

  #requestConsent(others: readonly MemberId[], nodes: readonly MemberId[]): void {
    const attempt = this.#bootstrap.attempt()
    if (attempt === null) return
    const { rpc } = this.#options
    const consents = others.map(async (id) => {
      const request = { nodes: [...nodes], ...this.#options.fields.collect(bootstrapSchema) }
      const { refusal } = await rpc.request(id, bootstrapRpc, request, { timeoutMs: proposalTimeoutMs })
      if (refusal !== null) throw new Error(refusal)
    })
    Promise.all(consents).then(
      () => {
        if (!this.#options.clock.isStopped && this.#bootstrap.isCurrent(attempt)) this.#createCluster(attempt)
      },
      (error: unknown) => {
        this.#bootstrap.abandon(attempt)
        const reason = error instanceof Error ? error.message : String(error)
        this.#reportWaiting(`waiting to bootstrap a cluster: ${reason}`)
      },
    )
  }

  #createCluster(attempt: object): void {
    const { stores, random, logger } = this.#options
    const cluster = Buffer.from(random.bytes(clusterIdSizeBytes)).toString('hex') as ClusterId
    const isOnDisk = ignoreDiskFull(logger, 'cannot create the cluster', () => stores.log.bootstrap(cluster))
    if (!isOnDisk) return this.#bootstrap.abandon(attempt)
    this.#bootstrap.end()
    logger.info({ cluster }, 'bootstrapping a new cluster')
    this.#complete(() => stores.shop.replaced.emit('full'))
  }

  /** Copies the cluster id from log.db into the other two databases, retrying while the disk is full. */
  #complete(done: () => void): void {
    const { stores, logger, clock } = this.#options
    const isDone = ignoreDiskFull(logger, 'this node is not in its cluster yet', () => {
      prepareStores(stores)
      this.clusterKnown.emit()
      done()
    })
    if (!isDone) clock.timer(diskFullRetryDelayMs, () => this.#complete(done))
  }

  #joinThrough(members: readonly MemberId[]): void {
    if (this.#joining) return
    this.#joining = true
    const through = members[this.#joinAttempts % members.length] as MemberId
    this.#joinAttempts += 1
    this.#join(through)
      .catch((error: unknown) => this.#reportWaiting(isSoukError(error) ? error.message : String(error)))
      .finally(() => {
        this.#joining = false
      })
  }

  async #join(through: MemberId): Promise<void> {
    const { rpc, members, logger, stores, fields } = this.#options
    const request = { member: describeSelf(this.#options), ...fields.collect(joinSchema) }
    const list = await rpc.request(through, joinRpc, request, { timeoutMs: joinTimeoutMs })
    if (this.#options.clock.isStopped || this.#hasData) return
    stores.log.setClusterId(list.clusterId)
    this.#bootstrap.end()
    this.#complete(() => members.adopt(list))
    logger.info({ cluster: list.clusterId, through }, 'joined the cluster')
  }
}
