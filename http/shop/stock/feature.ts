import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { productColumns } from '#http/shop/catalog/slots.ts'
import { backorderPages, backorderRoutes } from './admin/backorders.ts'
import { historyPage } from './admin/history.ts'
import { stockPages, stockScript } from './admin/page.ts'
import { stockInputs } from './admin/product-stock.ts'
import { stocktakingPages } from './admin/stocktaking/pages.ts'
import { storePages, storesPath } from './admin/stores.ts'
import { listStockCells } from './admin/summaries.ts'
import { stockRoutes, stockEvents, storeStockEvents, stockProblemFields } from './api.ts'
import { stocktakingRoutes } from './stocktaking-api.ts'
import { storeRoutes } from './stores-api.ts'

/** The stock of variants. */
export const stockFeature = defineFeature({
  needs: [catalogFeature],
  routes: [
    stockRoutes,
    stocktakingRoutes,
    storeRoutes,
    stockPages,
    stocktakingPages,
    historyPage,
    storePages,
    backorderRoutes,
    backorderPages,
  ],
  menu: [
    { section: 'products', position: 30, href: '/admin/stock', label: msg('Stock') },
    { section: 'settings', position: 80, href: '/admin/backorders', label: msg('Backorders') },
    { section: 'settings', position: 81, href: storesPath, label: msg('Stores') },
  ],
  assets: [
    appendTo('admin.css', import.meta.resolve('./admin/stock.css')),
    appendTo('admin.js', import.meta.resolve('./admin/stocktaking/scans.js')),
    stockScript,
  ],
  events: [stockEvents, storeStockEvents],
  problemFields: stockProblemFields,
  fills: [stockInputs, productColumns.fill({ label: msg('Stock'), render: listStockCells })],
})
