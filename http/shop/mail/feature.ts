import { defineFeature } from '../../core/feature.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { mailStyles } from './admin/message.ts'
import { mailPages } from './admin/page.ts'
import { mailRoutes } from './api.ts'

/** The settings, previews and delivery state of e-mails. */
export const mailFeature = defineFeature({
  routes: [mailRoutes, mailPages],
  menu: [{ section: 'settings', position: 90, href: '/admin/mail', label: msg('Email') }],
  assets: [mailStyles],
})
