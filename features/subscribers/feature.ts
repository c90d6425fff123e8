import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { accountsFeature } from '#http/shop/accounts/feature.ts'
import { checkoutFeature } from '#http/shop/checkout/feature.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { adminSubscriberPages } from './admin.ts'
import { subscriberRoutes } from './api.ts'
import { subscriberEvents } from './schemas.ts'
import { confirmationMail, subscriberFills, subscriberPages } from './storefront.ts'

/** The mailing list. */
export const subscribersFeature = defineFeature({
  needs: [accountsFeature, checkoutFeature, contentFeature],
  routes: [subscriberRoutes, subscriberPages, adminSubscriberPages],
  menu: [
    {
      section: 'customers',
      position: 15,
      href: '/admin/subscribers',
      label: msg('Mailing list'),
    },
  ],
  assets: [
    appendTo('shop.css', import.meta.resolve('./storefront.css')),
    appendTo('admin.css', import.meta.resolve('./admin.css')),
  ],
  events: subscriberEvents,
  mails: [confirmationMail],
  fills: subscriberFills,
})
