import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { contentFeature } from '../content/feature.ts'
import { dashboardFeature } from '../dashboard/feature.ts'
import { eventsFeature } from '../events/feature.ts'
import { imagesFeature } from '../images/feature.ts'
import { ordersFeature } from '../orders/feature.ts'
import { mailPages } from './admin/page.ts'
import { mailProblems } from './admin/problems.ts'
import { mailRoutes } from './api.ts'
import { queuedMails } from './queued.ts'

/** The settings, previews and delivery state of e-mails. */
export const mailFeature = defineFeature({
  needs: [contentFeature, dashboardFeature, eventsFeature, imagesFeature, ordersFeature],
  routes: [mailRoutes, mailPages],
  menu: [{ section: 'settings', position: 90, href: '/admin/mail', label: msg('Email') }],
  assets: [appendTo('admin.css', new URL('./admin/mail.css', import.meta.url))],
  mails: [queuedMails],
  // An e-mail is personal data, so its event shows nothing of it.
  events: { subject: 'mail', fields: {}, serialize: () => ({}) },
  fills: [mailProblems],
})
