import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { backorderPages, backorderRoutes } from './admin/backorders.ts'
import { stockPages, stockScript } from './admin/page.ts'
import { stockRoutes, stockEvents, stockProblemFields } from './api.ts'

/** The stock of variants. */
export const stockFeature = defineFeature({
  routes: [stockRoutes, stockPages, backorderRoutes, backorderPages],
  menu: [
    { section: 'products', position: 30, href: '/admin/stock', label: msg('Stock') },
    { section: 'settings', position: 80, href: '/admin/backorders', label: msg('Backorders') },
  ],
  assets: [appendTo('admin.css', new URL('./admin/stock.css', import.meta.url)), stockScript],
  events: stockEvents,
  problemFields: stockProblemFields,
})
