import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { imagesFeature } from '#http/shop/images/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { orderSideCards, orderSheets } from '#http/shop/orders/slots.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { adminInvoiceRoutes } from './admin-api.ts'
import { invoiceListPages } from './admin/list.ts'
import { adminInvoicePages, invoicesCard, printInvoices } from './admin/pages.ts'
import { invoiceStyles } from './document.ts'
import { lookupWithInvoices } from './lookup.ts'
import { invoiceMails } from './mail.ts'
import { numberingPages, numberingRoutes } from './numbering.ts'
import { getPdfThread } from './pdf/file.ts'
import { invoiceEvents } from './schemas.ts'
import { invoiceRoutes } from './store-api.ts'
import { invoicePages, orderInvoices } from './storefront.ts'

/** Invoices and credit notes. */
export const invoicesFeature = defineFeature({
  needs: [addressesFeature, imagesFeature, ordersFeature, quotesFeature],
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
  fills: [
    orderInvoices,
    lookupWithInvoices,
    orderSideCards.fill({ permission: 'finances:read', render: invoicesCard }),

    // Printing needs the permission to write, because it first issues any missing invoices.
    orderSheets.fill({ name: 'invoice', permission: 'payments:write', print: printInvoices }),
  ],
})
