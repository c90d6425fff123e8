import { warningNotice } from '#http/core/ui/components.ts'
import { linkTo, tHtml } from '#http/core/ui/i18n/admin.ts'
import { dashboardNotices } from './slots.ts'

/** Warns that automatic discounts will combine once the upgrade to feature level 3 is finalized. */
export const combiningNotice = dashboardNotices.fill({
  permission: 'discounts:read',
  render: ({ shop: { node } }) =>
    node.supports({ level: 3 }) || !node.discounts.listPromotions().some(({ isEnabled }) => isEnabled)
      ? ''
      : warningNotice(
          tHtml(
            'Once the upgrade is finalized, automatic discounts become promotions, which combine: an order can then get several, and a code for its other items. <a>Review your discounts</a>',
            { a: linkTo('/admin/discounts') },
          ),
        ),
})
