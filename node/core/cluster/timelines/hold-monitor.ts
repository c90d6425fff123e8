import type { FailureDetector } from '#node/core/cluster/failure-detector.ts'
import type { ClusterStores } from '#node/core/cluster/members-table.ts'
import type { Members } from '#node/core/cluster/members.ts'
import type { PrimaryTracker } from '#node/core/cluster/primary-tracker.ts'
import { quorumSize } from '#node/core/raft/quorum.ts'
import type { Environment } from '#util/environment.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'
import type { Hold } from './hold.ts'

/**
 * Why the shop is on hold.
 *
 * - `outdated`: the backup has changes that all live voters lack.
 * - `moved`: the data of all live voters was last used on other machines.
 * - `staleNodes`: the names of voters whose disks are old copies, and without which there is no majority.
 */
export type HoldCause = 'outdated' | 'moved' | { readonly staleNodes: readonly string[] }

type HoldMonitorOptions = Environment & {
  failureDetector: FailureDetector
  hold: Hold
  members: Members
  primaryTracker: PrimaryTracker
  stores: ClusterStores
}

/** Exchanges the nodes' evidence for a hold by heartbeat, and derives whether the whole shop is on hold. */
export class HoldMonitor {
  readonly #options: HoldMonitorOptions

  constructor(options: HoldMonitorOptions) {
    const { failureDetector, hold, primaryTracker, selfId } = options
    this.#options = options
    failureDetector.report(() => {
      const missingIndex = this.#findMissingIndex()
      return { ...(missingIndex > 0 && { missingIndex }), ...(hold.isMoved && { isMoved: true }) }
    })
    failureDetector.received.on(({ isMoved, isStale }, from) => {
      hold.setStale(from, isStale === true)
      // A member that is still on its own machine has accepted this node's handshake. So this node is one
      // replaced host of a running shop, and not part of a clone of all hosts.
      if (isMoved !== true && isStale !== true) hold.acceptMachine()
    })
    primaryTracker.changed.on((primary) => {
      if (primary !== null && primary.id !== selfId) hold.notePrimary()
    })
  }

  /**
   * Returns why the shop is on hold, or null. Without a live majority, the only possible cause is a voter
   * whose disk is an old copy, because a voter that is only down may have the current data.
   */
  findCause(): HoldCause | null {
    const { failureDetector, hold, members, primaryTracker } = this.#options
    if (primaryTracker.primaryForClients() !== null) return null
    const voters = this.#listVoters()
    const live = voters.filter((id) => failureDetector.alive(id))
    if (live.length >= quorumSize(voters.length)) {
      const reports = live.map((id) => failureDetector.lastHeartbeat(id))
      if (reports.every((report) => report?.missingIndex !== undefined)) return 'outdated'
      return reports.every((report) => report?.isMoved === true) ? 'moved' : null
    }
    const stale = hold.staleMembers.filter((id) => voters.includes(id))
    return stale.length === 0 ? null : { staleNodes: stale.flatMap((id) => members.get(id)?.node ?? []) }
  }

  /** A non-voter learns the voters from a primary. Until then, it takes all members for voters. */
  #listVoters(): readonly MemberId[] {
    const { members, primaryTracker } = this.#options
    const voters = primaryTracker.voters()
    return voters.length > 0 ? voters : members.list().map(({ id }) => id)
  }

  /**
   * Returns the index of a change that this node lacks, or 0. Without a primary, the indexes that other
   * voters report count too. This node may be unable to reach the backup, or may not have restarted, and so
   * not have compared its log with the backup.
   */
  #findMissingIndex(): LogIndex {
    const { failureDetector, hold, primaryTracker, stores } = this.#options
    const voters = primaryTracker.primary() === null ? this.#listVoters() : []
    const reported = voters.map((id) => failureDetector.lastHeartbeat(id)?.missingIndex ?? 0)
    return hold.missingIndex() || (reported.find((index) => index > stores.log.lastIndex()) ?? 0)
  }
}
