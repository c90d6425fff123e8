import type { Core } from '#node/core/core.ts'
import { sanitizeResponse } from '#node/shop/events/delivery/history.ts'
import type { MemberId } from '#util/ids.ts'
import { backoffMs } from '#util/timing.ts'
import { alertsHeartbeat, type AlertsReport, type DutyReport } from './messages.ts'

/**
 * Returns the alerting report in a member's last heartbeat, or null if the member is down or its release has
 * no alerts.
 */
export function readReport({ failureDetector }: Core, id: MemberId): AlertsReport | null {
  const heartbeat = failureDetector.alive(id) ? failureDetector.lastHeartbeat(id) : null
  return alertsHeartbeat.read(heartbeat ?? {}).alerts ?? null
}

type DutyOptions = {
  readonly name: 'mail' | 'ping'
  /** Returns whether this node is configured to do the job. */
  readonly isAble: () => boolean
  readonly retryDelays: { readonly minMs: number; readonly maxMs: number }
  readonly failureMessage: string
}

/**
 * A job that one member does for the whole cluster, such as sending alert emails. There is no election: the
 * first live member in the member list that is configured for the job does it. If that member fails at the
 * job, it keeps retrying, and the next member tries too.
 */
export function createDuty(core: Core, options: DutyOptions) {
  const { clock, logger, members, random, selfId } = core
  let ownReport: DutyReport = { failures: 0 }
  let retryAtMs = -Infinity
  let isRunning = false

  /**
   * Returns this node's report for the cluster heartbeat, or undefined if this node isn't configured for the
   * job.
   */
  function getReport(): DutyReport | undefined {
    return options.isAble() ? ownReport : undefined
  }

  /**
   * Returns the reports of the live members that are configured for the job, in the order in which they take
   * it on.
   */
  function listReports(): (DutyReport & { readonly id: MemberId; readonly node: string })[] {
    return members.list().flatMap(({ id, node }) => {
      const report = id === selfId ? getReport() : readReport(core, id)?.[options.name]
      return report === undefined ? [] : { ...report, id, node }
    })
  }

  function record(error: string | null): void {
    const { retryDelays, failureMessage } = options
    if (error === null) {
      ownReport = { failures: 0 }
      retryAtMs = -Infinity
      return
    }
    const reason = sanitizeResponse(error)
    if (reason !== ownReport.error) logger.warn({ reason }, failureMessage)
    ownReport = { failures: ownReport.failures + 1, error: reason }
    retryAtMs = clock.monotonicMs() + backoffMs(ownReport.failures, random.next(), retryDelays)
  }

  return {
    listReports,
    report: getReport,

    /**
     * Returns an error text if every member that is configured for the job has failed at least `failuresMin`
     * times in a row. Otherwise returns null.
     */
    findError(failuresMin: number): string | null {
      const reports = listReports()
      return reports.every(({ failures }) => failures >= failuresMin) ? (reports[0]?.error ?? null) : null
    },

    /**
     * Starts `work` if `isNeeded` is true, it is this node's turn, and no retry delay is pending. `work`
     * resolves to an error text, or to null on success.
     */
    poll(isNeeded: boolean, work: () => Promise<string | null>): void {
      if (isRunning) return
      const first = listReports().find(({ id, failures }) => id === selfId || failures === 0)
      if (!isNeeded || first?.id !== selfId) return record(null)
      if (clock.monotonicMs() < retryAtMs) return
      isRunning = true
      void work()
        .catch(String)
        .then((error) => {
          isRunning = false
          if (!clock.isStopped) record(error)
        })
    },
  }
}

/** The object that `createDuty` returns. */
export type Duty = ReturnType<typeof createDuty>
