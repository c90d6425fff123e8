/** `souk restore`: inspects a backup and starts a new cluster from it. */

import { closeSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { clockToleranceMs } from '../core/log/calendar.ts'
import { createFileReader } from '../core/state/snapshots/jobs.ts'
import { verifyBackup, type Summary } from '../shop/backup/file.ts'
import { restore, type RestorePorts } from '../shop/restore.ts'
import { formatCount } from '../util/format-count.ts'
import { readErasedIds } from './backup-directory.ts'
import { getImageDirectory, createImageWriter } from './image-directory.ts'

const minuteMs = 60_000

function formatTime(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

function formatAge(ms: number): string {
  const minutes = Math.max(0, Math.round(ms / minuteMs))
  const units = [
    [1_440, 'day'],
    [60, 'hour'],
  ] as const
  const [size, unit] = units.find(([length]) => minutes >= 2 * length) ?? [1, 'minute']
  return formatCount(Math.floor(minutes / size), unit)
}

/** Describes what a backup contains and lacks, one statement per line. */
export function describeBackup(summary: Summary, nowMs: number): string[] {
  const { atMs, cluster, index, orders, newestOrder, accounts, carts, catalogVersion } = summary
  const { images, missingImages, unreached } = summary
  const age =
    atMs > nowMs + clockToleranceMs
      ? 'which is in the future by this clock'
      : `${formatAge(nowMs - atMs)} old`
  const lines = [
    `a backup of ${formatTime(atMs)}, ${age}, of cluster ${cluster} through log entry ${index}`,
    `orders: ${orders}, accounts: ${accounts}, carts: ${carts}, catalog version: ${catalogVersion}, images: ${images}`,
    newestOrder === null
      ? 'not in it: all orders, and whatever else changed after that time'
      : `not in it: orders after ${newestOrder}, and whatever else changed after that time`,
  ]
  if (unreached.length > 0)
    lines.push(`not in it: changes of carts that were only on ${unreached.join(', ')}, which did not respond`)
  if (missingImages > 0)
    lines.push(`incomplete: images that are in use and that no live member had: ${missingImages}`)
  return lines
}

/**
 * Verifies a backup and restores it into `directory` as a new cluster. With a null `directory`, only verifies. Returns the
 * report's lines.
 * @throws A `SoukError` if the file is corrupt, `StorageError` if the directory is not empty.
 */
export function runRestore(
  path: string,
  directory: string | null,
  ports: Omit<RestorePorts, 'erased' | 'storeImage'>,
): string[] {
  using files = new DisposableStack()
  const backup = verifyBackup(() => createFileReader(files.adopt(openSync(path, 'r'), closeSync)))
  const facts = describeBackup(backup.summary, ports.nowMs)
  if (directory === null) return facts
  const erased = readErasedIds(dirname(path))
  const storeImage = createImageWriter(getImageDirectory(directory))
  const stores = restore(backup, directory, { ...ports, erased, storeImage })
  const clusterId = stores.log.identity().clusterId
  const next = stores.shop.orders.newestNumber()
  stores.close(true)
  if (erased.length > 0)
    facts.push(
      `accounts, guests and orders that were noted as erased, and are erased again: ${erased.length}`,
    )
  return [
    ...facts,
    `restored as cluster ${clusterId}; new orders come after ${next}, so that no number is given twice`,
    'compare the payments since that time with your payment provider: orders that are not in the backup may have been paid',
    'older orders wait at /admin/orders/review until staff release them; e-mails that were waiting are not sent',
    'API keys that were revoked since that time work again: revoke them once more',
    'start this node as usual, and all others with empty directories',
  ]
}
