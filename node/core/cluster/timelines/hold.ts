/**
 * Keeps a node from becoming the primary while its data may be an old snapshot or a clone. If that applies to
 * all voters, the shop is "on hold". See "The hold" in README.md.
 */

import type { ClusterStores } from '#node/core/cluster/members-table.ts'
import type { LogEntry } from '#node/core/raft/types.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import { Emitter } from '#util/emitter.ts'
import type { Environment } from '#util/environment.ts'
import { extendGenerations, findForkIndex } from '#util/generations.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import { pause } from '#util/timing.ts'
import type { HoldNote, StoredHistory } from './hold-note.ts'

/**
 * How long elections and external effects, such as emails, wait for a check of the backup. The wait is
 * limited so that an unreachable backup can't keep the shop closed.
 */
export const checkTimeoutMs = 5_000
/** The wait for the backup is counted in steps of this length. See `Hold.#waitForBackup`. */
const waitStepMs = 250
/**
 * If the wall clock jumps forward by more than this, the process may have been resumed from a VM snapshot
 * that includes memory.
 */
export const clockStepMsMax = 30_000
const readSizeBytes = 1024 * 1024

type HoldOptions = Environment & {
  stores: ClusterStores
  machineId: string | null
}

/** A comparison of this node's log with the backup that is due. */
type Check = {
  isStarted: boolean
  /** The monotonic time at which the backup had used up `checkTimeoutMs`, or Infinity until then. */
  overdueAtMs: number
  hasSeenPrimary: boolean
}

function isChange({ kind, data }: LogEntry): boolean {
  return kind === 'command' && !(tryParseJson(data) as { isHousekeeping?: true } | undefined)?.isHousekeeping
}

/**
 * Tracks the evidence that this node's data is old or cloned: the backup has later changes, or the machine
 * has changed. A node with such evidence starts no election, but it still follows a primary. So the shop
 * stops only if this applies to every voter, and one node's evidence never stops a running shop.
 */
export class Hold {
  /** Emitted when the result of `mayLead` may have changed. */
  readonly changed = new Emitter()
  readonly #options: HoldOptions
  #note: HoldNote
  #hasBackup = false
  /** Set while this node still has to compare its log with the backup. Otherwise null. */
  #check: Check | null = null
  #lastWallMs: number

  constructor(options: HoldOptions) {
    this.#options = options
    this.#note = options.stores.local.holdNote()
    this.#lastWallMs = options.clock.wallMs()
    const { machineId, stores } = options
    // Accept this machine if it is the one on which the data directory was last used. Also accept it if the
    // cluster was deliberately restored as a copy of the live shop, such as for testing. Such a copy sends
    // nothing to the outside, so running it on another machine is harmless.
    if ((this.#note.machineId ?? machineId) === machineId || stores.shop.timelines.isCopy())
      this.acceptMachine()
    // The data directory has moved to another machine, so store that machine's id. If the id can't be read,
    // change nothing, because a missing id neither proves nor disproves a move.
    else if (machineId !== null) this.#save({ movedTo: machineId })
  }

  /** Makes this node compare its log with the backup now, and again after each jump of its clock. */
  requireBackupCheck(): void {
    this.#hasBackup = true
    this.#scheduleCheck()
  }

  /**
   * Returns whether this node still has to compare its log with the backup. `withinMs` is how long the caller
   * is willing to wait for a backup that has not responded within `checkTimeoutMs`. Once the comparison has
   * been overdue for that long, the result is false.
   */
  isCheckDue(withinMs = Infinity): boolean {
    const { clock } = this.#options
    // Detect a jump of the wall clock on every call, and not only in a timer. After a VM is resumed from a
    // snapshot, a background job's timer may fire first, and the job must already see that a comparison is
    // due.
    const stepMs = clock.wallMs() - this.#lastWallMs
    this.#lastWallMs += stepMs
    if (stepMs > clockStepMsMax && this.#hasBackup) this.#scheduleCheck()
    return this.#check !== null && clock.monotonicMs() - this.#check.overdueAtMs < withinMs
  }

  /**
   * Compares this node's log with the logs in the backup, if a comparison is due. `readHistories` reads the
   * backup. After a successful comparison, this process makes no further one unless its clock jumps.
   *
   * @throws What `readHistories` throws. The comparison then stays due.
   */
  async check(readHistories: () => Promise<readonly StoredHistory[]>): Promise<void> {
    const check = this.isCheckDue() ? this.#check : null
    if (check === null) return
    if (!check.isStarted) void this.#waitForBackup(check)
    const histories = await readHistories()
    // Discard the backup's response if the clock has jumped meanwhile. The process may have been resumed from
    // a VM snapshot, in which case the response is as old as that snapshot.
    if (!this.isCheckDue() || this.#check !== check || this.#options.clock.isStopped) return
    this.#check = null
    const laterHistories = histories.filter((one) => this.#isAhead(one) && !this.#hasUnappliedFork(one))
    if (laterHistories.length > 0) this.#save({ laterHistories })
    this.changed.emit()
  }

  /**
   * Marks a comparison as overdue after `checkTimeoutMs`, counted from the first request to the backup.
   *
   * The time is counted in short steps, so a stall of this process counts as only one step. Otherwise a cold
   * disk or a throttled processor could use up the wait, and the node would sell from an old snapshot while
   * the backup's response is waiting to be read.
   */
  async #waitForBackup(check: Check): Promise<void> {
    const { clock } = this.#options
    check.isStarted = true
    for (let waitedMs = 0; waitedMs < checkTimeoutMs; waitedMs += waitStepMs) await pause(clock, waitStepMs)
    check.overdueAtMs = clock.monotonicMs()
  }

  /**
   * Records that another member is the primary. The shop is then known to be running, so elections no longer
   * wait for the comparison with the backup.
   */
  notePrimary(): void {
    if (this.#check !== null) this.#check.hasSeenPrimary = true
  }

  /**
   * Whether the data directory was last used on another machine. It becomes false when this node hears from a
   * member that has not moved.
   */
  get isMoved(): boolean {
    return this.#note.movedTo !== null
  }

  /** Records that the data directory belongs on this machine. */
  acceptMachine(): void {
    const { machineId } = this.#options
    if (this.#note.machineId !== machineId || this.isMoved) this.#save({ machineId, movedTo: null })
  }

  /** Returns the index of a change that the backup has and this node lacks, or 0 if it knows of none. */
  missingIndex(): LogIndex {
    const { laterHistories } = this.#note
    const ahead = laterHistories.filter((history) => this.#isAhead(history))
    // Forget the logs in the backup that this node has caught up with. A follower that was merely down is
    // behind the backup too, but only until it has applied the primary's entries.
    if (ahead.length < laterHistories.length) this.#save({ laterHistories: ahead })
    // Compare the backup with the end of this node's log, and not with its applied index, because a power
    // failure can leave committed entries unapplied. If applying those entries shows that they differ from
    // the backup's entries, the backup counts as ahead again.
    const lastIndex = this.#options.stores.log.lastIndex()
    return ahead.find((history) => this.#isAhead(history, lastIndex))?.changedIndex ?? 0
  }

  /**
   * Returns whether this node may start an election, run commands as the primary, and send anything other
   * than an alert to the outside.
   */
  mayLead(): boolean {
    return !this.#isWaiting() && this.missingIndex() === 0 && !this.isMoved
  }

  /**
   * Returns whether this node may vote for a candidate whose log ends at `lastIndex`. It refuses a candidate
   * that lacks a change which is known to be in the backup. The backup has only committed entries, so a
   * legitimate candidate has them all. This check matters when the candidate can't reach the backup itself.
   */
  mayVoteFor(lastIndex: LogIndex): boolean {
    return !this.#isWaiting() && lastIndex >= this.missingIndex()
  }

  #isWaiting(): boolean {
    return this.isCheckDue(0) && !this.#check!.hasSeenPrimary
  }

  /**
   * The members that have started from an old copy of their disk, and have not returned with current data
   * since.
   */
  get staleMembers(): readonly MemberId[] {
    return this.#note.staleMembers
  }

  /**
   * Records whether a member is running from an old copy of its disk. This is stored in `local.db`, so it
   * survives a restart of this node.
   */
  setStale(member: MemberId, isStale: boolean): void {
    if (this.staleMembers.includes(member) === isStale) return
    const others = this.staleMembers.filter((id) => id !== member)
    this.#save({ staleMembers: isStale ? [...others, member] : others })
  }

  /**
   * Records where the log ends at a clean shutdown. If `souk recover` has no backup to compare the disk with,
   * it offers to confirm a move to another machine only if the node was shut down cleanly before the move.
   */
  recordCleanStop(): void {
    // Record nothing after a move: a clean shutdown on the new machine does not show that the node was shut
    // down cleanly on the old machine.
    if (!this.isMoved) this.#save({ stoppedAtIndex: this.#options.stores.log.lastIndex() })
  }

  /**
   * Returns whether a log in the backup is ahead of this node: it has all of this node's changes, and also a
   * change that this node lacks. This node is assumed to have the entries through `endIndex`, which defaults
   * to the applied index.
   *
   * If each side has changes that the other lacks, the logs have forked. The result is then false, and the
   * backup module reports the fork.
   */
  #isAhead({ generations, changedIndex }: StoredHistory, endIndex?: LogIndex): boolean {
    const { shop } = this.#options.stores
    // Only nodes that follow the Raft log can be behind the backup. A non-voter has no log to compare.
    if (shop.replicationMode() !== 'log') return false
    const forkIndex = findForkIndex(shop.generations(), generations)
    const appliedIndex = shop.applied().index
    const sharedIndex = forkIndex < appliedIndex ? forkIndex : (endIndex ?? appliedIndex)
    return shop.lastChange().index <= forkIndex && sharedIndex < changedIndex
  }

  /**
   * Returns whether this node's unapplied log entries contain a change that the backup's log lacks. A power
   * failure can leave committed entries unapplied. Ignoring them would make a forked log look merely
   * outdated.
   */
  #hasUnappliedFork(history: StoredHistory): boolean {
    const { log, shop } = this.#options.stores
    let generations = shop.generations()
    for (let index = Math.max(shop.applied().index, log.snapshotIndex()); index < log.lastIndex();) {
      const entries = log.entries(index + 1, log.lastIndex(), readSizeBytes)
      generations = extendGenerations(generations, entries)
      const forkIndex = findForkIndex(generations, history.generations)
      if (entries.some((entry) => entry.index > forkIndex && isChange(entry))) return true
      index = entries.at(-1)?.index ?? Infinity
    }
    return false
  }

  #scheduleCheck(): void {
    const { stores } = this.#options
    if (stores.shop.clusterId() === null || stores.shop.timelines.isCopy()) return
    this.#check = { isStarted: false, overdueAtMs: Infinity, hasSeenPrimary: false }
    this.changed.emit()
  }

  #save(changes: Partial<HoldNote>): void {
    const { logger, stores } = this.#options
    this.#note = { ...this.#note, ...changes }
    ignoreDiskFull(logger, 'this node must check its data again after a restart', () =>
      stores.local.setHoldNote(this.#note),
    )
  }
}
