import { defineFeature } from '#http/core/feature.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { erasurePages } from './admin.ts'
import { erasureRoutes } from './api.ts'

/** The erasure of a person's data. */
export const erasureFeature = defineFeature({
  needs: [ordersFeature],
  routes: [erasureRoutes, erasurePages],
  menu: [{ section: 'customers', position: 20, href: '/admin/erasures', label: msg('Data erasure') }],
})
