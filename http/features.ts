import { alertsFeature } from '#http/ops/alerts/feature.ts'
import { clusterFeature } from '#http/ops/cluster/feature.ts'
import { docsFeature } from '#http/ops/docs/feature.ts'
import { extensionsFeature } from '#http/ops/extensions/feature.ts'
import { accountsFeature } from '#http/shop/accounts/feature.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { auditFeature } from '#http/shop/audit/feature.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { checkoutFeature } from '#http/shop/checkout/feature.ts'
import { collectionsFeature } from '#http/shop/collections/feature.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { currencyFeature } from '#http/shop/currency/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { discountsFeature } from '#http/shop/discounts/feature.ts'
import { erasureFeature } from '#http/shop/erasure/feature.ts'
import { eventsFeature } from '#http/shop/events/feature.ts'
import { groupsFeature } from '#http/shop/groups/feature.ts'
import { imagesFeature } from '#http/shop/images/feature.ts'
import { invoicesFeature } from '#http/shop/invoices/feature.ts'
import { mailFeature } from '#http/shop/mail/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { paymentsFeature } from '#http/shop/payments/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { searchFeature } from '#http/shop/search/feature.ts'
import { staffFeature } from '#http/shop/staff/feature.ts'
import { stockFeature } from '#http/shop/stock/feature.ts'
import { themeFeature } from '#http/shop/theme/feature.ts'
import { webhooksFeature } from '#http/shop/webhooks/feature.ts'

/**
 * The features that every shop has. `server/features.ts` adds the optional ones. Their order determines the
 * order of endpoints in the API reference, and of rules in the bundled stylesheets.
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
  currencyFeature,
  discountsFeature,
  groupsFeature,
  auditFeature,
  dashboardFeature,
  clusterFeature,
  docsFeature,
  alertsFeature,
  extensionsFeature,
]
