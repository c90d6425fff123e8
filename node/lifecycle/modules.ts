/** The modules of this program. Commands and worker threads load this file, so it imports no HTTP code. */

import { defineShop } from '../modules.ts'
import { customersModule } from '../shop/customers/module.ts'
import { redirectsModule } from '../shop/redirects/module.ts'
import { remoteImagesModule } from '../shop/remote-images/module.ts'
import { staffOrdersModule } from '../shop/staff-orders/module.ts'
import { subscribersModule } from '../shop/subscribers/module.ts'
import { withdrawalsModule } from '../shop/withdrawals/module.ts'

/** The shop with all optional modules. To add an optional feature, append its module to this list. */
export const application = defineShop([
  remoteImagesModule,
  redirectsModule,
  staffOrdersModule,
  customersModule,
  withdrawalsModule,
  subscribersModule,
])
