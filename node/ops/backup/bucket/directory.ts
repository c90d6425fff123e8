import type { Core } from '#node/core/core.ts'
import { directoryHeartbeat } from '#node/ops/backup/messages.ts'
import { descending } from '#util/comparators.ts'
import type { NodeName } from '#util/ids.ts'
import { every } from '#util/timing.ts'
import type { BucketPeers } from './peers.ts'
import type { BackupDirectory, BucketSettings } from './port.ts'
import { hashBucketUrl } from './status.ts'

const pollIntervalMs = 5_000

/**
 * Checks whether the members share the directory that `--backup-to` names, by comparing the id that is stored
 * in it. Paths can't be compared: the same path can name different storage on each host, and different paths
 * the same storage.
 */
export function createDirectoryMonitor(core: Core, settings: BucketSettings | null, peers: BucketPeers) {
  const { clock, failureDetector, fence, fields, logger, members, selfId } = core
  /**
   * A hash of the directory's id. It is null if the directory can't be read, and undefined before the first
   * attempt.
   */
  let ownLocation: string | null | undefined

  fields.provide(directoryHeartbeat, () =>
    ownLocation === undefined ? {} : { backupDirectory: ownLocation },
  )

  async function identify(directory: BackupDirectory): Promise<void> {
    const location = await directory.identify().then(hashBucketUrl, (error: unknown) => {
      if (ownLocation !== null && !clock.isStopped)
        logger.warn({ reason: String(error) }, 'could not read --backup-to')
      return null
    })
    if (location !== ownLocation) peers.relocate(location)
    ownLocation = location
  }

  return {
    start(): void {
      const directory = settings?.directory
      if (directory === undefined) return
      let running: Promise<void> | null = null
      const poll = (): void => {
        if (fence.isCopy()) return
        running ??= identify(directory).finally(() => (running = null))
      }
      poll()
      every(clock, pollIntervalMs, poll)
    },

    /** Returns the live members that don't see the directory which most members see. */
    listUnshared(): NodeName[] {
      const reports = members.list().flatMap(({ id, node }) => {
        const reported = directoryHeartbeat.read(failureDetector.lastHeartbeat(id) ?? {}).backupDirectory
        const location = id === selfId ? ownLocation : reported
        return location === undefined || !failureDetector.alive(id) ? [] : [{ node, location }]
      })
      const groups = Map.groupBy(reports, ({ location }) => location)
      groups.delete(null)
      const [largest] = [...groups.values()].toSorted(descending(({ length }) => length))
      // Report no member in two cases. If no member can read the directory, the backup task already reports
      // that error. If this is a test copy of the shop (`souk restore --copy`), it doesn't use the directory.
      if (largest === undefined || fence.isCopy()) return []
      return reports.filter((report) => !largest.includes(report)).map(({ node }) => node)
    },
  }
}

/** The object that `createDirectoryMonitor` returns. */
export type DirectoryMonitor = ReturnType<typeof createDirectoryMonitor>
