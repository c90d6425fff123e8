/**
 * `souk recover`: turns one node, the survivor, into a new cluster. It reopens a shop that has permanently
 * lost a majority of its voters, or that is on hold (elects no primary) after a snapshot, a clone or a move
 * of its hosts.
 */

import type { MemberRecord } from '#node/core/cluster/member.ts'
import { mergeIndexes, skipAhead, type ClusterIndexes } from '#node/core/cluster/timelines/timeline.ts'
import type { AppliedState } from '#node/core/log/rows.ts'
import { Applier } from '#node/core/state/applier.ts'
import type { RecoveryStores as CoreRecoveryStores } from '#node/core/state/recovery.ts'
import type { ShopStores } from '#node/modules.ts'
import { forkTimeline, skipOrderNumbers } from '#node/ops/backup/fork.ts'
import { checkStopped, fenceShop, type TakeoverPorts } from '#node/ops/backup/history/takeover.ts'
import type { BackupComparison, CatchUpPorts, SurvivorPosition } from '#node/restore/bucket-catch-up.ts'
import { holdOldOrders } from '#node/restore/old-orders.ts'
import { applyRenumbered } from '#node/restore/renumbering.ts'
import type { ShopTimeline } from '#node/shop/events/timeline.ts'
import { formatOrderNumber } from '#node/shop/orders/order-number.ts'
import { recoverStock } from '#node/shop/stock/recovery.ts'
import type { Logger, Random } from '#util/clock.ts'
import { SoukError, StorageError, assert } from '#util/errors.ts'
import { formatCount } from '#util/format-count.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'
import { Metrics } from '#util/metrics.ts'
import { seePage } from '#util/pages.ts'

/** Hex digits of the cluster id that the operator must type to confirm. */
const confirmationDigits = 8

/** The databases of the surviving node, which `souk recover` turns into a new cluster. */
export type RecoveryStores = CoreRecoveryStores & ShopStores

/**
 * The decisions of a recovery, saved so that an interrupted recovery can resume. They can't be recomputed,
 * because the recovery rewrites the data that they were based on. `from` and `to` are the old and the new
 * cluster id.
 */
type RecoveryMarker = {
  readonly from: ClusterId
  readonly to: ClusterId
  readonly member: MemberRecord
  readonly hasOrders: boolean
  readonly committedIndex: LogIndex
  readonly isCopy: boolean
  readonly replaces: ClusterIndexes
}

/** The options that the operator has passed to `souk recover`. */
export type RecoveryChoice = { readonly confirm: string | null; readonly copy: boolean }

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
  const member = marker?.member ?? members.find(({ id }) => id === selfId)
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

/**
 * Returns the required `--confirm` text: a prefix of the old cluster id, plus a suffix for each kind of loss.
 */
export function confirmationFor({ clusterId, hasOrders }: Survivor, lacksBackup = false): string {
  const losses = `${hasOrders ? '' : '-without-orders'}${lacksBackup ? '-without-backup' : ''}`
  return clusterId.slice(0, confirmationDigits) + losses
}

/** Describes what the survivor has and what may be lost, one statement per line. */
function describeSurvivor(survivor: Survivor, reachIndex: LogIndex): string[] {
  const { member, clusterId, lastTerm, pulledIndex, counts, others } = survivor
  const committedIndex = Math.max(survivor.committedIndex, reachIndex)
  const lastIndex = Math.max(survivor.lastIndex, reachIndex)
  const lines = [
    `node ${member.node} (member ${member.id}) of cluster ${clusterId}`,
    `catalog version ${survivor.catalogVersion}, ${formatCount(counts.carts, 'cart')}, ` +
      formatCount(counts.outbox, 'pending order'),
  ]
  if (survivor.hasOrders) {
    lines.push(
      `log through entry ${survivor.lastIndex} of term ${lastTerm}; ` +
        `${formatCount(counts.orders, 'order')}, ${formatCount(counts.accounts, 'account')}`,
    )
    if (reachIndex > survivor.lastIndex)
      lines.push(`the bucket has more: entries ${survivor.lastIndex + 1} to ${reachIndex} are added from it`)
    if (lastIndex > committedIndex)
      lines.push(
        `entries ${committedIndex + 1} to ${lastIndex} are not known to be committed; ` +
          'they are kept, because they may have been',
        '(so a change that was reported as failed may take effect after all)',
        'orders in these entries get new numbers, because the others may have given theirs to other orders',
      )
    lines.push(
      'may be missing: ' +
        `catalog changes, orders and accounts that the others accepted after entry ${lastIndex}`,
    )
  } else {
    lines.push(
      'THIS NODE WAS NOT A VOTER: it does not hold the orders and accounts. ' +
        'If it was a voter before, it has those of that time:',
      `${formatCount(counts.orders, 'order')}, ${formatCount(counts.accounts, 'account')}. ` +
        'Recover a voter, if one is left',
      'stock, discount codes and invoices are lost in the same way; sold-out variants stay sold out',
    )
  }
  if (survivor.hasOrders && pulledIndex > lastIndex)
    lines.push(
      `certainly missing: order outcomes or account changes between entry ${lastIndex} and ` +
        `${pulledIndex}, which this node has seen`,
    )
  if (survivor.staleReason !== null)
    lines.push(`WARNING, this node refuses to start: ${survivor.staleReason}`)
  lines.push(
    'may be missing: carts, and changes of carts, that only other members stored',
    `members that are removed for good: ${others.length === 0 ? 'none' : others.join(', ')}`,
  )
  return lines
}

function applyThrough({ log, shop }: RecoveryStores, index: LogIndex, logger: Logger): void {
  const applier = new Applier({ log, shop, logger, metrics: new Metrics() })
  applier.replay(index)
  if (applier.applied.index < index)
    refuse(applier.halted ?? `entry ${applier.applied.index + 1} of the log can't be applied`)
}

type RecoveryPorts = CatchUpPorts & {
  readonly random: Random
  readonly logger: Logger
  /** Compares the survivor with the shop's backup. It is null if the shop has no `--backup-to`. */
  readonly compare: ((survivor: SurvivorPosition) => Promise<BackupComparison>) | null
  /**
   * Used to look for running members, and to stop them. If it is absent, the other members are assumed to be
   * lost.
   */
  readonly takeover?: TakeoverPorts
}

/**
 * Compares the surviving node with the backup. A backup that can't be read is treated as if it had changes
 * that the node lacks.
 */
async function compare(
  { shop }: RecoveryStores,
  { clusterId: cluster, hasOrders, committedIndex }: Survivor,
  ports: RecoveryPorts,
): Promise<BackupComparison & { readonly findings: readonly string[] }> {
  const none = { reachIndex: 0, clusters: {}, lacks: [] }
  if (ports.compare === null)
    return {
      ...none,
      findings: ['no backup was compared; if the shop has one, add --backup-to, because it may have more'],
    }
  try {
    const comparison = await ports.compare({
      shop,
      cluster,
      signer: ports.takeover?.signer ?? null,
      committedIndex: hasOrders ? committedIndex : null,
    })
    const findings = comparison.lacks.map(
      (history) => `THE BACKUP HAS CHANGES THAT THIS NODE LACKS: ${history}`,
    )
    if (findings.length > 0)
      findings.push('`souk restore` shows what the backup has; restore it instead, unless this node has more')
    return { ...comparison, findings }
  } catch (error) {
    if (!(error instanceof Error)) throw error
    const finding = `THE BACKUP CAN'T BE READ, and may have more than this node: ${error.message}`
    return { ...none, lacks: [finding], findings: [finding] }
  }
}

/**
 * Checks that the old shop has stopped, or stops it with `--force`. Returns the comparison of this node with
 * the backup, including the changes that the old shop uploaded while it stopped.
 * @throws `conflict` if the other members are still running and `--force` was not given.
 */
async function compareAfterFencing(
  stores: RecoveryStores,
  survivor: Survivor,
  { confirm, to }: { readonly confirm: string | null; readonly to: ClusterId },
  ports: RecoveryPorts,
): ReturnType<typeof compare> {
  const backup = await compare(stores, survivor, ports)
  if (ports.takeover === undefined) return backup
  // Probe all members, including this node's own address. This directory may be a copy from a host that is
  // still running.
  const shop = { origin: stores.shop.timelines.origin()!, members: stores.shop.members.all() }
  const isConfirmed = [backup.lacks.length > 0, true].some(
    (lacks) => confirm === confirmationFor(survivor, lacks),
  )
  if (!isConfirmed) {
    const isRunning = await checkStopped(shop, ports.takeover)
    const warnings = isRunning ? ['THE SHOP IS STILL RUNNING, and --force stops its hosts for good'] : []
    return { ...backup, findings: [...backup.findings, ...warnings] }
  }
  const replaces = mergeIndexes(backup.clusters, { [survivor.clusterId]: 0 })
  const wasRunning = await fenceShop(shop, { id: to, replaces }, ports.takeover)
  if (!wasRunning) return backup
  const last = await compare(stores, survivor, ports)
  return { ...last, findings: [...last.findings, 'THE OLD HOSTS WERE TOLD TO STOP FOR GOOD'] }
}

/**
 * Turns the survivor into a single-node cluster. After a crash or a `disk-full` error, calling it again
 * resumes the recovery.
 */
function recover(stores: RecoveryStores, marker: RecoveryMarker, ports: RecoveryPorts): void {
  const { hasOrders } = marker
  stores.begin(marker)
  const survivor = inspectSurvivor(stores)
  if (stores.readClusterId('shop') !== marker.to) {
    if (hasOrders) applyThrough(stores, survivor.committedIndex, ports.logger)
    forkOnce(stores, marker)
    const applyRest = () => applyThrough(stores, stores.log.lastIndex(), ports.logger)
    if (hasOrders) applyRenumbered(stores.shop, stores.connections.shop, applyRest)
    // Mark the old orders for review by staff only now. If this ran earlier, applying the log entries above
    // would overwrite the marks.
    holdOldOrders(stores)
    const member = { ...survivor.member, eligible: true, draining: false }
    stores.rebindShop(marker.to, member, computeLogStart(stores, survivor, marker.to))
  }
  if (stores.readClusterId('local') !== marker.to) stores.rebindLocal(marker.to, survivor.member.id)
  if (stores.readClusterId('log') !== marker.to) stores.rebindLog(marker.to, stores.shop.applied())
  for (const name of ['log', 'shop', 'local'] as const)
    assert(stores.readClusterId(name) === marker.to, 'a recovery ends with three files of one cluster')
  stores.finish()
}

function forkOnce({ shop, connections }: RecoveryStores, marker: RecoveryMarker): void {
  const { from, to, hasOrders, isCopy, replaces } = marker
  if (shop.timelines.current()?.id === to) return
  shop.transaction((tables) => {
    if (!hasOrders) recoverStock(connections.shop)
    forkTimeline(tables, {
      id: to,
      parent: from,
      members: shop.members.all(),
      isCopy,
      isRecovery: true,
      replaces,
    })
  })
}

/**
 * Computes the start of the new cluster's log: a new term, and an index far beyond the old cluster's, so that
 * no index is reused.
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
      `Order ${formatOrderNumber(forkOrder + index + 1)} is now ` +
      `${formatOrderNumber(skippedTo + index + 1)}.\n`,
  )
}

/**
 * Builds the record of the recovery's decisions, from which an interrupted recovery resumes. Call it after
 * the backup's entries have been added to the log.
 */
function createMarker(
  stores: RecoveryStores,
  { clusterId: from, member, hasOrders, committedIndex: ownIndex }: Survivor,
  { isCopy, backup }: { readonly isCopy: boolean; readonly backup: BackupComparison | null },
  to: ClusterId,
): RecoveryMarker {
  // Limit the committed index to the end of the log. Catching up from the bucket may have replaced entries
  // that this node had inferred to be committed.
  const committedIndex = Math.min(
    Math.max(ownIndex, backup?.reachIndex ?? 0),
    Math.max(stores.log.lastIndex(), stores.shop.applied().index),
  )
  const replaces = mergeIndexes(backup?.clusters, { [from]: hasOrders ? committedIndex : 0 })
  return { from, to, member, hasOrders, committedIndex, isCopy, replaces }
}

/** Returns what the operator must know and do after a recovery. */
function listNextSteps({ shop }: RecoveryStores, { isCopy }: RecoveryMarker): string {
  if (isCopy) return 'It is a copy: it sends nothing, takes no online payments and writes no backups.\n'
  return (
    `New orders come after ${shop.orders.newestNumber()}. Compare recent ` +
    'payments with your payment provider.\n' +
    'Older orders wait at /admin/orders/review until staff release them. ' +
    'E-mails that were waiting are not sent.\n' +
    'Start this node as before. Every other node: set its directory aside, ' +
    'then run `souk join` with a new token, or\n' +
    'start it with this node’s address in --join. An old member that comes back stops by itself.\n' +
    `${seePage('after-a-restore')}\n`
  )
}

/**
 * Returns the `--confirm` text with which the operator declares that the shop was only moved to another
 * machine. Returns null if data may be missing: the node must have stopped cleanly on its old machine, and
 * the backup must have nothing newer.
 */
function findMoveConfirmation(
  { local }: RecoveryStores,
  { clusterId, lastIndex, staleReason }: Survivor,
  backup: BackupComparison | null,
): string | null {
  const { movedTo, stoppedAtIndex, laterHistories } = local.holdNote()
  const isCurrent =
    backup?.lacks.length === 0 && backup.reachIndex <= lastIndex && laterHistories.length === 0
  const isCleanMove = movedTo !== null && stoppedAtIndex === lastIndex && staleReason === null
  return isCurrent && isCleanMove ? `${clusterId.slice(0, confirmationDigits)}-moved` : null
}

/**
 * Accepts this machine as the shop's new home, so that its nodes elect a primary again. Unlike a full
 * recovery, this keeps the cluster id, the members and the order numbers.
 */
function confirmMove({ local }: RecoveryStores): string {
  const note = local.holdNote()
  local.setHoldNote({ ...note, machineId: note.movedTo, movedTo: null })
  return 'The shop now belongs on this machine. Start its nodes, and never start those on the old machines.\n'
}

/**
 * Runs `souk recover` and returns its report.
 * @throws `needs-confirmation` unless `confirm` matches, or `conflict` while the shop still runs. Nothing is
 * changed in both cases.
 */
export async function runRecovery(
  stores: RecoveryStores,
  { confirm, copy }: RecoveryChoice,
  ports: RecoveryPorts,
): Promise<string> {
  const survivor = inspectSurvivor(stores)
  const unfinished = readMarker(stores)
  const isCopy = unfinished?.isCopy ?? (copy || stores.shop.timelines.isCopy())
  const to = ports.random.bytes(16).toHex() as ClusterId
  // Skip the comparison with the backup in two cases. A test copy of the shop (`--copy`) gets only what is on
  // this disk. An interrupted recovery has already made its decisions.
  const backup =
    unfinished !== null || isCopy ? null : await compareAfterFencing(stores, survivor, { confirm, to }, ports)
  const move = findMoveConfirmation(stores, survivor, backup)
  if (move !== null && confirm === move) return confirmMove(stores)
  const findings = [...describeSurvivor(survivor, backup?.reachIndex ?? 0), ...(backup?.findings ?? [])]
    .map((line) => `  ${line}\n`)
    .join('')
  const expected = confirmationFor(survivor, (backup?.lacks.length ?? 0) > 0)
  const isWithoutBackup = confirm === confirmationFor(survivor, true)
  if (confirm !== expected && !isWithoutBackup)
    throw new SoukError(
      'needs-confirmation',
      `${confirm === null ? 'the recovery needs a confirmation' : `${confirm} is not the confirmation`}; ` +
        `nothing was changed.\n${findings}${seePage('troubles/quorum-lost')}\n` +
        (move === null
          ? ''
          : 'This node stopped cleanly on another machine. If you have moved the shop, and it has not run ' +
            `there since, keep its numbers and its members with --confirm ${move}\n`) +
        (isCopy
          ? `To turn this directory into a copy, repeat with --confirm ${expected}`
          : 'Only when the others are lost permanently: stop whatever is left of ' +
            `them, then repeat with --confirm ${expected}`),
    )
  try {
    // Mark the directory as unusable first, so that the node can't start if this command is interrupted.
    // Otherwise, after catching up with the bucket, the node would no longer consider itself outdated. It
    // would take orders without having skipped to new order numbers.
    if (backup !== null)
      stores.log.markStale('a recovery of this directory is unfinished; repeat `souk recover`')
    const damage = (await backup?.catchUp?.(stores, ports)) ?? null
    const shortfall =
      damage && `${damage.description}, so the bucket's entries after ${damage.reachIndex} are not added`
    if (shortfall !== null && !isWithoutBackup) {
      // Undo the `markStale` above, because the operator may now decide against the recovery. If the node
      // then starts, it detects again that the bucket has later changes.
      stores.log.markStale(survivor.staleReason)
      throw new SoukError(
        'needs-confirmation',
        `${shortfall}. Repair the bucket, or repeat with --confirm ${confirmationFor(survivor, true)}`,
      )
    }
    const marker =
      unfinished ?? createMarker(stores, survivor, { isCopy, backup: backup && { ...backup, ...damage } }, to)
    recover(stores, marker, ports)
    const orders = formatCount(countRows(stores, 'shop', 'orders'), 'order')
    return (
      `recovered as cluster ${marker.to}, with ${orders}:\n${findings}` +
      (shortfall === null ? '' : `${shortfall}.\n`) +
      listRenumbered(stores).join('') +
      listNextSteps(stores, marker)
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
