import { defineFeature } from '../../core/feature.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { mailFeature } from '../../shop/mail/feature.ts'
import { alertPages } from './admin.ts'
import { alertRoutes } from './api.ts'

/** Who is told of troubles, and the test alert. */
export const alertsFeature = defineFeature({
  needs: [mailFeature],
  routes: [alertRoutes, alertPages],
  menu: [{ section: 'system', position: 55, href: '/admin/alerts', label: msg('Alerts') }],
})
