import { assert } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { ignoresVote, onPreVote, onPreVoteReply, onTimeoutNow, onVote, onVoteReply } from './election.ts'
import { isWellFormedAppend, onAppend, onAppendReply, onHeartbeat, onHeartbeatReply } from './replication.ts'
import { becomeFollower } from './roles.ts'
import type { RaftState } from './state.ts'
import { driveTransfer } from './transfer.ts'
import { isFarAhead, type RaftMessage } from './types.ts'

/** Applies the term rules to a peer's message (Raft paper, section 5.1), and dispatches it by kind. */
export function onMessage(core: RaftState, from: MemberId, message: RaftMessage): void {
  if (from === core.self || isFarAhead(message.term, core.term)) return
  if (message.kind === 'append' && !isWellFormedAppend(message)) return
  if (message.term < core.term) {
    rejectStale(core, from, message)
    return
  }
  if (message.term > core.term && !handleHigherTerm(core, from, message)) return
  dispatch(core, from, message)
}

/**
 * Rejects a request from an older term, which tells its sender the current term. Stale replies are dropped.
 */
function rejectStale(core: RaftState, from: MemberId, message: RaftMessage): void {
  const { term, log } = core
  switch (message.kind) {
    case 'pre-vote':
      return core.send(from, { kind: 'pre-vote-reply', term, granted: false })
    case 'vote':
      return core.send(from, { kind: 'vote-reply', term, granted: false })
    case 'append': {
      const { previousIndex: matchIndex, round } = message
      const refusal = { ok: false, matchIndex, conflictIndex: 0, conflictTerm: 0 }
      core.send(from, { kind: 'append-reply', term, ...refusal, round })
      return
    }
    case 'heartbeat':
      return core.send(from, {
        kind: 'heartbeat-reply',
        term,
        round: message.round,
        lastIndex: log.lastIndex,
      })
    case 'pre-vote-reply':
    case 'vote-reply':
    case 'append-reply':
    case 'heartbeat-reply':
    case 'timeout-now':
      return
    default:
      return message satisfies never
  }
}

/**
 * Handles a message with a higher term, usually by adopting that term. Returns false if the message must be
 * ignored.
 */
function handleHigherTerm(core: RaftState, from: MemberId, message: RaftMessage): boolean {
  switch (message.kind) {
    case 'pre-vote':
      return true
    case 'vote':
      if (ignoresVote(core, from, message)) return false
      break
    case 'pre-vote-reply':
      // Don't adopt the term of a granted pre-vote: it is only the term that the candidate proposes to start.
      if (message.granted) return true
      if (isNonMemberReply(core, from)) return false
      break
    case 'vote-reply':
    case 'append-reply':
    case 'heartbeat-reply':
      if (isNonMemberReply(core, from)) return false
      break
    case 'append':
    case 'heartbeat':
    case 'timeout-now':
      break
    default:
      return message satisfies never
  }
  becomeFollower(core, message.term, null)
  return true
}

/**
 * Returns whether this primary got a reply from a removed member, which must not depose it (dissertation
 * 4.2.3).
 */
function isNonMemberReply(core: RaftState, from: MemberId): boolean {
  return core.role === 'primary' && !core.progress.has(from)
}

function dispatch(core: RaftState, from: MemberId, message: RaftMessage): void {
  switch (message.kind) {
    case 'pre-vote':
      return onPreVote(core, from, message)
    case 'pre-vote-reply':
      return onPreVoteReply(core, from, message)
    case 'vote':
      return onVote(core, from, message)
    case 'vote-reply':
      return onVoteReply(core, from, message)
    case 'append':
      followPrimary(core, from)
      return onAppend(core, from, message)
    case 'heartbeat':
      followPrimary(core, from)
      return onHeartbeat(core, from, message)
    case 'append-reply':
      return onAppendReply(core, from, message)
    case 'heartbeat-reply':
      onHeartbeatReply(core, from, message)
      if (core.transfer?.target === from) driveTransfer(core, true)
      return
    case 'timeout-now':
      return onTimeoutNow(core, from)
    default:
      return message satisfies never
  }
}

function followPrimary(core: RaftState, from: MemberId): void {
  assert(core.role !== 'primary', 'there is one primary in a term (Raft, Election Safety)')
  becomeFollower(core, core.term, from)
}
