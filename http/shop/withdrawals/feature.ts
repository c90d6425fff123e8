import { withdrawalsModule } from '../../../node/shop/withdrawals/module.ts'
import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { storefrontNavigation } from '../../core/ui/layouts/slots.ts'
import { accountsFeature } from '../accounts/feature.ts'
import { addressesFeature } from '../addresses/feature.ts'
import { contentFeature } from '../content/feature.ts'
import { mailFooterLinks } from '../content/slots.ts'
import { dashboardFeature } from '../dashboard/feature.ts'
import { dashboardProblems } from '../dashboard/slots.ts'
import { ordersFeature } from '../orders/feature.ts'
import { shopperOrderBlocks, orderNotices } from '../orders/slots.ts'
import { adminWithdrawalRoutes } from './admin-api.ts'
import { adminWithdrawalPages, withdrawalNotices, openWithdrawalItems } from './admin.ts'
import { withdrawalMails } from './mail.ts'
import { withdrawalEvents } from './schemas.ts'
import { withdrawalRoutes } from './store-api.ts'
import { withdrawalPages, withdrawalButton, orderWithdrawalHtml, listWithdrawalLinks } from './storefront.ts'

/** The withdrawal function of EU consumer law. */
export const withdrawalsFeature = defineFeature({
  needs: [accountsFeature, addressesFeature, contentFeature, dashboardFeature, ordersFeature],
  routes: [tagged('orders', withdrawalRoutes), adminWithdrawalRoutes, withdrawalPages, adminWithdrawalPages],
  menu: [
    {
      section: 'orders',
      position: 20,
      href: '/admin/withdrawals',
      label: msg('Withdrawals'),
      count: (node) => node.servicesOf(withdrawalsModule).withdrawals.countOpen(),
    },
  ],
  assets: [appendTo('shop.css', new URL('./storefront.css', import.meta.url))],
  events: withdrawalEvents,
  mails: withdrawalMails,
  fills: [
    storefrontNavigation.fill({ read: withdrawalButton }),
    shopperOrderBlocks.fill({ render: orderWithdrawalHtml }),
    mailFooterLinks.fill({ list: listWithdrawalLinks }),
    orderNotices.fill({ position: 20, permission: 'orders:read', render: withdrawalNotices }),
    dashboardProblems.fill({ position: 20, permission: 'orders:read', render: openWithdrawalItems }),
  ],
})
