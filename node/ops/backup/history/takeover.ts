/**
 * Takes over from a shop that may still be running: looks for the old shop, tells it to stop with a fencing
 * record, and waits until it has stopped. Only then does the caller read the backup.
 */

import { signFencingRecord, type FencingSigner } from '#node/core/cluster/timelines/fencing.ts'
import type { Timeline } from '#node/core/cluster/timelines/timeline.ts'
import { putFencingRecord } from '#node/ops/backup/bucket/fencing.ts'
import { isSigned } from '#node/ops/backup/bucket/keys.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { SoukError, conflict } from '#util/errors.ts'
import { seePage } from '#util/pages.ts'
import { findSignsOfLife, watchMs, type LifePorts, type ReplacedShop } from './signs-of-life.ts'

/**
 * The most times that a takeover checks whether the old shop has stopped. One check may not be enough. When
 * the old primary stops, another voter may succeed it, and that voter stops only after it has polled the
 * bucket too.
 */
const roundsMax = 5

/** What a takeover depends on, and what the operator has chosen. */
export type TakeoverPorts = LifePorts & {
  /** The cluster secret, or null if the command has none. */
  readonly signer: FencingSigner | null
  /** `--force` */
  readonly isForced: boolean
  /** Prints a line for the operator immediately. */
  readonly report: (line: string) => void
}

/**
 * Returns whether the shop is still running, which can be true only with `--force`.
 * @throws `conflict` if the shop is running and `--force` was not given.
 */
export async function checkStopped(shop: ReplacedShop, ports: TakeoverPorts): Promise<boolean> {
  const signs = await findSignsOfLife(shop, ports)
  if (signs.length === 0 || ports.isForced) return signs.length > 0
  throw conflict(
    `the shop is still running: ${signs.join('; ')}. Nothing was changed.\n` +
      'If a firewall separates this host from the others, repair that. For a rehearsal, use --copy.\n' +
      'To replace the running shop, stop its nodes first, or add --force. ' +
      seePage('troubles/shop-still-running'),
  )
}

/** Returns why this command can't stop the old hosts, or null if it can. */
async function findObstacle(
  { origin }: ReplacedShop,
  { bucket, signer }: TakeoverPorts,
): Promise<string | null> {
  if (signer === null) return 'without the shop’s secret (--secret-file, or the recovery file)'
  if (bucket === null) return 'without the shop’s --backup-to'
  const { timelines } = await listBucket(bucket)
  const records = timelines.flatMap((timeline) => (timeline.origin === origin ? timeline.history : []))
  const isOwn = records.length === 0 || records.some(({ key }) => isSigned(key, signer))
  return isOwn ? null : 'with a secret that is not the shop’s'
}

/**
 * Stops the clusters that `successor` replaces. Returns true if one of them was running. The caller must then
 * read the bucket again, because it now has that cluster's last changes.
 * @throws `conflict` if the shop is still running and `--force` was not given. Nothing has been changed then.
 */
export async function fenceShop(
  shop: ReplacedShop,
  successor: Pick<Timeline, 'id' | 'replaces'>,
  ports: TakeoverPorts,
): Promise<boolean> {
  const { bucket, random, report, signer, sleep } = ports
  const isRunning = await checkStopped(shop, ports)
  let obstacle: string | null
  try {
    obstacle = await findObstacle(shop, ports)
    // Write the fencing record, which stops the old cluster for good, only if that cluster is running now.
    // Otherwise leave it to the new node's first start. Until then, the operator can still abandon a mistaken
    // restore and restart the old cluster.
    if (obstacle === null && isRunning)
      await putFencingRecord(bucket!, shop.origin, signFencingRecord(successor, signer!), random)
  } catch (error) {
    if (!(error instanceof SoukError)) throw error
    obstacle = `while the backup fails (${error.message})`
  }
  if (obstacle !== null)
    report(
      `Warning: this command can’t stop old hosts ${obstacle}. One that runs may take orders, mail ` +
        'customers, and cancel orders that it takes for unpaid. Make sure that all of them stay off.',
    )
  if (obstacle !== null || !isRunning) return false
  report('The running shop was told to stop. Waiting until it has saved its last orders.')
  let signs: string[] = []
  for (let round = 0; round < roundsMax; round += 1) {
    await sleep(round === 0 ? watchMs : watchMs / 2)
    signs = await findSignsOfLife(shop, ports)
    if (signs.length === 0) return true
  }
  report(`Warning: the old shop has not stopped: ${signs.join('; ')}. Its later orders are not included.`)
  return true
}
