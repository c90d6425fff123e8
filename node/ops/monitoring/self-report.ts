import type { Heartbeat } from '#node/core/cluster/failure-detector.ts'
import type { Core } from '#node/core/core.ts'
import { dayMs } from '#util/durations.ts'
import type { SelfReport } from './event.ts'
import { reportHeartbeat } from './messages.ts'

const emptyReport: SelfReport = {
  trouble: null,
  stalls: 0,
  lastStallMs: 0,
  repairs: 0,
  failedBackups: 0,
  transferredTerm: 0,
}

/** Returns the self-report in a member's heartbeat, or null without a heartbeat. */
export function readSelfReport(heartbeat: Heartbeat | null): SelfReport | null {
  return heartbeat && (reportHeartbeat.read(heartbeat).report ?? emptyReport)
}

function reportFailedCommand({ clusterTime, shop }: Core) {
  const failed = shop.failedCommand()
  const isRecent = failed !== null && clusterTime.calendarMs() - failed.atMs < dayMs
  return isRecent ? { failedCommand: failed.kind } : {}
}

/** Adds this node's self-report to its heartbeats, so that other members can explain events to operators. */
export function provideSelfReport(core: Core): void {
  const { metrics, draining, failureDetector, raftDriver, scrubber } = core
  const observed = { ...emptyReport }
  raftDriver.stalled.on((lastedMs) => {
    observed.stalls += 1
    observed.lastStallMs = Math.round(lastedMs)
    failureDetector.announce()
  })
  raftDriver.transferred.on((term) => {
    observed.transferredTerm = term
    if (core.primaryPlacement.movedTerm === term) observed.movedTerm = term
    failureDetector.announce()
  })
  core.fields.provide(reportHeartbeat, () => {
    const report = {
      ...observed,
      ...reportFailedCommand(core),
      // Unrepaired data corruption is reported as `damaged`, but does not take the node out of service.
      trouble: draining.ownReason() ?? (scrubber.hasUnrepairedDamage() ? 'damaged' : null),
      repairs: metrics.value('catalog_repairs_total'),
      failedBackups: metrics.value('backups_failed_total'),
    }
    return Object.values(report).every((value) => value === null || value === 0) ? {} : { report }
  })
}
