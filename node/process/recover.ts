/** `souk recover`: after a majority of voters is permanently lost, turns one survivor into a new cluster. */

import { truncateAddresses, toSignedText } from '../core/cluster/incarnations/recovery-record.ts'
import { skipAhead } from '../core/cluster/timelines/timeline.ts'
import type { AppliedState } from '../core/log/rows.ts'
import type { Identity } from '../core/log/store.ts'
import { Applier } from '../core/state/applier.ts'
import type { RecoveryStores as CoreRecoveryStores } from '../core/state/recovery.ts'
import { forkTimeline, skipOrderNumbers } from '../shop/backup/fork.ts'
import type { ShopTimeline } from '../shop/events/timeline.ts'
import { application, type ShopStores } from '../shop/modules.ts'
import { holdOldOrders } from '../shop/old-orders.ts'
import { formatOrderNumber } from '../shop/orders/order-number.ts'
import { recoverStock } from '../shop/stock/recovery.ts'
import type { Logger, Random } from '../util/clock.ts'
import { SoukError, StorageError, assert } from '../util/errors.ts'
import { formatCount } from '../util/format-count.ts'
import type { ClusterId, LogIndex } from '../util/ids.ts'
import { Metrics } from '../util/metrics.ts'

/** Hex digits of the cluster id that the operator must type to confirm. */
const confirmationDigits = 8

/** The databases of the surviving node, which `souk recover` turns into a new cluster. */
export type RecoveryStores = CoreRecoveryStores & ShopStores

/**
 * The state needed to resume an interrupted recovery. `hasOrders` and `addresses` are saved here because they can't be read
 * from `shop.db` once the recovery has rewritten it.
 */
type RecoveryMarker = {
  readonly from: ClusterId
  readonly to: ClusterId
  readonly hasOrders: boolean
  readonly addresses: readonly string[]
}

/** A summary of the surviving node's data. */
type Survivor = ReturnType<typeof inspectSurvivor>

function readMarker(stores: RecoveryStores): RecoveryMarker | null {
  return stores.marker() as RecoveryMarker | null
}

function countRows({ connections }: RecoveryStores, name: 'shop' | 'local', table: string): number {
  return connections[name].numbers(`SELECT count(*) FROM ${table}`)[0] ?? 0
}

function refuse(reason: string): never {
  throw new StorageError('recovery', reason)
}

/**
 * Returns the highest log index known to be committed. Raft's commit index is not stored, so it is inferred from the
 * applied index, the stored vote, and the order outcomes that were pulled from other members.
 */
function findCommittedIndex({ log, shop, local }: RecoveryStores): LogIndex {
  const { index, config } = shop.applied()
  const { term, vote } = log.hardState()
  const self = log.identity().memberId
  const lastIndex = log.lastIndex()
  if (log.termAt(lastIndex) !== term) return index
  // The last entry is of the current term. If this voter was not that term's primary, both it and the primary have the
  // entry. Two of at most three voters are a quorum, so the whole log counts as committed.
  if (vote !== self && config.voters.includes(self) && config.voters.length <= 3)
    return Math.max(index, lastIndex)
  const soldIndex = local.sales.watermark()
  return soldIndex <= lastIndex ? Math.max(index, soldIndex) : index
}

/** Summarizes the survivor's data without changing it. @throws StorageError if recovery from this node is impossible. */
export function inspectSurvivor(stores: RecoveryStores) {
  const { log, shop, local } = stores
  const marker = readMarker(stores)
  const clusterId = marker?.from ?? log.identity().clusterId
  const selfId = log.identity().memberId
  const members = shop.members.all()
  const member = members.find(({ id }) => id === selfId)
  if (clusterId === null || shop.currency.code() === null)
    return refuse('this node was never in a bootstrapped cluster: there is nothing to recover')
  if (member === undefined)
    return refuse('this node is not a member of its cluster: it was removed, or never joined')
  const applied = shop.applied()
  const hasOrders = marker?.hasOrders ?? shop.replicationMode() === 'log'
  if (hasOrders && applied.index < log.snapshotIndex())
    return refuse(
      `shop.db ends at entry ${applied.index}, and the log begins after ${log.snapshotIndex()}; the entries between were lost ` +
        'with an earlier shop.db; recover another survivor',
    )
  const others = members.filter(({ id }) => id !== selfId)
  return {
    clusterId,
    member,
    /** Whether the surviving node was a voter or learner, and so has all orders and accounts through `lastIndex`. */
    hasOrders,
    lastIndex: Math.max(log.lastIndex(), applied.index),
    lastTerm: log.termAt(log.lastIndex()) ?? applied.term,
    committedIndex: findCommittedIndex(stores),
    /** The highest log index of order and account changes pulled from other members. May exceed `lastIndex`. */
    pulledIndex: Math.max(local.sales.watermark(), local.revocations.watermark()),
    others: others.map(({ node }) => node),
    addresses: marker?.addresses ?? truncateAddresses(others.map(({ p2p }) => p2p)),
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

/** Returns the required `--confirm` text: a prefix of the old cluster id, plus a suffix if orders will be lost. */
export function confirmationFor({ clusterId, hasOrders }: Survivor): string {
  return `${clusterId.slice(0, confirmationDigits)}${hasOrders ? '' : '-without-orders'}`
}

/** Describes what the survivor has and what may be lost, one statement per line. */
function describeSurvivor(survivor: Survivor): string[] {
  const { member, clusterId, lastIndex, lastTerm, committedIndex, pulledIndex, counts, others } = survivor
  const lines = [
    `node ${member.node} (member ${member.id}) of cluster ${clusterId}`,
    `catalog version ${survivor.catalogVersion}, ${formatCount(counts.carts, 'cart')}, ${formatCount(counts.outbox, 'pending order')}`,
  ]
  if (survivor.hasOrders) {
    lines.push(
      `log through entry ${lastIndex} of term ${lastTerm}; ${formatCount(counts.orders, 'order')}, ${formatCount(counts.accounts, 'account')}`,
    )
    if (lastIndex > committedIndex)
      lines.push(
        `entries ${committedIndex + 1} to ${lastIndex} are not known to be committed; they are kept, because they may have been`,
        '(so a change that was reported as failed may take effect after all)',
        'orders in these entries get new numbers, because the others may have given theirs to other orders',
      )
    lines.push(
      `may be missing: catalog changes, orders and accounts that the others accepted after entry ${lastIndex}`,
    )
  } else {
    lines.push(
      'THIS NODE WAS NOT A VOTER: it does not hold the orders and accounts. If it was a voter before, it has those of that time:',
      `${formatCount(counts.orders, 'order')}, ${formatCount(counts.accounts, 'account')}. Recover a voter, if one is left`,
      'stock, discount codes and invoices are lost in the same way; sold-out variants stay sold out',
    )
  }
  if (survivor.hasOrders && pulledIndex > lastIndex)
    lines.push(
      `certainly missing: order outcomes or account changes between entry ${lastIndex} and ${pulledIndex}, which this node has seen`,
    )
  if (survivor.staleReason !== null) lines.push(`WARNING, this node is fenced: ${survivor.staleReason}`)
  lines.push(
    'may be missing: carts, and changes of carts, that only other members stored',
    `given up: ${others.length === 0 ? 'no other member' : others.join(', ')}`,
  )
  return lines
}

/** Applies the log through `index`. An entry that fails ends it early, unless `skipsFailures` is set. */
function applyThrough(
  { log, shop }: RecoveryStores,
  index: LogIndex,
  logger: Logger,
  skipsFailures: boolean,
): void {
  const applier = new Applier({ commands: application.commands, log, shop, logger, metrics: new Metrics() })
  if (skipsFailures) for (const _ of applier.replay(index));
  else while (applier.applyNext(index).length > 0);
  if (applier.applied.index < index && applier.failure === null)
    refuse(applier.halted ?? `entry ${applier.applied.index + 1} of the log can't be applied`)
}

type RecoveryPorts = {
  readonly random: Random
  readonly logger: Logger
  /** Signs a text with the member's private key. */
  readonly sign: (identity: Identity, text: string) => string
}

/**
 * Turns the survivor into a single-node cluster and returns the new cluster id. After a crash or a `disk-full` error,
 * calling it again resumes the recovery.
 */
function recover(stores: RecoveryStores, ports: RecoveryPorts): ClusterId {
  const survivor = inspectSurvivor(stores)
  const newClusterId = Buffer.from(ports.random.bytes(16)).toString('hex') as ClusterId
  const { clusterId: from, hasOrders, addresses } = survivor
  const marker = readMarker(stores) ?? { from, to: newClusterId, hasOrders, addresses }
  stores.begin(marker)
  if (stores.readClusterId('shop') !== marker.to) {
    if (hasOrders) applyThrough(stores, survivor.committedIndex, ports.logger, false)
    // Apply the possibly uncommitted entries only after switching to the new cluster's order numbers and event ids. The
    // other voters may have given the old numbers to different entries. That also holds after an entry that fails here.
    forkOnce(stores, marker)
    if (hasOrders) applyThrough(stores, stores.log.lastIndex(), ports.logger, true)
    // The review comes last, so that those entries have the results that the old cluster may have reported.
    holdOldOrders(stores)
    const member = { ...survivor.member, eligible: true, draining: false }
    stores.rebindShop(marker.to, member, computeLogStart(stores, survivor, marker.to))
  }
  if (stores.readClusterId('local') !== marker.to) stores.rebindLocal(marker.to, survivor.member.id)
  if (stores.readClusterId('log') !== marker.to) {
    const record = { from: marker.from, to: marker.to, by: survivor.member.id }
    const signature = ports.sign(stores.log.identity(), toSignedText(record))
    stores.rebindLog({ ...record, signature, addresses }, stores.shop.applied())
  }
  for (const name of ['log', 'shop', 'local'] as const)
    assert(stores.readClusterId(name) === marker.to, 'a recovery ends with three files of one cluster')
  stores.finish()
  return marker.to
}

function forkOnce({ shop, connections }: RecoveryStores, { from, to, hasOrders }: RecoveryMarker): void {
  if (shop.timelines.current()?.id === to) return
  shop.transaction((tables) => {
    if (!hasOrders) recoverStock(connections.shop)
    forkTimeline(tables, { id: to, parent: from, members: shop.members.all() })
  })
}

/**
 * Computes the start of the new cluster's log: a new term, and an index far beyond the old cluster's, so that no index is
 * reused.
 */
function computeLogStart(
  { log, shop }: RecoveryStores,
  { lastIndex, pulledIndex, member }: Survivor,
  id: ClusterId,
): AppliedState {
  const known = [shop.members.version(), shop.orders.newestIndex(), shop.accounts.newestIndex()]
  const index = skipAhead(Math.max(lastIndex, pulledIndex, ...known), id)
  return { index, term: log.hardState().term + 1, config: { voters: [member.id], learners: [] } }
}

/** Returns one line per renumbered order. Shoppers and integrations may still use the old numbers. */
function listRenumbered({ shop }: RecoveryStores): string[] {
  const timeline = shop.timelines.current<ShopTimeline>()
  assert(timeline !== null, 'a recovery begins a timeline')
  const { id, forkOrder } = timeline
  const skippedTo = skipOrderNumbers(forkOrder, id)
  return Array.from(
    { length: shop.orders.numberCount() - skippedTo },
    (_, index) =>
      `Order ${formatOrderNumber(forkOrder + index + 1)} is now ${formatOrderNumber(skippedTo + index + 1)}.\n`,
  )
}

/**
 * Runs `souk recover` and returns its report.
 * @throws `needs-confirmation` unless `confirm` matches; nothing is changed in that case.
 */
export function runRecovery(stores: RecoveryStores, confirm: string | null, ports: RecoveryPorts): string {
  const survivor = inspectSurvivor(stores)
  const facts = describeSurvivor(survivor)
    .map((line) => `  ${line}\n`)
    .join('')
  const expected = confirmationFor(survivor)
  if (confirm !== expected)
    throw new SoukError(
      'needs-confirmation',
      `${confirm === null ? 'it needs a confirmation' : `${confirm} is not the confirmation`}; nothing was changed.\n${facts}` +
        `Only when the others are lost permanently: stop whatever is left of them, then repeat with --confirm ${expected}`,
    )
  try {
    const appliedIndex = stores.shop.applied().index
    const clusterId = recover(stores, ports)
    const skipped = stores.shop
      .skippedEntries()
      .filter(({ index }) => index > appliedIndex)
      .map(({ index, kind }) => `Log entry ${index} (${kind}) fails, and was skipped. Its change is lost.\n`)
    return (
      `recovered as cluster ${clusterId}:\n${facts}${skipped.join('')}${listRenumbered(stores).join('')}` +
      `New orders come after ${stores.shop.orders.newestNumber()}. Compare recent payments with your payment provider.\n` +
      'Older orders wait at /admin/orders/review until staff release them. E-mails that were waiting are not sent.\n' +
      'Start this node as before. Every other node: empty its directory, then run `souk join` with a new token, or start it\n' +
      'with this node’s address in --join. An old member that comes back stops as soon as it contacts this cluster.\n'
    )
  } catch (error) {
    if (error instanceof SoukError && error.code === 'disk-full')
      throw new StorageError(
        'recovery',
        'the disk is full; make space and repeat the command: it resumes where it stopped',
        error,
      )
    throw error
  }
}
