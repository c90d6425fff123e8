import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { auditPages } from './admin.ts'
import { auditRoutes } from './api.ts'

/** The audit log. */
export const auditFeature = defineFeature({
  needs: [catalogFeature, ordersFeature],
  routes: [auditRoutes, auditPages],
  menu: [{ section: 'team', position: 35, href: '/admin/audit-log', label: msg('Audit log') }],
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css'))],
})
