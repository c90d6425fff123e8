import { expect, test, vi } from 'vitest'
import { fetchFrom, guest } from '#test/fixtures/shop.ts'
import { contact, mailingShop } from './mailbox.ts'

test.each([false, true])(
  'storefront pages promise an email only if SMTP is configured (configured: %s)',
  async (isConfigured) => {
    const app = await mailingShop()
    vi.spyOn(app.node.mail, 'isConfigured').mockReturnValue(isConfigured)
    const { token } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const json = { hash: '*', contact }
    const placed = await fetchFrom(app, '/api/orders', { token, json, headers: { 'idempotency-key': 'key' } })
    const headers = { authorization: `Bearer ${token}` }
    const form = { body: 'email=ada@example.org', type: 'application/x-www-form-urlencoded' }

    const pages = [
      await fetchFrom(app, `/orders/${String(placed.json['id'])}?new=true`, { headers }),
      await fetchFrom(app, '/forgot'),
      await fetchFrom(app, '/forgot', { ...form, headers: { origin: 'https://shop.example' } }),
    ]
    expect(
      pages.map(({ status, text }) => [status, /We’ll email you|we’ll send you|we’ve sent/.test(text)]),
    ).toEqual(pages.map(() => [200, isConfigured]))
  },
)
