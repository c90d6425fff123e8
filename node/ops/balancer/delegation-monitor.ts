import type { Core } from '#node/core/core.ts'
import { withValues, type Message } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'
import type { AddressBook } from './address-book.ts'
import type { Sighting } from './choose.ts'
import { nameServersWanted, type Delegation, type DnsPorts } from './port.ts'
import type { Prober } from './prober.ts'

/** How often the parent zone is asked. While the operator has records to fix, it is asked more often. */
const readIntervalMs = { usual: 60_000, troubled: 5_000 }
/** How long a fault must last to be reported. A restart or a few lost packets pass sooner. */
const reportAfterMs = 20_000

type MonitorOptions = Core & {
  readonly dns: DnsPorts
  readonly book: AddressBook
  readonly prober: Prober
  /** Returns the sightings of each other live member that probes. */
  readonly readPeerSightings: () => ReadonlyMap<string, readonly Sighting[]>
}

function toTrouble(subject: string, sentence: Message, remedy: Message, nodes: string[] = []): Trouble {
  return { kind: 'delegation', subject, nodes, sentence, remedy }
}

/** Reads the delegation from the parent zone, and reports where it does not match the hosts. */
export class DelegationMonitor {
  readonly #options: MonitorOptions
  #read: { atMs: number; membersVersion: number; delegation: Delegation | null } | null = null
  /** The name servers' addresses at which another node serves shoppers, but answers no query. */
  #mute: readonly Sighting[] = []
  /** The monotonic time since which each current fault has lasted, by its subject. */
  #sinceMs = new Map<string | undefined, number>()
  #troubles: readonly Trouble[] = []

  constructor(options: MonitorOptions) {
    this.#options = options
    options.troubles.addLocal(() => this.#troubles)
  }

  /** True once this run of the node has tried to read the delegation. */
  get hasRead(): boolean {
    return this.#read !== null
  }

  /** Reads the delegation if that is due, and updates the troubles. */
  async poll(): Promise<void> {
    const { clock, members } = this.#options
    const intervalMs = this.#sinceMs.size > 0 ? readIntervalMs.troubled : readIntervalMs.usual
    const last = this.#read
    if (last?.membersVersion !== members.version() || clock.monotonicMs() - last.atMs >= intervalMs)
      await this.#readAgain()
    if (clock.isStopped) return
    const nowMs = clock.monotonicMs()
    const faults = members.selfIsMember() ? this.#listFaults() : []
    this.#sinceMs = new Map(faults.map(({ subject }) => [subject, this.#sinceMs.get(subject) ?? nowMs]))
    this.#troubles = faults.filter(({ subject }) => nowMs - this.#sinceMs.get(subject)! >= reportAfterMs)
  }

  async #readAgain(): Promise<void> {
    const { book, clock, dns, members, nodeConfig, prober } = this.#options
    const membersVersion = members.version()
    const delegation = await dns.readDelegation()
    if (clock.isStopped) return
    if (delegation !== null) book.setDelegation(delegation)
    this.#read = { atMs: clock.monotonicMs(), membersVersion, delegation }
    const others = prober
      .listResponses()
      .filter(({ address, node }) => node !== nodeConfig.node && book.listDelegated().includes(address))
    const answers = await Promise.all(others.map(({ address }) => dns.hasNameServer(address)))
    this.#mute = others.filter((_, index) => !answers[index])
  }

  #listFaults(): Trouble[] {
    const { zone } = this.#options.dns
    const delegation = this.#read?.delegation ?? null
    if (delegation === null)
      return [
        toTrouble(
          'parent',
          withValues('The delegation of {zone} can’t be checked, because its parent zone does not answer.', {
            zone,
          }),
          'Let the hosts send DNS queries to any address, at UDP port 53.',
        ),
      ]
    if (delegation.nameServers.length === 0)
      return [
        toTrouble(
          'zone',
          withValues('{zone} is not delegated to the hosts.', { zone }),
          'Create its NS records. If the shop uses fixed records again, remove --dns-zone.',
        ),
      ]
    const unresolved = delegation.nameServers.filter((name) =>
      delegation.records.every((record) => record.name !== name),
    )
    return [
      ...unresolved.map((name) =>
        toTrouble(
          name.slice(0, 100),
          withValues('The name server {name} has no address.', { name }),
          withValues('Give it an A record outside of {zone}, or delete its NS record.', { zone }),
        ),
      ),
      ...this.#listStrangers(),
      ...this.#mute.map(({ address, node }) =>
        toTrouble(
          `${address} 53`,
          withValues('{node} answers no DNS query at {address}.', { node, address }),
          'Open port 53 there for UDP and TCP, and stop any other name server on that host.',
          [node],
        ),
      ),
      ...this.#listOwnFaults(),
    ]
  }

  /** Reports the records that point at no member. Whoever has such an address can answer for the shop. */
  #listStrangers(): Trouble[] {
    const { book, members } = this.#options
    const former = book.listFormerHosts().filter(({ names }) => names.length > 0)
    // An address at which nobody was ever seen may belong to a member whose address is not known yet.
    const located = new Set(book.list().map((address) => book.findMember(address)?.id))
    const isEveryMemberLocated = members.list().every(({ id, capacity }) => located.has(id) || capacity === 0)
    const unknown = (isEveryMemberLocated ? book.listDelegated() : []).filter(
      (address) => book.findMember(address) === null && former.every((host) => host.address !== address),
    )
    return [
      ...former.map(({ address, node, names }) =>
        toTrouble(
          address,
          withValues('{node} was removed, but its address {address} is still in the DNS.', { node, address }),
          withValues(
            'Delete it from the records of {names}. Whoever gets that address could answer for the shop.',
            { names },
          ),
        ),
      ),
      ...unknown.map((address) =>
        toTrouble(
          address,
          withValues('The name server {name} at {address} is no host of this shop.', {
            name: book.delegation!.records.find((record) => record.address === address)!.name,
            address,
          }),
          'Join that host and open its ports, or correct or delete its records. Whoever has that address can answer for the shop.',
        ),
      ),
    ]
  }

  /** Reports if this node is missing among the name servers, or if no other host reaches its address. */
  #listOwnFaults(): Trouble[] {
    const { book, dns, members, nodeConfig, readPeerSightings, readiness, selfId } = this.#options
    const { node } = nodeConfig
    if (readiness.ingressReason() !== null || members.get(selfId)?.capacity === 0) return []
    const own = book.list().filter((address) => book.findMember(address)?.id === selfId)
    const nameServers = new Set(book.listDelegated().flatMap((address) => book.findMember(address)?.id ?? []))
    if (own.length === 0 || (!nameServers.has(selfId) && nameServers.size < nameServersWanted))
      return [
        toTrouble(
          'missing',
          withValues('{node} is missing among the name servers of {zone}.', { node, zone: dns.zone }),
          'Add an A record and an NS record for it. If they exist, check the address, and open its ports 80 and 443.',
          [node],
        ),
      ]
    // A peer that reaches no other host is no witness: its own link may be the one that has failed.
    const witnesses = [...readPeerSightings()].filter(([peer, seen]) => seen.some((one) => one.node !== peer))
    const reached = new Set(witnesses.flatMap(([, seen]) => seen.map(({ address }) => address)))
    return (witnesses.length === 0 ? [] : own.filter((address) => !reached.has(address))).map((address) =>
      toTrouble(
        address,
        withValues('The other hosts can’t reach {node} at {address}, so visitors are not sent there.', {
          node,
          address,
        }),
        'Check its public link, and its ports 80 and 443. If it no longer has that address, delete the record.',
        [node],
      ),
    )
  }
}
