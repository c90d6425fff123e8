/**
 * `souk recover`: turns one node, the survivor, into a new cluster. It reopens a shop that has permanently
 * lost a majority of its voters, or that is on hold (elects no primary) after a snapshot, a clone or a move
 * of its hosts.
 */

import { mergeIndexes, skipAhead } from '#node/core/cluster/timelines/timeline.ts'
import type { AppliedState } from '#node/core/log/rows.ts'
import { Applier } from '#node/core/state/applier.ts'
import { forkTimeline, skipOrderNumbers } from '#node/ops/backup/fork.ts'
import { checkStopped, fenceShop, type TakeoverPorts } from '#node/ops/backup/history/takeover.ts'
import type { BackupComparison, CatchUpPorts, SurvivorPosition } from '#node/restore/bucket-catch-up.ts'
import { holdOldData } from '#node/restore/old-data.ts'
import { applyRenumbered } from '#node/restore/renumbering.ts'
import type { ShopTimeline } from '#node/shop/events/timeline.ts'
import { formatOrderNumber } from '#node/shop/orders/order-number.ts'
import { recoverStock } from '#node/shop/stock/recovery.ts'
import type { Logger, Random } from '#util/clock.ts'
import { assert, hasErrorCode, SoukError, StorageError, rethrowUnexpected } from '#util/errors.ts'
import { formatCount } from '#util/format-count.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'
import { Metrics } from '#util/metrics.ts'
import { seePage } from '#util/pages.ts'
import {
  confirmationFor,
  describeNeed,
  findDiskOnlyConfirmation,
  findMoveConfirmation,
  formatFindings,
  listChoices,
  type Comparison,
} from './advice.ts'
import {
  countRows,
  inspectSurvivor,
  readMarker,
  refuse,
  type RecoveryMarker,
  type RecoveryStores,
  type Survivor,
} from './survivor.ts'

/** The options that the operator has passed to `souk recover`. */
export type RecoveryChoice = { readonly confirm: string | null; readonly copy: boolean }

function applyThrough({ log, shop }: RecoveryStores, index: LogIndex, logger: Logger): void {
  const applier = new Applier({ log, shop, logger, metrics: new Metrics() })
  applier.replay(index)
  if (applier.applied.index < index)
    refuse(applier.halted ?? `entry ${applier.applied.index + 1} of the log can't be applied`)
}

type RecoveryPorts = CatchUpPorts & {
  readonly random: Random
  readonly logger: Logger
  /** The id that the node would have on this machine, or null if it can't be read. */
  readonly machineId: string | null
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
  { clusterId: cluster, hasOrders, committedIndex, lastIndex, generations }: Survivor,
  ports: RecoveryPorts,
): Promise<Comparison> {
  const none = { reachIndex: 0, own: null, clusters: {}, lacks: [] }
  if (ports.compare === null)
    return {
      ...none,
      findings: ['no backup was compared; if the shop has one, add --backup-to, because it may have more'],
    }
  try {
    const comparison = await ports.compare({
      shop,
      cluster,
      lastIndex,
      generations,
      signer: ports.takeover?.signer ?? null,
      committedIndex: hasOrders ? committedIndex : null,
    })
    const findings = comparison.lacks.map(
      (history) => `THE BACKUP HAS CHANGES THAT THIS NODE LACKS: ${history}`,
    )
    if (findings.length > 0)
      findings.push('`souk restore` shows what the backup has; restore it instead, unless this node has more')
    else if (comparison.own === null)
      findings.push('no backup was compared, because --backup-to has no readable backup of this cluster')
    return { ...comparison, findings }
  } catch (error) {
    if (!(error instanceof Error)) throw error
    const finding = `THE BACKUP CAN'T BE READ, and may have more than this node: ${error.message}`
    return { ...none, lacks: [finding], findings: [finding] }
  }
}

/** Returns whether `confirm` is one of the confirmations that start a new cluster. */
function isFullConfirmation(confirm: string | null, survivor: Survivor, backup: Comparison | null): boolean {
  const accepted = [
    confirmationFor(survivor, (backup?.lacks.length ?? 0) > 0),
    confirmationFor(survivor, true),
    backup && findDiskOnlyConfirmation(survivor, backup),
  ]
  return confirm !== null && accepted.includes(confirm)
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
): Promise<Comparison> {
  const backup = await compare(stores, survivor, ports)
  if (ports.takeover === undefined) return backup
  // Probe all members, including this node's own address. This directory may be a copy from a host that is
  // still running.
  const shop = { origin: stores.shop.timelines.origin()!, members: stores.shop.members.all() }
  if (!isFullConfirmation(confirm, survivor, backup)) {
    const isRunning = await checkStopped(shop, ports.takeover).catch((error: unknown) => {
      rethrowUnexpected(error)
      throw new SoukError(error.code, `${describeNeed(survivor, backup)}\n  ${error.message}`)
    })
    const warnings = isRunning ? ['THE SHOP IS STILL RUNNING, and --force stops its hosts for good'] : []
    return { ...backup, isRunning, findings: [...backup.findings, ...warnings] }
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
    holdOldData(stores)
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
    'Emails that were waiting are not sent.\n' +
    'API keys are refused until an owner confirms the staff and the keys at /admin/staff.\n' +
    'Start this node as before. Every other node: set its directory aside, ' +
    'then run `souk join` with a new token, or\n' +
    'start it with this node’s address in --join. An old member that comes back stops by itself.\n' +
    `${seePage('after-a-restore')}\n`
  )
}

/** Adds to the survivor what its next start would find: that its data was last used on another machine. */
function withMove({ shop }: RecoveryStores, survivor: Survivor, machineId: string | null): Survivor {
  const { holdNote } = survivor
  const isAtHome = (holdNote.machineId ?? machineId) === machineId || shop.timelines.isCopy()
  return isAtHome
    ? survivor
    : { ...survivor, holdNote: { ...holdNote, movedTo: holdNote.movedTo ?? machineId } }
}

/**
 * Accepts this machine as the shop's new home, so that its nodes elect a primary again. Unlike a full
 * recovery, this keeps the cluster id, the members and the order numbers.
 */
function confirmMove({ local }: RecoveryStores, { holdNote: note }: Survivor): string {
  local.setHoldNote({ ...note, machineId: note.movedTo, movedTo: null })
  return 'The shop now belongs on this machine. Start its nodes, and never start those on the old machines.\n'
}

/** Creates the error that asks for a confirmation. `backup` is null for a copy and an unfinished recovery. */
function askForConfirmation(
  survivor: Survivor,
  backup: Comparison | null,
  { confirm, copy }: RecoveryChoice,
): SoukError {
  const need = backup
    ? describeNeed(survivor, backup)
    : copy
      ? 'a copy takes orders, but sends nothing, and can’t become the live shop again.'
      : 'an earlier recovery of this node is unfinished.'
  const choices = backup
    ? listChoices(survivor, backup)
    : [
        `To ${copy ? 'turn this directory into a copy' : 'finish it'}, repeat with --confirm ${confirmationFor(survivor)}`,
      ]
  const outcome = confirm === null ? 'Without a confirmation,' : `${confirm} is not the confirmation, so`
  return new SoukError(
    'needs-confirmation',
    `${need}\n${formatFindings(survivor, backup)}${outcome} nothing was changed. ${choices.join('\n\n')}`,
  )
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
  const survivor = withMove(stores, inspectSurvivor(stores), ports.machineId)
  const unfinished = readMarker(stores)
  const isCopy = unfinished?.isCopy ?? (copy || stores.shop.timelines.isCopy())
  const to = ports.random.bytes(16).toHex() as ClusterId
  // Skip the comparison with the backup in two cases. A test copy of the shop (`--copy`) gets only what is on
  // this disk. An interrupted recovery has already made its decisions.
  const compared =
    unfinished !== null || isCopy ? null : await compareAfterFencing(stores, survivor, { confirm, to }, ports)
  if (confirm !== null && compared !== null && confirm === findMoveConfirmation(survivor, compared))
    return confirmMove(stores, survivor)
  if (!isFullConfirmation(confirm, survivor, compared))
    throw askForConfirmation(survivor, compared, { confirm, copy: isCopy })
  const backup =
    compared !== null && confirm === findDiskOnlyConfirmation(survivor, compared)
      ? { ...compared, reachIndex: 0, catchUp: async () => null }
      : compared
  const findings = formatFindings(survivor, backup)
  const isWithoutBackup = confirm === confirmationFor(survivor, true)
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
    if (hasErrorCode(error, 'disk-full'))
      throw new StorageError(
        'recovery',
        'the disk is full; make space and repeat the command: it resumes where it stopped',
        error,
      )
    throw error
  }
}
