import { bulkPages } from './catalog/admin/bulk-page.ts'
import { productPages } from './catalog/admin/editor/page.ts'
import { previewPages } from './catalog/admin/editor/preview.ts'
import { historyPages } from './catalog/admin/history.ts'
import { productListPages } from './catalog/admin/list.ts'
import { feedPages } from './catalog/feed/admin.ts'
import { memberPages } from './cluster/admin.ts'
import { collectionFormPages } from './collections/admin/form.ts'
import { homePagePages } from './collections/admin/home.ts'
import { collectionListPages } from './collections/admin/list.ts'
import { collectionProductPages } from './collections/admin/products.ts'
import { brandPages } from './content/admin/brand.ts'
import { adminContentPages } from './content/admin/content-pages.ts'
import { legalPages } from './content/admin/legal.ts'
import { dashboardPages } from './dashboard/admin.ts'
import { searchPages } from './dashboard/search.ts'
import { discountPages } from './discounts/admin/form.ts'
import { erasurePages } from './erasure/admin.ts'
import { imageUploadPages } from './images/admin/pages.ts'
import { importPages } from './imports/admin/pages.ts'
import { invoiceListPages } from './invoices/admin/list.ts'
import { invoicePages } from './invoices/admin/pages.ts'
import { mailPages } from './mail/admin/page.ts'
import { orderAddressPages } from './orders/admin/address.ts'
import { cancelPages } from './orders/admin/cancel.ts'
import { orderListPages } from './orders/admin/list.ts'
import { orderPages } from './orders/admin/page.ts'
import { printPages } from './orders/admin/print.ts'
import { refundPages } from './orders/admin/refund.ts'
import { reviewPages } from './orders/admin/review.ts'
import { shipPages } from './orders/admin/ship.ts'
import { paymentPages } from './payments/admin/methods.ts'
import { generalPages } from './quotes/admin/general.ts'
import { shippingPages } from './quotes/admin/shipping.ts'
import { taxPages } from './quotes/admin/tax.ts'
import { remoteImagePages } from './remote-images/admin.ts'
import { synonymPages } from './search/admin.ts'
import { checklistPages } from './setup/admin.ts'
import { keyPages } from './staff/admin.ts'
import { loginPages } from './staff/login.ts'
import { stockPages } from './stock/admin/page.ts'
import { webhookPages } from './webhooks/admin.ts'
import { adminWithdrawalPages } from './withdrawals/admin.ts'

/** The pages of the admin UI. */
export const adminPages = [
  ...loginPages,
  ...dashboardPages,
  ...checklistPages,
  ...searchPages,
  ...productListPages,
  ...previewPages,
  ...productPages,
  ...imageUploadPages,
  ...remoteImagePages,
  ...bulkPages,
  ...historyPages,
  ...importPages,
  ...synonymPages,
  ...collectionListPages,
  ...collectionFormPages,
  ...collectionProductPages,
  ...homePagePages,
  ...feedPages,
  ...stockPages,
  ...orderListPages,
  // These four must precede `orderPages`, whose `:id` route would also match their paths.
  ...shipPages,
  ...cancelPages,
  ...printPages,
  ...reviewPages,
  ...orderPages,
  ...refundPages,
  ...orderAddressPages,
  ...invoiceListPages,
  ...invoicePages,
  ...adminWithdrawalPages,
  ...erasurePages,
  ...webhookPages,
  ...mailPages,
  ...memberPages,
  ...keyPages,
  ...brandPages,
  ...adminContentPages,
  ...legalPages,
  ...generalPages,
  ...paymentPages,
  ...shippingPages,
  ...taxPages,
  ...discountPages,
]
