import type { LogClient } from '#node/core/log/client.ts'
import type { ClusterClock } from '#node/core/log/cluster-clock.ts'
import { dayMs } from '#util/durations.ts'
import type { Environment } from '#util/environment.ts'
import { ignoreExpected } from '#util/errors.ts'
import { every, noPrimary } from '#util/timing.ts'
import { finalizeUpgrade } from './commands.ts'
import type { Admission } from './joining/admission.ts'
import type { Members } from './members.ts'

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
  log: LogClient
  members: Members
}

/** Reports on rolling upgrades, and finalizes them after a day or on an operator's request. */
export class UpgradeService {
  readonly #options: UpgradeServiceOptions

  constructor(options: UpgradeServiceOptions) {
    this.#options = options
  }

  start(): void {
    const { clock, log, logger, members } = this.#options
    let known = members.clusterLevel()?.level
    members.changed.on(() => {
      const { level, release, index } = members.clusterLevel() ?? {}
      if (known !== undefined && level !== known)
        logger.info({ featureLevel: level, release, index }, 'the upgrade is finalized')
      known = level
    })
    every(clock, checkIntervalMs, () => {
      if (!log.isPrimary() || this.status().finalizesInMs !== 0) return
      const { upgradedAtMs } = members.clusterLevel()!
      const level = Math.min(...members.list().map((member) => member.level))
      log.submit(finalizeUpgrade, { level, upgradedAtMs }).catch(ignoreExpected)
    })
  }

  status(): UpgradeStatus {
    const { members, clusterTime } = this.#options
    const current = members.clusterLevel()
    if (current === null) return { state: 'none', level: null, finalizesInMs: null }
    const isPending = members.list().every(({ level }) => level > current.level)
    const isRolling = new Set(members.list().map(({ level, release }) => `${level} ${release}`)).size > 1
    const remainingMs = Math.ceil(current.upgradedAtMs + finalizeAfterMs - clusterTime.nowMs())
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
