/**
 * What `souk recover` tells the operator before it changes anything: whether the node needs a recovery, what the
 * node and the backup have, and the confirmations to choose from.
 */

import { formatInstant } from '#node/core/log/outcome.ts'
import type { BackupComparison } from '#node/restore/bucket-catch-up.ts'
import { formatCount } from '#util/format-count.ts'
import { findForkIndex } from '#util/generations.ts'
import { seePage } from '#util/pages.ts'
import type { Survivor } from './survivor.ts'

/** Hex digits of the cluster id that the operator must type to confirm. */
const confirmationDigits = 8

/**
 * The comparison of the survivor with the backup. `findings` are statements for the operator. `isRunning` is
 * true if the shop still runs elsewhere, which only `--force` allows.
 */
export type Comparison = BackupComparison & {
  readonly findings: readonly string[]
  readonly isRunning?: boolean
}

/**
 * Returns the required `--confirm` text: a prefix of the old cluster id, plus a suffix for each kind of loss.
 */
export function confirmationFor({ clusterId, hasOrders }: Survivor, lacksBackup = false): string {
  const losses = `${hasOrders ? '' : '-without-orders'}${lacksBackup ? '-without-backup' : ''}`
  return clusterId.slice(0, confirmationDigits) + losses
}

/** Describes what the survivor has and what may be lost, one statement per line. */
function describeSurvivor(survivor: Survivor, backup: Comparison | null): string[] {
  const reachIndex = backup?.reachIndex ?? 0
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
    if (backup?.own)
      lines.push(
        `the last change on this disk was made at ${formatInstant(survivor.changedAtMs)}, ` +
          `and the last change in the backup at ${formatInstant(backup.own.changedAtMs)}`,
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
      'other variants may sell without a limit, and stores have no units, until you enter the stock again',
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

/** Formats what the survivor and the backup have, as indented lines. `backup` is null if it was not read. */
export function formatFindings(survivor: Survivor, backup: Comparison | null): string {
  return [...describeSurvivor(survivor, backup), ...(backup?.findings ?? [])]
    .map((line) => `  ${line}\n`)
    .join('')
}

/** Returns whether the backup has a change that the survivor lacks, or had one when the node last ran. */
function isOutdated({ holdNote, lastIndex, generations }: Survivor, backup: Comparison): boolean {
  return (
    backup.own?.isAhead === true ||
    holdNote.laterHistories.some(
      (later) => later.changedIndex > Math.min(lastIndex, findForkIndex(generations, later.generations)),
    )
  )
}

/** Returns why the survivor may need a recovery, or null if it is the only member of a healthy shop. */
function findNeed(survivor: Survivor, backup: Comparison): string | null {
  const { staleReason, holdNote, others } = survivor
  if (staleReason !== null)
    return 'this node refuses to start. It needs a recovery only if no other host can run the shop'
  const cause = isOutdated(survivor, backup)
    ? 'the backup has changes that its disk lacks'
    : holdNote.movedTo !== null
      ? 'its data was last used on another machine'
      : holdNote.staleMembers.length > 0
        ? 'another member has started from an old copy of its disk'
        : null
  if (others.length === 0) return cause && `this node needs a recovery, because ${cause}`
  return cause === null
    ? 'this node is not on hold. It needs no recovery, unless a majority of the voters is lost for good'
    : `this node needs a recovery, because ${cause}, unless the other voters can run the shop`
}

/** Says why the survivor needs a recovery, or that it needs none. */
export function describeNeed(survivor: Survivor, backup: Comparison): string {
  return `${findNeed(survivor, backup) ?? 'this shop is not on hold, and needs no recovery'}.`
}

/**
 * Returns the `--confirm` text with which the operator declares that this is the shop's own disk, on another
 * machine. Returns null if data may be missing. The backup must have nothing newer, and it must have been
 * compared, unless the node had stopped cleanly on its old machine.
 */
export function findMoveConfirmation(survivor: Survivor, backup: Comparison): string | null {
  const { clusterId, lastIndex, staleReason, holdNote } = survivor
  const isMoved = holdNote.movedTo !== null && staleReason === null && backup.isRunning !== true
  const isCurrent = backup.lacks.length === 0 && !isOutdated(survivor, backup)
  const hasEvidence = backup.own !== null || holdNote.stoppedAtIndex === lastIndex
  return isMoved && isCurrent && hasEvidence ? `${clusterId.slice(0, confirmationDigits)}-moved` : null
}

/**
 * Returns the `--confirm` text of a recovery that does not add the backup's later changes, such as those of a
 * test clone. Returns null if the backup has none.
 */
export function findDiskOnlyConfirmation(survivor: Survivor, backup: Comparison): string | null {
  return backup.own?.isAhead === true ? `${confirmationFor(survivor)}-disk-only` : null
}

/**
 * Explains each choice in a paragraph that ends with its confirmation. A tired operator takes the last word of
 * the output, so the last choice is the mildest one that the comparison with the backup supports. Without a
 * comparison, the last choice is the full recovery, which is the only one that is safe for a snapshot.
 */
export function listChoices(survivor: Survivor, backup: Comparison): string[] {
  const { others } = survivor
  const move = findMoveConfirmation(survivor, backup)
  const diskOnly = findDiskOnlyConfirmation(survivor, backup)
  const isNeeded = findNeed(survivor, backup) !== null
  const full =
    'A full recovery skips ahead in the order numbers and invoice numbers, and holds the older orders and the ' +
    'API keys for a review. It can’t be undone. ' +
    (isNeeded ? '' : 'Choose it only if you know that this disk is an old snapshot. ') +
    (others.length === 0 ? '' : 'It removes the other members, so stop whatever is left of them. ') +
    `For a full recovery, repeat with --confirm ${confirmationFor(survivor, backup.lacks.length > 0)}`
  const moved =
    move &&
    'If this is the shop’s own disk, which has only moved to another machine or got a new machine id, the shop ' +
      'can keep its numbers and its members. If the disk is a snapshot after all, the changes that no backup ' +
      'has are lost unnoticed: their order numbers and invoice numbers are given again, and revoked API keys ' +
      `work again. To confirm that this is the shop’s own disk, repeat with --confirm ${move}`
  const withoutChanges =
    diskOnly &&
    'If the shop was not running at the time of the backup’s last change, a clone has made the later changes. ' +
      `For a full recovery without those changes, which stay in the bucket, repeat with --confirm ${diskOnly}`
  const original =
    'If the original hosts still have their disks, you can start those instead. If this host is a clone for ' +
    'tests, repeat with --copy.'
  const nothing = !isNeeded && 'To go on as before, just start the node.'
  const choices = backup.own === null ? [nothing, moved, full] : [withoutChanges, full, moved, nothing]
  return [
    seePage(`troubles/${others.length === 0 || move ? 'on-hold' : 'quorum-lost'}`),
    isNeeded && original,
    ...choices,
  ].filter((text) => typeof text === 'string')
}
