import { LagTracker } from '../../util/lag.ts'
import type { BacklogSource } from './replication.ts'
import type { Dependencies } from './dependencies.ts'

type LogBacklogOptions = Dependencies<'announcer' | 'primaryTracker' | 'raftDriver'>

/** Reports the committed entries that a voter or learner has not applied, even while it waits for a snapshot. */
export function createLogBacklog(options: LogBacklogOptions): BacklogSource {
  const { announcer, clock, raftDriver, selfId, primaryTracker } = options
  const lag = new LagTracker(clock)
  // The local commit index never exceeds the local log, so only the primary's announcement shows the full lag.
  let announcedIndex = 0
  announcer.heard.on(({ configIndex }) => {
    announcedIndex = configIndex
  })
  return {
    backlog: () => {
      const hint = announcer.hint()
      if (hint === null || ![...hint.voters, ...hint.learners].includes(selfId)) return lag.measure(0, 0)
      const newest = Math.max(raftDriver.raft.commitIndex, announcedIndex)
      return lag.measure(primaryTracker.followsLog() ? raftDriver.appliedIndex : 0, newest)
    },
  }
}
