import { defineModule } from '#node/core/module.ts'
import { backupModule } from '#node/ops/backup/module.ts'
import { balancerModule } from '#node/ops/balancer/module.ts'
import { certificatesModule } from '#node/ops/certificates/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { createEventMonitor } from './event-monitor.ts'
import { createClusterEvents } from './events.ts'
import { createHealthMonitor } from './health-monitor.ts'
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
import { createClusterApi } from './status.ts'
import { createTroubleExchange } from './trouble-exchange.ts'
import { findRemovals, findUnfinishedRemoval } from './unfinished-removal.ts'

/** What operators see of the cluster: its status and health, recent events, and the last hour of stats. */
export const monitoringModule = defineModule({
  name: 'monitoring',
  needs: [ordersModule, backupModule, balancerModule, certificatesModule],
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
  create: (core, services, ports: MonitoringPorts) => {
    const { backupDamage, backupDirectory, balancer, bucketPeers, certificates } = services
    provideSelfReport(core)
    watchDisk(core)
    watchClock(core, ports)
    watchDivergences(core)
    core.troubles.add(() => findSlowNodes(core))
    core.troubles.add(() => findRemovals(core))
    core.troubles.addLocal(() => findUnfinishedRemoval(core))
    const cluster = createClusterApi({
      ...core,
      backupDamage,
      backupDirectory,
      balancer,
      bucketPeers,
      certificates,
    })
    core.metrics.collect(statusCollector(cluster))
    const clusterEvents = createClusterEvents(core)
    const statsHistory = new StatsHistory(core)
    const eventMonitor = createEventMonitor({ ...core, clusterEvents, statsHistory })
    core.control.attachAdvice(() => {
      const { troubles, sentence, remedy } = cluster.health()
      return troubles[0]?.kind === 'no-majority' || troubles[0]?.kind === 'on-hold'
        ? `${sentence} ${remedy}`
        : null
    })
    return {
      cluster,
      clusterEvents,
      statsHistory,
      eventMonitor,
      troubleExchange: createTroubleExchange(core),
      healthMonitor: createHealthMonitor({ ...core, clusterEvents, cluster }),
    }
  },
})
