import type { Raft } from '#node/core/raft/raft.ts'
import type { RaftEffects, RaftInput } from '#node/core/raft/types.ts'
import type { Environment } from '#util/environment.ts'
import { WaitMeter } from '#util/wait-meter.ts'

/**
 * How long heartbeats continue during one wait for the disk. A primary whose disk hangs for longer is
 * replaced.
 */
const keepAliveMsMax = 5_000

/**
 * Returns whether `input` is harmless while heartbeats are sent ahead of it. That is the case if processing
 * it can't change this member's term or vote, and if it does not report the death of a peer that this member
 * depends on.
 */
function isRoutine(input: RaftInput, raft: Raft): boolean {
  if (input.kind === 'peer-gone') return raft.role === 'follower' && input.member !== raft.primary
  if (input.kind !== 'message') return input.kind !== 'snapshot-installed'
  const { kind, term } = input.message
  if (kind === 'pre-vote') return input.from !== raft.primary
  return term === raft.term && kind !== 'vote' && kind !== 'timeout-now'
}

/**
 * Returns the messages that a member may send while it waits for its disk and has not processed `inbox`:
 * heartbeats on the primary, or a reply to the primary on a follower. The member's term must be durable.
 *
 * The follower's reply acknowledges no entry. But the primary counts it toward its lease, so it is a promise
 * not to vote for another candidate for a while. The follower keeps that promise: it will process the
 * primary's message from the inbox later, and no input ahead of that message can lead to a vote.
 */
export function keepAliveMessages(
  raft: Raft,
  inbox: readonly RaftInput[],
  nowMs: number,
): RaftEffects['messages'] {
  if (!inbox.every((input) => isRoutine(input, raft))) return []
  if (raft.role === 'primary') return raft.renewLease(inbox, nowMs)
  // Only a follower replies, and only if its configuration has at least two voters. A reply promises the
  // primary not to elect anybody else for a while. A sole voter could break that promise, because it can
  // elect itself without any message.
  if (raft.role !== 'follower' || raft.config.voters.length < 2) return []
  const last = inbox.findLast((input) => input.kind === 'message' && input.from === raft.primary)
  if (last?.kind !== 'message' || (last.message.kind !== 'heartbeat' && last.message.kind !== 'append'))
    return []
  const { term, round } = last.message
  // Reply with an append rejection at index 0, which acknowledges the heartbeat round and nothing else. Don't
  // send a `heartbeat-reply`: the primary would conclude that its unacknowledged appends were lost and send
  // them again, although they are only waiting for this node's disk.
  const rejection = { ok: false, matchIndex: 0, conflictIndex: 0, conflictTerm: 0 }
  return [{ to: last.from, message: { kind: 'append-reply', term, ...rejection, round } }]
}

type KeepAliveOptions = Pick<Environment, 'clock' | 'nodeConfig'>

/**
 * Keeps heartbeats and their replies flowing while this node waits for its disk, so that a slow disk does not
 * cause an election.
 */
export class KeepAlive {
  readonly #options: KeepAliveOptions
  /** Measures how long this node waits for `log.db`. */
  readonly waits: WaitMeter
  #isHung = false

  constructor(options: KeepAliveOptions) {
    this.#options = options
    this.waits = new WaitMeter(options.clock)
  }

  /** Whether the current wait for the disk has outlasted `keepAliveMsMax`. */
  get isHung(): boolean {
    return this.#isHung
  }

  /**
   * Waits for `disk`, and meanwhile calls `send` twice per heartbeat interval, for at most `keepAliveMsMax`.
   * Returns whether the wait was long enough for `send` to be called.
   */
  async during(disk: Promise<void>, send: () => void): Promise<boolean> {
    const { clock, nodeConfig } = this.#options
    const intervalMs = nodeConfig.heartbeatMs / 2
    let waitedMs = 0
    const repeat = (): void => {
      waitedMs += intervalMs
      send()
      this.#isHung = waitedMs >= keepAliveMsMax
      if (!this.#isHung) cancel = clock.timer(intervalMs, repeat)
    }
    let cancel = clock.timer(intervalMs, repeat)
    this.waits.begin()
    try {
      await disk
    } finally {
      cancel()
      this.waits.end()
      this.#isHung = false
    }
    return waitedMs > 0
  }
}
