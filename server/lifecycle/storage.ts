/** Opens a node's data directory. */

import { createIdentity } from '#node/core/network/transport.ts'
import { checkpointThreadFailed } from '#node/core/sqlite/checkpoints.ts'
import { openStores } from '#node/core/state/databases.ts'
import type { ShopStores } from '#node/modules.ts'
import { UsageError } from '#server/flags/command-line.ts'
import type { NodeFlags } from '#server/flags/flags.ts'
import { application } from '#server/modules.ts'
import { StorageGuard } from '#server/storage/storage-guard.ts'
import { checkCurrencyFlag } from '#util/currencies.ts'
import { createIncarnationId } from '#util/ids.ts'
import { ThrottledLog } from '#util/throttled-log.ts'
import type { ProcessContext } from './context.ts'
import { fail } from './stop.ts'

/** Throws `UsageError` if the flags contradict the data directory. */
function checkDirectory({ nodeConfig, dataDirectory }: NodeFlags, { log, shop }: ShopStores): void {
  const isAlone = nodeConfig.join.every((address) => address === nodeConfig.p2p)
  if (log.identity().clusterId === null && isAlone && nodeConfig.expect !== 1) {
    throw new UsageError(
      `${dataDirectory} belongs to no cluster: give --join with the addresses of all nodes, and --expect N ` +
        'to bootstrap a cluster once N nodes have connected; on a host of `souk init`, run `souk join`',
    )
  }
  const refusal = checkCurrencyFlag(nodeConfig.currency, shop.currency.code())
  if (refusal !== null) throw new UsageError(refusal)
}

/**
 * Opens the databases, with the guard that decides what happens when one of them fails.
 * @throws UsageError
 */
export function openStorage({ flags, clock, random, logger, watchdog }: ProcessContext) {
  const throttled = new ThrottledLog(logger, 60_000, () => clock.monotonicMs())
  checkpointThreadFailed.on((error) =>
    throttled.log(
      'warn',
      { reason: String(error) },
      'the checkpoint thread failed; checkpoints block requests',
    ),
  )
  const storageGuard = new StorageGuard(clock, logger, (error, what) => fail(logger, error, what))
  const stores = openStores(flags.dataDirectory, {
    application,
    createIdentity,
    createIncarnationId: () => createIncarnationId(random.bytes(16)),
    onFailure: (failure) => {
      watchdog.relax()
      storageGuard.onFailure(failure)
    },
  })
  storageGuard.logRepairs(stores)
  checkDirectory(flags, stores)
  return { stores, storageGuard }
}
