import { defineFeature } from '../../core/feature.ts'
import { discountPages } from './admin/form.ts'
import { discountRoutes, discountEvents } from './api.ts'

/** Discount codes. */
export const discountsFeature = defineFeature({
  routes: [...discountRoutes, ...discountPages],
  menu: [{ section: 'shop', position: 80, href: '/admin/discounts', label: 'Discounts' }],
  events: discountEvents,
})
