/**
 * Pseudo-localization finds hard-coded texts on storefront pages. All translated messages and product texts
 * are in brackets here.
 */

import { expect, test } from 'vitest'
import en from '#http/i18n/en.json' with { type: 'json' }
import { brandSetting } from '#node/shop/theme/settings.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'

const anonymousPages = [
  '/',
  '/products',
  '/collections',
  '/collections/picks',
  '/?q=linen',
  '/?q=nothing',
  '/products/shirt',
  '/cart',
  '/orders',
  '/find-order',
  '/withdraw',
  '/nothing',
]
const shoppersPages = [
  '/cart',
  '/checkout',
  '/account',
  '/account/email',
  '/account/name',
  '/account/security',
  '/account/delete',
  '/account/addresses/new',
  '/orders',
  '/login',
  '/register',
  '/forgot',
  '/new-password',
]

const shirt = {
  title: '[Linen Shirt]',
  description: '<p>[Cool in summer.]</p>',
  vendor: '[Loom]',
  category: '[textiles]',
  tags: ['[linen]'],
  options: [{ name: '[Size]', values: ['[S]', '[M]'] }],
  variants: ['S', 'M'].map((size) => ({
    sku: `[${size}]`,
    options: { '[Size]': `[${size}]` },
    price: { amount: 4_900, currency: 'USD' },
  })),
}

/**
 * Returns the visible and screen reader texts outside brackets, except the search query and the shopper's own
 * address.
 */
function foreignTexts(page: string): string[] {
  // The names of countries and regions come from Intl and the address data, not from the message files.
  const body = page
    .slice(page.indexOf('<body'))
    .replace(/<(script|style)\b[\s\S]*?<\/\1>|<select[^>]+name="(?:country|region)"[\s\S]*?<\/select>/g, '')
  const said = [...body.matchAll(/ (?:aria-label|placeholder|title|alt|data-lost|data-again)="([^"]+)"/g)]
  const shown = body.replace(/<[^>]+>/g, '\n')
  const text = [shown, ...said.map(([, one]) => one)]
    .join('\n')
    .replace(/&\w+;|&#\d+;|“[^”]*”|ada@example\.org/g, '')
  const found: string[] = []
  let depth = 0
  for (const part of text.split(/([[\]])/)) {
    if (part === '[') depth += 1
    else if (part === ']') depth -= 1
    else if (depth === 0 && /\p{L}/u.test(part)) found.push(part.trim())
  }
  return found
}

test('storefront pages have no hard-coded text', async () => {
  const { app } = await startShop()
  const put = { method: 'PUT', headers: asAdmin, json: shirt }
  expect((await fetchFrom(app, '/api/admin/products/shirt', put)).status).toBe(200)
  const picks = { ...put, json: { title: '[Picks]', products: ['shirt'] } }
  await fetchFrom(app, '/api/admin/collections/picks', picks)
  const texts = Object.fromEntries(Object.entries(en).map(([name, text]) => [name, `[${text}]`]))
  await app.node.settings.write(brandSetting, { name: '[Shop]', texts }, 0)
  const account = { email: 'ada@example.org', password: 'correct horse', name: '[Ada]' }
  const { json } = await fetchFrom(app, '/api/accounts', { json: account })
  const token = String(json['token'])
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: '[S]', quantity: 2 } })
  const look = async (path: string, headers: { [name: string]: string }): Promise<[string, string[]]> => {
    const { text } = await fetchFrom(app, path, { headers: { accept: 'text/html', ...headers } })
    expect(text, path).toEqual(expect.stringContaining('<body'))
    return [path, foreignTexts(text)]
  }
  const strange = await Promise.all(anonymousPages.map((path) => look(path, {})))
  const own = await Promise.all(shoppersPages.map((path) => look(path, { cookie: `souk_session=${token}` })))
  expect([...strange, ...own].filter(([, found]) => found.length > 0)).toEqual([])
})
