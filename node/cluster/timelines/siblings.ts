/** Detects siblings: other live clusters that descend from the same origin as this one. Two of them sell side by side. */
import type { Environment } from '../../kit/environment.ts'
import { isFault } from '../../kit/faults.ts'
import { every } from '../../kit/waits.ts'
import type { PeerInfo, Transport } from '../../network/port.ts'
import type { ClusterStores } from '../members-table.ts'
import type { Members } from '../members.ts'
import { siblingNodesMax } from '../messages.ts'
import type { Presence } from '../presence.ts'

/** How often a node looks for siblings. */
export const siblingPollIntervalMs = 5_000
const dialTimeoutMs = 2_000
/** Addresses per poll, so that a long list is dialed in turns. */
const dialsMax = 8
/** A node must be seen twice, this far apart. A former member that stops when it hears of a recovery is seen only once. */
const confirmationMs = 2_000
/** A node that was not seen for this long has stopped. Longer than a round through all addresses. */
const sightingLifetimeMs = 30_000
const sightingsMax = 100

type Sighting = { readonly description: string; readonly firstAtMs: number; readonly lastAtMs: number }

type SiblingWatchOptions = Environment & {
  readonly transport: Pick<Transport, 'dial' | 'refusals'>
  readonly stores: ClusterStores
  readonly members: Pick<Members, 'get' | 'list'>
  readonly presence: Pick<Presence, 'alive' | 'lastSaid' | 'says'>
}

/** Dials the members of ancestor clusters, collects the evidence of siblings, and shares it with the other members by heartbeat. */
export class SiblingWatch {
  readonly #options: SiblingWatchOptions
  readonly #sightings = new Map<string, Sighting>()
  #dialed = 0

  constructor(options: SiblingWatchOptions) {
    this.#options = options
    options.presence.says(() => {
      const siblings = this.#confirmed()
      return siblings.length === 0 ? {} : { siblings }
    })
  }

  start(): void {
    every(this.#options.clock, siblingPollIntervalMs, () => this.#poll())
  }

  /** Describes some nodes of siblings that any live member sees, like `n1 at http://10.0.0.1:8080`. Empty when there are none. */
  nodes(): string[] {
    const { members, presence } = this.#options
    const alive = members.list().filter(({ id }) => presence.alive(id))
    const reported = alive.flatMap(({ id }) => presence.lastSaid(id)?.siblings ?? [])
    return [...new Set(reported)].toSorted().slice(0, siblingNodesMax)
  }

  /** Examines the handshake of a peer that holds the secret, whichever side has dialed. */
  observeHello({ id, hello: { clusterId, origin, node, url } }: PeerInfo): void {
    const { log, shop } = this.#options.stores
    if (clusterId === null || clusterId === log.identity().clusterId) return
    // A node of 0.5 does not name its origin.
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

  /** Where nodes of ancestors or their other descendants may listen, without the addresses of present members. */
  #addresses(): string[] {
    const { stores, members, settings } = this.#options
    const { timelines } = stores.shop
    const known = [
      ...stores.log.successions().flatMap(({ addresses }) => addresses),
      ...timelines.formerMembers().map(({ p2p }) => p2p),
      ...(timelines.current() === null ? [] : settings.join),
    ]
    const taken = new Set([settings.p2p, ...members.list().map(({ p2p }) => p2p)])
    return [...new Set(known)].filter((address) => !taken.has(address))
  }

  /** The handshakes that follow also tell former members of a recovery (lives/successions.ts). */
  #poll(): void {
    const { transport, logger } = this.#options
    const addresses = this.#addresses()
    for (let left = Math.min(dialsMax, addresses.length); left > 0; left -= 1) {
      const address = addresses[this.#dialed % addresses.length] as string
      this.#dialed += 1
      transport.dial(address, dialTimeoutMs).catch((error: unknown) => {
        logger.debug({ address, reason: String(error) }, 'no member was met at a former address')
        if (isFault(error) && error.code === 'forbidden') this.#observeRefusal(address)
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
