import { isForOperators } from '../core/routes/audience.ts'
import type { Endpoint } from '../core/routes/endpoint.ts'
import { accountExportRoutes } from './accounts/admin-api.ts'
import { accountRoutes } from './accounts/store-api.ts'
import { cartRoutes } from './carts/api.ts'
import { bulkRoutes } from './catalog/api/bulk.ts'
import { historyRoutes } from './catalog/api/history.ts'
import { productRoutes } from './catalog/api/products.ts'
import { catalogRoutes } from './catalog/api/store.ts'
import { joinTokenRoutes } from './cluster/api/join-tokens.ts'
import { clusterRoutes } from './cluster/api/routes.ts'
import { systemRoutes } from './cluster/api/system.ts'
import { adminCollectionRoutes } from './collections/admin-api.ts'
import { collectionRoutes } from './collections/store-api.ts'
import { brandRoutes } from './content/api/brand.ts'
import { contentPageRoutes } from './content/api/content-pages.ts'
import { discountRoutes } from './discounts/api.ts'
import { erasureRoutes } from './erasure/api.ts'
import { feedRoutes } from './events/admin-api.ts'
import { eventRoutes } from './events/store-api.ts'
import { imageUploadRoutes } from './images/api.ts'
import { importRoutes } from './imports/api.ts'
import { adminInvoiceRoutes } from './invoices/admin-api.ts'
import { invoiceRoutes } from './invoices/store-api.ts'
import { mailRoutes } from './mail/api.ts'
import { adminOrderRoutes } from './orders/api/admin.ts'
import { orderChangeRoutes } from './orders/api/changes.ts'
import { reviewRoutes } from './orders/api/review.ts'
import { orderRoutes } from './orders/api/store.ts'
import { paymentMethodRoutes } from './payments/api/methods.ts'
import { paymentRoutes } from './payments/api/store.ts'
import { stripeWebhookRoutes } from './payments/api/stripe-webhook.ts'
import { stripeRoutes } from './payments/api/stripe.ts'
import { checkoutSettingsRoutes } from './quotes/admin-api.ts'
import { quoteRoutes } from './quotes/store-api.ts'
import { remoteImageRoutes } from './remote-images/api.ts'
import { synonymRoutes } from './search/admin-api.ts'
import { setupRoutes } from './setup/api.ts'
import { keyRoutes } from './staff/api.ts'
import { stockRoutes } from './stock/api.ts'
import { webhookRoutes } from './webhooks/api.ts'
import { adminWithdrawalRoutes } from './withdrawals/admin-api.ts'
import { withdrawalRoutes } from './withdrawals/store-api.ts'

/** All API endpoints, by OpenAPI tag. */
export const endpoints = {
  catalog: [...catalogRoutes, ...collectionRoutes],
  users: accountRoutes,
  cart: [...cartRoutes, ...quoteRoutes],
  orders: [...orderRoutes, ...invoiceRoutes, ...withdrawalRoutes, ...paymentRoutes, ...stripeWebhookRoutes],
  events: [...eventRoutes, ...feedRoutes],
  administration: [
    ...productRoutes,
    ...bulkRoutes,
    ...historyRoutes,
    ...importRoutes,
    ...synonymRoutes,
    ...setupRoutes,
    ...adminCollectionRoutes,
    ...stockRoutes,
    ...imageUploadRoutes,
    ...remoteImageRoutes,
    ...adminOrderRoutes,
    ...adminInvoiceRoutes,
    ...adminWithdrawalRoutes,
    ...orderChangeRoutes,
    ...stripeRoutes,
    ...reviewRoutes,
    ...accountExportRoutes,
    ...erasureRoutes,
    ...webhookRoutes,
    ...mailRoutes,
    ...keyRoutes,
    ...brandRoutes,
    ...contentPageRoutes,
    ...checkoutSettingsRoutes,
    ...paymentMethodRoutes,
    ...discountRoutes,
  ],
  cluster: [...clusterRoutes, ...joinTokenRoutes],
  system: systemRoutes,
} as const satisfies { [tag: string]: readonly Endpoint[] }

/** The paths that CORS opens to other origins. */
export const storeApiPaths = Object.values(endpoints)
  .flat()
  .filter(({ caller, path }) => caller !== 'administrator' && !isForOperators(path))
  .map(({ path }) => path)
