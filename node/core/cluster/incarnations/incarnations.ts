import type { ClusterStores } from '#node/core/cluster/members-table.ts'
import type { heartbeatTopic } from '#node/core/cluster/messages.ts'
import type { KnownIncarnation, LogEnd } from '#node/core/log/incarnations.ts'
import type { Hello } from '#node/core/network/handshake.ts'
import type { MessageOf } from '#node/core/network/messages.ts'
import type { PeerInfo, Transport } from '#node/core/network/port.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { Environment } from '#util/environment.ts'
import { SoukError, forbidden } from '#util/errors.ts'
import { findForkIndex } from '#util/generations.ts'
import type { IncarnationId, MemberId } from '#util/ids.ts'
import { seePage } from '#util/pages.ts'
import { overloaded } from '#util/timing.ts'
import { isRolledBack } from './rollback-detection.ts'

const remedy =
  'if the shop is running on the other hosts, empty the data directory and let the node join again. If all ' +
  `hosts were booted from snapshots, run souk recover on a running one. ${seePage('troubles/lost-disk')}`

const diskFullRetryDelayMs = 10_000
/**
 * How many of its latest generations (random ids of Raft terms) a node sends in the handshake, so that the
 * peer can detect a forked log. A peer that has missed more elections than this can't compare the two logs.
 * In that case only the more up-to-date node can detect a fork.
 */
const helloGenerationsMax = 8
/**
 * A second process may connect under a connected member's id only after that member has sent no heartbeat for
 * this long. The time is longer than the heartbeat interval, so a clone is rejected while the original runs.
 * It is shorter than a reboot, so a rebooted host is accepted.
 */
const originalSilenceMs = 2_500

/**
 * The current incarnation (process run) of a connected peer, and the incarnation that this node knew before
 * it.
 */
type PeerIncarnations = {
  readonly incarnation: IncarnationId
  readonly before: KnownIncarnation | null
  heardAtMs: number
}

type IncarnationTrackerOptions = Environment & {
  stores: ClusterStores
  transport: Transport
  /** Returns whether this node knows a primary, which means that it belongs to a working cluster. */
  hasPrimary: () => boolean
  /** Called when this node's data directory turns out to be stale and must not be used again. */
  onRollback: (reason: string) => void
}

/**
 * Detects nodes whose data directory was rolled back, such as by restoring a VM snapshot, and keeps them out
 * of the cluster, because they have lost votes, log entries and acknowledged writes. To do so, each node
 * remembers the latest incarnation (process run) of each peer.
 */
export class IncarnationTracker {
  readonly #options: IncarnationTrackerOptions
  /**
   * Each peer's last known incarnation (process run). Null if the peer was only ever seen with a stale data
   * directory.
   */
  readonly #known = new Map<MemberId, KnownIncarnation | null>()
  readonly #unsaved = new Set<MemberId>()
  readonly #connected = new Map<MemberId, PeerIncarnations>()
  readonly #verification = Promise.withResolvers<void>()
  #isVerified = false
  #isRolledBack = false
  #writtenRows: number
  #retryAtMs = 0

  constructor(options: IncarnationTrackerOptions) {
    this.#options = options
    this.#writtenRows = this.#countRows()
  }

  /**
   * Starts the period in which peers can report this node's data directory as stale. Call it once the port is
   * open.
   */
  start(): void {
    const { clock, nodeConfig } = this.#options
    this.#checkAllConnected()
    if (!this.#isVerified) clock.timer(nodeConfig.electionTimeoutMinMs, () => this.#markVerified())
  }

  /**
   * Whether this node's data directory is trusted not to be an old copy. That is the case once every other
   * member has accepted this node's handshake, or once the minimum election timeout has passed without a
   * rejection. Until then this node grants no vote and serves no user.
   */
  get isVerified(): boolean {
    return this.#isVerified
  }

  /** Resolves once `isVerified` is true. */
  async verified(): Promise<void> {
    if (!this.#isVerified) await this.#verification.promise
  }

  /**
   * Returns the newest incarnation (process run) of `peer` that this node knows. The handshake sends it to
   * the peer, which checks that its own data directory records that run.
   */
  knows(peer: MemberId): Hello['knows'] {
    const known = this.#knownIncarnation(peer)
    return known === null ? null : { id: known.id, age: known.age }
  }

  /**
   * Returns this node's applied log index and its latest generations (random ids of Raft terms). The
   * handshake sends them, so that the peer can check that both nodes have applied the same entries.
   */
  history(): Hello['history'] {
    const { shop } = this.#options.stores
    return { index: shop.applied().index, generations: shop.generations().slice(-helloGenerationsMax) }
  }

  /**
   * Returns whether the peer and this node have applied different entries at the same log index. Raft could
   * never repair such a fork.
   */
  #hasForked({ history }: Hello): boolean {
    if (history === undefined) return false
    const { shop } = this.#options.stores
    const forkIndex = findForkIndex(shop.generations(), history.generations)
    return forkIndex < Math.min(shop.applied().index, history.index)
  }

  #knownIncarnation(peer: MemberId): KnownIncarnation | null {
    const known = this.#known.get(peer)
    return known === undefined ? this.#options.stores.log.peerIncarnation(peer) : known
  }

  /**
   * Checks in a handshake whether the peer's or this node's data directory was rolled back.
   *
   * @throws `forbidden` if either data directory is stale, or if the two logs have forked. `staleMember` in
   * the error's data names the member with the stale directory.
   */
  admit({ id, hello }: PeerInfo): void {
    if (this.#hasForked(hello))
      throw forbidden(
        `${hello.node} and ${this.#options.nodeConfig.node} hold two histories of this cluster, because a ` +
          `host has run from an old copy of its disk. ${seePage('troubles/two-histories')}`,
      )
    const known = this.#knownIncarnation(id)
    if (known !== null && isRolledBack(known, hello))
      throw new SoukError('forbidden', `this node’s data went back in time (a restored copy?); ${remedy}`, {
        staleMember: id,
      })
    const { log, shop } = this.#options.stores
    if (hello.knows === null || log.hasIncarnation(hello.knows)) return this.#checkNoClone(id, hello)
    const reason =
      `this directory is an old copy: ${hello.node} has seen this node run after the copy was made; ` + remedy
    // Believe that this node's data directory is stale only if a member says so: a non-member could forge the
    // claim.
    const isMember = shop.members.all().some((member) => member.id === id)
    // The peer claims that this node's data directory is an old copy. Stop this node, unless this node knows
    // a primary and the peer does not. Such a peer may be a clone, or the only host that was not reset to an
    // older disk, and it must not shut down a cluster that is serving shoppers.
    if (isMember && (hello.hasPrimary === true || !this.#options.hasPrimary())) {
      this.#isRolledBack = true
      this.#options.onRollback(reason)
    }
    throw new SoukError(
      'forbidden',
      `this node’s data directory is an old copy: ${id} has seen a later run`,
      {
        staleMember: this.#options.selfId,
      },
    )
  }

  /**
   * Rejects a new process that connects as member `id` while the connected process with that id still sends
   * heartbeats. A freshly cloned host looks like a restart, except that the original is still running. The
   * original keeps its connection.
   */
  #checkNoClone(id: MemberId, { incarnation, node }: Hello): void {
    const running = this.#connected.get(id)
    if (running === undefined || running.incarnation === incarnation) return
    if (this.#options.clock.monotonicMs() - running.heardAtMs < originalSilenceMs)
      throw overloaded(`another process is running as ${node}; is this host a clone?`)
  }

  /**
   * Records a peer's connection. By completing the handshake, the peer confirmed that its data directory was
   * not rolled back since this node last saw it.
   */
  connected({ id, hello }: PeerInfo): void {
    this.#checkAllConnected()
    const known = this.#knownIncarnation(id)
    if (this.#connected.get(id)?.incarnation === hello.incarnation) return
    this.#connected.set(id, {
      incarnation: hello.incarnation,
      before: known?.id === hello.incarnation ? null : known,
      heardAtMs: -Infinity,
    })
  }

  /**
   * Records a peer's incarnation (process run) and its `age` counter from a heartbeat. A new incarnation is
   * stored only here, and not at the handshake. So a run from a stale data directory, which stops during the
   * handshake, is never recorded.
   */
  onHeartbeat(peer: MemberId, { starts, incarnation, age, isStale }: MessageOf<typeof heartbeatTopic>): void {
    const known = this.#knownIncarnation(peer)
    const current = this.#connected.get(peer)
    if (current?.incarnation === incarnation) current.heardAtMs = this.#options.clock.monotonicMs()
    // Ignore a gossiped heartbeat from a new run of the peer until that run has passed a handshake with this
    // node.
    if (known !== null && known.id !== incarnation && current?.incarnation !== incarnation) return
    // The peer ran from an outdated copy of its data directory. Forget that run, so that its real directory
    // is accepted.
    if (isStale === true) return this.#remember(peer, current?.before ?? null)
    const isNew = known?.id !== incarnation
    if (isNew || known.age < age)
      this.#remember(peer, { lastTerm: 0, lastIndex: 0, ...known, starts, id: incarnation, age })
    if (isNew) this.#save(false)
  }

  /**
   * Records that the peer has stored the committed log up to `end`. If the peer later restarts with a shorter
   * log, its data directory was rolled back.
   */
  acknowledged(peer: MemberId, end: LogEnd): void {
    const known = this.#knownIncarnation(peer)
    if (known === null || known.id !== this.#connected.get(peer)?.incarnation) return
    if (end.lastIndex > known.lastIndex) this.#remember(peer, { ...known, ...end })
  }

  /**
   * Persists what is known about a peer that has disconnected, because this node may stop before the peer
   * returns.
   */
  disconnected(peer: MemberId): void {
    this.#connected.delete(peer)
    if (this.#unsaved.has(peer)) this.#save(false)
  }

  /**
   * Increments this node's `age` counter if the node has written to disk since its last heartbeat. Peers
   * remember the counter, so a lower value later reveals an old copy of the data directory. The counter of an
   * idle node stays the same, which avoids needless writes. Heartbeats carry the new value once it is
   * durable.
   */
  advanceAge(): void {
    if (this.#options.clock.monotonicMs() < this.#retryAtMs) return
    const isOlder = this.#countRows() !== this.#writtenRows
    if (isOlder || this.#unsaved.size > 0) this.#save(isOlder)
  }

  #checkAllConnected(): void {
    if (this.#isVerified) return
    const { stores, transport } = this.#options
    const connected = new Set([stores.log.identity().memberId, ...transport.connected().map(({ id }) => id)])
    if (stores.shop.members.all().every(({ id }) => connected.has(id))) this.#markVerified()
  }

  #markVerified(): void {
    if (this.#isRolledBack) return
    this.#isVerified = true
    this.#verification.resolve()
  }

  #remember(peer: MemberId, known: KnownIncarnation | null): void {
    this.#known.set(peer, known)
    this.#unsaved.add(peer)
  }

  #save(isOlder: boolean): void {
    const { stores, logger } = this.#options
    // Skip saving while the log database waits to restart its write-ahead log. The next `advanceAge` saves
    // the same data.
    if (stores.log.pendingRestart() !== null) return
    const before = this.#countRows()
    const incarnations = new Map([...this.#unsaved].map((peer) => [peer, this.#knownIncarnation(peer)]))
    const isSaved = ignoreDiskFull(logger, 'cannot store the incarnations of peers', () =>
      stores.log.saveIncarnations(isOlder, incarnations, { isFlushed: false }),
    )
    if (!isSaved) {
      this.#retryAtMs = this.#options.clock.monotonicMs() + diskFullRetryDelayMs
      return
    }
    this.#unsaved.clear()
    stores.log
      .flushed()
      .catch((error: unknown) => logger.error({ reason: String(error) }, 'failed to flush the incarnations'))
    // Don't count this save as a disk write that advances this node's `age` counter. Saving a peer's new
    // counter would otherwise advance this node's counter, which the peer would save in turn, and two idle
    // nodes would keep writing forever.
    this.#writtenRows = isOlder ? this.#countRows() : this.#writtenRows + this.#countRows() - before
  }

  #countRows(): number {
    const { log, local } = this.#options.stores
    return log.writtenRows() + local.writtenRows()
  }
}
