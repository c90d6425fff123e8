import { keyPages } from './api-keys.ts'
import { brandPages } from './brand.ts'
import { generalPages } from './checkout/general.ts'
import { shippingPages } from './checkout/shipping.ts'
import { taxPages } from './checkout/tax.ts'
import { collectionFormPages } from './collections/form.ts'
import { homePagePages } from './collections/home.ts'
import { collectionListPages } from './collections/list.ts'
import { collectionProductPages } from './collections/products.ts'
import { adminContentPages } from './content-pages.ts'
import { checklistPages } from './dashboard/checklist.ts'
import { dashboardPages } from './dashboard/page.ts'
import { discountPages } from './discounts/form.ts'
import { erasurePages } from './erasures.ts'
import { feedPages } from './feed.ts'
import { imageUploadPages } from './images/pages.ts'
import { remoteImagePages } from './images/remote.ts'
import { importPages } from './imports/pages.ts'
import { legalPages } from './legal.ts'
import { loginPages } from './login.ts'
import { mailPages } from './mail/page.ts'
import { memberPages } from './member-pages.ts'
import { orderAddressPages } from './orders/address.ts'
import { cancelPages } from './orders/cancel.ts'
import { invoiceListPages } from './orders/invoice-list.ts'
import { invoicePages } from './orders/invoices.ts'
import { orderListPages } from './orders/list.ts'
import { orderPages } from './orders/page.ts'
import { printPages } from './orders/print.ts'
import { refundPages } from './orders/refund.ts'
import { reviewPages } from './orders/review.ts'
import { shipPages } from './orders/ship.ts'
import { adminWithdrawalPages } from './orders/withdrawals.ts'
import { paymentPages } from './payments.ts'
import { bulkPages } from './products/bulk-page.ts'
import { historyPages } from './products/history.ts'
import { productListPages } from './products/list.ts'
import { productPages } from './products/page.ts'
import { previewPages } from './products/preview.ts'
import { searchPages } from './search.ts'
import { stockPages } from './stock/page.ts'
import { synonymPages } from './synonyms.ts'
import { webhookPages } from './webhooks.ts'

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
