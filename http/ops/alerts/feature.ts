import { defineFeature } from '#http/core/feature.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { mailFeature } from '#http/shop/mail/feature.ts'
import { alertPages } from './admin.ts'
import { alertRoutes } from './api.ts'

/** The admin page and the API for alerts, which notify the owners of lasting health problems. */
export const alertsFeature = defineFeature({
  needs: [mailFeature],
  routes: [alertRoutes, alertPages],
  menu: [{ section: 'system', position: 55, href: '/admin/alerts', label: msg('Alerts') }],
})
