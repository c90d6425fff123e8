/** The modules of this program. Commands and worker threads load this file, so it imports no HTTP code. */

import { customersModule } from '#features/customers/node/module.ts'
import { giftCardsModule } from '#features/gift-cards/node/module.ts'
import { languagesModule } from '#features/languages/node/module.ts'
import { redirectsModule } from '#features/redirects/node/module.ts'
import { remoteImagesModule } from '#features/remote-images/node/module.ts'
import { reportsModule } from '#features/reports/node/module.ts'
import { returnsModule } from '#features/returns/node/module.ts'
import { staffOrdersModule } from '#features/staff-orders/node/module.ts'
import { subscribersModule } from '#features/subscribers/node/module.ts'
import { defineShop } from '#node/modules.ts'

/** The shop with all optional modules. To add an optional feature, append its module to this list. */
export const application = defineShop([
  remoteImagesModule,
  redirectsModule,
  staffOrdersModule,
  customersModule,
  returnsModule,
  languagesModule,
  subscribersModule,
  reportsModule,
  giftCardsModule,
])
