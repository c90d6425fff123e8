import { defineFeature } from '../../core/feature.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { mailFeature } from '../../shop/mail/feature.ts'
import { setupFeature } from '../../shop/setup/feature.ts'
import { alertPages, alertsStep } from './admin.ts'
import { alertRoutes } from './api.ts'

/** Who is told of troubles, and the test alert. */
export const alertsFeature = defineFeature({
  needs: [mailFeature, setupFeature],
  routes: [alertRoutes, alertPages],
  menu: [{ section: 'system', position: 55, href: '/admin/alerts', label: msg('Alerts') }],
  fills: [alertsStep],
})
