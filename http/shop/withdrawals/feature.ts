import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { adminWithdrawalRoutes } from './admin-api.ts'
import { adminWithdrawalPages } from './admin.ts'
import { withdrawalMails } from './mail.ts'
import { withdrawalEvents } from './schemas.ts'
import { withdrawalRoutes } from './store-api.ts'
import { withdrawalPages, withdrawalButton } from './storefront.ts'

/** The withdrawal function of EU consumer law. */
export const withdrawalsFeature = defineFeature({
  routes: [tagged('orders', withdrawalRoutes), adminWithdrawalRoutes, withdrawalPages, adminWithdrawalPages],
  menu: [
    {
      section: 'orders',
      position: 20,
      href: '/admin/withdrawals',
      label: msg('Withdrawals'),
      count: (node) => node.withdrawals.countOpen(),
    },
  ],
  assets: [appendTo('shop.css', new URL('./storefront.css', import.meta.url))],
  storefront: withdrawalButton,
  events: withdrawalEvents,
  mails: withdrawalMails,
})
