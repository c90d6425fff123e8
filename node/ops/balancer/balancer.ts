import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { every, repeatingTask } from '#util/timing.ts'
import { AddressBook, type AddressRows } from './address-book.ts'
import { chooseAddresses, type Sighting } from './choose.ts'
import { DelegationMonitor } from './delegation-monitor.ts'
import { describeAnswer, describeFormerHost } from './describe.ts'
import { sightingsHeartbeat } from './messages.ts'
import type { DnsPorts, ZoneAnswer } from './port.ts'
import { Prober } from './prober.ts'

const probePollMs = 200
const delegationPollMs = 1_000

/** The `dns` of `/api/cluster`. The OpenAPI document describes its fields. */
export type DnsStatus = NonNullable<ReturnType<BalancerService['status']>>

type Parts = {
  readonly dns: DnsPorts
  readonly book: AddressBook
  readonly prober: Prober
  readonly monitor: DelegationMonitor
}

/** Decides what this node's name server answers. Without `--dns-zone`, it does nothing. */
export class BalancerService {
  readonly #core: Core<unknown, AddressRows>
  readonly #parts: Parts | null = null

  constructor(core: Core<unknown, AddressRows>, dns: DnsPorts | null) {
    this.#core = core
    if (dns === null) return
    const book = new AddressBook(core, dns.zone)
    const prober = new Prober(core, dns, book)
    const readPeerSightings = () => this.#readPeerSightings()
    const monitor = new DelegationMonitor({ ...core, dns, book, prober, readPeerSightings })
    this.#parts = { dns, book, prober, monitor }
    core.fields.provide(sightingsHeartbeat, () => ({ sightings: prober.listResponses() }))
  }

  /**
   * The parts, unless this node has no zone, or is in a copy of the shop. A copy must neither answer for the
   * live shop nor probe its hosts.
   */
  get #active(): Parts | null {
    return this.#core.fence.isCopy() || this.#core.members.version() === 0 ? null : this.#parts
  }

  start(): void {
    if (this.#parts === null) return
    every(this.#core.clock, probePollMs, () => this.#active?.prober.poll())
    const poll = async (): Promise<void> => {
      const parts = this.#active
      if (parts === null) return
      const seen = [...this.#readPeerSightings().values(), parts.prober.listResponses()]
      parts.book.setOwners(seen.flat())
      await parts.monitor.poll()
    }
    repeatingTask(this.#core, delegationPollMs, poll, 'checking the delegation failed')
  }

  /** True until this node has read the delegation and, if there is one, has probed its addresses. */
  get isStarting(): boolean {
    const parts = this.#active
    if (parts === null) return false
    return parts.book.delegation === null ? !parts.monitor.hasRead : !parts.prober.hasProbedAll
  }

  /** Returns what to tell resolvers now, or null if this node must not answer. */
  answer(): ZoneAnswer | null {
    const { clock, draining, members, nodeConfig } = this.#core
    const parts = clock.isStopped ? null : this.#active
    if (!parts?.book.delegation || !parts.prober.hasProbedAll) return null
    const chosen = chooseAddresses({
      self: nodeConfig.node,
      addresses: parts.book.list(),
      sightings: this.#readPeerSightings().set(nodeConfig.node, parts.prober.listSightings()),
      members: new Map(members.list().map(({ id, node }) => [node, { isDraining: draining.isDraining(id) }])),
    })
    return { zone: parts.dns.zone, nameServers: parts.book.delegation.nameServers, ...chosen }
  }

  /** Returns the public addresses of all hosts, serving or not, or null if no delegation is known. */
  listHosts(): readonly string[] | null {
    const book = this.#active?.book
    return book?.delegation ? book.list() : null
  }

  /**
   * Returns the addresses that a client gets for one of the shop's names, without asking a resolver. Returns
   * null if the name does not lead to the delegated name.
   */
  resolve(name: string): readonly string[] | null {
    const isBalanced = this.#active?.book.delegation?.balancedNames.includes(name) === true
    return isBalanced ? (this.answer()?.addresses ?? null) : null
  }

  /** Returns the balancer's status, or null if this node has no zone. */
  status() {
    const parts = this.#active
    if (parts === null) return null
    const { dns, book } = parts
    const given = this.answer()?.addresses ?? []
    const delegated = book.listDelegated()
    const names = book.delegation?.balancedNames ?? []
    const hosts = book.list().map((address) => ({
      address,
      node: book.findMember(address)?.node ?? null,
      isNameServer: delegated.includes(address),
      isGivenOut: given.includes(address),
    }))
    const formerHosts = book.listFormerHosts().map((former) => {
      const { expiresAtMs, ...host } = former
      const expiresAt = expiresAtMs === null ? null : formatInstant(expiresAtMs)
      return { ...host, expiresAt, sentence: describeFormerHost(former) }
    })
    return { zone: dns.zone, names, hosts, formerHosts, sentence: describeAnswer(dns.zone, hosts, names) }
  }

  #readPeerSightings(): Map<string, readonly Sighting[]> {
    const { failureDetector, members } = this.#core
    return new Map(
      failureDetector.livePeers().flatMap((id) => {
        const heartbeat = failureDetector.lastHeartbeat(id)
        const sightings = heartbeat && sightingsHeartbeat.read(heartbeat).sightings
        return sightings ? [[members.get(id)!.node, sightings] as const] : []
      }),
    )
  }
}
