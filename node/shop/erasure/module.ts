import { defineModule } from '#node/core/module.ts'
import { accountsModule } from '#node/shop/accounts/module.ts'
import { observePendingErasures } from '#node/shop/orders/changes/pending-erasure.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import {
  eraseAccount,
  continueErasure,
  eraseOrders,
  erasePreviousEmails,
  expireBuyers,
  eraseRecords,
  recordErasedAddress,
} from './commands.ts'
import { ErasureService } from './erasures.ts'
import { startPurging } from './purger.ts'

/** Erasure of personal data (GDPR, article 17). */
export const erasureModule = defineModule({
  name: 'erasure',
  needs: [accountsModule, ordersModule, recordsModule],
  commands: [
    eraseAccount,
    continueErasure,
    eraseOrders,
    eraseRecords,
    erasePreviousEmails,
    expireBuyers,
    recordErasedAddress,
  ],
  observe: observePendingErasures,
  create: (core, { users, records }) => ({
    erasures: new ErasureService(core, users, records),
    purger: { start: () => startPurging(core, records) },
  }),
})
