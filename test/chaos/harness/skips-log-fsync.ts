/**
 * The `souk` command with a bug: a node acknowledges the entries of its Raft log without syncing them. A
 * chaos run starts this program in place of the product if `SOUK_ENTRY` names it.
 */

import { LogStore } from '#node/core/log/store.ts'
import { staple } from '#test/chaos/workload/buyers.ts'

// Stop syncing at the first order of the buyers, which comes just before the blackout. A node that had never
// synced would also forget who the voters are. The cluster would then often not form again, and the run could
// not count the lost orders.
const persist = Reflect.get(LogStore.prototype, 'persist')
LogStore.prototype.persist = function (write, ...rest) {
  if (write.append.some(({ data }) => data.includes('"order:') && data.includes(staple.sku)))
    this.flushed = () => Promise.resolve()
  return persist.call(this, write, ...rest)
}

// Run without a backup, for the same reason. If the backup happened to get some of the lost entries, the
// restarted shop would go on hold.
for (const flag of ['--backup-to', '--backup-every'])
  if (process.argv.includes(flag)) process.argv.splice(process.argv.indexOf(flag), 2)

await import('#cli/main.ts')
