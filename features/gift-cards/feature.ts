import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { erasureFeature } from '#http/shop/erasure/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { cardPages } from './admin/card.ts'
import { guessableProblems } from './admin/dashboard.ts'
import { unspentCardsWarning } from './admin/erasure.ts'
import { listPages } from './admin/list.ts'
import { orderGiftCards, payPage } from './admin/order.ts'
import { adminGiftCardRoutes, balanceRoute } from './api.ts'
import { deliveryFields } from './buying.ts'
import { giftCardTender } from './checkout.ts'
import { exportRoute } from './export.ts'
import { importRoute } from './import/api.ts'
import { importPages } from './import/pages.ts'
import { giftCardMail } from './mail.ts'
import { giftCardEventTypes } from './node/gift-card.ts'
import { giftCardLinks, giftCardPages } from './storefront.ts'

/** Gift cards and store credit. */
export const giftCardsFeature = defineFeature({
  needs: [cartsFeature, catalogFeature, dashboardFeature, erasureFeature, ordersFeature, quotesFeature],
  routes: [
    tagged('orders', [balanceRoute]),
    giftCardPages,
    exportRoute,
    adminGiftCardRoutes,
    importRoute,
    importPages,
    listPages,
    cardPages,
    payPage,
  ],
  menu: [
    {
      section: 'finances',
      position: 30,
      href: '/admin/gift-cards',
      label: msg('Gift cards'),
      otherPaths: ['/admin/gift-card-settings'],
    },
  ],
  assets: [
    appendTo('shop.css', new URL('./storefront.css', import.meta.url)),
    appendTo('admin.css', new URL('./admin/cards.css', import.meta.url)),
  ],
  events: { subject: 'gift-card', types: giftCardEventTypes, fields: {}, serialize: () => ({}) },
  mails: [giftCardMail],
  fills: [
    ...deliveryFields,
    giftCardTender,
    ...giftCardLinks,
    orderGiftCards,
    guessableProblems,
    unspentCardsWarning,
  ],
})
