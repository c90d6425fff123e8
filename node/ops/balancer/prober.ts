import type { Core } from '#node/core/core.ts'
import type { AddressBook } from './address-book.ts'
import type { Sighting } from './choose.ts'
import type { DnsPorts, HostState, ProbeResult } from './port.ts'

/** The pause between two probes of an address. Each probe costs both nodes a TLS handshake. */
const pause = { msMin: 1_000, msPerAddress: 150 }
/**
 * How long a node that is ready still counts as taking orders. During an election no node takes orders, and
 * the only host that seems to is the dead primary, until its probe has timed out.
 */
const electionMs = 5_000
/**
 * For how long a result counts after its probe has begun, besides the pause. That covers two probes that time
 * out. A result gets older only if this process has stalled, and the host may have failed since.
 */
const resultLifeMs = 4_000

type Probe = {
  isRunning: boolean
  /** The monotonic time at which the latest probe ended, or null before the first has. */
  endedAtMs: number | null
  result: ProbeResult | null
  /** The monotonic time at which `result` stops counting. */
  expiresAtMs: number
  tookOrdersAtMs: number
}

/** Probes each public address about once a second. A silent address delays the probes of no other. */
export class Prober {
  readonly #core: Core
  readonly #dns: DnsPorts
  readonly #book: AddressBook
  readonly #probes = new Map<string, Probe>()
  #hasProbedAll = false

  constructor(core: Core, dns: DnsPorts, book: AddressBook) {
    this.#core = core
    this.#dns = dns
    this.#book = book
  }

  /** True once every address has been probed. Addresses that are added later don't reset it. */
  get hasProbedAll(): boolean {
    return this.#hasProbedAll
  }

  /** Starts the probes that are due. */
  poll(): void {
    const addresses = this.#book.list()
    const pauseMs = Math.max(pause.msMin, addresses.length * pause.msPerAddress)
    const dueMs = this.#core.clock.monotonicMs() - pauseMs
    for (const address of this.#probes.keys()) if (!addresses.includes(address)) this.#probes.delete(address)
    for (const address of addresses) {
      const initial = {
        isRunning: false,
        endedAtMs: null,
        result: null,
        expiresAtMs: 0,
        tookOrdersAtMs: -Infinity,
      }
      const probe = this.#probes.getOrInsert(address, initial)
      if (!probe.isRunning && (probe.endedAtMs ?? -Infinity) <= dueMs) void this.#run(address, probe, pauseMs)
    }
  }

  /** Returns the addresses at which a member has responded to the latest probe. */
  listResponses(): Sighting[] {
    const nowMs = this.#core.clock.monotonicMs()
    const members = new Set<string>(this.#core.members.list().map(({ node }) => node))
    return [...this.#probes].flatMap(([address, { result, expiresAtMs, tookOrdersAtMs }]) => {
      if (result === null || nowMs > expiresAtMs || !members.has(result.node)) return []
      const isElecting = result.state === 'ready' && nowMs - tookOrdersAtMs < electionMs
      return [{ address, node: result.node, state: isElecting ? 'takes-orders' : result.state }]
    })
  }

  /**
   * Like `listResponses`, and adds this node's own addresses if it reaches none of their IP version. Some
   * NATs don't let a host reach its own public address.
   */
  listSightings(): Sighting[] {
    const { clock, selfId, nodeConfig } = this.#core
    const responses = this.listResponses()
    const isReached = (address: string): boolean =>
      responses.some(
        (seen) => seen.node === nodeConfig.node && seen.address.includes(':') === address.includes(':'),
      )
    const unreached = [...this.#probes].flatMap(([address, { result, expiresAtMs }]) =>
      (result === null || clock.monotonicMs() > expiresAtMs) &&
      this.#book.findMember(address)?.id === selfId &&
      !isReached(address)
        ? address
        : [],
    )
    return [
      ...responses,
      ...unreached.map((address) => ({ address, node: nodeConfig.node, state: this.#readOwnState() })),
    ]
  }

  #readOwnState(): HostState {
    const { readiness, primaryTracker } = this.#core
    if (readiness.ingressReason() !== null) return 'responds'
    return primaryTracker.primaryForClients() === null ? 'ready' : 'takes-orders'
  }

  async #run(address: string, probe: Probe, pauseMs: number): Promise<void> {
    const startedAtMs = this.#core.clock.monotonicMs()
    probe.isRunning = true
    probe.result = await this.#dns.probe(address)
    probe.expiresAtMs = startedAtMs + pauseMs + resultLifeMs
    probe.isRunning = false
    probe.endedAtMs = this.#core.clock.monotonicMs()
    if (probe.result?.state === 'takes-orders') probe.tookOrdersAtMs = startedAtMs
    this.#hasProbedAll ||= this.#probes.values().every(({ endedAtMs }) => endedAtMs !== null)
  }
}
