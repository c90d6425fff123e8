import type { FailureDetector } from '#node/core/cluster/failure-detector.ts'
import type { ClusterStores } from '#node/core/cluster/members-table.ts'
import type { Members } from '#node/core/cluster/members.ts'
import { siblingNodesMax } from '#node/core/cluster/messages.ts'
import type { PeerInfo, Transport } from '#node/core/network/port.ts'
import type { Environment } from '#util/environment.ts'
import { isSoukError } from '#util/errors.ts'
import { every } from '#util/timing.ts'
import type { TimelineFence } from './fencing.ts'

/** How often a node searches for other live clusters that were restored or recovered from the same data. */
const siblingPollIntervalMs = 5_000
const dialTimeoutMs = 2_000
/**
 * The maximum number of former members' addresses that are dialed in one search for a duplicate cluster. The
 * next search continues with the following addresses.
 */
const dialsMax = 8
/**
 * A node of another cluster that was restored from the same data is reported only if it is still seen this
 * long after it was first seen. The delay avoids reporting a former member that shuts down as soon as it
 * learns that its cluster was replaced.
 */
const confirmationMs = 2_000
/**
 * A node of another cluster restored from the same data counts as stopped when it is not seen for this long.
 */
const sightingLifetimeMs = 30_000
const sightingsMax = 100

type Sighting = { readonly description: string; readonly firstAtMs: number; readonly lastAtMs: number }

type SiblingDetectorOptions = Environment & {
  failureDetector: FailureDetector
  members: Members
  stores: ClusterStores
  transport: Transport
  fence: Pick<TimelineFence, 'isCopy'>
}

/**
 * Detects split brain between siblings: live clusters that were restored or recovered from the same original
 * data. It dials the addresses of the members from before the restore, and shares what it finds by heartbeat.
 */
export class SiblingDetector {
  readonly #options: SiblingDetectorOptions
  readonly #sightings = new Map<string, Sighting>()
  #dialed = 0

  constructor(options: SiblingDetectorOptions) {
    this.#options = options
    options.failureDetector.report(() => {
      const siblings = this.#confirmed()
      return siblings.length === 0 ? {} : { siblings }
    })
  }

  start(): void {
    every(this.#options.clock, siblingPollIntervalMs, () => this.#poll())
  }

  /**
   * Returns up to three nodes of other live clusters with the same origin, such as
   * `n1 at http://10.0.0.1:8080`.
   */
  nodes(): string[] {
    const { members, failureDetector } = this.#options
    const alive = members.list().filter(({ id }) => failureDetector.alive(id))
    const reported = alive.flatMap(({ id }) => failureDetector.lastHeartbeat(id)?.siblings ?? [])
    return [...new Set(reported)].toSorted().slice(0, siblingNodesMax)
  }

  /**
   * Records the peer if its handshake shows that it is in another cluster that descends from the same data.
   */
  observeHello({ id, hello: { clusterId, origin, node, url } }: PeerInfo): void {
    const { log, shop } = this.#options.stores
    if (clusterId === null || clusterId === log.identity().clusterId || this.#options.fence.isCopy()) return
    if (origin === shop.timelines.origin()) this.observe(id, url === undefined ? node : `${node} at ${url}`)
  }

  /**
   * Records a running node of another cluster with the same origin. `key` identifies the node, and
   * `description` is for the operator.
   */
  observe(key: string, description: string): void {
    const nowMs = this.#options.clock.monotonicMs()
    for (const [other, { lastAtMs }] of this.#sightings)
      if (nowMs - lastAtMs > sightingLifetimeMs) this.#sightings.delete(other)
    const known = this.#sightings.get(key)
    if (known === undefined && this.#sightings.size >= sightingsMax) return
    this.#sightings.set(key, { description, firstAtMs: nowMs, ...known, lastAtMs: nowMs })
  }

  #confirmed(): string[] {
    const nowMs = this.#options.clock.monotonicMs()
    const isConfirmed = ({ firstAtMs, lastAtMs }: Sighting): boolean =>
      lastAtMs - firstAtMs >= confirmationMs && nowMs - lastAtMs <= sightingLifetimeMs
    const confirmed = [...this.#sightings.values()].filter(isConfirmed)
    return confirmed.slice(0, siblingNodesMax).map(({ description }) => description.slice(0, 300))
  }

  /**
   * Returns the addresses where the clusters from before a restore or recovery may still run, except those of
   * current members.
   */
  #addresses(): string[] {
    const { stores, members, nodeConfig, fence } = this.#options
    if (fence.isCopy()) return []
    const { timelines } = stores.shop
    const known = [
      ...timelines.formerMembers().map(({ p2p }) => p2p),
      ...(timelines.current() === null ? [] : nodeConfig.join),
    ]
    const taken = new Set([nodeConfig.p2p, ...members.list().map(({ p2p }) => p2p)])
    return [...new Set(known)].filter((address) => !taken.has(address))
  }

  /**
   * Dials the next few addresses of members from before the restore or recovery. If an old member still runs
   * there, the handshake delivers the fencing record, which tells that member to stop.
   */
  #poll(): void {
    const { transport, logger } = this.#options
    const addresses = this.#addresses()
    for (let left = Math.min(dialsMax, addresses.length); left > 0; left -= 1) {
      const address = addresses[this.#dialed % addresses.length] as string
      this.#dialed += 1
      transport.dial(address, dialTimeoutMs).catch((error: unknown) => {
        logger.debug({ address, reason: String(error) }, 'no node responded at a former member’s address')
        if (isSoukError(error) && error.code === 'forbidden') this.#observeRefusal(address)
      })
    }
  }

  /**
   * Records a former member that is still running at `address`, but with another cluster secret. Such a
   * member sends no handshake. It is recognized by its peer id, which libp2p authenticated before the
   * connection was refused.
   */
  #observeRefusal(address: string): void {
    const { clock, stores, transport, members } = this.#options
    if (clock.isStopped) return
    const refusals = transport.refusals()
    for (const { id, node, p2p } of stores.shop.timelines.formerMembers())
      if (p2p === address && refusals.has(id) && members.get(id) === null)
        this.observe(id, `${node} at ${p2p}`)
  }
}
