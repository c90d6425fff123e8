/** Registers the checks of this node's host: its disk, its clock, and whether it corrupts data. */

import type { Core } from '#node/core/core.ts'
import { writeDurably } from '#node/core/sqlite/group-commit.ts'
import { hourMs } from '#util/durations.ts'
import { withValues } from '#util/message.ts'
import { createClockSkew, type ClockLeads } from './clock-skew.ts'
import { createDiskForecast, type DiskSamples } from './disk-space.ts'

/** The row of `local.db` with the free space of the last days. */
export type DiskRows = { readonly diskSamples: { get(): DiskSamples; set(samples: DiskSamples): void } }

/** What the process injects into the monitoring module. */
export type MonitoringPorts = { readonly readServiceLeadsMs?: () => ClockLeads['servicesMs'] }

/** Reports a disk that is nearly full, or will be full within days. */
export function watchDisk(core: Core<unknown, DiskRows>): void {
  const { clock, clusterTime, diskSpace, logger, nodeConfig, troubles } = core
  const { local } = core.stores
  const forecast = createDiskForecast(nodeConfig.node, local.diskSamples.get(), (samples) => {
    writeDurably(local, () => local.diskSamples.set(samples)).catch((error: unknown) => {
      if (!clock.isStopped) logger.debug({ reason: String(error) }, 'failed to store the free disk space')
    })
  })
  troubles.addLocal(() => forecast.check(diskSpace(), clusterTime.nowMs()))
}

/** Reports a wall clock that the other members or outside services contradict. */
export function watchClock(core: Core, { readServiceLeadsMs }: MonitoringPorts): void {
  const { clock, failureDetector, nodeConfig, troubles } = core
  const skew = createClockSkew(nodeConfig.node)
  troubles.addLocal(() => {
    const peersMs = failureDetector.readPeerWallsMs().map((wallMs) => clock.wallMs() - wallMs)
    return skew.check({ peersMs, servicesMs: readServiceLeadsMs?.() ?? [] }, clock.monotonicMs())
  })
}

/**
 * Reports a trouble for an hour after this node has found corrupt rows. The node repairs the rows by itself,
 * but the disk that caused the corruption may need replacing.
 */
export function watchDivergences({ clock, metrics, nodeConfig: { node }, troubles }: Core): void {
  let last = { count: 0, atMs: -Infinity }
  troubles.addLocal(() => {
    const count = metrics.value('state_divergences_total')
    if (count > last.count) last = { count, atMs: clock.monotonicMs() }
    if (clock.monotonicMs() - last.atMs > hourMs) return []
    const sentence = withValues('{node} has found damaged data within the last hour.', { node })
    const remedy = 'The node repairs its data from the others. If this happens again, replace its disk.'
    return [{ kind: 'data-diverged', nodes: [node], sentence, remedy }]
  })
}
