import type { RaftDriver } from '#node/core/log/driver.ts'
import type { Environment } from '#util/environment.ts'
import { LagTracker } from '#util/lag.ts'
import type { Announcer } from './announcements.ts'
import type { PrimaryTracker } from './primary-tracker.ts'
import type { BacklogSource } from './replication.ts'

/**
 * Reports the committed entries that a voter or learner has not applied, even while it waits for a snapshot.
 */
export function createLogBacklog(
  options: Environment & {
    announcer: Announcer
    primaryTracker: PrimaryTracker
    raftDriver: RaftDriver
  },
): BacklogSource {
  const { announcer, clock, raftDriver, selfId, primaryTracker } = options
  const lag = new LagTracker(clock)
  return {
    backlog: () => {
      const hint = announcer.hint()
      if (hint === null || ![...hint.voters, ...hint.learners].includes(selfId)) return lag.measure(0, 0)
      // This node's commit index can't exceed the end of its own log, so it would hide missing entries. Also
      // use the index that the primary announced.
      const newest = Math.max(raftDriver.raft.commitIndex, hint.configIndex)
      return lag.measure(primaryTracker.followsLog() ? raftDriver.appliedIndex : 0, newest)
    },
  }
}
