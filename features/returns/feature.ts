import { staffOrdersFeature } from '#features/staff-orders/feature.ts'
import { defineFeature } from '#http/core/feature.ts'
import { merchantTexts } from '#http/core/languages.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { storefrontNavigation } from '#http/core/ui/layouts/slots.ts'
import { accountsFeature } from '#http/shop/accounts/feature.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { mailFooterLinks } from '#http/shop/content/slots.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { dashboardProblems } from '#http/shop/dashboard/slots.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import {
  shopperOrderBlocks,
  shopperOrderTasks,
  orderNotices,
  scannedReturns,
} from '#http/shop/orders/slots.ts'
import { adminWithdrawalRoutes } from './admin-api.ts'
import { adminWithdrawalPages, withdrawalNotices, openWithdrawalItems, scannedReturnCards } from './admin.ts'
import { withdrawalMails } from './mail.ts'
import { returnsModule } from './node/module.ts'
import { adminReturnPages, returnClaims, settingsPath } from './return-admin.ts'
import { openReturnItems, returnListPages } from './return-list.ts'
import { openReturnRemarks, returnPages } from './return-pages.ts'
import { returnPrefill } from './return-prefill.ts'
import { returnsPath } from './return-status.ts'
import { returnsSetting, withdrawalEvents } from './schemas.ts'
import { withdrawalRoutes } from './store-api.ts'
import {
  withdrawalPages,
  withdrawalButton,
  readOrderTasks,
  orderWithdrawalLink,
  listWithdrawalLinks,
} from './storefront.ts'

/** The withdrawal function of EU consumer law, and returns. */
export const returnsFeature = defineFeature({
  needs: [
    accountsFeature,
    addressesFeature,
    catalogFeature,
    contentFeature,
    dashboardFeature,
    ordersFeature,
    staffOrdersFeature,
  ],
  routes: [
    tagged('orders', withdrawalRoutes),
    adminWithdrawalRoutes,
    withdrawalPages,
    adminWithdrawalPages,
    returnPages,
    returnListPages,
    adminReturnPages,
  ],
  menu: [
    {
      section: 'orders',
      position: 19,
      href: returnsPath,
      label: msg('Returns'),
      count: (node) => node.servicesOf(returnsModule).withdrawals.countOpen('return'),
    },
    {
      section: 'orders',
      position: 20,
      href: '/admin/withdrawals',
      label: msg('Withdrawals'),
      count: (node) => node.servicesOf(returnsModule).withdrawals.countOpen('statement'),
    },
    { section: 'settings', href: settingsPath, label: msg('Returns') },
  ],
  assets: [
    appendTo('shop.css', import.meta.resolve('./storefront.css')),
    appendTo('admin.css', import.meta.resolve('./admin.css')),
  ],
  events: withdrawalEvents,
  mails: withdrawalMails,
  fills: [
    storefrontNavigation.fill({ read: withdrawalButton }),
    shopperOrderTasks.fill({ read: readOrderTasks }),
    shopperOrderBlocks.fill({ render: orderWithdrawalLink }),
    openReturnRemarks,
    mailFooterLinks.fill({ list: listWithdrawalLinks }),
    orderNotices.fill({ position: 20, permission: 'orders:read', render: withdrawalNotices }),
    scannedReturns.fill({ permission: 'orders:read', render: scannedReturnCards }),
    returnPrefill,
    returnClaims,
    merchantTexts.fill({
      list({ node }) {
        const source = node.settings.read(returnsSetting).value.address
        return source ? [{ source, place: 'shipping/returns/address', context: 'shipping' }] : []
      },
    }),
    dashboardProblems.fill({ position: 19, permission: 'orders:read', render: openReturnItems }),
    dashboardProblems.fill({ position: 20, permission: 'orders:read', render: openWithdrawalItems }),
  ],
})
