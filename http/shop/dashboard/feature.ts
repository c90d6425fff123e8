import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { dashboardPages } from './admin.ts'
import { searchPages } from './search.ts'

/** The admin's first page, and its search. */
export const dashboardFeature = defineFeature({
  routes: [dashboardPages, searchPages],
  menu: [{ section: 'shop', position: 10, href: '/admin', label: msg('Dashboard') }],
  assets: [appendTo('admin.css', new URL('./admin.css', import.meta.url))],
})
