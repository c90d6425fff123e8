import { writeDurably } from '#node/core/sqlite/group-commit.ts'
import type { Clock, Logger, ClusterTime } from '#util/clock.ts'
import { checkCalendar, clockToleranceMs, isSameCalendar, type Calendar } from './calendar.ts'
import {
  advanceClusterTimeMs,
  initialClusterTimeMs,
  followClusterTimeMs,
  nextTimestampMs,
  stepMaxMs,
} from './cluster-time.ts'
import type { Command } from './commands.ts'
import type { LogRows } from './rows.ts'

/** How often cluster time is persisted when nothing else does it: on a non-voter, or in an idle log. */
export const clusterTimePersistIntervalMs = 10 * 60_000

type ClusterClockOptions = {
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>
  readonly logger: Logger
  readonly shop: LogRows
  /** Returns the wall clocks of the other live members, and whether they make a quorum with this node. */
  readonly readPeerClocks: () => { wallsMs: readonly number[]; isQuorum: boolean }
}

/**
 * This node's view of the two replicated clocks: cluster time, which measures durations and stops while the
 * cluster is down, and the calendar, which gives dates. The primary advances them. Other members learn them
 * from the log or from announcements.
 */
export class ClusterClock implements ClusterTime {
  readonly #options: ClusterClockOptions
  /** 0 until cluster time is known from disk or from another member. */
  #timeMs: number
  /** The monotonic time of the last update. */
  #updatedAtMs: number
  #hasAnnouncement = false
  #calendar: Calendar
  /** The calendar's state in `shop.db` when this node last read it. */
  #storedCalendar: Calendar
  /**
   * The primary's cluster time minus this node's monotonic time. With this difference, the calendar (the
   * clock for dates) keeps running between updates of cluster time, and while there is no primary. The value
   * is null until this node hears from a primary. Until then the calendar uses the wall clock, because no
   * other clock can tell how long this node was down.
   */
  #primaryLeadMs: number | null = null
  #resumedAtMs: number | null = null
  /**
   * What the primary adds to its own wall clock to timestamp a command. It is 0 unless that clock is off by
   * more than a minute.
   */
  #correctionMs = 0
  #lastAtMs = 0

  constructor(options: ClusterClockOptions) {
    this.#options = options
    this.#timeMs = options.shop.clusterTimeMs()
    this.#updatedAtMs = options.clock.monotonicMs()
    this.#calendar = this.#storedCalendar = options.shop.calendar()
  }

  /**
   * Returns cluster time, or the wall clock while cluster time is unknown and this node serves no requests
   * yet.
   */
  nowMs(): number {
    return Math.floor(this.#timeMs === 0 ? this.#options.clock.wallMs() : this.#timeMs)
  }

  persistedMs(): number {
    return this.#options.shop.clusterTimeMs()
  }

  calendarMs(): number {
    const { clock } = this.#options
    const { offsetMs } = this.#calendar
    const primaryMs =
      this.#primaryLeadMs === null ? clock.wallMs() - offsetMs : clock.monotonicMs() + this.#primaryLeadMs
    return Math.floor(Math.max(this.nowMs(), primaryMs)) + offsetMs
  }

  calendar(): Calendar {
    return this.#calendar
  }

  /**
   * Advances cluster time and returns it, for a log entry or an announcement. Only the primary may call this.
   */
  advance(): number {
    const wallMs = this.#options.clock.wallMs()
    if (this.#timeMs === 0) this.#set(initialClusterTimeMs(wallMs))
    this.checkClocks()
    const elapsedMs = this.#elapsedMs()
    const { offsetMs, isDoubted } = this.#calendar
    const targetMs = isDoubted ? this.#timeMs + elapsedMs : wallMs + this.#correctionMs - offsetMs
    this.#set(advanceClusterTimeMs(this.#timeMs, targetMs, elapsedMs))
    this.#primaryLeadMs = this.#timeMs - this.#updatedAtMs
    return this.nowMs()
  }

  /**
   * Advances cluster time like `advance`, and returns the time fields of a new command. `calendar` is
   * included only if its state differs from the stored one.
   */
  stamp(): Pick<Command, 'atMs' | 'clusterTimeMs' | 'calendar'> {
    const clusterTimeMs = this.advance()
    const atMs = nextTimestampMs(this.#lastAtMs, this.#options.clock.wallMs() + this.#correctionMs)
    this.#lastAtMs = atMs
    const calendar = this.#calendar
    return isSameCalendar(calendar, this.#storedCalendar)
      ? { atMs, clusterTimeMs }
      : { atMs, clusterTimeMs, calendar }
  }

  /**
   * Moves the calendar to the members' wall clocks if that is plausible or `isConfirmed`. Only the primary
   * may call this.
   */
  checkClocks(isConfirmed = false): void {
    const { clock } = this.#options
    const wallMs = clock.wallMs()
    const clusterTimeMs = this.#timeMs + Math.min(this.#elapsedMs(), stepMaxMs)
    const { wallsMs, isQuorum } = this.#options.readPeerClocks()
    const uptimeMs = clock.monotonicMs() - this.#notePrimary()
    const readings = { clusterTimeMs, wallsMs: [wallMs, ...wallsMs], isQuorum, uptimeMs, isConfirmed }
    const [calendar, timestampMs] = checkCalendar(this.#calendar, readings)
    this.#calendar = calendar
    this.#correctionMs = Math.abs(timestampMs - wallMs) <= clockToleranceMs ? 0 : timestampMs - wallMs
  }

  /**
   * Notes that the cluster has a primary now. Returns the monotonic time since which it has had a primary.
   * Gaps of up to `stepMaxMs` are ignored.
   */
  #notePrimary(): number {
    if (this.#resumedAtMs === null || this.#elapsedMs() > stepMaxMs)
      this.#resumedAtMs = this.#options.clock.monotonicMs()
    return this.#resumedAtMs
  }

  /** Catches up with the persisted cluster time after entries or a snapshot were applied. */
  onApplied(): void {
    const rowMs = this.#options.shop.clusterTimeMs()
    if (rowMs > this.#timeMs) this.#set(rowMs)
    const stored = this.#options.shop.calendar()
    if (!isSameCalendar(stored, this.#storedCalendar)) this.#calendar = this.#storedCalendar = stored
  }

  /** Initializes cluster time on a joining node from the member list that it received. */
  initialize(receivedMs: number): void {
    if (this.#timeMs === 0) this.#set(receivedMs)
  }

  /** Moves toward the cluster time that the primary announced, and adopts its calendar. */
  onAnnouncement(announcedMs: number, calendar: Calendar): void {
    this.#calendar = calendar
    this.#primaryLeadMs = announcedMs - this.#options.clock.monotonicMs()
    this.#notePrimary()
    const isNonVoter = this.#options.shop.replicationMode() === 'broadcast'
    // A restarted non-voter jumps to the first announced time, because it can't know how long it was down.
    // Voters get the time from the log.
    const isFirst = this.#timeMs === 0 || (isNonVoter && !this.#hasAnnouncement)
    this.#hasAnnouncement ||= isNonVoter
    const timeMs = isFirst ? announcedMs : followClusterTimeMs(this.#timeMs, announcedMs, this.#elapsedMs())
    if (timeMs > this.#timeMs) this.#set(timeMs)
    if (isNonVoter) this.#persistIfDue()
  }

  #elapsedMs(): number {
    return this.#options.clock.monotonicMs() - this.#updatedAtMs
  }

  #set(timeMs: number): void {
    this.#timeMs = timeMs
    this.#updatedAtMs = this.#options.clock.monotonicMs()
  }

  /**
   * Periodically writes the cluster time to disk on a non-voter. Voters need no such write, because applying
   * log entries stores the time.
   */
  #persistIfDue(): void {
    const { shop, logger } = this.#options
    const nowMs = this.nowMs()
    if (nowMs - shop.clusterTimeMs() < clusterTimePersistIntervalMs) return
    writeDurably(shop, () => shop.setClusterTimeMs(Math.max(nowMs, shop.clusterTimeMs()))).catch(
      (error: unknown) => logger.warn({ reason: String(error) }, 'cluster time is not persisted'),
    )
  }
}
