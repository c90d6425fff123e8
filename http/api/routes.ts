import { isForOperators } from '../common/audience.ts'
import { accountExportRoutes } from './admin/accounts.ts'
import { keyRoutes } from './admin/api-keys.ts'
import { brandRoutes } from './admin/brand.ts'
import { bulkRoutes } from './admin/bulk.ts'
import { checkoutSettingsRoutes } from './admin/checkout-settings.ts'
import { adminCollectionRoutes } from './admin/collections.ts'
import { contentPageRoutes } from './admin/content-pages.ts'
import { discountRoutes } from './admin/discounts.ts'
import { erasureRoutes } from './admin/erasures.ts'
import { feedRoutes } from './admin/events.ts'
import { historyRoutes } from './admin/history.ts'
import { imageUploadRoutes } from './admin/images.ts'
import { importRoutes } from './admin/imports.ts'
import { adminInvoiceRoutes } from './admin/invoices.ts'
import { mailRoutes } from './admin/mail.ts'
import { orderChangeRoutes } from './admin/order-changes.ts'
import { adminOrderRoutes } from './admin/orders.ts'
import { paymentMethodRoutes } from './admin/payment-methods.ts'
import { productRoutes } from './admin/products.ts'
import { remoteImageRoutes } from './admin/remote-images.ts'
import { reviewRoutes } from './admin/review.ts'
import { setupRoutes } from './admin/setup.ts'
import { stockRoutes } from './admin/stock.ts'
import { stripeRoutes } from './admin/stripe.ts'
import { synonymRoutes } from './admin/synonyms.ts'
import { webhookRoutes } from './admin/webhooks.ts'
import { adminWithdrawalRoutes } from './admin/withdrawals.ts'
import { joinTokenRoutes } from './cluster/join-tokens.ts'
import { clusterRoutes } from './cluster/routes.ts'
import { systemRoutes } from './cluster/system.ts'
import type { Endpoint } from './endpoint.ts'
import { accountRoutes } from './store/accounts.ts'
import { cartRoutes } from './store/cart.ts'
import { catalogRoutes } from './store/catalog.ts'
import { collectionRoutes } from './store/collections.ts'
import { eventRoutes } from './store/events.ts'
import { invoiceRoutes } from './store/invoices.ts'
import { orderRoutes } from './store/orders.ts'
import { paymentRoutes } from './store/payments.ts'
import { quoteRoutes } from './store/quotes.ts'
import { stripeWebhookRoutes } from './store/stripe-webhook.ts'
import { withdrawalRoutes } from './store/withdrawals.ts'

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
