import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { contentFeature } from '../content/feature.ts'
import { dashboardFeature } from '../dashboard/feature.ts'
import { quotesFeature } from '../quotes/feature.ts'
import { themeFeature } from '../theme/feature.ts'
import { checklistPages, checklistSection, taxNotice } from './admin.ts'
import { setupRoutes } from './api.ts'

/** The checklist of a new shop, and the removal of the sample. */
export const setupFeature = defineFeature({
  needs: [contentFeature, dashboardFeature, quotesFeature, themeFeature],
  routes: [setupRoutes, checklistPages],
  menu: [{ section: 'settings', position: 110, href: '/admin/setup', label: msg('Checklist') }],
  assets: [appendTo('admin.css', new URL('./admin.css', import.meta.url))],
  fills: [checklistSection, taxNotice],
})
