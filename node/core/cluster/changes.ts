/**
 * Change streams copy state from the voters, which derive it from the Raft log, to the other members. The
 * primary announces the log index of the newest change. Each member then pulls, in pages, the changes after
 * its watermark (the log index of the last change that it has processed).
 */

import { z } from 'zod'
import { ChangePuller, type ChangePage, type ChangePullerContext } from '#node/core/log/change-puller.ts'
import type { RaftDriver } from '#node/core/log/driver.ts'
import { rpc, type Rpc } from '#node/core/network/messages.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import type { Environment } from '#util/environment.ts'
import { assert } from '#util/errors.ts'
import type { LogIndex } from '#util/ids.ts'
import type { Announcer } from './announcements.ts'
import { fields, type Fields, type MessageFields } from './fields.ts'
import type { ClusterStores } from './members-table.ts'
import type { Members } from './members.ts'
import { announcementSchema } from './messages.ts'
import type { Replication } from './replication.ts'

const index = z.int().min(0)

type PageRequest = { readonly afterIndex: LogIndex }
/** `revision` is the log index of the row's last change. */
type Row = { readonly revision: LogIndex }

type Names = {
  /** Identifies the stream in reports of replication lag, and in metric labels. */
  readonly kind: string
  /** Names the stream in messages to operators. */
  readonly label: string
  /** The announcement field that carries the log index of the newest change. */
  readonly field: string
  /**
   * Set this for data that changes often, to reduce the primary's load. Changes are then announced only with
   * the next periodic announcement, and members prefer to pull them from the other voters.
   */
  readonly isFrequent?: true
}

/** A change stream. A module lists it in `changes`, and connects it to its tables with `core.changes`. */
export type Changes<
  Request extends PageRequest = PageRequest,
  Page extends ChangePage = ChangePage,
> = Names & {
  /** Returns the page of changes after `afterIndex`. */
  readonly rpc: Rpc<Request, Page>
  readonly announcement: Fields<Record<string, LogIndex | undefined>>
}

/**
 * Defines a change stream with its own page format. The stream's field in the primary's announcement is
 * optional, because during an upgrade the primary may run a release without this stream.
 */
export function changes<Request extends PageRequest, Page extends ChangePage>(
  definition: Names & { readonly rpc: Rpc<Request, Page> },
): Changes<Request, Page> {
  return { ...definition, announcement: fields(announcementSchema, { [definition.field]: index.optional() }) }
}

/**
 * Defines the change stream of a table that every node stores. `rpc` names the RPC that fetches a page.
 * `pageSize` rows must fit in one network frame.
 */
export function tableChanges<R extends Row>(
  definition: Names & { readonly rpc: string; readonly row: z.ZodType<R>; readonly pageSize: number },
): TableChanges<R> {
  const { row, pageSize } = definition
  const request = z.object({ afterIndex: index })
  const response = z.object({ items: z.array(row).max(pageSize), throughIndex: index })
  return { ...changes({ ...definition, rpc: rpc(definition.rpc, { request, response }) }), pageSize }
}

type TableChanges<R> = Changes<PageRequest, ChangePage & { items: R[] }> & { readonly pageSize: number }

/**
 * A table of `shop.db` that is copied to non-voters. A deletion must leave a tombstone row, and one log entry
 * may change at most `pageSize` rows.
 */
type ReplicatedTable<R> = {
  /** Returns the highest revision, or 0. */
  newestIndex(): LogIndex
  /** Returns up to `limit` rows with a revision above `afterIndex`, in revision order. */
  since(afterIndex: LogIndex, limit: number): R[]
  put(row: R): void
}

type Follower<Request, Page> = {
  /** Returns the log index of the newest change in this node's `shop.db`. Called for every applied batch. */
  newestIndex(): LogIndex
  /** Returns the log index of the last change that this node has processed. */
  watermark(): LogIndex
  /** Returns the request for the page after `afterIndex`. */
  request(afterIndex: LogIndex): Request
  /** Reads a page from this node's `shop.db`. */
  since(request: Request): Page
  /** Processes a page, then advances the watermark. Must be idempotent. */
  store(page: Page): Promise<void>
}

type Options = ChangePullerContext &
  Environment & {
    announcer: Announcer
    fields: MessageFields
    members: Members
    raftDriver: RaftDriver
    replication: Replication
    rpc: RpcRouter
    stores: ClusterStores
  }

/** Announces, serves and pulls the modules' change streams, and reports their backlogs. */
export class ChangeStreams {
  readonly #options: Options
  readonly #catchUps: (() => void)[] = []

  constructor(options: Options) {
    this.#options = options
  }

  /**
   * Processes the changes that are in the local `shop.db` but were not handled before a crash or restore.
   * Normally the primary's announcement triggers this work, but the primary receives no announcements itself.
   */
  start(): void {
    for (const catchUp of this.#catchUps) catchUp()
  }

  /** Passes every change to `follower.store` on this node, whether it is a voter or not. */
  follow<Request extends PageRequest, Page extends ChangePage>(
    stream: Changes<Request, Page>,
    follower: NoInfer<Follower<Request, Page>>,
  ): ChangePuller {
    const { announcer, raftDriver, replication, stores, rpc: router } = this.#options
    const { kind, label, field, announcement } = stream
    const puller = new ChangePuller<Page>(this.#options, {
      kind,
      prefersFollowers: stream.isFrequent === true,
      watermark: () => follower.watermark(),
      localPage: (afterIndex) => follower.since(follower.request(afterIndex)),
      fetchPage: (member, afterIndex, options) =>
        router.request(member, stream.rpc, follower.request(afterIndex), options),
      storePage: (page) => follower.store(page),
    })
    router.handle(stream.rpc, async (_from, request) => follower.since(request))
    replication.register({ kind, label, handOff: 'log' }, puller)
    this.#options.fields.provide(announcement, () => ({ [field]: follower.newestIndex() }))
    announcer.received.on((message) => puller.pullThrough(announcement.read(message)[field] ?? 0))
    raftDriver.applied.on(([first]) => {
      const newest = follower.newestIndex()
      if (first === undefined || newest < first.index) return
      puller.pullThrough(newest)
      if (stream.isFrequent !== true && this.#needsAnnouncement()) announcer.announceSoon()
    })
    stores.shop.replaced.on(() => puller.pullThrough(0))
    this.#catchUps.push(() => puller.pullThrough(follower.newestIndex()))
    return puller
  }

  /**
   * Returns whether this node must announce a change at once. Only non-voters need that: voters get it from
   * the log.
   */
  #needsAnnouncement(): boolean {
    const { role, config } = this.#options.raftDriver.raft
    return role === 'primary' && this.#options.members.list().some(({ id }) => !config.voters.includes(id))
  }

  /**
   * Copies a table from the voters to all other members. Calls `onChange` whenever this node's rows have
   * changed.
   */
  replicate<R extends Row>(
    stream: TableChanges<R>,
    table: NoInfer<ReplicatedTable<R>>,
    onChange = (): void => undefined,
  ): ChangePuller {
    const { shop } = this.#options.stores
    const appliesLog = (): boolean => shop.replicationMode() === 'log'
    shop.replaced.on(onChange)
    this.#options.raftDriver.applied.on(([first]) => {
      if (first !== undefined && table.newestIndex() >= first.index) onChange()
    })
    return this.follow(stream, {
      newestIndex: () => table.newestIndex(),
      watermark: () => (appliesLog() ? Number.MAX_SAFE_INTEGER : table.newestIndex()),
      request: (afterIndex) => ({ afterIndex }),
      since: ({ afterIndex }) => readTablePage(table, afterIndex, stream.pageSize),
      store: async ({ items }) => {
        await shop.pendingRestart()
        // Skip the page if this node became a voter while fetching it. A voter gets the rows from the Raft
        // log.
        if (appliesLog()) return
        // Write without an fsync. The rows are durable on the voters, so this node can fetch them again after
        // a crash.
        shop.transaction(() => items.forEach((row) => table.put(row)), { isFlushed: false })
        onChange()
      },
    })
  }
}

/**
 * Reads the next page of changed rows. If the page would end in the middle of one log entry's rows, those
 * rows are left for the next page, because a page can only start after a whole entry.
 */
export function readTablePage<R extends Row>(
  table: Omit<ReplicatedTable<R>, 'put'>,
  afterIndex: LogIndex,
  pageSize: number,
): ChangePage & { items: R[] } {
  const rows = table.since(afterIndex, pageSize + 1)
  const items = rows.filter(({ revision }) => revision !== rows[pageSize]?.revision)
  assert(items.length > 0 || rows.length === 0, 'one log entry changes at most a page of rows')
  return { items, throughIndex: items.at(-1)?.revision ?? table.newestIndex() }
}
