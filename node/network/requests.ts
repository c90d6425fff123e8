/** Requests on one link that have no answer yet. */
import { Fault, isFault } from '../kit/faults.ts'
import { compiled } from '../kit/id-schemas.ts'
import type { z } from 'zod'
import { faultFromWire, reasonOf } from './frames.ts'
import type { PeerFault, RawRequest } from './frames.ts'
import type { CancelTimer, Clock, Logger } from '../kit/clock.ts'

/** Further requests to a slow peer are refused. This many come in a busy second. */
const pendingRequestsMax = 4_096

type Pending = {
  kind: string
  answer: z.ZodType
  resolve: (value: never) => void
  reject: (fault: Fault) => void
  cancelTimer: CancelTimer
}

/** Nothing left this node: the caller may go elsewhere at once. */
export function notSent(code: 'internal' | 'overloaded' | 'too-large', message: string): Fault {
  return new Fault(code, message, { notSent: true }, code === 'overloaded' ? { retryAfterSeconds: 1 } : {})
}

export class PendingRequests {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #pending = new Map<number, Pending>()
  #nextId = 1

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock
    this.#logger = logger
  }

  get count(): number {
    return this.#pending.size
  }

  /**
   * Registers a request and gives it to `send`, which throws when nothing left this node. The promise rejects with
   * the peer's Fault, or `outcome-unknown` when no answer comes in time.
   */
  ask<Answer>(
    request: RawRequest,
    answer: z.ZodType<Answer>,
    timeoutMs: number,
    send: (id: number, request: RawRequest) => void,
  ): Promise<Answer> {
    if (this.#pending.size >= pendingRequestsMax)
      return Promise.reject(notSent('overloaded', 'too many requests to this peer have no answer yet'))
    const id = this.#nextId++
    const { kind } = request
    try {
      send(id, request)
    } catch (error) {
      if (isFault(error)) return Promise.reject(error)
      throw error
    }
    return new Promise((resolve, reject) => {
      const cancelTimer = this.#clock.timer(timeoutMs, () => {
        this.#pending.delete(id)
        reject(new Fault('outcome-unknown', `no answer to ${kind} within ${timeoutMs} ms`))
      })
      this.#pending.set(id, { kind, answer, resolve, reject, cancelTimer })
    })
  }

  /** An answer that nobody waits for any more is late, not wrong. */
  answered(id: number, value: unknown): void {
    const pending = this.#take(id)
    if (pending === null) return
    const parsed = compiled(pending.answer).safeParse(value)
    if (parsed.success) {
      pending.resolve(parsed.data as never)
      return
    }
    const reason = reasonOf(parsed.error)
    // Logged, because every other member may answer in the same way, and then the caller never succeeds.
    this.#logger.warn({ request: pending.kind, reason }, 'the answer of a peer is malformed')
    pending.reject(new Fault('outcome-unknown', `the answer to ${pending.kind} is malformed: ${reason}`))
  }

  failed(id: number, fault: PeerFault): void {
    this.#take(id)?.reject(faultFromWire(fault))
  }

  /** The link broke. Each request may have been served or not. */
  closeAll(): void {
    for (const { kind, reject, cancelTimer } of this.#pending.values()) {
      cancelTimer()
      reject(new Fault('outcome-unknown', `the connection broke before ${kind} was answered`))
    }
    this.#pending.clear()
  }

  #take(id: number): Pending | null {
    const pending = this.#pending.get(id)
    if (pending === undefined) return null
    this.#pending.delete(id)
    pending.cancelTimer()
    return pending
  }
}
