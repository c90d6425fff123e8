import { listOpenLimits } from '#http/shop/quotes/admin/tax-limit.ts'
import { dashboardProblems, problemItem } from './slots.ts'

/** Asks for the legal limits of taxes that Souk can't convert to the shop's currency. */
export const taxLimitProblems = dashboardProblems.fill({
  position: 25,
  permission: 'settings:write',
  render: ({ shop }) => listOpenLimits(shop).map(([href, question]) => problemItem(href, question)),
})
