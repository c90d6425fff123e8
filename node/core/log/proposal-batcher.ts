import type { CancelTimer, Clock } from '#util/clock.ts'
import type { SoukError } from '#util/errors.ts'
import { overloaded } from '#util/timing.ts'
import type { CommandRequest } from './commands.ts'
import type { CommandResult } from './outcome.ts'
import type { LogPosition } from './pending.ts'

/**
 * The longest that a proposal waits so that it can be batched with others. If committing the previous batch
 * takes longer than this, as between distant zones, the next batch starts without waiting for that commit.
 */
export const holdMaxMs = 20
const heldMax = 20_000
const heldSizeBytesMax = 32 * 1024 * 1024

/** The entry of a command, and the result that the command has if that entry commits. */
export type Appended = LogPosition & { readonly result: CommandResult }

type Held = CommandRequest & PromiseWithResolvers<Appended>

type BatcherOptions = {
  readonly clock: Clock
  /** Returns whether this node is primary and has entries that are not applied yet. */
  readonly isReplicating: () => boolean
  /** Called when proposals have become due. */
  readonly onDue: () => void
}

/**
 * Holds proposals back while earlier entries are being replicated, so that they run together (Nagle's
 * algorithm). A batch shares its messages, fsyncs and transactions. A proposal to an idle log is not delayed.
 */
export class ProposalBatcher {
  readonly #options: BatcherOptions
  readonly #held: Held[] = []
  #sizeBytes = 0
  #isOverdue = false
  #cancel: CancelTimer | null = null

  constructor(options: BatcherOptions) {
    this.#options = options
  }

  /**
   * Queues a request, and returns a promise that the caller of `take` will settle. Rejects with `overloaded`
   * if too many requests are waiting.
   */
  add(request: CommandRequest): Promise<Appended> {
    if (this.#held.length >= heldMax || this.#sizeBytes >= heldSizeBytesMax)
      return Promise.reject(overloaded('too many commands are waiting'))
    const held = { ...request, ...Promise.withResolvers<Appended>() }
    this.#held.push(held)
    this.#sizeBytes += request.sizeBytes
    if (this.#options.isReplicating()) this.#limitHold()
    else this.#options.onDue()
    return held.promise
  }

  /** Returns the requests that should run now, oldest first. */
  listDue(): readonly CommandRequest[] {
    if (this.#held.length === 0 || this.#isOverdue || !this.#options.isReplicating()) return this.#held
    this.#limitHold()
    return []
  }

  /** Removes the oldest requests, and returns them. */
  take(count: number): Held[] {
    const taken = this.#held.splice(0, count)
    for (const { sizeBytes } of taken) this.#sizeBytes -= sizeBytes
    this.#cancel?.()
    this.#cancel = null
    this.#isOverdue = false
    return taken
  }

  rejectAll(error: SoukError): void {
    for (const { reject } of this.take(Infinity)) reject(error)
  }

  #limitHold(): void {
    this.#cancel ??= this.#options.clock.timer(holdMaxMs, () => {
      this.#isOverdue = true
      this.#options.onDue()
    })
  }
}
