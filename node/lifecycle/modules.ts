/** The modules of this program. Commands and worker threads load this file, so it imports no HTTP code. */

import { defineShop } from '#node/modules.ts'
import { customersModule } from '#node/shop/customers/module.ts'
import { redirectsModule } from '#node/shop/redirects/module.ts'
import { remoteImagesModule } from '#node/shop/remote-images/module.ts'
import { staffOrdersModule } from '#node/shop/staff-orders/module.ts'
import { subscribersModule } from '#node/shop/subscribers/module.ts'
import { withdrawalsModule } from '#node/shop/withdrawals/module.ts'

/** The shop with all optional modules. To add an optional feature, append its module to this list. */
export const application = defineShop([
  remoteImagesModule,
  redirectsModule,
  staffOrdersModule,
  customersModule,
  withdrawalsModule,
  subscribersModule,
])
