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
 * Returns whether processing `input` leaves the member's term, its vote and its trust in its peers as they
 * are.
 */
function isRoutine(input: RaftInput, raft: Raft): boolean {
  if (input.kind === 'peer-gone') return raft.role === 'follower' && input.member !== raft.primary
  if (input.kind !== 'message') return input.kind !== 'snapshot-installed'
  const { kind, term } = input.message
  if (kind === 'pre-vote') return input.from !== raft.primary
  return term === raft.term && kind !== 'vote' && kind !== 'timeout-now'
}

/**
 * Returns the heartbeats, or the reply to one, that a member with a durable term may send before it processes
 * `inbox`. They acknowledge no entry. A reply promises not to vote for a while. The member keeps that
 * promise, because the primary's message stays in the inbox, and nothing before it can lead to a vote.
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
  // Rejecting index 0 only acknowledges the round. After a `heartbeat-reply`, the primary would take the
  // appends that wait for this disk as lost, and send them again.
  const rejection = { ok: false, matchIndex: 0, conflictIndex: 0, conflictTerm: 0 }
  return [{ to: last.from, message: { kind: 'append-reply', term, ...rejection, round } }]
}

type KeepAliveOptions = Pick<Environment, 'clock' | 'nodeConfig'>

/** Keeps a slow disk from costing an election. */
export class KeepAlive {
  readonly #options: KeepAliveOptions
  /** Times the waits for `log.db`. */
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
   * Calls `send` twice per heartbeat interval until `disk` settles, up to `keepAliveMsMax`. Returns whether
   * it did.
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
