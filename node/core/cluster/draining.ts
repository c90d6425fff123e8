import type { RaftDriver } from '#node/core/log/driver.ts'
import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { Environment } from '#util/environment.ts'
import type { MemberId } from '#util/ids.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { ClusterStores } from './members-table.ts'
import type { Members } from './members.ts'
import type { Readiness } from './readiness.ts'

/**
 * Why a member drains (gives its users and the primary role to other members) without an operator's request.
 */
export type DrainReason =
  | 'starting'
  | 'stopping'
  | 'storage-failed'
  | 'disk-full'
  | 'halted'
  | 'behind'
  | 'no-route'
  | 'slow'

/**
 * The log message for each reason why a node gives up its users. The Raft driver supplies the one for
 * `halted`.
 */
const reasonTexts: { readonly [Reason in Exclude<DrainReason, 'halted'>]: string } = {
  stopping: 'it is being stopped',
  starting: 'it is starting',
  'disk-full': 'the disk is full',
  'storage-failed': 'its files are lost or damaged',
  behind: 'the catalog is behind',
  'no-route': 'it has no route to the primary',
  slow: 'it is far slower than its peers',
}
/** How often a full disk is probed for free space. */
const retryDelayMs = 5_000
/**
 * The free space that a node with a full disk needs before it accepts users again. With less, the first user
 * would fill the disk again.
 */
const spaceMinBytes = 1024 * 1024

type DrainTrackerOptions = Environment & {
  failureDetector: FailureDetector
  members: Members
  raftDriver: RaftDriver
  readiness: Readiness
  stores: ClusterStores
}

/** Tracks which members are draining, that is, giving their users and the primary role to other members. */
export class DrainTracker {
  readonly #options: DrainTrackerOptions
  #hasBeenReady = false
  #isLocalFull = false
  #isStopping = false
  #hasStorageFailed = false
  readonly #reasonChecks: (() => DrainReason | null)[] = []
  #reason: DrainReason | null = null

  constructor(options: DrainTrackerOptions) {
    this.#options = options
    options.readiness.add(() => (this.#isStopping ? 'this node is being stopped' : null))
    options.failureDetector.report(() => ({ draining: this.isDraining(options.selfId) }))
  }

  /** Registers a check that returns a reason for this node to drain, or null. */
  addReason(check: () => DrainReason | null): void {
    this.#reasonChecks.push(check)
  }

  isDraining(member: MemberId): boolean {
    const { selfId, members, failureDetector } = this.#options
    if (members.get(member)?.draining === true) return true
    return member === selfId ? this.ownReason() !== null : (failureDetector.get(member)?.draining ?? false)
  }

  /** Returns whether the member is alive and not draining, so that it can take over users. */
  acceptsUsers(member: MemberId): boolean {
    const { selfId, failureDetector } = this.#options
    const isKnownAlive =
      member === selfId || (failureDetector.alive(member) && failureDetector.get(member) !== null)
    return isKnownAlive && !this.isDraining(member)
  }

  /**
   * Returns whether the member `draining` should give up its users: it is draining, and another of `members`
   * can take them over.
   */
  shouldYield(draining: MemberId, members: readonly MemberId[]): boolean {
    return (
      this.isDraining(draining) && members.some((other) => other !== draining && this.acceptsUsers(other))
    )
  }

  beforeStop(): void {
    this.#isStopping = true
    this.ownReason()
  }

  /**
   * Records that this node's files are lost or corrupt, so that its final heartbeat before shutdown reports
   * it.
   */
  storageFailed(): void {
    this.#hasStorageFailed = true
  }

  /** Records that a write failed on a full disk. The node drains until space is available again. */
  reportDiskFull(): void {
    if (this.#isLocalFull) return
    this.#isLocalFull = true
    this.#retryLater()
  }

  #retryLater(): void {
    const { clock, stores } = this.#options
    clock.timer(retryDelayMs, () => {
      try {
        stores.local.reserve(spaceMinBytes)
        this.#isLocalFull = false
      } catch (error) {
        if (!isDiskFull(error)) throw error
        this.#retryLater()
      }
    })
  }

  /** Returns why this node drains on its own initiative, or null. Logs and announces each change. */
  ownReason(): DrainReason | null {
    const { clock, logger, failureDetector, raftDriver } = this.#options
    const reason = this.#findReason()
    if (reason === this.#reason) return reason
    const before = this.#reason
    this.#reason = reason
    const text = reason === 'halted' ? raftDriver.halted : reason && reasonTexts[reason]
    if (reason === null) logger.info({ before }, 'this node accepts users again')
    else if (this.#hasBeenReady && !this.#isStopping)
      logger.warn({ reason: text }, 'this node is draining its users and the primary role')
    clock.defer(() => failureDetector.announce())
    return reason
  }

  #findReason(): DrainReason | null {
    const { raftDriver, readiness } = this.#options
    if (this.#hasStorageFailed) return 'storage-failed'
    if (this.#isStopping) return 'stopping'
    if (this.#isLocalFull || raftDriver.isFull) return 'disk-full'
    if (raftDriver.halted !== null) return 'halted'
    this.#hasBeenReady ||= readiness.reason() === null
    if (!this.#hasBeenReady) return 'starting'
    return this.#reasonChecks.map((check) => check()).find((reason) => reason !== null) ?? null
  }
}
