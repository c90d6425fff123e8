import { defineFeature } from '../../core/feature.ts'
import { stockPages, stockStyles, stockScript } from './admin/page.ts'
import { stockRoutes, stockEvents, stockProblemFields } from './api.ts'

/** The stock of variants. */
export const stockFeature = defineFeature({
  routes: [stockRoutes, stockPages],
  menu: [{ section: 'shop', position: 70, href: '/admin/stock', label: 'Stock' }],
  assets: [stockStyles, stockScript],
  events: stockEvents,
  problemFields: stockProblemFields,
})
