import type { RaftEffects, RejectionReason } from '#node/core/raft/types.ts'
import { SoukError, conflict } from '#util/errors.ts'
import type { LogIndex, Term } from '#util/ids.ts'
import { outcomeUnknown, overloaded, noPrimary } from '#util/timing.ts'

/** The index and term of an appended entry. */
export type LogPosition = { readonly index: LogIndex; readonly term: Term }

/** Pending promises by numeric key, with at most one waiter per key. A result without a waiter is dropped. */
export class WaiterMap<Value> {
  readonly #waiters = new Map<number, PromiseWithResolvers<Value>>()

  keys(): Iterable<number> {
    return this.#waiters.keys()
  }

  wait(key: number): Promise<Value> {
    const waiter = Promise.withResolvers<Value>()
    this.#waiters.set(key, waiter)
    return waiter.promise
  }

  resolve(key: number, value: Value): void {
    this.#waiters.get(key)?.resolve(value)
    this.#waiters.delete(key)
  }

  /** Rejects the waiter for `key`. The error is created only if there is one. */
  reject(key: number, createError: () => SoukError): void {
    this.#waiters.get(key)?.reject(createError())
    this.#waiters.delete(key)
  }

  rejectAll(createError: () => SoukError): void {
    for (const key of this.keys()) this.reject(key, createError)
  }
}

/** Pending requests of one kind to the Raft core. The core reports each result under the request's `ref`. */
class RaftRequests<Result> extends WaiterMap<Result> {
  #nextRef = 1
  #isClosed = false

  /** Calls `submit` with a new `ref`, and resolves with the result for it. */
  request(submit: (ref: number) => void): Promise<Result> {
    if (this.#isClosed) return Promise.reject(noPrimary('this node is stopping'))
    const ref = this.#nextRef++
    const result = this.wait(ref)
    submit(ref)
    return result
  }

  close(): void {
    this.#isClosed = true
    this.rejectAll(() => new SoukError('outcome-unknown', 'this node is stopping'))
  }
}

/** Tracks the callers that wait for the Raft core: proposals, ReadIndex requests and primary transfers. */
export class RaftWaiters {
  readonly proposals = new RaftRequests<LogPosition>()
  readonly reads = new RaftRequests<LogIndex>()
  readonly transfers = new RaftRequests<boolean>()

  /** Settles the waiters that a step has results for. The step's writes must be durable. */
  settle(effects: RaftEffects): void {
    for (const result of effects.proposals) {
      if (result.accepted) this.proposals.resolve(result.ref, { index: result.index, term: result.term })
      else this.proposals.reject(result.ref, () => toSoukError(result.reason))
    }
    for (const { ref, index } of effects.reads) this.reads.resolve(ref, index)
    for (const ref of effects.readsFailed) this.reads.reject(ref, () => toSoukError('not-primary'))
    for (const { ref, ok } of effects.transfers) this.transfers.resolve(ref, ok)
  }

  /**
   * Fails the waiters after a Raft step hit a full disk. Proposals up to `sentThrough` were replicated and
   * may still commit, so their outcome is unknown. All reads and transfers fail, because the Raft core was
   * rebuilt from disk.
   */
  rollBack(effects: RaftEffects, error: SoukError, sentThrough: LogIndex): void {
    for (const result of effects.proposals) {
      const isSent = result.accepted && result.index <= sentThrough
      const reason = result.accepted ? error : toSoukError(result.reason)
      this.proposals.reject(result.ref, () => (isSent ? outcomeUnknown() : reason))
    }
    this.reads.rejectAll(() => toSoukError('not-primary'))
    for (const ref of this.transfers.keys()) this.transfers.resolve(ref, false)
  }

  /** Rejects all pending and later requests, because this node is stopping. */
  close(): void {
    for (const pending of [this.proposals, this.reads, this.transfers]) pending.close()
  }
}

function toSoukError(reason: RejectionReason): SoukError {
  switch (reason) {
    case 'too-many':
      return overloaded('too many commands are in flight')
    case 'change-pending':
    case 'invalid-change':
      return conflict(`the voters can't be changed now: ${reason}`)
    case 'not-primary':
    case 'transferring':
      return noPrimary('this node is not the primary')
    default:
      return reason satisfies never
  }
}
