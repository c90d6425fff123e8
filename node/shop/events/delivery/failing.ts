import type { Core } from '#node/core/core.ts'
import type { Progress } from './delivery.ts'
import type { Reader } from './dispatcher.ts'
import type { ProgressTable } from './progress-table.ts'

/** `--alert-after`, which is also how long deliveries may fail before that is a trouble. */
export type PatiencePort = { readonly alertAfterMs: number }

const eventsReadMax = 20

/**
 * Returns whether a waiting event has begun to fail since the last success. Otherwise the receiver only
 * rejects some old events, and each of their retries would raise the trouble again.
 */
function hasNewFailure(table: ProgressTable, progress: Progress): boolean {
  const deferred = table.deferredRows(progress).scheduledAfter(0, eventsReadMax)
  const times = [...progress.active.map(([, sinceMs]) => sinceMs), ...deferred.map(({ sinceMs }) => sinceMs)]
  return times.length >= eventsReadMax || times.some((sinceMs) => sinceMs >= progress.failingSinceMs)
}

/**
 * Returns the progress of the readers that have events waiting, and have accepted none for `afterMs`. It
 * reads the checkpoint in the log, so every voter knows, also after a failover. Other nodes return none.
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
  // The checkpoint of a node that is not ready may be old.
  return failing.length > 0 && readiness.reason() === null ? failing : []
}
