/** The permissions of each role for every endpoint and page. Add each new route here with its roles. */

import { expect, test } from 'vitest'
import { roles, rolesByPermission, type Role } from '../../../../http/core/auth/roles.ts'
import { features } from '../../../../http/shop/features.ts'
import { asAdmin, fetchFrom, startShop } from '../../../fixtures/shop.ts'

type Operation = { readonly security?: readonly { readonly administrator?: readonly Role[] }[] }

function formatRoute(method: string, path: string, allowed: readonly Role[]): string {
  return `${roles.map((role) => (allowed.includes(role) ? role[0] : '-')).join('')} ${method.toUpperCase()} ${path}`
}

/** Expects the rows of `table`, in any order. */
function expectRows(actual: readonly string[], table: string): void {
  expect(actual.toSorted()).toEqual(table.trim().split(/\n +/).toSorted())
}

test('the OpenAPI document lists the roles of each endpoint, and they are enforced', async () => {
  const { app } = await startShop()
  const { json } = await fetchFrom(app, '/openapi.json')
  const paths = Object.entries(
    json['paths'] as unknown as { [path: string]: { [method: string]: Operation } },
  )
  const endpoints = paths.flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, { security = [] }]) => {
      const allowed = security.flatMap(({ administrator = [] }) => administrator)
      return allowed.length === 0 ? [] : [{ method, path, allowed }]
    }),
  )
  const actual = endpoints.map(({ method, path, allowed }) => formatRoute(method, path, allowed))
  expectRows(
    actual,
    `
    o-or GET /api/orders/{id}
    o-or GET /api/admin/events
    ocor GET /api/admin/products
    ocor GET /api/admin/products/{handle}
    oc-- PUT /api/admin/products/{handle}
    oc-- PATCH /api/admin/products/{handle}
    oc-- DELETE /api/admin/products/{handle}
    oc-- POST /api/admin/products/bulk
    ocor GET /api/admin/history
    ocor GET /api/admin/products/{handle}/history
    oc-- POST /api/admin/import
    ocor GET /api/admin/imports
    ocor GET /api/admin/imports/{id}
    ocor GET /api/admin/imports/{id}/events
    ocor GET /api/admin/export
    ocor GET /api/admin/synonyms
    oc-- PUT /api/admin/synonyms
    ocor GET /api/admin/setup
    o--- POST /api/admin/setup/skip
    o--- POST /api/admin/tax-rates/import
    o--- POST /api/admin/sample
    o--- POST /api/admin/sample/remove
    o--- POST /api/admin/sample/keep
    ocor GET /api/admin/collections
    ocor GET /api/admin/collections/{handle}
    oc-- PUT /api/admin/collections/{handle}
    oc-- DELETE /api/admin/collections/{handle}
    ocor GET /api/admin/home
    oc-- PUT /api/admin/home
    ocor GET /api/admin/backorders
    o--- PUT /api/admin/backorders
    ocor GET /api/admin/stock
    oc-- POST /api/admin/stock
    ocor GET /api/admin/stock/{variant}
    oc-- PATCH /api/admin/stock/{variant}
    oc-- POST /api/admin/images
    oc-- POST /api/admin/pictures
    ocor GET /api/admin/remote-images
    oc-- POST /api/admin/remote-images/copy
    oc-- POST /api/admin/remote-images/retry
    o-or GET /api/admin/orders
    o-or GET /api/admin/orders/export
    o-or GET /api/admin/orders/{id}
    o-or PATCH /api/admin/orders/{id}
    o-o- POST /api/admin/orders/{id}/shipments
    o-o- PUT /api/admin/orders/{id}/shipments/{number}/tracking
    o-o- POST /api/admin/orders/{id}/shipments/{number}/cancel
    o-o- GET /api/admin/shipments/pick-list
    o-o- GET /api/admin/shipments/addresses
    o-o- POST /api/admin/shipments/tracking
    o-o- DELETE /api/admin/orders/{id}
    o-or GET /api/admin/carts/{user}
    o-or GET /api/admin/invoices
    o-or GET /api/admin/invoices/export
    o-or GET /api/admin/invoices/{number}
    o-or GET /api/admin/invoices/{number}/pdf
    o-o- POST /api/admin/invoices/{number}/reissue
    o-o- POST /api/admin/orders/{id}/invoice
    o-or GET /api/admin/month-end
    o-or GET /api/admin/month-end/export
    o-or GET /api/admin/month-end/documents
    o-or GET /api/admin/withdrawals
    o-or GET /api/admin/withdrawals/export
    o-or GET /api/admin/withdrawals/{id}
    o-o- PATCH /api/admin/withdrawals/{id}
    ocor GET /api/admin/legal
    o--- PUT /api/admin/legal
    o-o- POST /api/admin/orders/{id}/payments
    o-o- POST /api/admin/orders/{id}/refunds
    o-or POST /api/admin/orders/{id}/refunds/preview
    o-o- POST /api/admin/orders/{id}/credits
    o-o- POST /api/admin/orders/{id}/cancel
    o-o- POST /api/admin/orders/{id}/reopen
    o-o- PUT /api/admin/orders/{id}/contact
    o-or GET /api/admin/stripe
    o-or GET /api/admin/orders/{id}/stripe
    o-o- POST /api/admin/orders/{id}/refunds/withdraw
    o-o- POST /api/admin/stripe/unmatched-payments/{payment}/settle
    o-or GET /api/admin/review
    o-o- POST /api/admin/review/finish
    o-o- POST /api/admin/orders/{id}/release
    o-or GET /api/admin/accounts/export
    o--- POST /api/admin/erasures/preview
    o--- POST /api/admin/erasures
    o--- GET /api/admin/webhooks
    o--- GET /api/admin/webhooks/{name}
    o--- PUT /api/admin/webhooks/{name}
    o--- DELETE /api/admin/webhooks/{name}
    o--- POST /api/admin/webhooks/{name}/secret
    o--- POST /api/admin/webhooks/{name}/replay
    o--- POST /api/admin/webhooks/{name}/test
    o-or GET /api/admin/mail
    o-or GET /api/admin/mail/settings
    o--- PUT /api/admin/mail/settings
    o--- POST /api/admin/mail/test
    o--- POST /api/admin/mail/discard
    o-or GET /api/admin/mail/messages
    o-or GET /api/admin/mail/messages/{event}/{audience}
    o-o- POST /api/admin/mail/messages/{event}/{audience}/resend
    o--- GET /api/admin/keys
    o--- PUT /api/admin/keys/{name}
    o--- DELETE /api/admin/keys/{name}
    ocor GET /api/admin/shop
    oc-- PUT /api/admin/shop
    ocor GET /api/admin/pages
    o--- PUT /api/admin/pages
    ocor GET /api/admin/checkout-settings
    o--- PUT /api/admin/checkout-settings
    ocor GET /api/admin/payment-methods
    o--- PUT /api/admin/payment-methods
    ocor GET /api/admin/discounts
    oc-- POST /api/admin/discounts
    ocor GET /api/admin/discounts/{code}
    oc-- PUT /api/admin/discounts/{code}
    oc-- DELETE /api/admin/discounts/{code}
    o--- GET /api/admin/backup
    o--- POST /api/admin/cluster/primary
    o--- POST /api/admin/cluster/clock-confirmation
    o--- PUT /api/admin/cluster/restart-lease
    o--- DELETE /api/admin/cluster/restart-lease
    o--- PATCH /api/admin/cluster/members/{node}
    o--- DELETE /api/admin/cluster/members/{node}
    o--- PUT /api/admin/cluster/members/{node}/log-level
    o--- GET /api/admin/cluster/join-tokens
    o--- POST /api/admin/cluster/join-tokens
    o--- DELETE /api/admin/cluster/join-tokens/{id}
    o--- GET /api/admin/log-level
    o--- PUT /api/admin/log-level
  `,
  )
  for (const role of roles) {
    const path = `/api/admin/keys/${role}`
    const { json: made } = await fetchFrom(app, path, { method: 'PUT', headers: asAdmin, json: { role } })
    // Skip requests that would not finish (streams, backup) or would break the test cluster.
    const selected = endpoints.filter(
      ({ path: one }) => !/events|backup|cluster/.test(one) || role !== 'operator',
    )
    for (const { method, path: pattern, allowed } of selected) {
      const target = pattern.replace(/\{\w+\}/g, 'nothing')
      const { status } = await fetchFrom(app, target, {
        method: method.toUpperCase(),
        token: String(made['key']),
      })
      expect([formatRoute(method, pattern, [role]), status === 403]).toEqual([
        formatRoute(method, pattern, [role]),
        !allowed.includes(role),
      ])
    }
  }
})

test('admin pages have the same permissions as the API', () => {
  const pages = features.flatMap(({ routes }) => routes).filter((route) => !('tag' in route))
  const lines = pages.flatMap(({ method, path, permission }) =>
    permission === undefined ? [] : [formatRoute(method, path, rolesByPermission[permission])],
  )
  expectRows(
    lines,
    `
    o-or GET /admin
    ocor GET /admin/setup
    o--- POST /admin/setup/skip
    o--- POST /admin/setup/unskip
    o--- POST /admin/setup/remove-sample
    o--- POST /admin/setup/keep-rates
    o--- POST /admin/setup/delete-rates
    ocor GET /admin/search
    ocor GET /admin/products
    oc-- POST /admin/products/:handle/preview
    oc-- GET /admin/new
    oc-- POST /admin/new
    ocor GET /admin/products/:handle
    oc-- POST /admin/products/:handle
    oc-- POST /admin/products/:handle/delete
    oc-- POST /admin/products/:handle/back
    oc-- POST /admin/pictures
    ocor GET /admin/images
    ocor GET /admin/images/progress
    oc-- POST /admin/images/copy
    oc-- POST /admin/images/retry
    oc-- POST /admin/bulk
    ocor GET /admin/history
    ocor GET /admin/import
    oc-- POST /admin/import
    ocor GET /admin/imports/:id
    oc-- POST /admin/imports/:id
    ocor GET /admin/export
    ocor GET /admin/synonyms
    oc-- POST /admin/synonyms
    ocor GET /admin/collections
    oc-- POST /admin/collections/:handle/move
    oc-- GET /admin/add-collection
    oc-- POST /admin/add-collection
    ocor GET /admin/collections/:handle
    oc-- POST /admin/collections/:handle
    oc-- POST /admin/collections/:handle/delete
    ocor GET /admin/collections/:handle/products
    oc-- POST /admin/collections/:handle/products
    ocor GET /admin/home
    oc-- POST /admin/home
    ocor GET /admin/feed
    ocor GET /admin/backorders
    o--- POST /admin/backorders
    ocor GET /admin/stock
    oc-- POST /admin/stock
    o-or GET /admin/orders
    o-or GET /admin/orders/export
    o-o- POST /admin/orders/ship
    o-o- POST /admin/orders/parcels
    o-o- POST /admin/orders/cancel
    o-o- POST /admin/orders/delete
    o-or POST /admin/orders/print
    o-o- POST /admin/orders/paid
    o-o- GET /admin/orders/pick-list
    o-o- POST /admin/orders/pick-list
    o-o- GET /admin/orders/carrier
    o-o- POST /admin/orders/carrier
    o-o- POST /admin/orders/carrier/confirm
    o-o- GET /admin/orders/addresses
    o-o- POST /admin/orders/addresses
    o-or GET /admin/orders/:id/neighbor
    o-or GET /admin/orders/:id/slip
    o-or GET /admin/orders/review
    o-o- POST /admin/orders/review
    o-o- POST /admin/orders/review/payments/:payment
    o-o- POST /admin/orders/:id/release
    o-or GET /admin/orders/:id
    o-or POST /admin/orders/:id
    o-o- POST /admin/orders/:id/refunds/withdraw
    o-o- GET /admin/orders/:id/refund
    o-o- POST /admin/orders/:id/refund
    o-o- GET /admin/orders/:id/address
    o-o- POST /admin/orders/:id/address
    o-or GET /admin/invoices
    o-or GET /admin/invoices/export
    o-or GET /admin/invoices/:number
    o-or GET /admin/invoices/:number/pdf
    o-o- POST /admin/invoices/:number/reissue
    o-or GET /admin/orders/:id/invoice
    o-o- POST /admin/orders/:id/invoice
    o-or GET /admin/month-end
    o-or GET /admin/month-end/export
    o-or GET /admin/month-end/documents
    o-or GET /admin/withdrawals
    o-o- POST /admin/withdrawals
    o-or GET /admin/withdrawals/export
    o-or GET /admin/withdrawals/:id
    o-o- POST /admin/withdrawals/:id
    o--- GET /admin/erasures
    o--- POST /admin/erasures/preview
    o--- POST /admin/erasures
    o--- GET /admin/webhooks
    o--- POST /admin/webhooks
    o--- GET /admin/webhooks/:name
    o--- POST /admin/webhooks/:name
    o--- POST /admin/webhooks/:name/:action
    o-or GET /admin/mail
    o--- POST /admin/mail
    o--- POST /admin/mail/discard
    o-or GET /admin/mail/:event/:audience
    o-or GET /admin/mail/:event/:audience/html
    o-o- POST /admin/mail/:event/:audience/resend
    o--- GET /admin/cluster/:node/:action
    o--- POST /admin/cluster/:node/:action
    o--- GET /admin/keys
    o--- POST /admin/keys
    o--- GET /admin/keys/:name
    o--- POST /admin/keys/:name
    o--- POST /admin/keys/:name/revoke
    ocor GET /admin/shop
    oc-- POST /admin/shop
    ocor GET /admin/pages
    o--- POST /admin/pages
    ocor GET /admin/pages/:name
    o--- POST /admin/pages/:name
    ocor GET /admin/legal
    o--- POST /admin/legal
    ocor GET /admin/checkout
    o--- POST /admin/checkout
    ocor GET /admin/payments
    o--- POST /admin/payments
    ocor GET /admin/shipping
    o--- GET /admin/shipping/new
    o--- POST /admin/shipping/new
    o--- POST /admin/shipping/order
    ocor GET /admin/shipping/:id
    o--- POST /admin/shipping/:id
    o--- POST /admin/shipping/:id/delete
    ocor GET /admin/tax
    ocor GET /admin/tax/table
    o--- POST /admin/tax/table
    ocor GET /admin/tax/eu
    o--- POST /admin/tax/eu
    o--- GET /admin/tax/import
    o--- POST /admin/tax/import
    o--- POST /admin/tax/import/delete
    o--- GET /admin/tax/new
    ocor GET /admin/tax/:country
    o--- GET /admin/tax/:country/new
    o--- POST /admin/tax/:country/new
    ocor GET /admin/tax/:country/:id
    o--- POST /admin/tax/:country/:id
    o--- POST /admin/tax/:country/:id/delete
    ocor GET /admin/discounts
    oc-- GET /admin/discounts/new
    oc-- POST /admin/discounts/new
    ocor GET /admin/discounts/:code
    oc-- POST /admin/discounts/:code
    oc-- POST /admin/discounts/:code/delete
  `,
  )
})
