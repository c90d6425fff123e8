import type { ClusterClock } from '#node/core/log/cluster-clock.ts'
import type { RaftDriver } from '#node/core/log/driver.ts'
import type { GossipVerdict, MessageOf } from '#node/core/network/messages.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import { isFarAhead } from '#node/core/raft/types.ts'
import { Emitter } from '#util/emitter.ts'
import type { Environment } from '#util/environment.ts'
import type { MemberId } from '#util/ids.ts'
import { every } from '#util/timing.ts'
import type { MessageFields } from './fields.ts'
import type { ClusterRows } from './members-table.ts'
import type { Members } from './members.ts'
import { announcementSchema, announcementTopic } from './messages.ts'

/**
 * How often the primary gossips its term, voters and data versions, so that a lost message is soon replaced.
 */
const announceIntervalMs = 1_000
/**
 * The delay between a change and the primary's announcement of it, so that a burst of changes is announced
 * once.
 */
const announceSoonDelayMs = 30
/** A node forgets who the primary is when the primary's last announcement is older than this. */
const hintTtlMs = 4_000

type Announcement = MessageOf<typeof announcementTopic>
/** An announcement (the primary's periodic gossip message), with the monotonic time of its arrival. */
type ReceivedAnnouncement = Announcement & { readonly receivedAtMs: number }

type AnnouncerOptions = Environment & {
  clusterTime: ClusterClock
  fields: MessageFields
  members: Members
  raftDriver: RaftDriver
  rpc: RpcRouter
  shop: ClusterRows
}

/**
 * Gossips the primary's announcements (term, voters, newest versions) and tracks the newest one received. A
 * term learned by gossip is never persisted.
 */
export class Announcer {
  /** Emitted when an announcement from another member is accepted. */
  readonly received = new Emitter<[message: Announcement]>()
  /** Emitted when this node announces itself as primary. */
  readonly announced = new Emitter<[message: Announcement]>()
  readonly #options: AnnouncerOptions
  #hint: ReceivedAnnouncement | null = null
  #isDue = false

  constructor(options: AnnouncerOptions) {
    this.#options = options
    options.rpc.subscribe(announcementTopic, (message, from) => this.#receive(message, from))
    options.raftDriver.changed.on(() => {
      if (options.raftDriver.raft.role === 'primary') this.announceSoon()
    })
    options.members.changed.on(() => this.announceSoon())
  }

  start(): void {
    every(this.#options.clock, announceIntervalMs, () => this.#announce())
  }

  /** Returns the newest announcement, or null if it has expired. */
  hint(): ReceivedAnnouncement | null {
    const hint = this.#hint
    if (hint === null || this.#options.clock.monotonicMs() - hint.receivedAtMs > hintTtlMs) return null
    return hint
  }

  /**
   * Returns the newest announcement, however old. Its voter list stays valid until a newer one replaces it.
   */
  lastReceived(): ReceivedAnnouncement | null {
    return this.#hint
  }

  /**
   * Expires the current announcement if it came from `member`. Called when that member is declared dead, so
   * that this node stops treating it as the primary.
   */
  died(member: MemberId): void {
    if (this.#hint?.primary === member) this.#hint = { ...this.#hint, receivedAtMs: Number.NEGATIVE_INFINITY }
  }

  /**
   * Schedules an announcement. Whether this node is primary is checked only when the timer fires, because a
   * newly elected primary does not have its lease yet.
   */
  announceSoon(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.#options.clock.timer(announceSoonDelayMs, () => {
      this.#isDue = false
      this.#announce()
    })
  }

  #announce(): void {
    const { shop, selfId, rpc, raftDriver, members, clusterTime, fields } = this.#options
    if (!members.selfIsMember()) return
    const { version } = shop.versions.current()
    const { index, term, config } = shop.applied()
    const message: Omit<Announcement, 'clusterTimeMs' | 'calendar'> = {
      term: raftDriver.raft.term,
      primary: selfId,
      catalogVersion: version,
      membersVersion: members.version(),
      ...fields.collect(announcementSchema),
      voters: [...config.voters],
      learners: [...config.learners],
      configIndex: index,
      configTerm: term,
    }
    // Check the lease after reading the state, so that a deposed primary never announces.
    if (!raftDriver.isPrimary()) return
    const announcement = {
      ...message,
      clusterTimeMs: clusterTime.advance(),
      calendar: clusterTime.calendar(),
    }
    this.#accept(announcement)
    rpc.publish(announcementTopic, announcement)
    this.announced.emit(announcement)
  }

  #receive(message: Announcement, from: MemberId): GossipVerdict {
    const knownTerm = Math.max(this.#options.raftDriver.raft.term, this.#hint?.term ?? 0)
    if (message.primary !== from || isFarAhead(message.term, knownTerm)) return 'reject'
    if (this.#isStale(message)) return 'ignore'
    this.#accept(message)
    this.received.emit(message)
    return 'accept'
  }

  /** Returns whether an announcement is older than the one already accepted. Gossip can reorder messages. */
  #isStale({ term, configIndex }: Announcement): boolean {
    const hint = this.#hint
    return hint !== null && (term < hint.term || (term === hint.term && configIndex < hint.configIndex))
  }

  #accept(message: Announcement): void {
    this.#hint = { ...message, receivedAtMs: this.#options.clock.monotonicMs() }
  }
}
