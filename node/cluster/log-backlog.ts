import type { Environment } from '../kit/environment.ts'
import { Lag } from '../kit/lag.ts'
import type { Consensus } from '../log/driver.ts'
import type { Announcer } from './announcements.ts'
import type { Voting } from './primary.ts'
import type { BacklogSource } from './replication.ts'

type LogBacklogOptions = Environment & {
  readonly announcer: Pick<Announcer, 'heard' | 'hint'>
  readonly consensus: Pick<Consensus, 'appliedIndex' | 'raft'>
  readonly voting: Pick<Voting, 'followsLog'>
}

/** Reports the committed entries that a voter or learner has not applied, also while it waits for a snapshot. */
export function createLogBacklog(options: LogBacklogOptions): BacklogSource {
  const { announcer, clock, consensus, selfId, voting } = options
  const lag = new Lag(clock)
  // The own commit index never exceeds the own log, so only the primary's announcement shows how much is missing.
  let announcedIndex = 0
  announcer.heard.on(({ ordersIndex, accountsIndex, membersVersion }) => {
    announcedIndex = Math.max(ordersIndex, accountsIndex, membersVersion)
  })
  return {
    backlog: () => {
      const hint = announcer.hint()
      if (hint === null || ![...hint.voters, ...hint.learners].includes(selfId)) return lag.measure(0, 0)
      const newest = Math.max(consensus.raft.commitIndex, announcedIndex)
      return lag.measure(voting.followsLog() ? consensus.appliedIndex : 0, newest)
    },
  }
}
