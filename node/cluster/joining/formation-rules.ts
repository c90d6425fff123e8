/**
 * How nodes without data begin one cluster, and never two. Pure: node/cluster/joining/rendezvous.ts dials and asks.
 *
 * 1. A node that meets a member of a cluster joins it, and begins nothing.
 * 2. A node may begin when it has met a node at each `--join` address, N nodes in all, and none of them has data. It waits
 *    when a single address does not answer, because the data may be there. A host name may stand for several nodes, and
 *    leave out one that is down. So with such a name N must be more than half of all nodes.
 * 3. It then asks the others, and begins only if all agree. A node agrees if it has met the same nodes, has no data, and makes
 *    no attempt of its own. It gives its own attempt up for a node with a lower id, and refuses one with a higher id.
 *
 * So of two nodes that met each other at most one begins. Each would need the other's agreement, which that one gives only
 * before its own attempt. Then each attempt would have begun before the other, which is impossible. This needs no clock. No
 * crash can break it either: an attempt lives in memory, and a beginning is one write to the disk.
 */
import type { MemberId } from '../../kit/ids.ts'

/** The result of dialling one `--join` address. */
export type Answer =
  | { readonly kind: 'silent' }
  | { readonly kind: 'self' }
  | { readonly kind: 'empty'; readonly id: MemberId }
  | { readonly kind: 'member'; readonly id: MemberId }

type FormationOptions = {
  readonly self: MemberId
  /** N of `--expect N`; null: only joins. */
  readonly expect: number | null
  /** A cluster whose only member can't vote would never decide anything. */
  readonly eligible: boolean
  /** Of the cluster that would begin. */
  readonly currency: string
}

/** The question of a node that wants to begin a cluster. */
export type Proposal = { readonly nodes: readonly MemberId[]; readonly currency: string }

export type Step =
  | { readonly kind: 'join'; readonly through: readonly MemberId[] }
  /** All nodes are there. Ask these, and begin when all agree. */
  | { readonly kind: 'ask'; readonly others: readonly MemberId[]; readonly proposal: Proposal }
  /** `reason` is for operators. */
  | { readonly kind: 'wait'; readonly reason: string }

export class Formation {
  readonly #options: FormationOptions
  #answers: ReadonlyMap<string, Answer> = new Map()
  #attempt: object | null = null
  #hasData = false

  constructor(options: FormationOptions) {
    this.#options = options
  }

  /** The newest answer of each `--join` address. */
  see(answers: ReadonlyMap<string, Answer>): void {
    this.#answers = new Map(answers)
  }

  /** This node begins or joins a cluster, so it agrees to no other one. */
  end(): void {
    this.#hasData = true
    this.#attempt = null
  }

  next(): Step {
    const answers = [...this.#answers.values()]
    const through = unique(answers.flatMap((answer) => (answer.kind === 'member' ? [answer.id] : [])))
    if (through.length > 0) return { kind: 'join', through }
    const reason = this.#waitsFor()
    if (reason !== null) return { kind: 'wait', reason }
    const nodes = this.#met()
    const others = nodes.filter((id) => id !== this.#options.self)
    return { kind: 'ask', others, proposal: { nodes, currency: this.#options.currency } }
  }

  /** Why this node does not ask to begin; null when everybody is there. */
  #waitsFor(): string | null {
    const { expect, eligible } = this.#options
    const silent = [...this.#answers].filter(([, { kind }]) => kind === 'silent').map(([address]) => address)
    const noAnswer = silent.length === 0 ? '' : `; no answer from ${silent.join(', ')}`
    if (expect === null) return `waits for a member of the cluster to join through${noAnswer}`
    const count = this.#met().length
    if (silent.length > 0 || count < expect)
      return `waits for a member to join through, or for ${expect} nodes without data: ${count} met${noAnswer}`
    return eligible ? null : 'waits for an eligible node to begin the cluster'
  }

  /** Nodes without data, this one among them, in order. */
  #met(): MemberId[] {
    const others = [...this.#answers.values()].flatMap((answer) =>
      answer.kind === 'empty' ? [answer.id] : [],
    )
    return unique([this.#options.self, ...others]).sort()
  }

  /** Begins an attempt. Null while one is under way. */
  attempt(): object | null {
    if (this.#attempt !== null || this.#hasData) return null
    this.#attempt = {}
    return this.#attempt
  }

  /** All have agreed: may this node still begin? It may have given way meanwhile. */
  isCurrent(attempt: object): boolean {
    return this.#attempt === attempt
  }

  abandon(attempt: object): void {
    if (this.#attempt === attempt) this.#attempt = null
  }

  /** Why `from` may not begin a cluster, in words for its operator; null when this node agrees. */
  refusal(from: MemberId, { nodes, currency }: Proposal): string | null {
    const { self } = this.#options
    if (this.#hasData) return 'one of the others is in a cluster already'
    if (currency !== this.#options.currency)
      return `--currency is ${currency} here and ${this.#options.currency} at another node; give all the same`
    if ([...this.#answers.values()].some(({ kind }) => kind === 'silent' || kind === 'member'))
      return 'one of the others has not met everybody yet'
    if (this.#met().join() !== [...nodes].sort().join())
      return 'one of the others has met other nodes; give all the same --join, with the addresses of all'
    if (this.#attempt !== null && self < from) return 'one of the others is about to begin it'
    this.#attempt = null
    return null
  }
}

function unique(ids: readonly MemberId[]): MemberId[] {
  return [...new Set(ids)]
}
