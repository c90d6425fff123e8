import { defineModule } from '#node/core/module.ts'
import { accountsModule } from '#node/shop/accounts/module.ts'
import { cartsModule } from '#node/shop/carts/module.ts'
import { catalogModule } from '#node/shop/catalog/module.ts'
import { eventsModule } from '#node/shop/events/module.ts'
import { imagesModule } from '#node/shop/images/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { paymentsModule } from '#node/shop/payments/module.ts'
import { BackupService } from './backups.ts'
import { createDirectoryMonitor } from './bucket/directory.ts'
import { guardBucket } from './bucket/fencing.ts'
import { BucketPeers } from './bucket/peers.ts'
import type { BucketSettings } from './bucket/port.ts'
import { BucketProgress } from './bucket/progress.ts'
import { createTaskStates } from './bucket/tasks.ts'
import { BucketWriter } from './bucket/writer.ts'
import { createBackupDamage } from './damage.ts'
import { createForkRows, recordFork } from './history/commands.ts'
import { createHistoryMonitor } from './history/monitor.ts'
import {
  backupCartsRpc,
  backupOpenRpc,
  bucketHeartbeat,
  damageHeartbeat,
  directoryHeartbeat,
} from './messages.ts'

/** Where this node backs up to, if anywhere. */
export type BackupPorts = {
  readonly continuous?: BucketSettings | null
}

/** Online backups of the whole shop: on demand, and continuously. */
export const backupModule = defineModule({
  name: 'backup',
  needs: [
    catalogModule,
    imagesModule,
    cartsModule,
    accountsModule,
    ordersModule,
    paymentsModule,
    eventsModule,
  ],
  meta: { rivals: { scope: 'voters', backup: false } },
  rows: ({ meta }) => createForkRows(meta),
  commands: [recordFork],
  fields: [directoryHeartbeat, bucketHeartbeat, damageHeartbeat],
  rpcs: [backupOpenRpc, backupCartsRpc],
  snapshotStats: {
    changedIndex: "SELECT value ->> 'index' FROM meta WHERE key = 'last_change'",
    changedAtMs: "SELECT value ->> 'atMs' FROM meta WHERE key = 'last_change'",
    erasedIndex: 'SELECT max("index") FROM erasures',
  },
  counters: {
    backup_uploaded_bytes_total: 'Bytes that this node uploaded to the backup bucket.',
    backup_errors_total: 'Attempts of this node to use the backup bucket that failed.',
    backup_verified_bytes_total: 'Bytes of backups that this node read again to verify them.',
    backup_damages_total: 'Times that this node found the backup damaged, or objects missing.',
    backups_taken_total: 'Full and differential backups that this node has written to --backup-to.',
    backups_failed_total: 'Full and differential backups that failed.',
    backups_incomplete_total: 'Backups that lack images, or the carts of an unresponsive member.',
  },
  create: (core, services, { continuous = null }: BackupPorts) => {
    const backups = new BackupService({ ...core, ...services })
    const backupDamage = createBackupDamage(core, continuous !== null)
    const progress = new BucketProgress(core)
    const tasks = createTaskStates(core.clock)
    const peers = new BucketPeers(core, continuous?.bucket ?? null, progress, tasks)
    services.carts.acknowledged.on(() => progress.addCartChange())
    core.metrics.collect(({ gauge }) => {
      const status = peers.status()
      if (status === null) return
      const { ageMs, lagMs, error } = status
      if (ageMs !== null)
        gauge('backup_copy_age_seconds', 'Age of the newest copy in the bucket.', ageMs / 1_000)
      gauge(
        'backup_lag_seconds',
        'How long the oldest change that is not in the bucket has waited.',
        lagMs / 1_000,
      )
      gauge('backup_failing', '1 if no voter can use the bucket.', Number(error !== null))
    })
    const createWriter = (settings: BucketSettings) => {
      const context = { ...core, ...services, ...settings, backups, backupDamage, progress, peers, tasks }
      const historyMonitor = createHistoryMonitor(core, settings.bucket)
      const bucket = guardBucket(core, settings.bucket, () => historyMonitor.publish())
      return { historyMonitor, bucketWriter: new BucketWriter({ ...context, bucket, historyMonitor }) }
    }
    return {
      backups,
      backupDamage,
      backupDirectory: createDirectoryMonitor(core, continuous, peers),
      bucketProgress: progress,
      bucketPeers: peers,
      ...(continuous === null ? {} : createWriter(continuous)),
    }
  },
})
