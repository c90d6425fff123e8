import { defineModule } from '../../core/module.ts'
import { accountsModule } from '../accounts/module.ts'
import { catalogModule } from '../catalog/module.ts'
import { imagesModule } from '../images/module.ts'
import { BackupService } from './backups.ts'
import { BeaconExchange } from './beacons.ts'
import { BackupScheduler } from './schedule.ts'
import type { ScheduleSettings } from './schedule.ts'
import { backupCartsRpc, backupHeartbeat, backupOpenRpc } from './messages.ts'

/** Online backups of the whole shop, on demand and on a schedule. */
export const backupModule = defineModule({
  name: 'backup',
  needs: [catalogModule, imagesModule, accountsModule],
  fields: [backupHeartbeat],
  rpcs: [backupOpenRpc, backupCartsRpc],
  tables: {},
  meta: {},
  digest: null,
  create: (core, services, { schedule = null }: { readonly schedule?: ScheduleSettings | null }) => {
    const backups = new BackupService({ ...core, ...services })
    return {
      backups,
      backupScheduler: new BackupScheduler({ ...core, backups, schedule, erased: services.users.erased }),
      beacons: new BeaconExchange({ ...core, store: schedule?.place ?? null }),
    }
  },
})
