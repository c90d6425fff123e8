import { languagesFeature } from '#features/languages/feature.ts'
import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { themeFeature } from '#http/shop/theme/feature.ts'
import { checklistPages, checklistSection, taxNotice } from './admin.ts'
import { setupRoutes } from './api.ts'

/** The setup checklist for a new shop, and the removal of the sample content that a new shop starts with. */
export const setupFeature = defineFeature({
  needs: [contentFeature, dashboardFeature, languagesFeature, quotesFeature, themeFeature],
  routes: [setupRoutes, checklistPages],
  menu: [{ section: 'settings', position: 110, href: '/admin/setup', label: msg('Checklist') }],
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css'))],
  fills: [checklistSection, taxNotice],
})
