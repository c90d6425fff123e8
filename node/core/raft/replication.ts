/** Log replication and commitment (Raft 5.3 and 5.4.2; modeled on etcd/raft). */

import { assert } from '#util/errors.ts'
import type { LogIndex, MemberId, Term } from '#util/ids.ts'
import { decodeConfig } from './config.ts'
import { entrySizeBytes } from './log.ts'
import type { Progress } from './progress.ts'
import { committedIndex, reachedByMajority } from './quorum.ts'
import type { RaftState } from './state.ts'
import type { LogEntry, MessageOfKind } from './types.ts'

/**
 * The size limit of an append. It keeps heartbeats and votes from queuing for more than a few milliseconds.
 */
export const appendBytesMax = 256 * 1024
/**
 * The limit of appends to one member per step, so that a member that catches up from disk does not delay the
 * others.
 */
const appendsPerStepMax = 4

/** Sends each member its missing entries, as far as flow control allows, and the new commit index. */
export function replicate(core: RaftState): void {
  for (const [member, progress] of core.progress) {
    for (let sent = 0; sent < appendsPerStepMax; sent += 1) {
      if (!progress.mayAppend() || (progress.state !== 'probe' && !hasMore(core, progress))) break
      if (!sendAppend(core, member, progress)) break
    }
    const commitIndex = knownCommit(core, progress)
    if (progress.state === 'replicate' && commitIndex > progress.commitSent)
      sendHeartbeat(core, member, progress)
  }
}

function hasMore(core: RaftState, progress: Progress): boolean {
  return progress.nextIndex <= core.log.lastIndex
}

/** Returns the commit index to send to a member. Its log is known to match only through `matchIndex`. */
function knownCommit(core: RaftState, progress: Progress): LogIndex {
  return Math.min(core.commitIndex, progress.matchIndex)
}

/** Sends the next entries to a member. Returns false if they were compacted. */
function sendAppend(core: RaftState, member: MemberId, progress: Progress): boolean {
  const previousIndex = progress.nextIndex - 1
  const previousTerm = core.log.termAt(previousIndex)
  if (previousTerm === undefined) {
    wantSnapshot(core, member, progress)
    return false
  }
  const append = appendAfter(core, previousIndex, previousTerm)
  const { entries, commitIndex, round } = append
  core.send(member, append)
  const throughIndex = previousIndex + entries.length
  const sizeBytes = entries.reduce((sum, entry) => sum + entrySizeBytes(entry), 0)
  progress.sent(throughIndex, entries.length, sizeBytes, round)
  progress.commitSent = Math.max(progress.commitSent, Math.min(commitIndex, throughIndex))
  return true
}

/**
 * Builds an append. Members that need the same entries share one message object, so that it is encoded only
 * once.
 */
function appendAfter(core: RaftState, previousIndex: LogIndex, previousTerm: Term): MessageOfKind<'append'> {
  const { term, commitIndex } = core
  const { message: other } = core.effects.messages.at(-1) ?? {}
  const round = core.round()
  const isSame =
    other?.kind === 'append' &&
    other.term === term &&
    other.previousIndex === previousIndex &&
    other.commitIndex === commitIndex
  if (isSame) return other
  const entries = core.log.entries(previousIndex + 1, core.log.lastIndex, appendBytesMax)
  return { kind: 'append', term, previousIndex, previousTerm, entries, commitIndex, round }
}

/**
 * Requests a snapshot for a member that replied recently. Otherwise pauses replication until the member
 * replies.
 */
function wantSnapshot(core: RaftState, member: MemberId, progress: Progress): void {
  if (!progress.isRecent(core.tick, core.options.electionTicksMin)) {
    progress.becomeProbe(progress.nextIndex)
    progress.paused = true
    return
  }
  progress.becomeSnapshot()
  core.effects.snapshotsWanted.push(member)
}

function sendHeartbeat(core: RaftState, member: MemberId, progress: Progress): void {
  const commitIndex = knownCommit(core, progress)
  core.send(member, { kind: 'heartbeat', term: core.term, commitIndex, round: core.round() })
  progress.commitSent = Math.max(progress.commitSent, commitIndex)
}

/** Sends a heartbeat to every member, which starts a round that a quorum can acknowledge. */
export function broadcastHeartbeat(core: RaftState): void {
  core.heartbeatElapsedTicks = 0
  core.round()
  core.isRoundBroadcast = true
  for (const [member, progress] of core.progress) sendHeartbeat(core, member, progress)
}

/** Updates a member's progress from its reply to an append. */
export function onAppendReply(core: RaftState, from: MemberId, message: MessageOfKind<'append-reply'>): void {
  const progress = core.progress.get(from)
  if (core.role !== 'primary' || progress === undefined) return
  progress.recordContact(core.tick, message.round, core.lease.latestRound)
  if (!message.ok) {
    onAppendRejected(core, progress, message)
    return
  }
  if (message.matchIndex > core.log.lastIndex || message.matchIndex < progress.matchIndex) return
  progress.matched(message.matchIndex)
  const canReplicate = progress.state === 'probe' || message.matchIndex >= core.log.snapshotIndex
  if (progress.state !== 'replicate' && canReplicate) progress.becomeReplicate()
}

/** Handles a rejected append: moves the member's `nextIndex` back to where the logs may match (Raft 5.3). */
function onAppendRejected(core: RaftState, progress: Progress, message: MessageOfKind<'append-reply'>): void {
  const rejectedIndex = message.matchIndex
  if (progress.state === 'snapshot' || rejectedIndex <= progress.matchIndex) return
  const isStale = progress.state === 'probe' && rejectedIndex !== progress.nextIndex - 1
  if (isStale || rejectedIndex >= progress.nextIndex) return
  const hintIndex = Math.min(message.conflictIndex, rejectedIndex - 1)
  progress.becomeProbe(core.log.findConflict(hintIndex, message.conflictTerm, progress.matchIndex) + 1)
}

/** Records a member's acknowledgment of a round, and resumes probing if appends were paused or lost. */
export function onHeartbeatReply(
  core: RaftState,
  from: MemberId,
  message: MessageOfKind<'heartbeat-reply'>,
): void {
  const progress = core.progress.get(from)
  if (core.role !== 'primary' || progress === undefined) return
  progress.recordContact(core.tick, message.round, core.lease.latestRound)
  if (progress.state === 'probe') progress.paused = false
  if (progress.state === 'replicate' && progress.lostAppends(message.round)) {
    progress.becomeProbe(progress.matchIndex + 1)
  }
}

/** Resumes replication to a member after its snapshot transfer has succeeded or failed. */
export function onSnapshotSent(core: RaftState, to: MemberId, ok: boolean, index: LogIndex): void {
  const progress = core.progress.get(to)
  if (core.role !== 'primary' || progress?.state !== 'snapshot') return
  progress.becomeProbe(ok ? Math.min(index, core.log.lastIndex) + 1 : progress.matchIndex + 1)
  // After a failure, wait for the next heartbeat reply instead of retrying in this step.
  progress.paused = !ok
}

/**
 * Falls back to probing a member whose connection opened or closed, because appends in flight may be lost.
 */
export function restartProgress(core: RaftState, member: MemberId, isConnected: boolean): void {
  const progress = core.progress.get(member)
  if (core.role !== 'primary' || progress === undefined || progress.state === 'snapshot') return
  if (progress.state === 'replicate') progress.becomeProbe(progress.matchIndex + 1)
  progress.paused = !isConnected
}

function perVoter(
  core: RaftState,
  own: number,
  read: (progress: Progress) => number,
): (voter: MemberId) => number {
  return (voter) => {
    if (voter === core.self) return own
    const progress = core.progress.get(voter)
    return progress === undefined ? 0 : read(progress)
  }
}

/**
 * Advances the commit index. Only entries of the current term commit by counting replicas (Raft 5.4.2, Figure
 * 8).
 */
export function advanceCommit(core: RaftState): void {
  const getMatchIndex = perVoter(core, core.log.stableIndex, (progress) => progress.matchIndex)
  const index = committedIndex(core.config.voters, getMatchIndex)
  if (index > core.commitIndex && core.log.termAt(index) === core.term) core.commitThrough(index)
}

/** Returns the latest heartbeat round that a quorum acknowledged in this term. */
export function confirmedRound(core: RaftState): number {
  const getAckedRound = perVoter(core, core.lease.latestRound, (progress) => progress.ackedRound)
  return reachedByMajority(core.config.voters, getAckedRound)
}

/**
 * Returns whether an append's entries are contiguous, have non-decreasing terms, and hold valid
 * configurations.
 */
export function isWellFormedAppend(message: MessageOfKind<'append'>): boolean {
  let { previousIndex: index, previousTerm: term } = message
  if (index < 0 || term > message.term || (index === 0 && term !== 0)) return false
  for (const entry of message.entries) {
    if (entry.index !== index + 1 || entry.term < term || entry.term > message.term) return false
    if (entry.kind === 'config' && decodeConfig(entry.data) === null) return false
    index = entry.index
    term = entry.term
  }
  return true
}

/** Handles a well-formed append from the current primary (AppendEntries, Raft 5.3). */
export function onAppend(core: RaftState, from: MemberId, message: MessageOfKind<'append'>): void {
  const { term, log } = core
  const { round, previousIndex } = message
  const skipped = Math.max(0, Math.min(core.commitIndex - previousIndex, message.entries.length))
  const anchorIndex = previousIndex + skipped
  const anchorTerm = skipped === 0 ? message.previousTerm : message.entries[skipped - 1]?.term
  // Entries below the commit index need no term check: every primary has them (Raft, Leader Completeness).
  const agrees = anchorIndex < core.commitIndex || log.termAt(anchorIndex) === anchorTerm
  assert(
    agrees || anchorIndex > core.commitIndex,
    'a primary has every committed entry (Raft, Leader Completeness)',
  )
  if (!agrees) {
    const conflictIndex = log.findConflict(previousIndex, message.previousTerm, core.commitIndex)
    const conflictTerm = log.termAt(conflictIndex) ?? 0
    const rejection = { ok: false, matchIndex: previousIndex, conflictIndex, conflictTerm }
    core.send(from, { kind: 'append-reply', term, ...rejection, round })
    return
  }
  appendEntries(core, message.entries.slice(skipped))
  const matchIndex = Math.max(previousIndex + message.entries.length, core.commitIndex)
  const commitIndex = Math.min(message.commitIndex, matchIndex)
  if (commitIndex > core.commitIndex) core.commitThrough(commitIndex)
  core.send(from, {
    kind: 'append-reply',
    term,
    ok: true,
    matchIndex,
    conflictIndex: 0,
    conflictTerm: 0,
    round,
  })
}

/**
 * Appends entries. It skips those already present, and truncates the log at the first conflict (Raft 5.3).
 */
function appendEntries(core: RaftState, entries: readonly LogEntry[]): void {
  const { log } = core
  for (const entry of entries) {
    if (entry.index <= log.lastIndex) {
      if (log.termAt(entry.index) === entry.term) continue
      core.truncateFrom(entry.index)
    }
    core.append(entry)
  }
}

/** Advances a follower's commit index from a heartbeat, and acknowledges the round. */
export function onHeartbeat(core: RaftState, from: MemberId, message: MessageOfKind<'heartbeat'>): void {
  const { term, log } = core
  // The heartbeat's commit index can be adopted without checking that the logs match, because a primary never
  // sends a commit index beyond what this member has acknowledged.
  if (message.commitIndex > core.commitIndex && message.commitIndex <= log.lastIndex) {
    core.commitThrough(message.commitIndex)
  }
  core.send(from, { kind: 'heartbeat-reply', term, round: message.round, lastIndex: log.lastIndex })
}
