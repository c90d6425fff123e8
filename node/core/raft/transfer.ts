/** Primary transfer (leadership transfer; dissertation 3.10). */

import type { MemberId } from '#util/ids.ts'
import { campaign } from './election.ts'
import { becomeFollower, failTransfer } from './roles.ts'
import type { RaftState } from './state.ts'

/** Returns the active voter with the highest match index, or null. */
function bestSuccessor(core: RaftState): MemberId | null {
  let best: MemberId | null = null
  for (const voter of [...core.config.voters].sort()) {
    const progress = core.progress.get(voter)
    if (progress === undefined || !progress.isRecent(core.tick, core.options.electionTicksMin)) continue
    if (best === null || progress.matchIndex > (core.progress.get(best)?.matchIndex ?? 0)) best = voter
  }
  return best
}

/** Starts a transfer to `to`, or to the most up-to-date voter if null, and drops the lease. */
export function beginTransfer(core: RaftState, ref: number, to: MemberId | null): void {
  const target = to ?? bestSuccessor(core)
  const isPossible =
    core.role === 'primary' &&
    core.transfer === null &&
    target !== null &&
    target !== core.self &&
    core.isVoter(target)
  if (!isPossible) {
    core.effects.transfers.push({ ref, ok: false })
    return
  }
  core.transfer = { ref, target, term: core.term, elapsedTicks: 0, timeoutNowSent: false }
  core.lease.drop()
}

/**
 * Tells the next primary to campaign (`timeout-now`) once its log has caught up. `resend` repeats the
 * message.
 */
export function driveTransfer(core: RaftState, resend: boolean): void {
  const transfer = core.transfer
  if (core.role !== 'primary' || transfer === null || (transfer.timeoutNowSent && !resend)) return
  const progress = core.progress.get(transfer.target)
  if (progress === undefined || !core.isVoter(transfer.target)) {
    abortTransfer(core)
    return
  }
  if (progress.matchIndex < core.log.lastIndex) return
  transfer.timeoutNowSent = true
  core.send(transfer.target, { kind: 'timeout-now', term: core.term })
}

/**
 * Aborts a primary transfer that has not finished within an election timeout. If the target was already told
 * to campaign (`timeout-now`), the primary also starts an election for a new term. Simply staying primary
 * would be unsafe: the delayed message could still let the target win an election while this primary holds a
 * lease.
 */
export function tickTransfer(core: RaftState): void {
  const transfer = core.transfer
  if (transfer === null) return
  transfer.elapsedTicks += 1
  const { electionTicksMin, electionTicksMax } = core.options
  if (core.role === 'primary') {
    if (transfer.elapsedTicks < electionTicksMin) return
    if (!transfer.timeoutNowSent) return abortTransfer(core)
    core.transfer = null
    becomeFollower(core, core.term, null)
    campaign(core, true)
    // Keep the transfer pending during the election just started, because the transfer's target may still win
    // it.
    core.transfer = transfer
  } else if (transfer.elapsedTicks >= electionTicksMin + electionTicksMax) {
    failTransfer(core)
  }
}

function abortTransfer(core: RaftState): void {
  failTransfer(core)
  core.lease.drop()
}

/**
 * Asks the most up-to-date voter to campaign at once. The primary calls this when its own removal has
 * committed, so that the cluster need not wait for an election timeout (dissertation 4.2.2).
 */
export function promptSuccessor(core: RaftState): void {
  const successor = bestSuccessor(core)
  if (successor === null) return
  core.send(successor, { kind: 'timeout-now', term: core.term })
}
