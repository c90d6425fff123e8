import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { checkoutSettingsRoutes, checkoutSettingsEvents, taxImportRoute } from './admin-api.ts'
import { countryPickerScript } from './admin/country-picker.ts'
import { generalPages } from './admin/general.ts'
import { shippingClassPages } from './admin/shipping-classes.ts'
import { shippingPages } from './admin/shipping.ts'
import { taxPages } from './admin/tax.ts'
import { quoteProblemFields } from './schemas.ts'
import { shippingClassRoutes } from './shipping-classes-api.ts'
import { taxLimitRoutes } from './tax-limits.ts'

/** A cart's totals, and the settings for checkout, shipping and tax. */
export const quotesFeature = defineFeature({
  needs: [addressesFeature],
  routes: [
    checkoutSettingsRoutes,
    taxImportRoute,
    taxLimitRoutes,
    shippingClassRoutes,
    generalPages,
    shippingPages,
    shippingClassPages,
    taxPages,
  ],
  menu: [
    { section: 'settings', position: 40, href: '/admin/checkout', label: msg('Checkout') },
    { section: 'settings', position: 60, href: '/admin/shipping', label: msg('Shipping') },
    { section: 'settings', position: 70, href: '/admin/tax', label: msg('settings|Tax') },
  ],
  assets: [appendTo('admin.css', import.meta.resolve('./admin/quotes.css')), countryPickerScript],
  events: checkoutSettingsEvents,
  problemFields: quoteProblemFields,
})
