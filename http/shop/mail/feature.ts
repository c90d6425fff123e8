import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { mailPages } from './admin/page.ts'
import { mailRoutes } from './api.ts'

/** The settings, previews and delivery state of e-mails. */
export const mailFeature = defineFeature({
  routes: [mailRoutes, mailPages],
  menu: [{ section: 'settings', position: 90, href: '/admin/mail', label: msg('Email') }],
  assets: [appendTo('admin.css', new URL('./admin/mail.css', import.meta.url))],
})
