import { defineFeature } from '#http/core/feature.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { imagesFeature } from '#http/shop/images/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { extensionPages, extensionsPath } from './admin.ts'

/**
 * The admin page that lists the operator's extensions. `install.ts` turns each extension into a feature of
 * its own.
 */
export const extensionsFeature = defineFeature({
  needs: [cartsFeature, catalogFeature, dashboardFeature, imagesFeature, ordersFeature, quotesFeature],
  routes: [extensionPages],
  menu: [{ section: 'system', href: extensionsPath, label: msg('Extensions') }],
})
