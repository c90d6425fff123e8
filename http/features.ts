import { alertsFeature } from './ops/alerts/feature.ts'
import { clusterFeature } from './ops/cluster/feature.ts'
import { extensionsFeature } from './ops/extensions/feature.ts'
import { accountsFeature } from './shop/accounts/feature.ts'
import { addressesFeature } from './shop/addresses/feature.ts'
import { auditFeature } from './shop/audit/feature.ts'
import { cartsFeature } from './shop/carts/feature.ts'
import { catalogFeature } from './shop/catalog/feature.ts'
import { checkoutFeature } from './shop/checkout/feature.ts'
import { collectionsFeature } from './shop/collections/feature.ts'
import { contentFeature } from './shop/content/feature.ts'
import { dashboardFeature } from './shop/dashboard/feature.ts'
import { discountsFeature } from './shop/discounts/feature.ts'
import { erasureFeature } from './shop/erasure/feature.ts'
import { eventsFeature } from './shop/events/feature.ts'
import { imagesFeature } from './shop/images/feature.ts'
import { invoicesFeature } from './shop/invoices/feature.ts'
import { mailFeature } from './shop/mail/feature.ts'
import { ordersFeature } from './shop/orders/feature.ts'
import { paymentsFeature } from './shop/payments/feature.ts'
import { quotesFeature } from './shop/quotes/feature.ts'
import { searchFeature } from './shop/search/feature.ts'
import { staffFeature } from './shop/staff/feature.ts'
import { stockFeature } from './shop/stock/feature.ts'
import { themeFeature } from './shop/theme/feature.ts'
import { webhooksFeature } from './shop/webhooks/feature.ts'

/**
 * The features that every shop has. The server adds the optional features to them. The order is that of the
 * API reference and of shared styles.
 */
export const essentialFeatures = [
  catalogFeature,
  searchFeature,
  collectionsFeature,
  stockFeature,
  imagesFeature,
  cartsFeature,
  ordersFeature,
  checkoutFeature,
  invoicesFeature,
  paymentsFeature,
  accountsFeature,
  addressesFeature,
  erasureFeature,
  eventsFeature,
  webhooksFeature,
  mailFeature,
  staffFeature,
  contentFeature,
  themeFeature,
  quotesFeature,
  discountsFeature,
  auditFeature,
  dashboardFeature,
  clusterFeature,
  alertsFeature,
  extensionsFeature,
]
