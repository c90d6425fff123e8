import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { staffOrderRoutes } from './api.ts'
import { staffOrderMails } from './mail.ts'
import { staffOrderPages } from './pages.ts'

/** Orders that staff create, edit and exchange. */
export const staffOrdersFeature = defineFeature({
  routes: [staffOrderRoutes, staffOrderPages],
  assets: [appendTo('admin.css', new URL('./admin.css', import.meta.url))],
  mails: staffOrderMails,
})
