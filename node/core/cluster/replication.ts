import { assert } from '../../util/errors.ts'
import type { MemberId } from '../../util/ids.ts'
import type { RpcRouter } from '../network/rpc.ts'
import { dataKinds, describeDataKind } from './backlog.ts'
import type { Backlog, DataKind } from './backlog.ts'
import type { DrainTracker } from './draining.ts'
import type { Members } from './members.ts'
import type { FailureDetector } from './failure-detector.ts'
import { backlogsRpc } from './messages.ts'

/** A module's report on one kind of data. */
export type BacklogSource = {
  /** Called with every heartbeat, so it must be cheap. */
  backlog(): Omit<Backlog, 'kind'>
  /**
   * Updates the backlog to include everything `member` holds now. Required for `pull` kinds. Throws if `member` does not
   * respond.
   */
  compareWith?(member: MemberId): Promise<void>
}

type ReplicationOptions = {
  readonly selfId: MemberId
  readonly draining: Pick<DrainTracker, 'ownTrouble'>
  readonly members: Pick<Members, 'isRemoved'>
  readonly rpc: Pick<RpcRouter, 'handle'>
  readonly failureDetector: Pick<FailureDetector, 'report'>
}

function isEmpty({ pending, unavailable = 0, isBehind }: Backlog): boolean {
  return pending === 0 && unavailable === 0 && !isBehind
}

/**
 * Collects from all modules what this node lacks or has yet to hand off, and sends it in the heartbeat. Status, metrics,
 * draining and member removal all rely on these backlogs.
 */
export class Replication {
  readonly #options: ReplicationOptions
  readonly #sources = new Map<DataKind, BacklogSource>()

  constructor(options: ReplicationOptions) {
    this.#options = options
    options.failureDetector.report(() => ({ backlogs: this.#report() }))
    options.rpc.handle(backlogsRpc, async (_from, { comparedWith }) => {
      if (comparedWith !== null)
        for (const source of this.#sources.values()) await source.compareWith?.(comparedWith)
      return { backlogs: options.draining.ownTrouble() === 'starting' ? null : this.#report() }
    })
  }

  /** Registers the source of one kind of data. */
  register(kind: DataKind, source: BacklogSource): void {
    assert(!this.#sources.has(kind), `one module reports on ${kind}`)
    assert(dataKinds[kind].handOff !== 'pull' || source.compareWith !== undefined, `${kind} can be compared`)
    this.#sources.set(kind, source)
  }

  /** Asserts that every kind of data has a source. */
  checkComplete(): void {
    for (const kind of Object.keys(dataKinds) as DataKind[])
      assert(this.#sources.has(kind), `a module reports on ${kind}`)
  }

  /** Returns the current backlog of every kind. A removed member needs no more data, so it has only `push` kinds. */
  backlogs(): Backlog[] {
    const { members, selfId } = this.#options
    const isRemoved = members.isRemoved(selfId)
    return [...this.#sources]
      .filter(([kind]) => !isRemoved || describeDataKind(kind).handOff === 'push')
      .map(([kind, source]) => ({ kind, ...source.backlog() }))
  }

  /** Returns true if this node lacks nothing that it can get, and has nothing left to hand off. */
  isSettled(): boolean {
    return this.backlogs().every(({ pending, isBehind }) => pending === 0 && !isBehind)
  }

  #report(): Backlog[] {
    return this.backlogs().filter((backlog) => !isEmpty(backlog))
  }
}
