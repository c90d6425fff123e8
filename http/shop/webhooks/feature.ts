import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { eventsFeature } from '#http/shop/events/feature.ts'
import { webhookPages } from './admin.ts'
import { webhookRoutes } from './api.ts'

/** Webhooks, and their deliveries. */
export const webhooksFeature = defineFeature({
  needs: [eventsFeature],
  routes: [webhookRoutes, webhookPages],
  menu: [{ section: 'system', position: 40, href: '/admin/webhooks', label: msg('Webhooks') }],
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css'))],
})
