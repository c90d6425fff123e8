import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { eventsFeature } from '#http/shop/events/feature.ts'
import { imagesFeature } from '#http/shop/images/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { mailPages } from './admin/page.ts'
import { mailProblems } from './admin/problems.ts'
import { mailRoutes } from './api.ts'
import { queuedMails } from './queued.ts'

/** The settings, previews and delivery state of emails. */
export const mailFeature = defineFeature({
  needs: [contentFeature, dashboardFeature, eventsFeature, imagesFeature, ordersFeature],
  routes: [mailRoutes, mailPages],
  menu: [{ section: 'settings', position: 90, href: '/admin/mail', label: msg('Email') }],
  assets: [appendTo('admin.css', import.meta.resolve('./admin/mail.css'))],
  mails: [queuedMails],
  // The `mail.*` events have no data fields, because an email's recipient and content are personal data.
  events: { subject: 'mail', fields: {}, serialize: () => ({}) },
  fills: [mailProblems],
})
