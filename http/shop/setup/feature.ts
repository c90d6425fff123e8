import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { checklistPages } from './admin.ts'
import { setupRoutes } from './api.ts'

/** The checklist of a new shop, and the removal of the sample. */
export const setupFeature = defineFeature({
  routes: [setupRoutes, checklistPages],
  menu: [{ section: 'settings', position: 110, href: '/admin/setup', label: msg('Checklist') }],
  assets: [appendTo('admin.css', new URL('./admin.css', import.meta.url))],
})
