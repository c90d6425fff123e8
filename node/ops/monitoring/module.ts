import type { ClusterControlService } from '#node/core/cluster/control.ts'
import type { Core } from '#node/core/core.ts'
import { defineModule } from '#node/core/module.ts'
import { backupModule } from '#node/ops/backup/module.ts'
import { certificatesModule } from '#node/ops/certificates/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { EventMonitor } from './event-monitor.ts'
import { ClusterEvents } from './events.ts'
import { HealthMonitor } from './health-monitor.ts'
import {
  watchClock,
  watchDisk,
  watchDivergences,
  type DiskRows,
  type MonitoringPorts,
} from './host-checks.ts'
import {
  reportHeartbeat,
  statsHeartbeat,
  clusterEventsRpc,
  troublesHeartbeat,
  troublesRpc,
} from './messages.ts'
import { statusCollector } from './metrics.ts'
import { provideSelfReport } from './self-report.ts'
import { findSlowNodes } from './slow-nodes.ts'
import { StatsHistory } from './stats-history.ts'
import { StatusReporter } from './status.ts'
import { TroubleExchange } from './trouble-exchange.ts'
import { findUnexplainedMembers, findUnfinishedRemoval } from './unfinished-removal.ts'

/** Returns the cluster's status and the operator's actions as one service. */
function createClusterApi(status: StatusReporter, { control, upgrades }: Core) {
  return {
    view: () => status.view(),
    health: () => status.health(),
    listTroubles: () => status.listTroubles(),
    ready: () => status.ready(),
    confirmClocks: control.confirmClocks.bind(control),
    /** Finalizes the upgrade, and returns its new status. */
    finalizeUpgrade: async () => {
      await upgrades.finalize()
      return status.upgrade()
    },
    handOver: control.handOver.bind(control),
    /** Updates a member and returns its new status. */
    patchMember: async (...change: Parameters<ClusterControlService['patchMember']>) => {
      await control.patchMember(...change)
      return status.member(change[0])
    },
    removeMember: control.removeMember.bind(control),
    setLogLevel: control.setLogLevel.bind(control),
    logLevelRequested: control.logLevelRequested,
  }
}

/** What operators see of the cluster: its status and health, recent events, and the last hour of stats. */
export const monitoringModule = defineModule({
  name: 'monitoring',
  needs: [ordersModule, backupModule, certificatesModule],
  local: { tables: [], meta: ['disk_samples'] },
  localRows: ({ meta }): DiskRows => ({
    diskSamples: {
      get: () => meta.get('disk_samples', []),
      set: (samples) => meta.set('disk_samples', samples),
    },
  }),
  fields: [reportHeartbeat, statsHeartbeat, troublesHeartbeat],
  rpcs: [clusterEventsRpc, troublesRpc],
  counters: { terms_won_total: 'Times that this node became primary.' },
  create: (core, { backupDamage, backupDirectory, bucketPeers, certificates }, ports: MonitoringPorts) => {
    provideSelfReport(core)
    watchDisk(core)
    watchClock(core, ports)
    watchDivergences(core)
    core.troubles.add(() => findSlowNodes(core))
    core.troubles.add(() => findUnexplainedMembers(core))
    core.troubles.addLocal(() => findUnfinishedRemoval(core))
    const status = new StatusReporter({
      ...core,
      backupDamage,
      backupDirectory,
      bucketPeers,
      certificates,
    })
    core.metrics.collect(statusCollector(status))
    const clusterEvents = new ClusterEvents(core)
    const statsHistory = new StatsHistory(core)
    const eventMonitor = new EventMonitor({ ...core, clusterEvents, statsHistory })
    core.control.attachAdvice(() => {
      const { troubles, sentence, remedy } = status.health()
      return troubles[0]?.kind === 'no-majority' || troubles[0]?.kind === 'on-hold'
        ? `${sentence} ${remedy}`
        : null
    })
    return {
      cluster: createClusterApi(status, core),
      clusterEvents,
      statsHistory,
      eventMonitor,
      troubleExchange: new TroubleExchange(core),
      healthMonitor: new HealthMonitor({ ...core, clusterEvents, status }),
    }
  },
})
