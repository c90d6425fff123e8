import type { Clock } from '../../util/clock.ts'
import type { Raft } from '../raft/raft.ts'
import type { RaftEffects, RaftInput } from '../raft/types.ts'

/** How long heartbeats continue during one wait for the disk. A primary whose disk hangs for longer is replaced. */
const keepAliveMsMax = 5_000

/** Returns whether processing `input` leaves the member's term, its vote and its trust in its peers as they are. */
function isRoutine(input: RaftInput, raft: Raft): boolean {
  if (input.kind !== 'message') return input.kind !== 'peer-gone' && input.kind !== 'snapshot-installed'
  const { kind, term } = input.message
  return kind === 'pre-vote' || (term === raft.term && kind !== 'vote' && kind !== 'timeout-now')
}

/**
 * Returns the heartbeats, or the reply to one, that a member with a durable term may send before it processes `inbox`.
 * They acknowledge no entry. A reply promises not to vote for a while. The member keeps that promise, because the
 * primary's message stays in the inbox, and nothing before it can lead to a vote.
 */
export function keepAliveMessages(
  raft: Raft,
  inbox: readonly RaftInput[],
  nowMs: number,
): RaftEffects['messages'] {
  if (!inbox.every((input) => isRoutine(input, raft))) return []
  if (raft.role === 'primary') return raft.renewLease(inbox, nowMs)
  // A sole voter needs no message to elect itself.
  if (raft.role !== 'follower' || raft.config.voters.length < 2) return []
  const last = inbox.findLast((input) => input.kind === 'message' && input.from === raft.primary)
  if (last?.kind !== 'message' || (last.message.kind !== 'heartbeat' && last.message.kind !== 'append'))
    return []
  const { term, round } = last.message
  return [{ to: last.from, message: { kind: 'heartbeat-reply', term, round, lastIndex: raft.lastIndex } }]
}

/** Calls `send` every `intervalMs` until `disk` settles, for at most `keepAliveMsMax`. Returns whether it called it. */
export async function keepAliveDuring(
  disk: Promise<void>,
  { clock, intervalMs, send }: { clock: Clock; intervalMs: number; send: () => void },
): Promise<boolean> {
  let count = 0
  const repeat = (): void => {
    count += 1
    send()
    if (count * intervalMs < keepAliveMsMax) cancel = clock.timer(intervalMs, repeat)
  }
  let cancel = clock.timer(intervalMs, repeat)
  try {
    await disk
  } finally {
    cancel()
  }
  return count > 0
}
