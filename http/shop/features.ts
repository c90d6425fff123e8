import { combineFeatures } from '../core/feature.ts'
import { accountsFeature } from './accounts/feature.ts'
import { addressesFeature } from './addresses/feature.ts'
import { alertsFeature } from './alerts/feature.ts'
import { auditFeature } from './audit/feature.ts'
import { cartsFeature } from './carts/feature.ts'
import { catalogFeature } from './catalog/feature.ts'
import { clusterFeature } from './cluster/feature.ts'
import { collectionsFeature } from './collections/feature.ts'
import { contentFeature } from './content/feature.ts'
import { customersFeature } from './customers/feature.ts'
import { dashboardFeature } from './dashboard/feature.ts'
import { discountsFeature } from './discounts/feature.ts'
import { erasureFeature } from './erasure/feature.ts'
import { eventsFeature } from './events/feature.ts'
import { imagesFeature } from './images/feature.ts'
import { importsFeature } from './imports/feature.ts'
import { invoicesFeature } from './invoices/feature.ts'
import { mailFeature } from './mail/feature.ts'
import { monthEndFeature } from './month-end/feature.ts'
import { ordersFeature } from './orders/feature.ts'
import { paymentsFeature } from './payments/feature.ts'
import { quotesFeature } from './quotes/feature.ts'
import { redirectsFeature } from './redirects/feature.ts'
import { remoteImagesFeature } from './remote-images/feature.ts'
import { searchFeature } from './search/feature.ts'
import { setupFeature } from './setup/feature.ts'
import { snippetsFeature } from './snippets/feature.ts'
import { staffOrdersFeature } from './staff-orders/feature.ts'
import { staffFeature } from './staff/feature.ts'
import { stockFeature } from './stock/feature.ts'
import { themeFeature } from './theme/feature.ts'
import { webhooksFeature } from './webhooks/feature.ts'
import { withdrawalsFeature } from './withdrawals/feature.ts'

/** The shop. To add a feature, append it to this list. The order is that of the API reference and of shared styles. */
export const features = [
  catalogFeature,
  importsFeature,
  searchFeature,
  setupFeature,
  collectionsFeature,
  stockFeature,
  imagesFeature,
  remoteImagesFeature,
  cartsFeature,
  staffOrdersFeature,
  ordersFeature,
  invoicesFeature,
  monthEndFeature,
  withdrawalsFeature,
  paymentsFeature,
  accountsFeature,
  customersFeature,
  addressesFeature,
  erasureFeature,
  eventsFeature,
  webhooksFeature,
  mailFeature,
  staffFeature,
  contentFeature,
  themeFeature,
  snippetsFeature,
  redirectsFeature,
  quotesFeature,
  discountsFeature,
  auditFeature,
  dashboardFeature,
  clusterFeature,
  alertsFeature,
]

/** The parts of all features. A mistake in them stops the node at its start. */
export const featureParts = combineFeatures(features)
