import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { customerPages } from './admin.ts'
import { customerRoutes } from './api.ts'
import { noteRoutes } from './notes.ts'
import { verificationMail, verificationRoutes } from './verification.ts'

/** Customers by e-mail address, the notes of staff, and the verification that gives an account its guests' orders. */
export const customersFeature = defineFeature({
  routes: [customerRoutes, customerPages, noteRoutes, verificationRoutes],
  menu: [{ section: 'customers', position: 10, href: '/admin/customers', label: msg('Customers') }],
  assets: [appendTo('admin.css', new URL('./admin.css', import.meta.url))],
  mails: [verificationMail],
})
