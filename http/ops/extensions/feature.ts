import { defineFeature } from '../../core/feature.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { cartsFeature } from '../../shop/carts/feature.ts'
import { catalogFeature } from '../../shop/catalog/feature.ts'
import { dashboardFeature } from '../../shop/dashboard/feature.ts'
import { imagesFeature } from '../../shop/images/feature.ts'
import { ordersFeature } from '../../shop/orders/feature.ts'
import { quotesFeature } from '../../shop/quotes/feature.ts'
import { extensionPages, extensionsPath } from './admin.ts'

/** The list of the operator's extensions. `install.ts` makes a further feature of each. */
export const extensionsFeature = defineFeature({
  needs: [cartsFeature, catalogFeature, dashboardFeature, imagesFeature, ordersFeature, quotesFeature],
  routes: [extensionPages],
  menu: [{ section: 'system', href: extensionsPath, label: msg('Extensions') }],
})
