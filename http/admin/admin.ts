import { accountExportRoutes } from '../api/admin/accounts.ts'
import { synonymPages, synonymRoutes } from './synonyms.ts'
import type { Endpoint } from '../api/endpoint.ts'
import type { Page } from '../ui/pages.ts'
import { bulkPages } from './products/bulk-page.ts'
import { bulkRoutes } from '../api/admin/bulk.ts'
import { erasurePages } from './erasures.ts'
import { erasureRoutes } from '../api/admin/erasures.ts'
import { loginPages } from './login.ts'
import { historyPages, historyRoutes } from './products/history.ts'
import { keyPages } from './api-keys.ts'
import { keyRoutes } from '../api/admin/api-keys.ts'
import { importPages } from './imports/pages.ts'
import { importRoutes } from '../api/admin/imports.ts'
import { orderListPages } from './orders/list.ts'
import { orderPages } from './orders/page.ts'
import { printPages } from './orders/print.ts'
import { shipPages } from './orders/ship.ts'
import { adminOrderRoutes } from '../api/admin/orders.ts'
import { imageUploadPages } from './images/pages.ts'
import { imageUploadRoutes } from '../api/admin/images.ts'
import { memberPages } from './member-pages.ts'
import { searchPages } from './search.ts'
import { dashboardPages } from './dashboard/page.ts'
import { productListPages } from './products/list.ts'
import { previewPages } from './products/preview.ts'
import { productPages } from './products/page.ts'
import { productRoutes } from '../api/admin/products.ts'
import { webhookPages } from './webhooks.ts'
import { webhookRoutes } from '../api/admin/webhooks.ts'

/** The admin API for products, orders, accounts, webhooks and API keys. */
export const adminRoutes: readonly Endpoint[] = [
  ...productRoutes,
  ...bulkRoutes,
  ...historyRoutes,
  ...importRoutes,
  ...synonymRoutes,
  ...imageUploadRoutes,
  ...adminOrderRoutes,
  ...accountExportRoutes,
  ...erasureRoutes,
  ...webhookRoutes,
  ...keyRoutes,
]

/** The pages of the admin UI. */
export const adminPages: readonly Page[] = [
  ...loginPages,
  ...dashboardPages,
  ...searchPages,
  ...productListPages,
  ...previewPages,
  ...productPages,
  ...imageUploadPages,
  ...bulkPages,
  ...historyPages,
  ...importPages,
  ...synonymPages,
  ...orderListPages,
  // These must precede `orderPages`, whose `:id` route would also match their paths.
  ...shipPages,
  ...printPages,
  ...orderPages,
  ...erasurePages,
  ...webhookPages,
  ...memberPages,
  ...keyPages,
]
