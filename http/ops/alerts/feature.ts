import { defineFeature } from '#http/core/feature.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { mailFeature } from '#http/shop/mail/feature.ts'
import { alertPages } from './admin.ts'
import { alertRoutes } from './api.ts'

/** Who is told of troubles, and the test alert. */
export const alertsFeature = defineFeature({
  needs: [mailFeature],
  routes: [alertRoutes, alertPages],
  menu: [{ section: 'system', position: 55, href: '/admin/alerts', label: msg('Alerts') }],
})
