import { isSoukError } from '../../../util/errors.ts'
import { every } from '../../../util/timing.ts'
import type { PeerInfo } from '../../network/port.ts'
import type { Dependencies } from '../dependencies.ts'
import { siblingNodesMax } from '../messages.ts'

/** How often a node searches for sibling clusters. */
export const siblingPollIntervalMs = 5_000
const dialTimeoutMs = 2_000
/** Addresses dialed per poll. A longer list is dialed round-robin. */
const dialsMax = 8
/** A node must be seen twice, this far apart. A former member that is fenced on first contact is seen only once. */
const confirmationMs = 2_000
/** A node not seen for this long counts as stopped. Longer than one round through all addresses. */
const sightingLifetimeMs = 30_000
const sightingsMax = 100

type Sighting = { readonly description: string; readonly firstAtMs: number; readonly lastAtMs: number }

type SiblingDetectorOptions = Dependencies<'failureDetector' | 'members' | 'stores' | 'transport'>

/**
 * Detects split brain between siblings: live clusters that descend from the same origin by restore or recovery. Dials the
 * members of ancestor clusters and shares sightings by heartbeat.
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

  /** Returns up to three sibling nodes that any live member sees, such as `n1 at http://10.0.0.1:8080`. */
  nodes(): string[] {
    const { members, failureDetector } = this.#options
    const alive = members.list().filter(({ id }) => failureDetector.alive(id))
    const reported = alive.flatMap(({ id }) => failureDetector.lastHeartbeat(id)?.siblings ?? [])
    return [...new Set(reported)].toSorted().slice(0, siblingNodesMax)
  }

  /** Checks whether an inbound or outbound handshake comes from a sibling. */
  observeHello({ id, hello: { clusterId, origin, node, url } }: PeerInfo): void {
    const { log, shop } = this.#options.stores
    if (clusterId === null || clusterId === log.identity().clusterId) return
    // The shop that a backup was taken from may still run release 0.5, which does not send its origin.
    const isAncestor = shop.timelines.all().some(({ parent }) => parent === clusterId)
    if (isAncestor || origin === shop.timelines.origin())
      this.observe(id, url === undefined ? node : `${node} at ${url}`)
  }

  /** Records that a node of a sibling is running now. `key` identifies the node, and `description` is for the operator. */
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

  /** Returns the addresses where nodes of ancestors or siblings may listen, except those of current members. */
  #addresses(): string[] {
    const { stores, members, nodeConfig } = this.#options
    const { timelines } = stores.shop
    const known = [
      ...stores.log.recoveryRecords().flatMap(({ addresses }) => addresses),
      ...timelines.formerMembers().map(({ p2p }) => p2p),
      ...(timelines.current() === null ? [] : nodeConfig.join),
    ]
    const taken = new Set([nodeConfig.p2p, ...members.list().map(({ p2p }) => p2p)])
    return [...new Set(known)].filter((address) => !taken.has(address))
  }

  /** Dials the next addresses. The handshakes also deliver recovery records, which fence former members. */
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

  /** A peer with another secret sends no handshake, but the connection has authenticated its id, which may be a former member's. */
  #observeRefusal(address: string): void {
    const { clock, stores, transport, members } = this.#options
    if (clock.isStopped) return
    const refusals = transport.refusals()
    for (const { id, node, p2p } of stores.shop.timelines.formerMembers())
      if (p2p === address && refusals.has(id) && members.get(id) === null)
        this.observe(id, `${node} at ${p2p}`)
  }
}
