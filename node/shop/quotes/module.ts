import { defineModule } from '#node/core/module.ts'
import { cartsModule } from '#node/shop/carts/module.ts'
import { catalogModule } from '#node/shop/catalog/module.ts'
import { discountsModule } from '#node/shop/discounts/module.ts'
import { groupsModule } from '#node/shop/groups/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { stockModule } from '#node/shop/stock/module.ts'
import { checkoutSettingsSchema } from './checkout-settings.ts'
import { configureCheckout, configureShippingClasses } from './commands.ts'
import { MemberPriceService } from './member-prices.ts'
import { PricingTable, pricingEventTypes } from './pricing-table.ts'
import { QuoteService } from './quotes.ts'
import { ShippingClassService } from './shipping-class-service.ts'

/** Shipping, tax and the total of an order. */
export const quotesModule = defineModule({
  name: 'quotes',
  needs: [settingsModule, catalogModule, cartsModule, discountsModule, groupsModule, stockModule],
  rows: ({ connection }, rows) => ({
    pricing: new PricingTable(connection, rows, rows.events.createAppender(pricingEventTypes)),
  }),
  commands: [configureCheckout, configureShippingClasses],
  events: {
    types: pricingEventTypes,
    payload: {
      /** The current checkout settings. */
      checkoutSettings: checkoutSettingsSchema,
    },
    load: ({ pricing }) => ({ checkoutSettings: pricing.checkoutSettings }),
  },
  create: (core, { catalog, settings, discounts, groups }) => ({
    quotes: new QuoteService(core, settings, discounts, groups),
    memberPrices: new MemberPriceService(core, catalog),
    shippingClasses: new ShippingClassService(core, settings),
  }),
})
