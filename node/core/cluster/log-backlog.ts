import { LagTracker } from '../../util/lag.ts'
import type { Dependencies } from './dependencies.ts'
import type { BacklogSource } from './replication.ts'

/** Reports the committed entries that a voter or learner has not applied, even while it waits for a snapshot. */
export function createLogBacklog(
  options: Dependencies<'announcer' | 'primaryTracker' | 'raftDriver'>,
): BacklogSource {
  const { announcer, clock, raftDriver, selfId, primaryTracker } = options
  const lag = new LagTracker(clock)
  return {
    backlog: () => {
      const hint = announcer.hint()
      if (hint === null || ![...hint.voters, ...hint.learners].includes(selfId)) return lag.measure(0, 0)
      // The local commit index never exceeds the local log, so only the primary's announcement shows the full lag.
      const newest = Math.max(raftDriver.raft.commitIndex, hint.configIndex)
      return lag.measure(primaryTracker.followsLog() ? raftDriver.appliedIndex : 0, newest)
    },
  }
}
