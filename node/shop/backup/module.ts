import { defineModule } from '../../core/module.ts'
import { accountsModule } from '../accounts/module.ts'
import { catalogModule } from '../catalog/module.ts'
import { eventsModule } from '../events/module.ts'
import { imagesModule } from '../images/module.ts'
import { ordersModule } from '../orders/module.ts'
import { BackupService } from './backups.ts'
import { BeaconExchange } from './beacons.ts'
import { backupCartsRpc, backupHeartbeat, backupOpenRpc } from './messages.ts'
import { BackupScheduler, type ScheduleSettings } from './schedule.ts'

/** Online backups of the whole shop, on demand and on a schedule. */
export const backupModule = defineModule({
  name: 'backup',
  needs: [catalogModule, imagesModule, accountsModule, ordersModule, eventsModule],
  fields: [backupHeartbeat],
  rpcs: [backupOpenRpc, backupCartsRpc],
  digest: null,
  counters: {
    backups_taken_total: 'Scheduled backups (--backup-every) that this node took.',
    backups_failed_total: 'Scheduled backups that failed.',
    backups_incomplete_total: 'Backups that lack images, or the carts of an unresponsive member.',
  },
  create: (core, services, { schedule = null }: { readonly schedule?: ScheduleSettings | null }) => {
    const backups = new BackupService({ ...core, ...services })
    const backupScheduler = new BackupScheduler({ ...core, backups, schedule, erased: services.users.erased })
    core.metrics.collect(({ gauge }) => {
      const age = backupScheduler.age()
      if (age === null) return
      gauge('backup_age_seconds', 'Age of the newest scheduled backup of any member.', age.ageMs / 1_000)
      gauge('backup_interval_seconds', 'Interval between scheduled backups.', age.everyMs / 1_000)
    })
    const beacons = new BeaconExchange({ ...core, store: schedule?.storage ?? null })
    return { backups, backupScheduler, beacons }
  },
})
