import type { RpcRouter } from '#node/core/network/rpc.ts'
import type { Environment } from '#util/environment.ts'
import { assert } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import type { Backlog, DataKind } from './backlog.ts'
import type { DrainTracker } from './draining.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { Members } from './members.ts'
import { backlogsRpc } from './messages.ts'

/** A module's report on one kind of data. */
export type BacklogSource = {
  /** Called with every heartbeat, so it must be cheap. */
  backlog(): Omit<Backlog, 'kind'>
  /**
   * Compares this node's data with that of `member`, and adds the items that this node lacks to its backlog.
   * Throws if `member` does not respond. Required for data with `handOff: 'pull'`.
   */
  compareWith?(member: MemberId): Promise<void>
}

type ReplicationOptions = Environment & {
  draining: DrainTracker
  failureDetector: FailureDetector
  members: Members
  rpc: RpcRouter
}

function isEmpty({ pending, unavailable = 0, isBehind }: Backlog): boolean {
  return pending === 0 && unavailable === 0 && !isBehind
}

/**
 * Collects each module's backlog (the data that this node lacks, or has yet to send to other members), and
 * includes it in the heartbeat. Status, metrics, draining and member removal all rely on these backlogs.
 */
export class Replication {
  readonly #options: ReplicationOptions
  readonly #kinds = new Map<string, { readonly data: DataKind; readonly source: BacklogSource }>()

  constructor(options: ReplicationOptions) {
    this.#options = options
    options.failureDetector.report(() => ({ backlogs: this.#report() }))
    options.rpc.handle(backlogsRpc, async (_from, { comparedWith }) => {
      if (comparedWith !== null)
        for (const { source } of this.#kinds.values()) await source.compareWith?.(comparedWith)
      return { backlogs: options.draining.ownReason() === 'starting' ? null : this.#report() }
    })
  }

  /** Declares a kind of replicated data, and registers the source of its backlog. */
  register(data: DataKind, source: BacklogSource): void {
    assert(!this.#kinds.has(data.kind), `only one module reports on ${data.kind}`)
    assert(data.handOff !== 'pull' || source.compareWith !== undefined, `${data.kind} can be compared`)
    this.#kinds.set(data.kind, { data, source })
  }

  /**
   * Adds the label and the `handOff` mode to each of a peer's backlogs. A kind that this release does not
   * know gets `handOff: 'pull'`, which makes the removal of a member wait for it.
   */
  describe(backlogs: readonly Backlog[]): (Backlog & DataKind)[] {
    return backlogs.map((backlog) => ({
      ...backlog,
      ...(this.#kinds.get(backlog.kind)?.data ?? { label: backlog.kind, handOff: 'pull' }),
    }))
  }

  /**
   * Returns this node's backlog for each kind of data. A removed member reports only the data that it must
   * still send.
   */
  backlogs(): Backlog[] {
    const { members, selfId } = this.#options
    const isRemoved = members.isRemoved(selfId)
    return [...this.#kinds.values()]
      .filter(({ data }) => !isRemoved || data.handOff === 'push')
      .map(({ data, source }) => ({ kind: data.kind, ...source.backlog() }))
  }

  /**
   * Returns true if this node has no replication work left: nothing to fetch from reachable members, and
   * nothing to send to them.
   */
  isSettled(): boolean {
    return this.backlogs().every(({ pending, isBehind }) => pending === 0 && !isBehind)
  }

  #report(): Backlog[] {
    return this.backlogs().filter((backlog) => !isEmpty(backlog))
  }
}
