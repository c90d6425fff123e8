import { defineApplication, type Application } from './core/application.ts'
import type { Module } from './core/module.ts'
import type { StoresOf } from './core/state/databases.ts'
import { agreementModule } from './ops/agreement/module.ts'
import { alertsModule } from './ops/alerts/module.ts'
import { backupModule } from './ops/backup/module.ts'
import { certificatesModule } from './ops/certificates/module.ts'
import { extensionsModule } from './ops/extensions/module.ts'
import { joinTokensModule } from './ops/join-tokens/module.ts'
import { monitoringModule } from './ops/monitoring/module.ts'
import { restartsModule } from './ops/restarts/module.ts'
import { accountsModule } from './shop/accounts/module.ts'
import { auditModule } from './shop/audit/module.ts'
import { cartsModule } from './shop/carts/module.ts'
import { catalogModule } from './shop/catalog/module.ts'
import { collectionsModule } from './shop/collections/module.ts'
import { contentModule } from './shop/content/module.ts'
import { currencyModule } from './shop/currency/module.ts'
import { discountsModule } from './shop/discounts/module.ts'
import { erasureModule } from './shop/erasure/module.ts'
import { eventsModule } from './shop/events/module.ts'
import { imagesModule } from './shop/images/module.ts'
import { invoicesModule } from './shop/invoices/module.ts'
import { mailModule } from './shop/mail/module.ts'
import { ordersModule } from './shop/orders/module.ts'
import { paymentsModule } from './shop/payments/module.ts'
import { quotesModule } from './shop/quotes/module.ts'
import { recordsModule } from './shop/records/module.ts'
import { searchModule } from './shop/search/module.ts'
import { settingsModule } from './shop/settings/module.ts'
import { staffModule } from './shop/staff/module.ts'
import { stockModule } from './shop/stock/module.ts'
import { themeModule } from './shop/theme/module.ts'
import { webhooksModule } from './shop/webhooks/module.ts'
import { featureLevel } from './util/feature-level.ts'

/** The modules that every shop has. Each comes after the modules that it needs. */
export const essentialModules = [
  currencyModule,
  recordsModule,
  settingsModule,
  certificatesModule,
  joinTokensModule,
  eventsModule,
  catalogModule,
  stockModule,
  searchModule,
  collectionsModule,
  imagesModule,
  cartsModule,
  accountsModule,
  staffModule,
  discountsModule,
  quotesModule,
  contentModule,
  themeModule,
  invoicesModule,
  ordersModule,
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
  extensionsModule,
] as const

/** The type of the list `essentialModules`. */
export type EssentialModules = typeof essentialModules

/** The essential modules, followed by any optional modules. */
export type ShopModules = readonly [...EssentialModules, ...Module[]]

/** The databases of a node, with the tables of the essential modules. */
export type ShopStores = StoresOf<EssentialModules>

/**
 * Returns the application that consists of the essential modules and `optionalModules`.
 *
 * @throws Like `defineApplication`.
 */
export function defineShop<const Optional extends readonly Module[]>(
  optionalModules: Optional,
): Application<readonly [...EssentialModules, ...Optional]> {
  return defineApplication({ featureLevel, modules: [...essentialModules, ...optionalModules] })
}
