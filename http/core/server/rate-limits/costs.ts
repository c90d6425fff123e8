/** The rate limit cost of every route that needs no API key. rate-limits.test.ts fails if a route is missing. */

import type { CountBudget, TimeBudget } from './budgets.ts'

/** What one request is charged, besides the measured time of its handler's synchronous part and the size of its response. */
export type Cost = {
  readonly budget: TimeBudget
  /** A fixed charge in milliseconds. It estimates unmeasured work: code after an `await`, and work on other members. */
  readonly ms: number
  /** The extra time that is charged if the handler throws. A shopper's endpoint never does: it returns its errors. */
  readonly failureMs?: number
  /** A rate limit on the number of operations, against which the request also counts. */
  readonly counts?: CountBudget
}

/** The rate limit cost of a request that reads only this node's memory or disk. */
const local = { budget: 'shop', ms: 0.2 } as const
/** The rate limit cost of a request that calls the home server or a voter. */
const remote = { budget: 'shop', ms: 1 } as const

const groups: readonly (readonly [cost: Cost | 'free', routes: readonly string[]])[] = [
  // Rate-limiting a health check would make the load balancer take a healthy node out of service.
  ['free', ['GET /healthz', 'GET /readyz']],
  [
    { budget: 'search', ms: 0.2 },
    [
      'GET /',
      'GET /products',
      'GET /collections',
      'GET /collections/{handle}',
      'GET /api/collections/{handle}/products',
      'GET /suggestions',
      'GET /sitemap.xml',
      'GET /api/products',
      'GET /api/suggestions',
      'GET /api/categories',
    ],
  ],
  [{ budget: 'files', ms: 0.1 }, ['GET /assets/{name}', 'GET /drawings/{name}', 'GET /robots.txt']],
  // A request for a missing image costs extra, because this node then asks every member for the image.
  [{ budget: 'files', ms: 0.3, failureMs: 20 }, ['GET /pictures/{name}/{file}']],
  // The feed is rendered after its handler has returned, so downloads are counted instead of timed.
  [{ budget: 'files', ms: 1, counts: 'feeds' }, ['GET /feeds/google.xml']],
  [{ budget: 'system', ms: 5 }, ['GET /metrics']],
  [
    { budget: 'system', ms: 0.2 },
    [
      'GET /cluster',
      'GET /docs',
      'GET /problems',
      'GET /problems/{name}',
      'GET /openapi.json',
      'GET /api/cluster',
      'GET /api/cluster/events',
      'GET /api/cluster/history',
      'GET /admin/login',
      'POST /admin/login',
      'POST /admin/logout',
      'GET /log-on',
      'POST /log-on',
      'POST /log-off',
      'POST /account/log-off',
      'GET /admin/log-on',
      'POST /admin/log-on',
      'POST /admin/log-off',
    ],
  ],
  [
    local,
    [
      'GET /api/shipping-countries',
      'GET /api/payment-methods',
      'GET /products/{handle}',
      'GET /pages/{name}',
      'GET /api/legal',
      'GET /find-order',
      'GET /api/products/{handle}',
      'GET /api/collections',
      'GET /api/collections/{handle}',
      'GET /api/home',
    ],
  ],
  [
    remote,
    [
      'GET /cart',
      'GET /checkout',
      'GET /orders/{id}',
      'GET /orders/{id}/invoices/{number}',
      'GET /login',
      'GET /register',
      'GET /forgot',
      'GET /withdraw',
      'GET /new-password',
      'GET /account',
      'GET /account/email',
      'GET /account/addresses/new',
      'GET /account/addresses/{address}',
      'GET /api/cart',
      'GET /api/events',
      'GET /api/session',
      'GET /api/account/addresses',
      'GET /api/orders/{id}',
      'GET /api/orders/{id}/invoices/{number}',
      'GET /api/payments/{reference}',
    ],
  ],
  // Order lists cost more, because one page can be 2 MB.
  [{ budget: 'shop', ms: 10 }, ['GET /orders', 'GET /api/orders', 'GET /api/orders/{id}/invoices']],
  // These routes also have hourly limits per IP address, which `AttemptLimiter` enforces.
  [remote, ['POST /find-order', 'POST /forgot', 'POST /api/password-resets', 'POST /api/guests']],
  [remote, ['POST /withdraw', 'POST /api/withdrawals']],
  // Each request may cause one to the provider, whose rate limit all shoppers share.
  [{ ...remote, counts: 'payments' }, ['GET /orders/{id}/pay']],
  // Stripe sends all events from a few addresses, and sends a rejected one again.
  [remote, ['POST /api/stripe/webhook']],
  // `quoteCart` also limits the number of wrong discount codes.
  [remote, ['POST /api/cart/quote']],
  // The number of logouts is not limited, because each session ends only once and new sessions are limited.
  [remote, ['POST /logout', 'POST /account/logout', 'DELETE /api/session']],
  // The number of orders is limited by `OrderLimiter`, which exempts retries. A refusal costs no more, or the losers of a
  // flash sale would use up the budget of their IP address.
  [{ budget: 'shop', ms: 3 }, ['POST /checkout', 'POST /api/orders']],
  [
    { ...remote, counts: 'cartChanges' },
    [
      'POST /cart/items',
      'POST /cart/change',
      'POST /orders/{id}/again',
      'POST /api/cart/items',
      'PUT /api/cart/items/{variant}',
      'DELETE /api/cart/items/{variant}',
      'DELETE /api/cart',
    ],
  ],
  [
    { ...remote, counts: 'accountChanges' },
    [
      'POST /orders/{id}/cancel',
      'POST /account/addresses/{address}',
      'POST /account/addresses/{address}/delete',
      'POST /api/orders/{id}/cancel',
      'PUT /api/account/addresses/{id}',
      'DELETE /api/account/addresses/{id}',
    ],
  ],
  [
    { ...remote, counts: 'passwords' },
    [
      'POST /login',
      'POST /register',
      'POST /new-password',
      'POST /account/password',
      'POST /account/email',
      'POST /account/delete',
      'POST /api/session',
      'POST /api/accounts',
      'POST /api/password-resets/finish',
      'PUT /api/account/password',
      'PUT /api/account/email',
      'DELETE /api/account',
    ],
  ],
]

/** Costs by `METHOD /path/{parameter}`. */
export const routeCosts: ReadonlyMap<string, Cost | 'free'> = new Map(
  groups.flatMap(([cost, routes]) => routes.map((route) => [route, cost] as const)),
)

/** The rate limit cost of waiting for the version in Souk-Catalog-Version. A waiting request occupies memory. */
export const versionWaitCost: Cost = { budget: 'shop', ms: 10 }
