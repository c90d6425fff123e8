import type { CancelTimer, Clock } from '../../util/clock.ts'
import type { RaftInput } from '../raft/types.ts'

/**
 * The longest that a proposal is held back. Where a commit takes longer, as between distant zones, batches
 * overlap.
 */
export const holdMaxMs = 20

type BatcherOptions = {
  readonly clock: Clock
  /** Returns whether this node is primary and has entries that are not committed yet. */
  readonly isReplicating: () => boolean
  readonly submit: (proposal: RaftInput) => void
}

/**
 * Holds proposals back while earlier entries are being replicated, and then submits them together (Nagle's
 * algorithm). A batch shares its messages, fsyncs and transactions. A proposal to an idle log is not delayed.
 */
export class ProposalBatcher {
  readonly #options: BatcherOptions
  readonly #held: RaftInput[] = []
  #cancel: CancelTimer = () => undefined

  constructor(options: BatcherOptions) {
    this.#options = options
  }

  /** The number of proposals that are held back. */
  get size(): number {
    return this.#held.length
  }

  add(proposal: RaftInput): void {
    const { clock, isReplicating, submit } = this.#options
    if (this.size === 0 && !isReplicating()) return submit(proposal)
    if (this.size === 0) this.#cancel = clock.timer(holdMaxMs, () => this.#release())
    this.#held.push(proposal)
  }

  /** Submits the held proposals if the earlier entries have committed, or this node is no longer primary. */
  releaseIfIdle(): void {
    if (this.size > 0 && !this.#options.isReplicating()) this.#release()
  }

  #release(): void {
    this.#cancel()
    for (const proposal of this.#held.splice(0)) this.#options.submit(proposal)
  }
}
