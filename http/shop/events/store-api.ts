import { shopper } from '#http/core/routes/endpoint.ts'
import { streamEndpoint, eventStreamResponse } from '#http/core/routes/streams.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { serializeCart } from '#http/shop/carts/serializers.ts'
import { serializeForShopper } from '#http/shop/orders/serializers.ts'
import { cartEvent } from '#node/shop/carts/cart.ts'
import { orderEvent } from '#node/shop/orders/order.ts'
import { isGuest } from '#util/ids.ts'

/** The endpoint that streams a shopper's cart and order events. */
export const eventRoutes = [
  shopper.get('/api/events', {
    ...streamEndpoint,
    summary: 'Stream the user’s `cart` and `order` events, starting with the current cart',
    cost: costs.remote,
    isTranslated: true,
    problems: ['no-home', 'overloaded', 'too-many-requests'],
    handler: ({ shop, context, user, session }) => {
      const { carts } = shop.node
      // A non-voter asks a voter for a member's group, so a queue keeps the events in their sequence.
      let published = Promise.resolve()
      return eventStreamResponse(shop, context, {
        kind: isGuest(user) ? 'guest' : 'account',
        subject: user,
        isAuthorized: () => shop.auth.isSessionValid(session.claims),
        subscribe: (channel) =>
          shop.node.cartSubscriptions.listen(user, (event) => {
            const publish = (data: object): void => channel.publish(event.kind, JSON.stringify(data))
            published = published
              .then(async () => {
                if (cartEvent.is(event)) publish(await serializeCart(shop, event.data))
                if (orderEvent.is(event)) publish(serializeForShopper(shop, event.data))
              })
              .catch((error: unknown) =>
                shop.logger.error({ err: error }, 'failed to publish a shopper’s event'),
              )
          }),
        snapshot: async () => [
          { event: 'cart', data: JSON.stringify(await serializeCart(shop, await carts.view(user))) },
        ],
      })
    },
  }),
]
