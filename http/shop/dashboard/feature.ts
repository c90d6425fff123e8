import { defineFeature } from '../../core/feature.ts'
import { dashboardPages } from './admin.ts'
import { searchPages } from './search.ts'

/** The admin's first page, and its search. */
export const dashboardFeature = defineFeature({
  routes: [dashboardPages, searchPages],
  menu: [{ section: 'shop', position: 10, href: '/admin', label: 'Dashboard' }],
})
