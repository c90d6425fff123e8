/**
 * Keeps a node from becoming the primary while its data may be old or a copy. See "The hold" in README.md.
 */

import type { ClusterStores } from '#node/core/cluster/members-table.ts'
import type { LogEntry } from '#node/core/raft/types.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import { Emitter } from '#util/emitter.ts'
import type { Environment } from '#util/environment.ts'
import { extendGenerations, findForkIndex } from '#util/generations.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import type { HoldNote, StoredHistory } from './hold-note.ts'

/** How long output and elections wait for a check. A backup that is down must not keep the shop closed. */
export const checkTimeoutMs = 5_000
/** A larger step of the wall clock means that this process may have resumed from a snapshot with memory. */
export const clockStepMsMax = 30_000
const readSizeBytes = 1024 * 1024

type HoldOptions = Environment & {
  stores: ClusterStores
  machineId: string | null
}

function isChange({ kind, data }: LogEntry): boolean {
  return kind === 'command' && !(tryParseJson(data) as { isHousekeeping?: true } | undefined)?.isHousekeeping
}

/**
 * One node's evidence that its data is old or a copy. A node with evidence does not campaign, but it still
 * follows a primary. So the shop is on hold only if no voter can lead, and one node's evidence never stops a
 * running shop.
 */
export class Hold {
  /** Emitted when the result of `mayLead` may have changed. */
  readonly changed = new Emitter()
  readonly #options: HoldOptions
  #note: HoldNote
  #hasBackup = false
  /** The comparison with the backup that is due, or null if there is none. */
  #check: { readonly sinceMs: number; hasSeenPrimary: boolean } | null = null
  #lastWallMs: number

  constructor(options: HoldOptions) {
    this.#options = options
    this.#note = options.stores.local.holdNote()
    this.#lastWallMs = options.clock.wallMs()
    const { machineId, stores } = options
    // A copy that an operator has made on purpose sends nothing, so it needs no hold.
    if ((this.#note.machineId ?? machineId) === machineId || stores.shop.timelines.isCopy())
      this.acceptMachine()
    // A start without an id is no evidence either way, so it neither begins a hold nor ends one.
    else if (machineId !== null) this.#save({ movedTo: machineId })
  }

  /** Makes this node compare its log with the backup now, and again after each jump of its clock. */
  requireBackupCheck(): void {
    this.#hasBackup = true
    this.#scheduleCheck()
  }

  /**
   * Returns whether a comparison with the backup has been due for less than `withinMs`. Callers pass how long
   * they are willing to wait for a backup that does not respond.
   */
  isCheckDue(withinMs = Infinity): boolean {
    const { clock } = this.#options
    // Look for a jump here, and not only in a timer. After a resume, the timer of a job may fire first.
    const stepMs = clock.wallMs() - this.#lastWallMs
    this.#lastWallMs += stepMs
    if (stepMs > clockStepMsMax && this.#hasBackup) this.#scheduleCheck()
    return this.#check !== null && clock.monotonicMs() - this.#check.sinceMs < withinMs
  }

  /**
   * Runs the comparison with the backup, if a comparison is due. `readHistories` returns the backup's
   * histories. After a success, later changes in the backup can't hold this process until its clock jumps.
   * @throws What `readHistories` throws. The comparison then stays due.
   */
  async check(readHistories: () => Promise<readonly StoredHistory[]>): Promise<void> {
    const check = this.isCheckDue() ? this.#check : null
    if (check === null) return
    const histories = await readHistories()
    // Discard the response if the clock has jumped meanwhile, because it may be as old as the snapshot.
    if (!this.isCheckDue() || this.#check !== check || this.#options.clock.isStopped) return
    this.#check = null
    const laterHistories = histories.filter((one) => this.#isAhead(one) && !this.#hasUnappliedFork(one))
    if (laterHistories.length > 0) this.#save({ laterHistories })
    this.changed.emit()
  }

  /** Stops waiting for the backup before an election, because the shop is running already. */
  notePrimary(): void {
    if (this.#check !== null) this.#check.hasSeenPrimary = true
  }

  /** Whether the data directory was last used on another machine, and no member has accepted it since. */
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
    // A secondary that has only been down is behind too, until it has applied the primary's entries.
    if (ahead.length < laterHistories.length) this.#save({ laterHistories: ahead })
    // Compare with the end of the log, because a power failure can leave committed entries unapplied. If
    // these entries differ from the history's entries, the history counts as ahead again once they are
    // applied.
    const lastIndex = this.#options.stores.log.lastIndex()
    return ahead.find((history) => this.#isAhead(history, lastIndex))?.changedIndex ?? 0
  }

  /** Returns whether this node may campaign, run commands as the primary, and send anything but an alert. */
  mayLead(): boolean {
    return !this.#isWaiting() && this.missingIndex() === 0 && !this.isMoved
  }

  /**
   * Returns whether this node may vote for a candidate whose log ends at `lastIndex`. The backup has only
   * committed entries, so a rightful candidate has them all. This check keeps the shop on hold when the
   * candidate itself can't reach the backup.
   */
  mayVoteFor(lastIndex: LogIndex): boolean {
    return !this.#isWaiting() && lastIndex >= this.missingIndex()
  }

  #isWaiting(): boolean {
    return this.isCheckDue(checkTimeoutMs) && !this.#check!.hasSeenPrimary
  }

  /** The members that have started from an old copy of their disk, and have not come back since. */
  get staleMembers(): readonly MemberId[] {
    return this.#note.staleMembers
  }

  /** Records whether a member's disk is an old copy. The record outlasts a restart of this node. */
  setStale(member: MemberId, isStale: boolean): void {
    if (this.staleMembers.includes(member) === isStale) return
    const others = this.staleMembers.filter((id) => id !== member)
    this.#save({ staleMembers: isStale ? [...others, member] : others })
  }

  /** Records where the log ends at a clean stop. `souk recover` offers to confirm a move only after one. */
  recordCleanStop(): void {
    // A stop on the new machine says nothing about how the node ended on the old one.
    if (!this.isMoved) this.#save({ stoppedAtIndex: this.#options.stores.log.lastIndex() })
  }

  /**
   * Returns whether a history has all of this node's changes, and also a change that this node lacks. This
   * node is taken to have the entries through `endIndex`, which defaults to the applied index. If each side
   * has changes of its own, neither side is ahead, and the backup's writer reports two histories.
   */
  #isAhead({ generations, changedIndex }: StoredHistory, endIndex?: LogIndex): boolean {
    const { shop } = this.#options.stores
    // A non-voter has no log that could be behind.
    if (shop.replicationMode() !== 'log') return false
    const forkIndex = findForkIndex(shop.generations(), generations)
    const appliedIndex = shop.applied().index
    const sharedIndex = forkIndex < appliedIndex ? forkIndex : (endIndex ?? appliedIndex)
    return shop.lastChange().index <= forkIndex && sharedIndex < changedIndex
  }

  /**
   * Returns whether the entries that are not applied yet have a change that a history lacks. A power failure
   * can undo the applying of committed entries, and must not make a shop with two histories look outdated.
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
    const { clock, stores } = this.#options
    if (stores.shop.clusterId() === null || stores.shop.timelines.isCopy()) return
    this.#check = { sinceMs: clock.monotonicMs(), hasSeenPrimary: false }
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
