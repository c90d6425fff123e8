/**
 * The bootstrap protocol, by which nodes without data ("empty" nodes) create exactly one cluster, and so
 * avoid split brain. This file does no I/O; `Discovery` drives it.
 *
 * 1. A node that reaches a member of an existing cluster joins that cluster.
 * 2. A node may bootstrap when every `--join` address has responded, it has met N nodes (`--expect`), and all
 *    are empty. One unreachable address blocks it, because the cluster's data may be there. A host name can
 *    hide a node that is down, so with host names N must be a majority of all nodes.
 * 3. The node then needs the consent of all the others. A node consents if it is empty and has met the same
 *    nodes. If it is making an attempt itself, it abandons that attempt for a node with a lower id, and
 *    refuses a node with a higher id.
 *
 * Of two nodes that have met, at most one bootstraps. Each needs the other's consent, and a node can consent
 * only before its own successful attempt, so each attempt would have to precede the other. No clock is
 * needed. Crashes are safe, because an attempt lives in memory and creating the cluster is a single disk
 * write.
 */

import type { MemberId } from '#util/ids.ts'

/** The result of dialing one `--join` address. It is `pending` until the first dial has ended. */
export type DialResult =
  | { readonly kind: 'pending' }
  | { readonly kind: 'silent' }
  | { readonly kind: 'self' }
  | { readonly kind: 'empty'; readonly id: MemberId }
  | { readonly kind: 'member'; readonly id: MemberId }

type BootstrapOptions = {
  readonly self: MemberId
  /** The number of empty nodes needed to create a cluster (`--expect`). If null, this node only joins one. */
  readonly expect: number | null
  /** Whether this node may be a voter. If not, it never creates a cluster, which would have no voter. */
  readonly eligible: boolean
}

/** What an empty node should do next. */
export type BootstrapStep =
  | { readonly kind: 'join'; readonly through: readonly MemberId[] }
  /**
   * All expected nodes are connected. This node asks `others` for consent, and creates the cluster if all
   * give it.
   */
  | { readonly kind: 'ask'; readonly others: readonly MemberId[]; readonly nodes: readonly MemberId[] }
  /** `reason` is shown to operators. */
  | { readonly kind: 'wait'; readonly reason: string }

/** One node's state in the bootstrap protocol. */
export class Bootstrap {
  readonly #options: BootstrapOptions
  #dialResults: ReadonlyMap<string, DialResult> = new Map()
  #attempt: object | null = null
  #hasData = false

  constructor(options: BootstrapOptions) {
    this.#options = options
  }

  /** Records the latest dial result of each `--join` address. */
  observe(dialResults: ReadonlyMap<string, DialResult>): void {
    this.#dialResults = new Map(dialResults)
  }

  /**
   * Ends bootstrapping because this node is now in a cluster. It refuses all later proposals to create one.
   */
  end(): void {
    this.#hasData = true
    this.#attempt = null
  }

  next(): BootstrapStep {
    const through = this.#findPeers('member')
    if (through.length > 0) return { kind: 'join', through }
    const reason = this.#waitReason()
    if (reason !== null) return { kind: 'wait', reason }
    const nodes = this.#emptyNodes()
    const others = nodes.filter((id) => id !== this.#options.self)
    return { kind: 'ask', others, nodes }
  }

  /** Returns why this node can't attempt a bootstrap yet, or null if it can. */
  #waitReason(): string | null {
    const { expect, eligible } = this.#options
    const silent = this.#findAddresses('silent')
    const pending = this.#findAddresses('pending')
    const unreached =
      (silent.length === 0 ? '' : `; no response from ${silent.join(', ')}`) +
      (pending.length === 0 ? '' : `; connecting to ${pending.join(', ')}`)
    if (expect === null) return `waiting for a cluster member at a --join address${unreached}`
    const count = this.#emptyNodes().length
    if (silent.length > 0 || pending.length > 0 || count < expect)
      return `waiting for a cluster member, or for ${expect} nodes without data: ${count} met${unreached}`
    return eligible ? null : 'waiting for an eligible node to bootstrap the cluster'
  }

  #findAddresses(kind: 'silent' | 'pending'): string[] {
    return [...this.#dialResults].flatMap(([address, result]) => (result.kind === kind ? [address] : []))
  }

  /** Returns the sorted ids of the known nodes that are in no cluster yet, including this node. */
  #emptyNodes(): MemberId[] {
    return [...new Set([this.#options.self, ...this.#findPeers('empty')])].sort()
  }

  /** Returns the ids of the peers with this dial result. Several addresses may lead to one peer. */
  #findPeers(kind: 'empty' | 'member'): MemberId[] {
    const results = [...this.#dialResults.values()]
    return [...new Set(results.flatMap((result) => (result.kind === kind ? [result.id] : [])))]
  }

  /**
   * Starts an attempt to create the cluster, and returns a token for `isCurrent`. Returns null if an attempt
   * is in progress or this node is in a cluster.
   */
  attempt(): object | null {
    if (this.#attempt !== null || this.#hasData) return null
    this.#attempt = {}
    return this.#attempt
  }

  /**
   * Returns whether the attempt to create the cluster is still valid. Consenting to a peer's attempt cancels
   * it.
   */
  isCurrent(attempt: object): boolean {
    return this.#attempt === attempt
  }

  abandon(attempt: object): void {
    if (this.#attempt === attempt) this.#attempt = null
  }

  /**
   * Decides on a peer's proposal to create a cluster of `nodes`. `objection` is a module's reason to refuse,
   * if any. Returns the reason for refusing, or null to consent. Consenting abandons this node's own attempt.
   */
  refusal(from: MemberId, nodes: readonly MemberId[], objection: string | null = null): string | null {
    const { self } = this.#options
    if (this.#hasData) return 'a peer is already in a cluster'
    if (objection !== null) return objection
    if ([...this.#dialResults.values()].some(({ kind }) => kind !== 'self' && kind !== 'empty'))
      return 'a peer has not reached all nodes yet'
    if (this.#emptyNodes().join() !== [...nodes].sort().join())
      return 'a peer has found a different set of nodes; give every node the same --join, with all addresses'
    if (this.#attempt !== null && self < from) return 'a peer is already bootstrapping'
    this.#attempt = null
    return null
  }
}
