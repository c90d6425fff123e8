/** `souk recover`: a majority of the voters is lost for ever, and a survivor becomes a cluster of its own. The README says how. */
import { Fault, StoreFailure, assert } from '../kit/faults.ts'
import { boundedAddresses, statementOf } from '../cluster/lives/succession-rules.ts'
import { skipAhead } from '../cluster/timelines/timeline-rules.ts'
import type { ClusterId, LogIndex, Term } from '../kit/ids.ts'
import type { MemberRecord } from '../cluster/member.ts'
import type { Identity } from '../log/store.ts'
import { numberText } from '../orders/orders-table.ts'
import { Applier } from '../state/applier.ts'
import { forkTimeline } from '../state/fork.ts'
import { Counters } from '../kit/counters.ts'
import type { RecoveryMarker } from '../state/places.ts'
import type { Beginning, RecoveryStores } from '../state/recovery.ts'
import type { Logger, Random } from '../kit/clock.ts'

/** Digits of the cluster id that the operator types: enough not to confuse two clusters. */
const confirmationDigits = 8

/** The content of the survivor's directory. The new cluster begins with it. */
type Survivor = {
  readonly clusterId: ClusterId
  readonly member: MemberRecord
  /** Holds every order and account through `lastIndex`: it was a voter, or was about to be one. */
  readonly hasOrders: boolean
  readonly lastIndex: LogIndex
  readonly lastTerm: Term
  /** The other members can't have committed other entries up to this index. */
  readonly committedIndex: LogIndex
  /** Notices of orders and accounts were taken in through this index, perhaps from members whose log was longer. */
  readonly heardIndex: LogIndex
  readonly others: readonly string[]
  /** Where they listened. */
  readonly addresses: readonly string[]
  /** Why this directory must not be used any more: it is an old copy, or another survivor was recovered. Null if it may be. */
  readonly superseded: string | null
  readonly counts: { readonly [what in 'orders' | 'accounts' | 'carts' | 'outbox']: number }
  readonly catalogVersion: number
}

function refuse(reason: string): never {
  throw new StoreFailure('recovery', reason)
}

/**
 * Returns the last entry that is known to be committed. The commit index is not stored, and a power cut may have taken applied rows
 * back, so other evidence counts too.
 */
function findCommittedIndex({ log, shop, local }: RecoveryStores): LogIndex {
  const { index, config } = shop.applied()
  const { term, vote } = log.hardState()
  const self = log.identity().memberId
  const lastIndex = log.lastIndex()
  if (log.termAt(lastIndex) !== term) return index
  // The primary of this term sent the last entry, and two of three voters are a majority.
  if (vote !== self && config.voters.includes(self) && config.voters.length <= 3)
    return Math.max(index, lastIndex)
  const soldIndex = local.carts.soldWatermark()
  return soldIndex <= lastIndex ? Math.max(index, soldIndex) : index
}

/** Changes nothing. Throws StoreFailure when this node can't be recovered from. */
export function survey(stores: RecoveryStores): Survivor {
  const { log, shop, local } = stores
  const clusterId = stores.marker()?.from ?? log.identity().clusterId
  const selfId = log.identity().memberId
  const members = shop.members.all()
  const member = members.find(({ id }) => id === selfId)
  if (clusterId === null || shop.members.currency() === null)
    return refuse('this node never was in a cluster that had begun: there is nothing to recover')
  if (member === undefined)
    return refuse('this node is no member of its cluster: it was removed, or never joined')
  const applied = shop.applied()
  const hasOrders = stores.marker()?.hasOrders ?? shop.feed() === 'log'
  if (hasOrders && applied.index < log.snapshotIndex())
    return refuse(
      `shop.db ends at entry ${applied.index}, and the log begins after ${log.snapshotIndex()}; the entries between were lost ` +
        'with an earlier shop.db; recover another survivor',
    )
  return {
    clusterId,
    member,
    hasOrders,
    lastIndex: Math.max(log.lastIndex(), applied.index),
    lastTerm: log.termAt(log.lastIndex()) ?? applied.term,
    committedIndex: findCommittedIndex(stores),
    heardIndex: Math.max(local.carts.soldWatermark(), local.endedSessions.watermark()),
    others: members.filter(({ id }) => id !== selfId).map(({ node }) => node),
    addresses:
      stores.marker()?.addresses ??
      boundedAddresses(members.filter(({ id }) => id !== selfId).map(({ p2p }) => p2p)),
    superseded: stores.superseded(),
    counts: {
      orders: stores.count('orders'),
      accounts: stores.count('accounts'),
      carts: stores.count('carts'),
      outbox: stores.count('outbox'),
    },
    catalogVersion: shop.versions.current().version,
  }
}

/** The text to type after `--confirm`. It names the cluster that is given up, and says when the orders are lost. */
export function confirmationFor({ clusterId, hasOrders }: Survivor): string {
  return `${clusterId.slice(0, confirmationDigits)}${hasOrders ? '' : '-without-orders'}`
}

/** Says what this survivor has and what may be missing, one statement a line. */
export function describe(survivor: Survivor): string[] {
  const { member, clusterId, lastIndex, lastTerm, committedIndex, heardIndex, counts, others } = survivor
  const lines = [
    `node ${member.node} (member ${member.id}) of cluster ${clusterId}`,
    `catalog version ${survivor.catalogVersion}, ${counts.carts} carts, ${counts.outbox} orders waiting for a decision`,
  ]
  if (survivor.hasOrders) {
    lines.push(
      `log through entry ${lastIndex} of term ${lastTerm}; ${counts.orders} orders, ${counts.accounts} accounts`,
    )
    if (lastIndex > committedIndex)
      lines.push(
        `entries ${committedIndex + 1} to ${lastIndex} are not known to be committed; they are kept, because they may have been`,
        '(a change whose sender was told that it did not happen may then have happened)',
        'orders in these entries get new numbers, because the others may have given theirs to other orders',
      )
    lines.push(
      `may be missing: catalog changes, orders and accounts that the others accepted after entry ${lastIndex}`,
    )
  } else {
    lines.push(
      'THIS NODE WAS NO VOTER: it does not hold the orders and accounts. If it was a voter before, it has those of that time:',
      `${counts.orders} orders, ${counts.accounts} accounts. Recover a voter, if one is left`,
    )
  }
  if (survivor.hasOrders && heardIndex > lastIndex)
    lines.push(
      `certainly missing: decisions of orders or accounts between entry ${lastIndex} and ${heardIndex}, of which this node heard`,
    )
  if (survivor.superseded !== null) lines.push(`BEWARE, this node stopped for good: ${survivor.superseded}`)
  lines.push(
    'may be missing: carts, and changes of carts, that were kept by other members only',
    `given up: ${others.length === 0 ? 'no other member' : others.join(', ')}`,
  )
  return lines
}

function applyThrough({ log, shop }: RecoveryStores, index: LogIndex, logger: Logger): void {
  const applier = new Applier({ log, shop, logger, counters: new Counters() })
  while (applier.applied.index < index) {
    if (applier.applyNext(index).length > 0) continue
    refuse(applier.halted ?? `entry ${applier.applied.index + 1} of the log can't be applied`)
  }
}

type RecoveryPorts = {
  readonly random: Random
  readonly logger: Logger
  /** Signs a text with the key that this member's id is made of. */
  readonly sign: (identity: Identity, text: string) => string
}

/**
 * Makes the survivor a cluster of its own, and returns its id. A recovery that was cut off anywhere goes on when this is
 * called again; Fault `disk-full` is such a case.
 */
export function recover(stores: RecoveryStores, ports: RecoveryPorts): ClusterId {
  const survivor = survey(stores)
  const drawn = Buffer.from(ports.random.bytes(16)).toString('hex') as ClusterId
  const { clusterId: from, hasOrders, addresses } = survivor
  const marker = stores.marker() ?? { from, to: drawn, hasOrders, addresses }
  stores.begin(marker)
  if (stores.clusterIdOf('shop') !== marker.to) {
    if (hasOrders) applyThrough(stores, survivor.committedIndex, ports.logger)
    // The others may have committed different entries in place of the rest, so it belongs to the new timeline.
    forkOnce(stores, marker)
    if (hasOrders) applyThrough(stores, stores.log.lastIndex(), ports.logger)
    const member = { ...survivor.member, eligible: true, draining: false }
    stores.rebindShop(marker.to, member, beginningOf(stores, survivor, marker.to))
  }
  if (stores.clusterIdOf('local') !== marker.to) stores.rebindLocal(marker.to, survivor.member.id)
  if (stores.clusterIdOf('log') !== marker.to) {
    const succession = { from: marker.from, to: marker.to, by: survivor.member.id }
    const signature = ports.sign(stores.log.identity(), statementOf(succession))
    stores.rebindLog({ ...succession, signature, addresses }, stores.shop.applied())
  }
  for (const name of ['log', 'shop', 'local'] as const)
    assert(stores.clusterIdOf(name) === marker.to, 'a recovery ends with three files of one cluster')
  stores.finish()
  return marker.to
}

function forkOnce({ shop }: RecoveryStores, { from, to }: RecoveryMarker): void {
  if (shop.timelines.current()?.id === to) return
  shop.transaction((tables) => forkTimeline(tables, { id: to, parent: from, members: shop.members.all() }))
}

/** The new log begins in the range of the new timeline, and in a new term. So no index means two things. */
function beginningOf(
  { log, shop }: RecoveryStores,
  { lastIndex, heardIndex, member }: Survivor,
  id: ClusterId,
): Beginning {
  const known = [shop.members.version(), shop.orders.newestIndex(), shop.accounts.newestIndex()]
  const index = skipAhead('logIndex', Math.max(lastIndex, heardIndex, ...known), id)
  return { index, term: log.hardState().term + 1, config: { voters: [member.id], learners: [] } }
}

/** Returns a line for each order that got a new number. Shoppers and other programs may know it by the old one. */
function listRenumbered({ shop }: RecoveryStores): string[] {
  const timeline = shop.timelines.current()
  assert(timeline !== null, 'a recovery begins a timeline')
  const { id, forkOrder } = timeline
  const skippedTo = skipAhead('order', forkOrder, id)
  return Array.from(
    { length: shop.orders.numberCount() - skippedTo },
    (_, index) => `Order ${numberText(forkOrder + index + 1)} is now ${numberText(skippedTo + index + 1)}.\n`,
  )
}

/** The command: looks, refuses without the confirmation, recovers. Returns what to tell the operator. */
export function runRecovery(stores: RecoveryStores, confirm: string | null, ports: RecoveryPorts): string {
  const survivor = survey(stores)
  const facts = describe(survivor)
    .map((line) => `  ${line}\n`)
    .join('')
  const expected = confirmationFor(survivor)
  if (confirm !== expected)
    throw new Fault(
      'needs-confirmation',
      `${confirm === null ? 'it needs a confirmation' : `${confirm} is not the confirmation`}; nothing was changed.\n${facts}` +
        `Only when the others are lost for ever: stop whatever is left of them, then repeat with --confirm ${expected}`,
    )
  try {
    const clusterId = recover(stores, ports)
    return (
      `recovered as cluster ${clusterId}:\n${facts}${listRenumbered(stores).join('')}` +
      `New orders come after ${stores.shop.orders.newestNumber()}. Compare recent payments with your payment provider.\n` +
      'Start this node as before. Every other node: empty its directory, then start it as before, with this node’s address\n' +
      'among those of --join. An old member that comes back stops as soon as it hears of this\n' +
      'cluster.\n'
    )
  } catch (error) {
    if (error instanceof Fault && error.code === 'disk-full')
      throw new StoreFailure(
        'recovery',
        'the disk is full; make space and repeat the command: it goes on where it stopped',
        error,
      )
    throw error
  }
}
