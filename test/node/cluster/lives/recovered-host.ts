/** `souk recover` on a simulated machine: its databases pass through a directory, where the command works. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { confirmationFor, runRecovery, survey } from '../../../../node/process/recover.ts'
import type { StoreImages } from '../../../../node/state/databases.ts'
import { openForRecovery } from '../../../../node/state/recovery.ts'
import type { Cluster } from '../../../sim/machines/cluster.ts'
import { signAs } from '../../../sim/machines/host.ts'
import type { Host } from '../../../sim/machines/host.ts'
import { temporaryDirectory } from '../../../worlds/store-world.ts'

const names = ['log', 'shop', 'local'] as const
const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }

/** SQLite opens no bytes that say "WAL"; these two of the header say so (file format, section 1.3). */
function readClosed(path: string): Buffer {
  const bytes = readFileSync(path)
  bytes[18] = 1
  bytes[19] = 1
  return bytes
}

/** The machine must be down; it is started again by the caller. `images`: a copy of its disk to recover instead. */
export function recoverHost(cluster: Cluster, host: Host, images = host.image()): void {
  const directory = temporaryDirectory()
  for (const name of names) writeFileSync(join(directory, `${name}.db`), images[name] as Buffer)
  const stores = openForRecovery(directory)
  runRecovery(stores, confirmationFor(survey(stores)), { random: cluster.random, logger, sign: signAs })
  stores.close()
  const recovered = names.map((name) => [name, readClosed(join(directory, `${name}.db`))] as const)
  host.restore(Object.fromEntries(recovered) as StoreImages)
  host.isOldCopy = false
}
