/**
 * Elections: pre-vote, leader stickiness and fast failover (Raft 5.2 and 5.4.1; dissertation 4.2.3 and 9.6).
 */

import type { MemberId } from '#util/ids.ts'
import { revertConfig } from './proposals.ts'
import { isMajority, voteResult } from './quorum.ts'
import { becomeCandidate, becomeFollower, becomePreCandidate, becomePrimary } from './roles.ts'
import type { RaftState } from './state.ts'
import type { MessageOfKind } from './types.ts'

/**
 * After the first report that the primary is down, a voter waits a random 0 to this many ticks, then
 * campaigns.
 */
const goneSpreadTicks = 1
/**
 * The window for detecting a flapping link, in election timeouts. If the primary is reported down twice
 * within this window, this member waits longer before it campaigns. The same applies if this member, as
 * primary, loses its quorum twice.
 */
const goneMemoryTimeouts = 10
/**
 * The initial backoff between campaigns after the primary was reported down. It doubles with each attempt.
 */
const retryTicks = 2
/**
 * Backoff for slow elections. A voter must write its vote to disk, which may take longer than an election
 * timeout. So after `elections` consecutive elections without a winner, a candidate doubles its wait each
 * time, up to `factorMax` timeouts.
 */
const slowVotes = { elections: 4, factorMax: 16 }

/**
 * Voters may campaign. So may a member whose removal is uncommitted, because it may be needed to commit that
 * removal (dissertation 4.2.2, Figure 4.6).
 */
function mayCampaign(core: RaftState): boolean {
  if (!core.canLead || core.config.voters.length === 0) return false
  if (core.isVoter(core.self)) return true
  return core.pendingConfigIndex > 0 && core.configs.committed.voters.includes(core.self)
}

/**
 * Sets whether this member may become primary. If not, it still counts ticks, so that it notices a silent
 * primary and can vote for a successor.
 */
export function setCanLead(core: RaftState, can: boolean): void {
  if (can && !core.canLead) core.resetElectionTimer()
  core.canLead = can
  if (!can && core.role !== 'follower') becomeFollower(core, core.term, null)
}

/**
 * Leader stickiness: a member ignores candidates for the minimum election timeout after it last heard from a
 * primary (dissertation 4.2.3). The lease depends on this.
 */
function isSticky(core: RaftState): boolean {
  if (core.role === 'primary') return true
  return core.primary !== null && core.ticksSincePrimary < core.options.electionTicksMin
}

/** Advances the election timer of a member that is not primary, and starts a pre-vote when it fires. */
export function tickElection(core: RaftState): void {
  core.ticksSincePrimary += 1
  if (!mayCampaign(core)) {
    // Forget a primary that has gone silent. Other members forget it when they start an election, but this
    // member may not start one.
    if (core.ticksSincePrimary >= core.options.electionTicksMax) core.primary = null
    return
  }
  core.electionElapsedTicks += 1
  // A sole voter campaigns at once, unless the previous primary's lease may still be valid.
  const mayBegin = isSoleVoter(core) && !isSticky(core)
  if (mayBegin || core.electionElapsedTicks >= core.electionTimeoutTicks) preCampaign(core)
}

function isSoleVoter(core: RaftState): boolean {
  return core.config.voters.length === 1 && core.isVoter(core.self)
}

/** Returns the number of ticks until `tickElection` has an effect. */
export function ticksUntilElection(core: RaftState): number {
  if (!mayCampaign(core))
    return core.primary === null
      ? Infinity
      : Math.max(1, core.options.electionTicksMax - core.ticksSincePrimary)
  return isSoleVoter(core) ? 1 : Math.max(1, core.electionTimeoutTicks - core.electionElapsedTicks)
}

function otherVoters(core: RaftState): MemberId[] {
  return core.config.voters.filter((voter) => voter !== core.self)
}

function preCampaign(core: RaftState): void {
  becomePreCandidate(core)
  setRetryTimer(core)
  if (voteResult(core.config.voters, core.votes) === 'won') {
    campaign(core, false)
    return
  }
  for (const to of otherVoters(core)) requestPreVote(core, to)
}

/** Sends a pre-vote request, if this member is a pre-candidate and `to` is a voter that has not replied. */
export function requestPreVote(core: RaftState, to: MemberId): void {
  if (core.role !== 'pre-candidate' || !core.isVoter(to) || core.votes.has(to)) return
  const { lastIndex, lastTerm } = core.log
  core.send(to, { kind: 'pre-vote', term: core.term + 1, lastIndex, lastTerm })
}

/**
 * Starts an election. With `transfer` (the primary asked for it), voters vote even though the primary is
 * alive.
 */
export function campaign(core: RaftState, transfer: boolean): void {
  becomeCandidate(core)
  setRetryTimer(core)
  core.electionStreak += 1
  const factor = Math.min(slowVotes.factorMax, 2 ** (core.electionStreak - slowVotes.elections))
  if (factor > 1) core.fireElectionIn(factor * core.electionTimeoutTicks)
  if (voteResult(core.config.voters, core.votes) === 'won') {
    becomePrimary(core)
    return
  }
  const { lastIndex, lastTerm } = core.log
  for (const to of otherVoters(core)) {
    core.send(to, { kind: 'vote', term: core.term, lastIndex, lastTerm, transfer })
  }
}

/**
 * Sets the timer for the next campaign. If the primary was reported down, it starts short and doubles each
 * time.
 */
function setRetryTimer(core: RaftState): void {
  if (core.fastRetries !== null) {
    const ticks = retryTicks * 2 ** core.fastRetries
    core.fastRetries += 1
    if (ticks < core.options.electionTicksMin) {
      core.fireElectionIn(ticks + Math.floor(core.options.random() * (ticks + 1)))
      return
    }
    core.fastRetries = null
  }
  core.resetElectionTimer()
}

/**
 * Handles a report that `member` is down. If it was the primary, this member accepts candidates again and
 * campaigns after a short random delay. The delay grows on repeated reports, so a flapping link causes no
 * election storm.
 */
export function peerGone(core: RaftState, member: MemberId): void {
  if (core.role === 'primary') {
    // Stop counting that member's acknowledgments, and suspend the lease until the remaining voters confirm
    // it. The member may in fact be alive, behind a firewall that rejects connections. It would then believe
    // that this primary is dead, and could vote for another candidate before the lease has expired.
    core.progress.get(member)?.gone()
    core.lease.suspend()
    return
  }
  if (member !== core.primary) return
  core.primary = null
  if (!mayCampaign(core)) return
  const { electionTicksMax, random } = core.options
  const isRepeated = core.tick - core.lastGoneTick < goneMemoryTimeouts * electionTicksMax
  core.goneStreak = core.goneStreak > 0 && isRepeated ? core.goneStreak + 1 : 1
  core.lastGoneTick = core.tick
  core.fastRetries = 0
  const leastTicks = core.goneStreak === 1 ? 0 : Math.min(2 ** core.goneStreak, electionTicksMax)
  const spreadTicks = Math.max(goneSpreadTicks, leastTicks)
  const delayTicks = leastTicks + Math.floor(random() * (spreadTicks + 1))
  if (delayTicks === 0) preCampaign(core)
  else core.fireElectionIn(delayTicks)
}

/** Grants a pre-vote if no primary was heard from recently and the candidate's log is up to date. */
export function onPreVote(core: RaftState, from: MemberId, message: MessageOfKind<'pre-vote'>): void {
  // If the pre-vote comes from the current primary, forget that primary at once. A primary never campaigns,
  // so it must have stepped down and given up its lease, however recently its last heartbeat arrived.
  if (from === core.primary && message.term > core.term) {
    core.primary = null
    core.fastRetries = 0
  }
  const granted =
    message.term > core.term && !isSticky(core) && core.log.isUpToDate(message.lastIndex, message.lastTerm)
  const term = granted ? message.term : core.term
  core.send(from, { kind: 'pre-vote-reply', term, granted })
  if (granted) yieldToRival(core, from, message)
}

/**
 * Avoids a split vote by deferring this member's campaign after it granted a pre-vote. Between two
 * pre-candidates, the one with the newer log, or else the lower id, goes first. This affects only timing,
 * never safety.
 */
function yieldToRival(core: RaftState, rival: MemberId, message: MessageOfKind<'pre-vote'>): void {
  if (core.role === 'follower' && core.fastRetries !== null) {
    setRetryTimer(core)
    return
  }
  if (core.role !== 'pre-candidate') return
  const isEqual = message.lastTerm === core.log.lastTerm && message.lastIndex === core.log.lastIndex
  if (isEqual && rival > core.self) return
  core.role = 'follower'
  core.votes.clear()
  setRetryTimer(core)
}

/** Counts a pre-vote, and starts the real election on a majority. */
export function onPreVoteReply(
  core: RaftState,
  from: MemberId,
  message: MessageOfKind<'pre-vote-reply'>,
): void {
  if (core.role !== 'pre-candidate') return
  if (message.granted !== (message.term === core.term + 1)) return
  tallyVote(core, from, message.granted, () => campaign(core, false))
}

/** Grants at most one vote per term, to a candidate whose log is up to date (Raft 5.2 and 5.4.1). */
export function onVote(core: RaftState, from: MemberId, message: MessageOfKind<'vote'>): void {
  const isFree = core.vote === from || (core.vote === null && core.primary === null)
  const granted = isFree && core.log.isUpToDate(message.lastIndex, message.lastTerm)
  if (granted) {
    core.vote = from
    core.resetElectionTimer()
  }
  core.send(from, { kind: 'vote-reply', term: core.term, granted })
}

/** Counts a vote, and becomes primary on a majority. */
export function onVoteReply(core: RaftState, from: MemberId, message: MessageOfKind<'vote-reply'>): void {
  if (core.role !== 'candidate') return
  tallyVote(core, from, message.granted, () => becomePrimary(core))
}

function tallyVote(core: RaftState, from: MemberId, granted: boolean, won: () => void): void {
  if (!core.votes.has(from)) core.votes.set(from, granted)
  const result = voteResult(core.config.voters, core.votes)
  if (result === 'won') won()
  // After a lost election, become a follower by setting only the role. `becomeFollower` would also restart
  // the election timer, and so delay the next attempt.
  if (result === 'lost') core.role = 'follower'
}

/**
 * Returns whether to ignore a vote request: if a primary was heard from recently, or the sender is a
 * non-member with a stale log. An up-to-date non-member may be a new voter whose configuration entry has not
 * arrived.
 */
export function ignoresVote(core: RaftState, from: MemberId, message: MessageOfKind<'vote'>): boolean {
  if (message.transfer) return false
  if (isSticky(core)) return true
  const isKnown = core.isVoter(from) || core.config.learners.includes(from)
  return !isKnown && !core.log.isUpToDate(message.lastIndex, message.lastTerm)
}

/**
 * Campaigns immediately at the request of the current primary, which is transferring its role (dissertation
 * 3.10).
 */
export function onTimeoutNow(core: RaftState, from: MemberId): void {
  if (core.role !== 'follower' || core.primary !== from || !mayCampaign(core)) return
  campaign(core, true)
}

/**
 * Steps down if no quorum responded within the maximum election timeout (dissertation 6.2). If an uncommitted
 * membership change lost the quorum, the primary reverts it instead, because no successor could be elected.
 */
export function checkQuorum(core: RaftState): void {
  const { electionTicksMax } = core.options
  const isActive = (voter: MemberId): boolean => {
    if (voter === core.self) return true
    const progress = core.progress.get(voter)
    return progress !== undefined && core.tick - progress.lastContactTick < electionTicksMax
  }
  if (isMajority(core.config.voters, isActive)) return
  // A voter that is being removed has no progress record, so assume that it is active.
  const mayBeActive = (voter: MemberId): boolean => isActive(voter) || !core.progress.has(voter)
  const canRevert = core.hasCommittedInTerm && isMajority(core.configs.committed.voters, mayBeActive)
  if (canRevert) return revertConfig(core)
  becomeFollower(core, core.term, null)
  // After stepping down, campaign at the next tick: an election timeout has already passed, and this member's
  // log may be the only one that can win. But if this is the second loss of the quorum in a short time, wait
  // for a normal timeout, because this member's own link may be flapping.
  if (core.tick - core.lastQuorumLossTick >= goneMemoryTimeouts * electionTicksMax) core.fireElectionIn(1)
  core.lastQuorumLossTick = core.tick
}
