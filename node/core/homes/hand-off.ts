import { completeHandOff } from '#node/core/cluster/commands.ts'
import type { PlacementVersions } from '#node/core/cluster/failure-detector.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import type { LogIndex } from '#util/ids.ts'
import type { AssignmentStore } from './assignments.ts'
import type { HomeContext } from './context.ts'
import type { UserData } from './user-data.ts'

type Homes = { readonly assignments: AssignmentStore; readonly data: UserData }
type Checkpoint = { readonly version: LogIndex; readonly atMs: number }

/**
 * Tracks the move of users' data to new server sets (the members that store each user's data) after the
 * member list changes.
 *
 * 1. Every member scans its data under the new list, and stops writing to the earlier sets. It reports this
 *    as `placedVersion`.
 * 2. Every member waits until the scanned data is replicated in the new sets. It reports this as
 *    `handedOffVersion`.
 *
 * The primary then tells all members to forget the earlier sets.
 */
export class HandOffTracker {
  readonly #context: HomeContext
  readonly #homes: Homes
  #scanned: Checkpoint = { version: 0, atMs: 0 }
  #placed: Checkpoint = { version: 0, atMs: 0 }
  #own: PlacementVersions = { placedVersion: 0, handedOffVersion: 0 }
  #isProposing = false

  constructor(context: HomeContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
    context.failureDetector.report(() => this.#own)
    context.members.changed.on(() => this.#dropFounderPlacements())
  }

  /**
   * Drops the member list from the time when this node was the cluster's only member, provided that this node
   * stores no user's data. As long as that list is retained, this node counts as a former replica of every
   * user. Reading any user's data would then need this node's response, and would fail while this node is
   * down.
   */
  #dropFounderPlacements(): void {
    const { log, members, selfId } = this.#context
    const first = members.placements().findLast((list) => list.members.some(({ id }) => id !== selfId))
    if (
      first !== undefined &&
      log.isPrimary() &&
      this.#homes.assignments.isEmpty() &&
      this.#homes.data.isEmpty()
    )
      this.#proposeCompletion(first.since)
  }

  /**
   * Records that this node has checked, for all the data that it stores, which members must store that data
   * under version `version` of the member list.
   */
  scanned(version: LogIndex): void {
    if (version > this.#scanned.version) this.#scanned = this.#now(version)
  }

  /**
   * Updates this node's progress in moving users' data to new server sets. On the primary, also proposes
   * `member.complete-hand-off` once all members are done.
   */
  tick(): void {
    const { members, log, failureDetector } = this.#context
    if (!members.selfIsMember()) return
    const placedVersion = this.#reached(this.#own.placedVersion, this.#scanned)
    this.#own = { ...this.#own, placedVersion }
    const clusterPlacedVersion = this.#minVersion('placedVersion')
    if (clusterPlacedVersion > this.#placed.version) this.#placed = this.#now(clusterPlacedVersion)
    const before = this.#own.handedOffVersion
    this.#own = { ...this.#own, handedOffVersion: this.#reached(before, this.#placed) }
    // Send a heartbeat as soon as this node has moved all its data: the primary waits for it, and the next
    // regular one may be seconds away.
    if (before < members.version() && this.#own.handedOffVersion === members.version())
      failureDetector.announce()
    if (log.isPrimary()) this.#proposeCompletion(this.#minVersion('handedOffVersion'))
  }

  /**
   * Proposes to drop the member lists that are older than the list in effect at `version`, because all users'
   * data has moved to the newer replicas.
   */
  #proposeCompletion(version: LogIndex): void {
    const { log, members, logger } = this.#context
    const superseding = members.placements().slice(0, -1)
    const isDue = superseding.some(({ since }) => since <= version)
    if (!isDue || this.#isProposing) return
    this.#isProposing = true
    log
      .submit(completeHandOff, { version })
      .catch((error: unknown) => {
        rethrowUnexpected(error)
        logger.debug({ code: error.code }, 'could not drop earlier placements; retrying')
      })
      .finally(() => {
        this.#isProposing = false
      })
  }

  #now(version: LogIndex): Checkpoint {
    return { version, atMs: this.#context.clock.monotonicMs() }
  }

  #reached(before: LogIndex, { version, atMs }: Checkpoint): LogIndex {
    return version > before && !this.#homes.data.hasWaitedSince(atMs) ? version : before
  }

  /**
   * Returns the lowest member list version that any member reports for `phase`. A member without a heartbeat
   * counts as 0.
   */
  #minVersion(phase: keyof PlacementVersions): LogIndex {
    const { members, failureDetector, selfId } = this.#context
    const reports = members.list().map(({ id }) => (id === selfId ? this.#own : failureDetector.get(id)))
    return Math.min(...reports.map((versions) => versions?.[phase] ?? 0))
  }
}
