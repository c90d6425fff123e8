import { accountExportRoutes } from './admin/accounts.ts'
import type { Endpoint } from './endpoint.ts'
import { bulkRoutes } from './admin/bulk.ts'
import { erasureRoutes } from './admin/erasures.ts'
import { keyRoutes } from './admin/api-keys.ts'
import { importRoutes } from './admin/imports.ts'
import { adminOrderRoutes } from './admin/orders.ts'
import { imageUploadRoutes } from './admin/images.ts'
import { productRoutes } from './admin/products.ts'
import { webhookRoutes } from './admin/webhooks.ts'
import { synonymRoutes } from './admin/synonyms.ts'
import { historyRoutes } from './admin/history.ts'
import { accountRoutes } from './store/accounts.ts'
import { brandRoutes } from './admin/brand.ts'
import { cartRoutes } from './store/cart.ts'
import { catalogRoutes } from './store/catalog.ts'
import { systemRoutes } from './cluster/system.ts'
import { clusterRoutes } from './cluster/routes.ts'
import { feedRoutes } from './admin/events.ts'
import { isForOperators } from '../common/audience.ts'
import { eventRoutes } from './store/events.ts'
import { paymentRoutes } from './store/payments.ts'
import { orderRoutes } from './store/orders.ts'
import { contentPageRoutes } from './admin/content-pages.ts'

/** All API endpoints, by OpenAPI tag. */
export const endpoints = {
  catalog: catalogRoutes,
  users: accountRoutes,
  cart: cartRoutes,
  orders: [...orderRoutes, ...paymentRoutes],
  events: [...eventRoutes, ...feedRoutes],
  administration: [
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
    ...brandRoutes,
    ...contentPageRoutes,
  ],
  cluster: clusterRoutes,
  system: systemRoutes,
} as const satisfies { [tag: string]: readonly Endpoint[] }

/** The paths that CORS opens to other origins. */
export const storeApiPaths = Object.values(endpoints)
  .flat()
  .filter(({ caller, path }) => caller !== 'administrator' && !isForOperators(path))
  .map(({ path }) => path)
