/** Reads the state of the survivor: the stopped node on which `souk recover` runs. */

import type { MemberRecord } from '#node/core/cluster/member.ts'
import type { ClusterIndexes } from '#node/core/cluster/timelines/timeline.ts'
import type { RecoveryStores as CoreRecoveryStores } from '#node/core/state/recovery.ts'
import type { ShopStores } from '#node/modules.ts'
import { StorageError } from '#util/errors.ts'
import { extendGenerations, type Generations } from '#util/generations.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'

const readSizeBytes = 1024 * 1024

/** The databases of the surviving node, which `souk recover` turns into a new cluster. */
export type RecoveryStores = CoreRecoveryStores & ShopStores

/**
 * The decisions of a recovery, saved so that an interrupted recovery can resume. They can't be recomputed,
 * because the recovery rewrites the data that they were based on. `from` and `to` are the old and the new
 * cluster id.
 */
export type RecoveryMarker = {
  readonly from: ClusterId
  readonly to: ClusterId
  readonly member: MemberRecord
  readonly hasOrders: boolean
  readonly committedIndex: LogIndex
  readonly isCopy: boolean
  readonly replaces: ClusterIndexes
}

/** A summary of the surviving node's data. */
export type Survivor = ReturnType<typeof inspectSurvivor>

/** Returns the decisions of an unfinished recovery, or null. */
export function readMarker(stores: RecoveryStores): RecoveryMarker | null {
  return stores.marker() as RecoveryMarker | null
}

/** Returns the number of rows in a table. */
export function countRows({ connections }: RecoveryStores, name: 'shop' | 'local', table: string): number {
  return connections[name].number(`SELECT count(*) FROM ${table}`)
}

/** Throws the `StorageError` which says that a recovery from this node is impossible. */
export function refuse(reason: string): never {
  throw new StorageError('recovery', reason)
}

/**
 * Returns the highest log index known to be committed. Raft's commit index is not stored, so it is inferred
 * from the applied index, the stored vote, and the results of orders that this node has fetched from other
 * members.
 */
function findCommittedIndex({ log, shop, local }: RecoveryStores): LogIndex {
  const { index, config } = shop.applied()
  const { term, vote } = log.hardState()
  const self = log.identity().memberId
  const lastIndex = log.lastIndex()
  if (log.termAt(lastIndex) !== term) return index
  // The last entry is of the current term. If this voter was not that term's primary, both it and the primary
  // have the entry. Two of at most three voters are a quorum, so the whole log counts as committed.
  if (vote !== self && config.voters.includes(self) && config.voters.length <= 3)
    return Math.max(index, lastIndex)
  const soldIndex = local.sales.watermark()
  return soldIndex <= lastIndex ? Math.max(index, soldIndex) : index
}

/** Returns the generations (random ids of Raft terms) of the whole log, including its unapplied entries. */
function listGenerations({ log, shop }: RecoveryStores): Generations {
  let generations = shop.generations()
  for (let index = Math.max(shop.applied().index, log.snapshotIndex()); index < log.lastIndex();) {
    const entries = log.entries(index + 1, log.lastIndex(), readSizeBytes)
    generations = extendGenerations(generations, entries)
    index = entries.at(-1)?.index ?? Infinity
  }
  return generations
}

/**
 * Summarizes the survivor's data without changing it.
 * @throws StorageError if recovery from this node is impossible.
 */
export function inspectSurvivor(stores: RecoveryStores) {
  const { log, shop, local } = stores
  const marker = readMarker(stores)
  const clusterId = marker?.from ?? log.identity().clusterId
  const selfId = log.identity().memberId
  const members = shop.members.all()
  const member = marker?.member ?? members.find((member) => member.id === selfId)
  if (clusterId === null || shop.currency.code() === null)
    return refuse('this node was never in a bootstrapped cluster: there is nothing to recover')
  if (member === undefined)
    return refuse('this node is not a member of its cluster: it was removed, or never joined')
  const applied = shop.applied()
  const hasOrders = marker?.hasOrders ?? shop.replicationMode() === 'log'
  if (hasOrders && applied.index < log.snapshotIndex())
    return refuse(
      `shop.db ends at entry ${applied.index}, and the log begins after ${log.snapshotIndex()}; ` +
        'the entries between were lost ' +
        'with an earlier shop.db; recover another survivor',
    )
  const others = members.filter(({ id }) => id !== selfId)
  return {
    clusterId,
    member,
    /**
     * Whether the surviving node was a voter or learner, and so has all orders and accounts through
     * `lastIndex`.
     */
    hasOrders,
    lastIndex: Math.max(log.lastIndex(), applied.index),
    lastTerm: log.termAt(log.lastIndex()) ?? applied.term,
    generations: listGenerations(stores),
    /** The time of the last change that this node has applied. */
    changedAtMs: shop.lastChange().atMs,
    holdNote: local.holdNote(),
    committedIndex: marker?.committedIndex ?? findCommittedIndex(stores),
    /**
     * The log index of the newest order or account change that this node has fetched from other members
     * outside the log. It may exceed `lastIndex`.
     */
    pulledIndex: Math.max(local.sales.watermark(), local.revocations.watermark()),
    others: others.map(({ node }) => node),
    staleReason: stores.staleReason(),
    counts: {
      orders: countRows(stores, 'shop', 'orders'),
      accounts: countRows(stores, 'shop', 'accounts'),
      carts: countRows(stores, 'local', 'carts'),
      outbox: countRows(stores, 'local', 'outbox'),
    },
    catalogVersion: shop.versions.current().version,
  }
}
