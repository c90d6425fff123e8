import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { feedRoutes } from './admin-api.ts'
import { shopEvents } from './schemas.ts'
import { eventRoutes } from './store-api.ts'

/** The event feed for integrations, and a shopper's event stream. */
export const eventsFeature = defineFeature({
  needs: [cartsFeature, ordersFeature],
  routes: [tagged('events', eventRoutes, feedRoutes)],
  events: shopEvents,
})
