import { defineModule } from '../../core/module.ts'
import { accountsModule } from '../accounts/module.ts'
import { ordersModule } from '../orders/module.ts'
import { recordsModule } from '../records/module.ts'
import { subscribersModule } from '../subscribers/module.ts'
import { withdrawalsModule } from '../withdrawals/module.ts'
import {
  eraseAccount,
  continueErasure,
  eraseOrders,
  erasePreviousEmails,
  eraseSubscriber,
  eraseWithdrawals,
  expireBuyers,
  eraseRecords,
} from './commands.ts'
import { ErasureService } from './erasures.ts'
import { Purger } from './purger.ts'

/** Erasure of personal data (GDPR, article 17). */
export const erasureModule = defineModule({
  name: 'erasure',
  needs: [accountsModule, ordersModule, withdrawalsModule, subscribersModule, recordsModule],
  commands: [
    eraseAccount,
    continueErasure,
    eraseOrders,
    eraseWithdrawals,
    eraseSubscriber,
    eraseRecords,
    erasePreviousEmails,
    expireBuyers,
  ],
  create: (core, { users, subscribers, records }) => ({
    erasures: new ErasureService(core, users, subscribers, records),
    purger: new Purger(core, records),
  }),
})
