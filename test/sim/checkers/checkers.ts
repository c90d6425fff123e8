/**
 * Invariants checked after every simulation event. P1: election safety, lease exclusivity, log matching,
 * leader completeness and state machine safety. P7: catalog versions and digests. P17, P18: the limits of
 * stock and codes.
 */

import type { LogEntry, RaftConfig, HardState } from '#node/core/raft/types.ts'
import type { Cluster, Observer, Tally } from '#test/sim/machines/cluster.ts'
import type { LogWrite } from '#test/sim/machines/disk.ts'
import type { Host, SimIncarnation } from '#test/sim/machines/host.ts'
import { findExcess } from './book-checks.ts'
import { findWrongRead } from './row-checks.ts'

type HostState = {
  /** The term and vote as last written. */
  hardState: HardState | null
  /** The entries on this host's disk by index, except those that a snapshot covers. */
  readonly log: Map<number, LogEntry>
  /** The latest write that is not fsynced yet, with the entries it replaced. A power cut undoes it. */
  unflushed: {
    readonly hardState: HardState | null
    readonly write: LogWrite
    readonly dropped: LogEntry[]
  } | null
  /** The last index that an installed snapshot covers. */
  resetIndex: number
  /** The commit index through which this host's log has been checked. */
  comparedIndex: number
  version: number
}

type CommittedEntry = {
  readonly entry: LogEntry
  /**
   * Upper bound of the term in which the entry was committed: the term of the first node seen to commit it.
   */
  readonly term: number
}

const emptyHostState = (): HostState => ({
  hardState: null,
  log: new Map(),
  unflushed: null,
  resetIndex: 0,
  comparedIndex: 0,
  version: 0,
})

function isSameEntry(one: LogEntry, other: LogEntry): boolean {
  return one.term === other.term && one.kind === other.kind && one.data === other.data
}

function formatEntry({ term, kind, data }: LogEntry): string {
  return `${kind} of term ${term} ${data.slice(0, 160)}`
}

/**
 * Checks the Raft and catalog invariants against every host's writes, and counts consensus events for
 * coverage.
 */
export class InvariantChecker implements Observer {
  readonly #cluster: Cluster
  readonly #hostStates = new Map<Host, HostState>()
  readonly #primaries = new Map<number, string>()
  /** The terms whose primary some member could only see as a closed port. */
  readonly #firewalledTerms = new Set<number>()
  readonly #committed = new Map<number, CommittedEntry>()
  /** Maps `"index term"` to the first entry written there and the term of its predecessor. */
  readonly #written = new Map<string, { entry: LogEntry; previousTerm: number | null; where: string }>()
  readonly #digests = new Map<number, string>()
  #config: { index: number; config: RaftConfig } | null = null
  /** The number of voters before the latest voter was added. */
  #votersBefore = 0
  /** Counts of consensus events, for coverage. */
  readonly tally: Tally = {}
  highestCommitted = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  get terms(): number {
    return this.#primaries.size
  }

  get committedEntries(): number {
    return this.#committed.size
  }

  /** Returns the committed log, from its first entry. */
  listCommitted(): LogEntry[] {
    return [...this.#committed.values()]
      .map(({ entry }) => entry)
      .sort((one, other) => one.index - other.index)
  }

  /** Checks terms, leases and commits. Runs after every event. */
  afterEvent(): void {
    const holders: Host[] = []
    for (const host of this.#cluster.hosts) {
      if (host.incarnation === null) continue
      const { raftDriver } = host.incarnation.replica.parts
      const { raft } = raftDriver
      if (raft.role === 'primary') {
        this.#checkPrimary(host, raft.term)
        // A primary must drop its lease before it sends TimeoutNow to its successor.
        if (raft.isTransferring && raftDriver.isPrimary())
          this.#cluster.violation(`P1: ${host.name} keeps its lease during a primary transfer`)
        if (raftDriver.isPrimary()) holders.push(host)
      }
      if (raft.commitIndex > this.#getState(host).comparedIndex) this.#checkCommits(host, raft)
    }
    this.#checkLeases(holders)
  }

  /**
   * Only one node may act on the outside. Leases overlap only if a one-way firewall made a live primary look
   * dead.
   */
  #checkLeases(holders: readonly Host[]): void {
    const { hosts, network } = this.#cluster
    const getParts = (host: Host) => host.incarnation!.replica.parts
    const getTerm = (host: Host): number => getParts(host).raftDriver.raft.term
    if (!network.isHealthy)
      for (const holder of holders)
        if (hosts.some(({ id }) => network.isRejected(id, holder.id) && !network.isRejected(holder.id, id)))
          this.#firewalledTerms.add(getTerm(holder))
    if (holders.length < 2) return
    const names = holders.map(({ name }) => name).join(' and ')
    const [newest, ...older] = holders.toSorted((one, other) => getTerm(other) - getTerm(one))
    if (
      getParts(newest!).log.isExclusivePrimary() ||
      !older.every((host) => this.#firewalledTerms.has(getTerm(host)))
    )
      this.#cluster.violation(`P1: ${names} hold the lease at the same time`)
  }

  started(host: Host, incarnation: SimIncarnation): void {
    this.#checkDurability(host, incarnation)
    // The commit index is volatile, so a restarted node's log is checked again from the start.
    this.#getState(host).comparedIndex = 0
    // A node fsyncs its log at startup.
    this.#getState(host).unflushed = null
  }

  /** Forgets the host's state: with a new disk it is a new member. */
  wiped(host: Host): void {
    this.#hostStates.delete(host)
  }

  /**
   * Rolls the model back to what was fsynced. The catalog version may go back until the node replays or pulls
   * it.
   */
  lostPower(host: Host): void {
    this.#count('power cuts')
    const { version } = host.stores.shop.versions.current()
    const seen = this.#getState(host)
    if (version < seen.version) this.#count('power cuts that lost catalog versions')
    seen.version = version
    if (seen.unflushed === null) return
    this.#count('power cuts that lost log writes')
    const { hardState, write, dropped } = seen.unflushed
    seen.hardState = hardState
    for (const { index } of write.append) seen.log.delete(index)
    for (const entry of dropped) seen.log.set(entry.index, entry)
    seen.unflushed = null
  }

  logWritten(host: Host, write: LogWrite, isFlushed: boolean): void {
    const { hardState, truncateFrom, append } = write
    const seen = this.#getState(host)
    const { log } = seen
    const dropped = truncateFrom === null ? [] : this.#truncate(host, log, truncateFrom)
    seen.unflushed = isFlushed ? null : { hardState: seen.hardState, write, dropped }
    seen.hardState = hardState ?? seen.hardState
    for (const entry of append) {
      this.#checkMatching(host, log.get(entry.index - 1)?.term ?? null, entry)
      log.set(entry.index, entry)
    }
    // A primary has just run the commands of these entries, and a secondary has stored those before.
    const wrong = host.incarnation && append.length > 0 ? findWrongRead(host.incarnation) : null
    if (wrong !== null) this.#cluster.violation(`P26: at ${host.name}, ${wrong}`)
  }

  logFlushed(host: Host): void {
    this.#getState(host).unflushed = null
  }

  /** Called when an installed snapshot replaces the log. */
  logReset(host: Host, index: number): void {
    const seen = this.#getState(host)
    seen.log.clear()
    seen.resetIndex = index
    this.#checkFlushed(host)
    // Installing a snapshot may persist a later term.
    seen.hardState = null
  }

  logCut(host: Host): void {
    this.#count('log compactions')
    this.#checkFlushed(host)
  }

  /**
   * Checks that compaction drops only entries whose effects are fsynced. A non-voter may drop any committed
   * entry.
   */
  #checkFlushed(host: Host): void {
    const { id, name, incarnation } = host
    if (incarnation === null) return
    const { log, shop } = incarnation.stores
    const cutIndex = log.snapshotIndex()
    const isVoter = shop.replicationMode() === 'log' || host.parts.primaryTracker.voters().includes(id)
    if (!isVoter && this.#committed.get(cutIndex)?.entry.term === log.snapshotTerm()) return
    if (cutIndex > incarnation.disk.flushedIndex)
      this.#cluster.violation(
        `P2: ${name} compacted its log through ${cutIndex}, ` +
          `but its rows are durable only through ${incarnation.disk.flushedIndex}`,
      )
  }

  snapshotInstalled(_host: Host, kind: 'full' | 'catalog'): void {
    this.#count(`${kind} snapshots installed`)
  }

  /**
   * Checks the limits of stock and codes, and that catalog versions are monotonic and have one digest on all
   * nodes (P7).
   */
  shopWritten(host: Host): void {
    const { incarnation } = host
    if (incarnation === null) return
    const excess = findExcess(incarnation)
    if (excess !== null) this.#cluster.violation(`${excess} at ${host.name}`)
    const seen = this.#getState(host)
    const { version, digest } = incarnation.stores.shop.versions.current()
    if (version < seen.version)
      this.#cluster.violation(
        `P7: the catalog of ${host.name} went from version ${seen.version} to ${version}`,
      )
    seen.version = version
    const known = this.#digests.get(version)
    if (known === undefined) this.#digests.set(version, digest)
    else if (known !== digest)
      this.#cluster.violation(`P7: version ${version} at ${host.name} has another digest than elsewhere`)
  }

  #count(what: string): void {
    this.tally[what] = (this.tally[what] ?? 0) + 1
  }

  #getState(host: Host): HostState {
    const known = this.#hostStates.get(host) ?? emptyHostState()
    this.#hostStates.set(host, known)
    return known
  }

  /**
   * Checks that every acknowledged log write survived the restart. Votes and append responses depend on that.
   */
  #checkDurability(host: Host, { stores }: SimIncarnation): void {
    const { hardState, log } = this.#getState(host)
    const found = stores.log.hardState()
    if (hardState !== null && (found.term !== hardState.term || found.vote !== hardState.vote))
      this.#cluster.violation(`P1: the disk of ${host.name} lost its vote in term ${hardState.term}`)
    for (const [index, entry] of log)
      if (index > stores.log.snapshotIndex() && entry.term !== stores.log.termAt(index))
        this.#cluster.violation(`P1: the disk of ${host.name} lost entry ${index}`)
  }

  #truncate(host: Host, log: Map<number, LogEntry>, truncateFrom: number): LogEntry[] {
    const dropped: LogEntry[] = []
    for (const [index, entry] of log) {
      if (index < truncateFrom) continue
      const known = this.#committed.get(index)
      if (known !== undefined && isSameEntry(known.entry, entry))
        this.#cluster.violation(`P1: ${host.name} drops its entry ${index}, which is committed`)
      log.delete(index)
      dropped.push(entry)
    }
    if (dropped.length > 0) this.#count('conflicts truncated')
    return dropped
  }

  /**
   * Checks Log Matching (Raft paper, section 5.3): entries with the same index and term are equal and follow
   * the same term. By induction the logs are then equal up to that index.
   */
  #checkMatching(host: Host, previousTerm: number | null, entry: LogEntry): void {
    const place = `${entry.index} ${entry.term}`
    const known = this.#written.get(place)
    if (known === undefined) {
      this.#written.set(place, { entry, previousTerm, where: host.name })
      return
    }
    if (!isSameEntry(known.entry, entry))
      this.#cluster.violation(
        `P1: entry ${place} is ${formatEntry(entry)} at ${host.name} ` +
          `and ${formatEntry(known.entry)} at ${known.where}`,
      )
    if (known.previousTerm === null) known.previousTerm = previousTerm
    else if (previousTerm !== null && previousTerm !== known.previousTerm)
      this.#cluster.violation(
        `P1: entry ${place} follows term ${previousTerm} at ${host.name} ` +
          `and ${known.previousTerm} at ${known.where}`,
      )
  }

  #checkPrimary(host: Host, term: number): void {
    const known = this.#primaries.get(term)
    if (known === host.name) return
    if (known !== undefined) {
      this.#cluster.violation(`P1: ${known} and ${host.name} are primary of term ${term}`)
      return
    }
    this.#primaries.set(term, host.name)
    this.#cluster.note(`${host.name} is primary of term ${term}`)
    this.#checkCompleteness(host, term)
  }

  /**
   * Leader Completeness (Raft, section 5.4): a primary has everything that was committed in earlier terms.
   */
  #checkCompleteness(host: Host, term: number): void {
    const { log, resetIndex } = this.#getState(host)
    for (const [index, committed] of this.#committed) {
      if (index <= resetIndex || committed.term >= term) continue
      const own = log.get(index)
      if (own === undefined || !isSameEntry(own, committed.entry))
        this.#cluster.violation(
          `P1: ${host.name}, primary of term ${term}, lacks the committed entry ${index}`,
        )
    }
  }

  #checkCommits(host: Host, raft: { commitIndex: number; term: number }): void {
    const seen = this.#getState(host)
    for (let index = seen.comparedIndex + 1; index <= raft.commitIndex; index += 1) {
      const entry = seen.log.get(index)
      if (entry === undefined) continue
      const known = this.#committed.get(index)
      if (known === undefined) this.#recordCommit(entry, raft.term)
      else if (!isSameEntry(known.entry, entry))
        this.#cluster.violation(
          `P1: entry ${index} is committed as ${formatEntry(known.entry)} ` +
            `and, at ${host.name}, as ${formatEntry(entry)}`,
        )
    }
    seen.comparedIndex = raft.commitIndex
  }

  #recordCommit(entry: LogEntry, term: number): void {
    this.#committed.set(entry.index, { entry, term })
    this.highestCommitted = Math.max(this.highestCommitted, entry.index)
    if (entry.kind !== 'config' || entry.index <= (this.#config?.index ?? 0)) return
    const config = JSON.parse(entry.data) as RaftConfig
    this.#cluster.note(`entry ${entry.index} is committed: ${entry.data}`)
    this.#countChange(this.#config?.config ?? null, config)
    this.#config = { index: entry.index, config }
  }

  #countChange(before: RaftConfig | null, now: RaftConfig): void {
    this.#count('membership changes')
    const voters = before?.voters ?? []
    if (now.voters.length > voters.length) {
      this.#count('voters added')
      this.#votersBefore = voters.length
    }
    if (now.voters.length >= voters.length) return
    this.#count('voters removed')
    // A removal that restores the voter count from before the last addition completes a replacement.
    if (this.#votersBefore === now.voters.length) this.#count('voters replaced')
  }
}
