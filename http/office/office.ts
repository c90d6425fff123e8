/** The back office: everything that administrators do to products and orders. */
import { accountExportRoutes } from '../accounts/export.ts'
import { synonymPages, synonymRoutes } from '../catalog/synonyms.ts'
import type { Endpoint } from '../endpoint.ts'
import type { Page } from '../page/pages.ts'
import { bulkPages } from './products/bulk-page.ts'
import { bulkRoutes } from './products/bulk.ts'
import { erasurePages } from './erasures/page.ts'
import { erasureRoutes } from './erasures/routes.ts'
import { entryPages } from './guard.ts'
import { historyPages, historyRoutes } from './products/history.ts'
import { keyPages } from './keys/page.ts'
import { keyRoutes } from './keys/routes.ts'
import { importPages } from './imports/pages.ts'
import { importRoutes } from './imports/routes.ts'
import { orderListPages } from './orders/list.ts'
import { orderPages } from './orders/page.ts'
import { printPages } from './orders/print.ts'
import { shipPages } from './orders/ship.ts'
import { adminOrderRoutes } from './orders/routes.ts'
import { pictureUploadPages } from './pictures/pages.ts'
import { pictureUploadRoutes } from './pictures/routes.ts'
import { memberPages } from './member-pages.ts'
import { searchPages } from './search.ts'
import { todayPages } from './today/page.ts'
import { productListPages } from './products/list.ts'
import { previewPages } from './products/preview.ts'
import { productPages } from './products/page.ts'
import { productRoutes } from './products/routes.ts'
import { webhookPages } from './webhooks/page.ts'
import { webhookRoutes } from './webhooks/routes.ts'

export const officeRoutes: readonly Endpoint[] = [
  ...productRoutes,
  ...bulkRoutes,
  ...historyRoutes,
  ...importRoutes,
  ...synonymRoutes,
  ...pictureUploadRoutes,
  ...adminOrderRoutes,
  ...accountExportRoutes,
  ...erasureRoutes,
  ...webhookRoutes,
  ...keyRoutes,
]

export const officePages: readonly Page[] = [
  ...entryPages,
  ...todayPages,
  ...searchPages,
  ...productListPages,
  ...previewPages,
  ...productPages,
  ...pictureUploadPages,
  ...bulkPages,
  ...historyPages,
  ...importPages,
  ...synonymPages,
  ...orderListPages,
  // Before the pages of one order: the first that fits answers.
  ...shipPages,
  ...printPages,
  ...orderPages,
  ...erasurePages,
  ...webhookPages,
  ...memberPages,
  ...keyPages,
]
