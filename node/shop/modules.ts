import { defineApplication } from '../core/application.ts'
import type { StoresOf } from '../core/state/databases.ts'
import { featureLevel } from '../util/feature-level.ts'
import { accountsModule } from './accounts/module.ts'
import { agreementModule } from './agreement/module.ts'
import { alertsModule } from './alerts/module.ts'
import { auditModule } from './audit/module.ts'
import { backupModule } from './backup/module.ts'
import { cartsModule } from './carts/module.ts'
import { catalogModule } from './catalog/module.ts'
import { certificatesModule } from './certificates/module.ts'
import { collectionsModule } from './collections/module.ts'
import { contentModule } from './content/module.ts'
import { currencyModule } from './currency/module.ts'
import { customersModule } from './customers/module.ts'
import { discountsModule } from './discounts/module.ts'
import { erasureModule } from './erasure/module.ts'
import { eventsModule } from './events/module.ts'
import { imagesModule } from './images/module.ts'
import { invoicesModule } from './invoices/module.ts'
import { joinTokensModule } from './join-tokens/module.ts'
import { mailModule } from './mail/module.ts'
import { monitoringModule } from './monitoring/module.ts'
import { ordersModule } from './orders/module.ts'
import { paymentsModule } from './payments/module.ts'
import { quotesModule } from './quotes/module.ts'
import { redirectsModule } from './redirects/module.ts'
import { remoteImagesModule } from './remote-images/module.ts'
import { restartsModule } from './restarts/module.ts'
import { searchModule } from './search/module.ts'
import { settingsModule } from './settings/module.ts'
import { staffOrdersModule } from './staff-orders/module.ts'
import { stockModule } from './stock/module.ts'
import { webhooksModule } from './webhooks/module.ts'
import { withdrawalsModule } from './withdrawals/module.ts'

/** The shop. To add a feature, append its module to this list. */
export const application = defineApplication({
  featureLevel,
  modules: [
    currencyModule,
    settingsModule,
    certificatesModule,
    joinTokensModule,
    eventsModule,
    catalogModule,
    stockModule,
    searchModule,
    collectionsModule,
    imagesModule,
    remoteImagesModule,
    cartsModule,
    accountsModule,
    discountsModule,
    quotesModule,
    contentModule,
    redirectsModule,
    invoicesModule,
    ordersModule,
    staffOrdersModule,
    customersModule,
    withdrawalsModule,
    paymentsModule,
    erasureModule,
    webhooksModule,
    mailModule,
    auditModule,
    backupModule,
    monitoringModule,
    restartsModule,
    alertsModule,
    agreementModule,
  ],
})

/** The databases of a node, with the tables of all modules. */
export type ShopStores = StoresOf<typeof application.modules>
