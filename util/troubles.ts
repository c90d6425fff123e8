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
  /** Tells troubles of one kind apart, so that each gets its own alert: a webhook's name, for example. */
  readonly subject?: string
  readonly sentence: Message
  /** What to do, or null. The status adds the page of the kind. */
  readonly remedy: Message | null
}

/** Returns the troubles that are present now. It runs several times a second, so it must be cheap. */
type Check = () => readonly Trouble[]

/** Where modules register what can be wrong with them. See node/ops/monitoring/README.md. */
export class TroubleRegistry {
  readonly #checks: Check[] = []
  readonly #localChecks: Check[] = []

  /** Registers a check whose evidence every node has, such as heartbeats. */
  add(check: Check): void {
    this.#checks.push(check)
  }

  /** Registers a check whose evidence only some nodes have. Its troubles are copied to all members. */
  addLocal(check: Check): void {
    this.#localChecks.push(check)
  }

  get localChecks(): readonly Check[] {
    return this.#localChecks
  }

  /** Returns the registered troubles of the whole cluster. Those of local checks are a few seconds old. */
  list(): Trouble[] {
    return this.#checks.flatMap((check) => check())
  }
}
