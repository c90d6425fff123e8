import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openForRecovery } from '../../../../../node/core/state/recovery.ts'
import type { SerializedStores } from '../../../../../node/core/state/storage.ts'
import { confirmationFor, runRecovery, inspectSurvivor } from '../../../../../node/process/recover.ts'
import { application } from '../../../../../node/shop/modules.ts'
import { temporaryDirectory } from '../../../../fixtures/stores.ts'
import type { Cluster } from '../../../../sim/machines/cluster.ts'
import { signAs } from '../../../../sim/machines/crypto.ts'
import type { Host } from '../../../../sim/machines/host.ts'

const names = ['log', 'shop', 'local'] as const
const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }

/** SQLite can't deserialize a database in WAL mode, which two header bytes declare (file format, section 1.3). */
function readClosed(path: string): Buffer {
  const bytes = readFileSync(path)
  bytes[18] = 1
  bytes[19] = 1
  return bytes
}

/** Runs `souk recover` on a stopped simulated host, through a temporary directory. `images`: the disk copy to recover. */
export function recoverHost(cluster: Cluster, host: Host, images = host.image()): void {
  const directory = temporaryDirectory()
  for (const name of names) writeFileSync(join(directory, `${name}.db`), images[name] as Buffer)
  const stores = openForRecovery(application, directory)
  runRecovery(stores, confirmationFor(inspectSurvivor(stores)), {
    random: cluster.random,
    logger,
    sign: signAs,
  })
  stores.close()
  const recovered = names.map((name) => [name, readClosed(join(directory, `${name}.db`))] as const)
  host.restore(Object.fromEntries(recovered) as SerializedStores)
  host.isRolledBack = false
}
