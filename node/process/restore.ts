/** `souk restore`: says what is in a back-up, and begins a new cluster with it. */
import { closeSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { checkBackup } from '../backup/file.ts'
import type { OpenFile, Summary } from '../backup/file.ts'
import { restore } from '../backup/restore.ts'
import type { RestorePorts } from '../backup/restore.ts'
import { reading } from '../state/snapshots/jobs.ts'
import { erasedAccountsIn } from './backup-directory.ts'
import { picturesOf, restoringInto } from './picture-directory.ts'

const minuteMs = 60_000

/** Lets `work` read the file from its start, as often as it likes. */
export function withFile<T>(path: string, work: (open: OpenFile) => T): T {
  const descriptors: number[] = []
  try {
    return work(() => {
      const descriptor = openSync(path, 'r')
      descriptors.push(descriptor)
      return reading(descriptor)
    })
  } finally {
    for (const descriptor of descriptors) closeSync(descriptor)
  }
}

function timeText(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

function ageText(ms: number): string {
  const minutes = Math.max(0, Math.round(ms / minuteMs))
  const units = [
    [1_440, 'days'],
    [60, 'hours'],
  ] as const
  const [size, unit] = units.find(([length]) => minutes >= 2 * length) ?? [1, 'minutes']
  return `${Math.floor(minutes / size)} ${unit}`
}

/** One statement a line: what is in a back-up, and what is not. */
export function describe(summary: Summary, nowMs: number): string[] {
  const { atMs, cluster, index, orders, newestOrder, accounts, carts, catalogVersion } = summary
  const { pictures, missingImages, unreached } = summary
  const lines = [
    `a back-up of ${timeText(atMs)}, ${ageText(nowMs - atMs)} old, of cluster ${cluster} through log entry ${index}`,
    `orders: ${orders}, accounts: ${accounts}, carts: ${carts}, catalog version: ${catalogVersion}, pictures: ${pictures}`,
    newestOrder === null
      ? 'not in it: all orders, and whatever else changed after that time'
      : `not in it: orders after ${newestOrder}, and whatever else changed after that time`,
  ]
  if (unreached.length > 0)
    lines.push(`not in it: changes of carts that were only on ${unreached.join(', ')}, which did not answer`)
  if (missingImages > 0)
    lines.push(`incomplete: images that are in use and that no live member had: ${missingImages}`)
  return lines
}

/**
 * Checks the file, and begins a cluster with it in `directory`; null: only looks. Returns the lines to tell the operator. Throws
 * Fault for a damaged file, StoreFailure for a directory that is not empty.
 */
export function runRestore(
  path: string,
  directory: string | null,
  ports: Omit<RestorePorts, 'erased' | 'keepPicture'>,
): string[] {
  return withFile(path, (open) => {
    const backup = checkBackup(open)
    const facts = describe(backup.summary, ports.nowMs)
    if (directory === null) return facts
    const erased = erasedAccountsIn(dirname(path))
    const keepPicture = restoringInto(picturesOf(directory))
    const stores = restore(backup, directory, { ...ports, erased, keepPicture })
    const clusterId = stores.log.identity().clusterId
    const next = stores.shop.orders.newestNumber()
    stores.close(true)
    return [
      ...facts,
      ...(erased.length === 0
        ? []
        : [`${erased.length} accounts, guests and orders that were noted as erased are erased again`]),
      `restored as cluster ${clusterId}; new orders come after ${next}, so that no number is given twice`,
      'compare the payments since that time with your payment provider: orders that are not in the backup may have been paid',
      'start this node as ever, and all others with empty directories',
    ]
  })
}
