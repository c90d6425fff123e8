/** Role transitions (Raft, Figure 4, plus the pre-candidate of dissertation 9.6). */

import { assert } from '#util/errors.ts'
import type { MemberId, Term } from '#util/ids.ts'
import { Lease } from './lease.ts'
import { Progress } from './progress.ts'
import type { RaftState } from './state.ts'

/** Moves to a higher term, which clears the vote. */
function adoptTerm(core: RaftState, term: Term): void {
  assert(term > core.term, 'the term never moves back')
  core.term = term
  core.vote = null
  core.primary = null
  core.primaryOfTerm = null
}

function leavePrimary(core: RaftState): void {
  core.effects.readsFailed.push(...core.reads.drain())
  core.progress.clear()
  core.lease = new Lease(core.options.leaseMs)
  core.uncommittedBytes = 0
  core.primary = null
}

/** Becomes a follower in the current or a higher term. `primary` is null if it is not known yet. */
export function becomeFollower(core: RaftState, term: Term, primary: MemberId | null): void {
  const wasFollower = core.role === 'follower'
  if (core.role === 'primary') {
    assert(term > core.term || primary === null, 'there is one primary in a term (Raft, Election Safety)')
    leavePrimary(core)
  }
  core.role = 'follower'
  core.votes.clear()
  const newTerm = term > core.term
  if (newTerm) adoptTerm(core, term)
  if (!wasFollower || newTerm || primary !== core.primary) core.resetElectionTimer()
  core.primary = primary
  if (primary !== null) recordPrimaryContact(core, primary)
  endTransferByFollowing(core)
}

function recordPrimaryContact(core: RaftState, primary: MemberId): void {
  assert(
    core.primaryOfTerm === null || core.primaryOfTerm === primary,
    'there is one primary in a term (Raft, Election Safety)',
  )
  core.primaryOfTerm = primary
  core.ticksSincePrimary = 0
  core.electionElapsedTicks = 0
  core.electionStreak = 0
  core.fastRetries = null
}

/**
 * Settles a leadership transfer when this member becomes a follower. The transfer has succeeded if a later
 * term has a primary, and has failed if the term is still the same. It stays pending while a later term has
 * no primary yet.
 */
function endTransferByFollowing(core: RaftState): void {
  const transfer = core.transfer
  if (transfer === null) return
  if (core.term > transfer.term && core.primary === null) return
  core.transfer = null
  core.effects.transfers.push({ ref: transfer.ref, ok: core.term > transfer.term })
}

/** Ends the primary transfer in progress, if any, as failed. */
export function failTransfer(core: RaftState): void {
  if (core.transfer === null) return
  core.effects.transfers.push({ ref: core.transfer.ref, ok: false })
  core.transfer = null
}

/** Becomes a pre-candidate, which tests whether it could win without changing any term (dissertation 9.6). */
export function becomePreCandidate(core: RaftState): void {
  assert(core.role !== 'primary', 'a primary does not campaign')
  core.role = 'pre-candidate'
  core.primary = null
  core.votes = new Map([[core.self, true]])
}

/** Becomes a candidate in the next term and votes for itself. */
export function becomeCandidate(core: RaftState): void {
  assert(core.role !== 'primary', 'a primary does not campaign')
  adoptTerm(core, core.term + 1)
  core.role = 'candidate'
  core.vote = core.self
  core.votes = new Map([[core.self, true]])
}

/**
 * Becomes primary and appends a no-op, whose commit also commits the entries of earlier terms (dissertation
 * 6.4).
 */
export function becomePrimary(core: RaftState): void {
  assert(core.role === 'candidate', 'only a candidate is elected')
  assert(core.primaryOfTerm === null, 'there is one primary in a term (Raft, Election Safety)')
  failTransfer(core)
  core.role = 'primary'
  core.primary = core.self
  core.primaryOfTerm = core.self
  core.votes.clear()
  core.electionStreak = 0
  core.fastRetries = null
  core.lease = new Lease(core.options.leaseMs)
  core.uncommittedBytes = 0
  core.heartbeatElapsedTicks = 0
  core.progress.clear()
  syncProgress(core)
  core.termStartIndex = core.log.lastIndex + 1
  const data = core.options.createNoopData?.(core.term) ?? ''
  core.append({ index: core.termStartIndex, term: core.term, kind: 'noop', data })
}

/** Adds and removes `Progress` records to match the current configuration. */
export function syncProgress(core: RaftState): void {
  const members = new Set([...core.config.voters, ...core.config.learners])
  members.delete(core.self)
  for (const member of core.progress.keys()) {
    if (!members.has(member)) core.progress.delete(member)
  }
  for (const member of members) {
    if (core.progress.has(member)) continue
    core.progress.set(member, new Progress(core.log.lastIndex + 1, core.tick))
  }
}
