/** Callers that wait for the log: for the place of a proposal, its result, a confirmed read or a hand-over. */
import type { ProposalResult, RaftEffects } from '../raft/types.ts'
import { Fault } from '../kit/faults.ts'
import type { LogIndex, Term } from '../kit/ids.ts'
import { outcomeUnknown } from '../kit/waits.ts'

type Refusal = Extract<ProposalResult, { accepted: false }>['reason']
type Place = { readonly index: LogIndex; readonly term: Term }

/** Each number has one caller at most, who gets one answer. An answer that nobody waits for is dropped. */
export class PendingAnswers<Answer> {
  readonly #waiters = new Map<number, PromiseWithResolvers<Answer>>()

  keys(): Iterable<number> {
    return this.#waiters.keys()
  }

  wait(key: number): Promise<Answer> {
    const waiter = Promise.withResolvers<Answer>()
    this.#waiters.set(key, waiter)
    return waiter.promise
  }

  resolve(key: number, answer: Answer): void {
    this.#waiters.get(key)?.resolve(answer)
    this.#waiters.delete(key)
  }

  /** Makes the fault only if somebody waits. */
  reject(key: number, fault: () => Fault): void {
    this.#waiters.get(key)?.reject(fault())
    this.#waiters.delete(key)
  }

  rejectAll(fault: () => Fault): void {
    for (const key of this.keys()) this.reject(key, fault)
  }
}

/** The callers that wait for the consensus core. */
export class ConsensusWaiters {
  readonly #proposals = new PendingAnswers<Place>()
  readonly #reads = new PendingAnswers<LogIndex>()
  readonly #transfers = new PendingAnswers<boolean>()
  #nextRef = 1

  proposal(enqueue: (ref: number) => void): Promise<Place> {
    return this.#wait(this.#proposals, enqueue)
  }

  read(enqueue: (ref: number) => void): Promise<LogIndex> {
    return this.#wait(this.#reads, enqueue)
  }

  transfer(enqueue: (ref: number) => void): Promise<boolean> {
    return this.#wait(this.#transfers, enqueue)
  }

  #wait<Answer>(pending: PendingAnswers<Answer>, enqueue: (ref: number) => void): Promise<Answer> {
    const ref = this.#nextRef++
    const answer = pending.wait(ref)
    enqueue(ref)
    return answer
  }

  /** Answers the callers of a step. Its writes are on disk. */
  answer(effects: RaftEffects): void {
    for (const result of effects.proposals) {
      if (result.accepted) this.#proposals.resolve(result.ref, { index: result.index, term: result.term })
      else this.refuse(result.ref, refusal(result.reason))
    }
    for (const { ref, index } of effects.reads) this.#reads.resolve(ref, index)
    for (const ref of effects.readsFailed) this.#reads.reject(ref, () => refusal('not-primary'))
    for (const { ref, ok } of effects.transfers) this.#transfers.resolve(ref, ok)
  }

  /**
   * A step found no space on the disk. Its proposals behind `sentThrough` are on no disk, and never will be. The members that
   * got the others may still commit them. The core that knew of the reads and hand-overs is gone.
   */
  takeBack(effects: RaftEffects, fault: Fault, sentThrough: LogIndex): void {
    for (const result of effects.proposals) {
      const isSent = result.accepted && result.index <= sentThrough
      const reason = result.accepted ? fault : refusal(result.reason)
      this.refuse(result.ref, isSent ? outcomeUnknown() : reason)
    }
    this.#reads.rejectAll(() => refusal('not-primary'))
    for (const ref of this.#transfers.keys()) this.#transfers.resolve(ref, false)
  }

  /** One proposal that is not in the log and won't be from here. */
  refuse(ref: number, fault: Fault): void {
    this.#proposals.reject(ref, () => fault)
  }

  /** The node stops, so all waiting callers fail. */
  rejectAll(fault: Fault): void {
    for (const pending of [this.#proposals, this.#reads, this.#transfers]) pending.rejectAll(() => fault)
  }
}

function refusal(reason: Refusal): Fault {
  switch (reason) {
    case 'too-many':
      return new Fault('overloaded', 'too many commands are in flight', {}, { retryAfterSeconds: 1 })
    case 'change-pending':
    case 'invalid-change':
      return new Fault('conflict', `the voters can't be changed now: ${reason}`)
    case 'not-primary':
    case 'transferring':
      return new Fault('no-primary', 'this node is not the primary', {}, { retryAfterSeconds: 1 })
    default: {
      const never: never = reason
      return never
    }
  }
}
