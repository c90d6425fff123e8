import { listLostRoutes } from '#http/shop/quotes/admin/shipping-classes.ts'
import { dashboardProblems, problemItem } from './slots.ts'

/** Lists the shipping classes with a route whose method was renamed or deleted. */
export const lostRouteProblems = dashboardProblems.fill({
  position: 40,
  permission: 'settings:read',
  render: ({ shop }) => listLostRoutes(shop).map(({ href, text }) => problemItem(href, text)),
})
