import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { adminInvoiceRoutes } from './admin-api.ts'
import { invoiceListPages } from './admin/list.ts'
import { adminInvoicePages } from './admin/pages.ts'
import { invoiceStyles } from './document.ts'
import { invoiceMails } from './mail.ts'
import { numberingPages, numberingRoutes } from './numbering.ts'
import { getPdfThread } from './pdf/file.ts'
import { invoiceEvents } from './schemas.ts'
import { invoiceRoutes } from './store-api.ts'
import { invoicePages } from './storefront.ts'

/** Invoices and credit notes. */
export const invoicesFeature = defineFeature({
  routes: [
    tagged('orders', invoiceRoutes),
    adminInvoiceRoutes,
    invoiceListPages,
    invoicePages,
    adminInvoicePages,
    numberingRoutes,
    numberingPages,
  ],
  menu: [{ section: 'finances', position: 10, href: '/admin/invoices', label: msg('Invoices') }],
  assets: [invoiceStyles],
  events: invoiceEvents,
  mails: invoiceMails,
  stop: (shop) => getPdfThread(shop).stop(),
})
