import type { LogClient } from '#node/core/log/client.ts'
import type { ClusterClock } from '#node/core/log/cluster-clock.ts'
import { isTooOld, type ReleaseLevels } from '#node/core/log/feature-level.ts'
import { dayMs } from '#util/durations.ts'
import type { Environment } from '#util/environment.ts'
import { ignoreExpected, conflict } from '#util/errors.ts'
import { formatList } from '#util/format-list.ts'
import { seePage } from '#util/pages.ts'
import { every, noPrimary } from '#util/timing.ts'
import { finalizeUpgrade } from './commands.ts'
import type { Admission } from './joining/admission.ts'
import type { Members } from './members.ts'
import type { MemberList } from './messages.ts'
import type { Readiness } from './readiness.ts'

/**
 * How long after the last member's upgrade the upgrade is finalized automatically. Until then, every member
 * can still be downgraded. Time during which the cluster is down does not count.
 */
export const finalizeAfterMs = dayMs
const checkIntervalMs = 10_000
const memberListTimeoutMs = 4_000

/** The progress of a rolling upgrade. */
export type UpgradeStatus = {
  /**
   * - `rolling`: the members run different releases.
   * - `pending`: all members run a release with a higher feature level, but the upgrade is not finalized yet.
   * - `none`: no upgrade is in progress.
   */
  readonly state: 'none' | 'rolling' | 'pending'
  /** The cluster's feature level, or null while this node is in no cluster. */
  readonly level: number | null
  /**
   * The time until the upgrade is finalized automatically, or null unless all members have a higher level.
   */
  readonly finalizesInMs: number | null
}

type UpgradeServiceOptions = Environment & {
  admission: Admission
  clusterTime: ClusterClock
  commands: ReleaseLevels
  fatal: (error: unknown) => void
  log: LogClient
  members: Members
  readiness: Readiness
  release: string
}

/**
 * Reports on upgrades, and finalizes them after a day or on an operator's request.
 *
 * A cluster that has skipped a release is below the oldest level at which this release works. It finalizes as
 * soon as every member runs this release, and is not ready before.
 */
export class UpgradeService {
  readonly #options: UpgradeServiceOptions

  constructor(options: UpgradeServiceOptions) {
    this.#options = options
    // The node must still take its part in replication, or no member could be removed.
    options.readiness.addForIngress(() => this.explainWait())
    options.members.received.on((list) => this.#checkPeer(list))
  }

  /**
   * Stops this node if the cluster is too old for it, and a peer still runs an older release. That peer may
   * be keeping the shop open, which it couldn't with this node as the primary.
   */
  #checkPeer({ clusterLevel, senderLevel = 0 }: MemberList): void {
    const { commands, fatal, members, release } = this.#options
    // Either of the two nodes may have been down while the cluster finalized its last upgrade.
    const isOld = [members.clusterLevel(), clusterLevel].every((level) => isTooOld(level, commands))
    if (!isOld || senderLevel >= commands.featureLevel) return
    const advice =
      `the shop is at feature level ${clusterLevel!.level}, so Souk ${release} can't run beside the older ` +
      'release of another node. Go back to that release on this host, or stop all nodes before you upgrade ' +
      `them. ${seePage('troubles/upgrade-failed')}`
    fatal(conflict(advice))
  }

  /** Returns what a cluster that is too old for this release waits for, or null if it is not too old. */
  explainWait(): string | null {
    const { commands, members, release } = this.#options
    if (!isTooOld(members.clusterLevel(), commands)) return null
    const names = members.list().flatMap(({ node, level }) => (level >= commands.featureLevel ? [] : node))
    return names.length === 0
      ? 'the upgrade is being finalized'
      : `the upgrade waits for ${formatList(names, 'and')} to start with Souk ${release}`
  }

  start(): void {
    const { clock, logger, members } = this.#options
    let known = members.clusterLevel()?.level
    members.changed.on(() => {
      const { level, release, index } = members.clusterLevel() ?? {}
      if (known !== undefined && level !== known)
        logger.info({ featureLevel: level, release, index }, 'the upgrade is finalized')
      known = level
      this.#finalizeIfDue()
    })
    every(clock, checkIntervalMs, () => this.#finalizeIfDue())
  }

  #finalizeIfDue(): void {
    const { log, members } = this.#options
    if (!log.isPrimary() || this.status().finalizesInMs !== 0) return
    const { upgradedAtMs } = members.clusterLevel()!
    const level = Math.min(...members.list().map((member) => member.level))
    log.submit(finalizeUpgrade, { level, upgradedAtMs }).catch(ignoreExpected)
  }

  status(): UpgradeStatus {
    const { clusterTime, commands, members } = this.#options
    const current = members.clusterLevel()
    if (current === null) return { state: 'none', level: null, finalizesInMs: null }
    const isUrgent = isTooOld(current, commands)
    const isPending = members
      .list()
      .every(({ level }) => (isUrgent ? level >= commands.featureLevel : level > current.level))
    const isRolling = new Set(members.list().map(({ level, release }) => `${level} ${release}`)).size > 1
    const remainingMs = isUrgent ? 0 : Math.ceil(current.upgradedAtMs + finalizeAfterMs - clusterTime.nowMs())
    return {
      state: isPending ? 'pending' : isRolling ? 'rolling' : 'none',
      level: current.level,
      finalizesInMs: isPending ? Math.max(0, remainingMs) : null,
    }
  }

  /**
   * Finalizes the upgrade now, which enables the features of the members' release. Does nothing if they are
   * already enabled.
   *
   * @throws `conflict` if a member still runs an older release; `no-primary`; `outcome-unknown`.
   */
  async finalize(): Promise<void> {
    const { admission, log, members } = this.#options
    await admission.fetchFromPrimary(memberListTimeoutMs)
    if (members.list().length === 0) throw noPrimary('this node is not in a cluster yet')
    const level = Math.max(...members.list().map((member) => member.level))
    await log.submit(finalizeUpgrade, { level }, { waitLocal: true })
    if (!log.supports({ level })) await admission.fetchFromPrimary(memberListTimeoutMs)
  }
}
