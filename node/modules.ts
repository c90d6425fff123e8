import { defineApplication, type Application } from '#node/core/application.ts'
import type { Module } from '#node/core/module.ts'
import type { StoresOf } from '#node/core/state/databases.ts'
import { agreementModule } from '#node/ops/agreement/module.ts'
import { alertsModule } from '#node/ops/alerts/module.ts'
import { backupModule } from '#node/ops/backup/module.ts'
import { balancerModule } from '#node/ops/balancer/module.ts'
import { certificatesModule } from '#node/ops/certificates/module.ts'
import { extensionsModule } from '#node/ops/extensions/module.ts'
import { joinTokensModule } from '#node/ops/join-tokens/module.ts'
import { monitoringModule } from '#node/ops/monitoring/module.ts'
import { restartsModule } from '#node/ops/restarts/module.ts'
import { accountsModule } from '#node/shop/accounts/module.ts'
import { auditModule } from '#node/shop/audit/module.ts'
import { cartsModule } from '#node/shop/carts/module.ts'
import { catalogModule } from '#node/shop/catalog/module.ts'
import { collectionsModule } from '#node/shop/collections/module.ts'
import { contentModule } from '#node/shop/content/module.ts'
import { currencyModule } from '#node/shop/currency/module.ts'
import { discountsModule } from '#node/shop/discounts/module.ts'
import { erasureModule } from '#node/shop/erasure/module.ts'
import { eventsModule } from '#node/shop/events/module.ts'
import { groupsModule } from '#node/shop/groups/module.ts'
import { imagesModule } from '#node/shop/images/module.ts'
import { invoicesModule } from '#node/shop/invoices/module.ts'
import { mailModule } from '#node/shop/mail/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { paymentsModule } from '#node/shop/payments/module.ts'
import { quotesModule } from '#node/shop/quotes/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { searchModule } from '#node/shop/search/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { staffModule } from '#node/shop/staff/module.ts'
import { stockModule } from '#node/shop/stock/module.ts'
import { themeModule } from '#node/shop/theme/module.ts'
import { webhooksModule } from '#node/shop/webhooks/module.ts'
import { featureLevel, oldestFeatureLevel } from '#util/feature-level.ts'

/** The modules that every shop has. Each comes after the modules that it needs. */
export const essentialModules = [
  recordsModule,
  settingsModule,
  currencyModule,
  balancerModule,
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
  groupsModule,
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
  return defineApplication({
    featureLevel,
    oldestFeatureLevel,
    modules: [...essentialModules, ...optionalModules],
  })
}
