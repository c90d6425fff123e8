import type { Message } from './message.ts'
import type { TroubleKind } from './trouble-kinds.ts'

/**
 * Something that is wrong now, and needs an operator. Anybody who reaches `/api/cluster` can read it, so its
 * texts must not quote a secret, a URL or the response of another service.
 */
export type Trouble = {
  readonly kind: TroubleKind
  /** The affected nodes, or the nodes that must be started. Empty if it concerns the whole shop. */
  readonly nodes: readonly string[]
  /**
   * Distinguishes troubles of the same kind, so that each gets its own alert. An example is the name of the
   * failing webhook.
   */
  readonly subject?: string
  readonly sentence: Message
  /**
   * What the operator should do, or null. The status adds a link to the documentation page for this kind of
   * trouble.
   */
  readonly remedy: Message | null
}

/** Returns the troubles that are present now. It runs several times a second, so it must be cheap. */
type Check = () => readonly Trouble[]

/**
 * Modules register checks here that report their current problems to the operator. See
 * node/ops/monitoring/README.md.
 */
export class TroubleRegistry {
  readonly #checks: Check[] = []
  readonly #localChecks: Check[] = []

  /** Registers a check that every node can evaluate for the whole cluster, such as from heartbeats. */
  add(check: Check): void {
    this.#checks.push(check)
  }

  /**
   * Registers a check for problems that only some nodes can see. The troubles that it reports are copied to
   * all members.
   */
  addLocal(check: Check): void {
    this.#localChecks.push(check)
  }

  get localChecks(): readonly Check[] {
    return this.#localChecks
  }

  /**
   * Returns the current troubles of the whole cluster. The troubles from checks that were registered with
   * `addLocal` may be a few seconds old.
   */
  list(): Trouble[] {
    return this.#checks.flatMap((check) => check())
  }
}
