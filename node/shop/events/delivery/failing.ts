import type { Core } from '#node/core/core.ts'
import type { Progress } from './delivery.ts'
import type { Reader } from './dispatcher.ts'
import type { ProgressTable } from './progress-table.ts'

/**
 * Provides `--alert-after`, which is also how long deliveries may keep failing before the node reports a
 * problem.
 */
export type PatiencePort = { readonly alertAfterMs: number }

const eventsReadMax = 20

/**
 * Returns whether any waiting event first failed after the reader's last successful delivery. If none did,
 * the receiver works and only keeps rejecting a few old events. That must not count as an outage, or each
 * retry of those events would raise the alert again. With `eventsReadMax` or more events to examine, it
 * assumes an outage.
 */
function hasNewFailure(table: ProgressTable, progress: Progress): boolean {
  const deferred = table.deferredRows(progress).scheduledAfter(0, eventsReadMax)
  const times = [...progress.active.map(([, sinceMs]) => sinceMs), ...deferred.map((event) => event.sinceMs)]
  return times.length >= eventsReadMax || times.some((sinceMs) => sinceMs >= progress.failingSinceMs)
}

/**
 * Returns the progress of each reader (such as a webhook) that has events waiting and whose deliveries have
 * all failed for at least `afterMs`. It reads the replicated progress, so it works on every voter, even after
 * a failover. On nodes that don't follow the log, it returns an empty list.
 */
export function listFailingReaders(
  { clusterTime, fence, primaryTracker, readiness }: Core,
  channel: { readers(): readonly Reader[]; table(): ProgressTable },
  afterMs: number,
): Progress[] {
  if (!primaryTracker.followsLog() || fence.isCopy()) return []
  const isOn = ({ name, run }: Progress): boolean =>
    channel.readers().some((reader) => reader.name === name && reader.run.id === run && reader.mode !== 'off')
  const failing = channel
    .table()
    .get()
    .progress.filter(
      ({ failingSinceMs }) => failingSinceMs > 0 && clusterTime.nowMs() - failingSinceMs >= afterMs,
    )
    .filter((progress) => isOn(progress) && hasNewFailure(channel.table(), progress))
  // Report nothing while this node is not ready, because its copy of the checkpoint may be out of date.
  return failing.length > 0 && readiness.reason() === null ? failing : []
}
