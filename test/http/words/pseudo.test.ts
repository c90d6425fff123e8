/** Finds texts of shoppers' pages that are not in the words files. All that are, and those of products, have brackets here. */
import { expect, test } from 'vitest'
import { brandPreference } from '../../../http/brand/brand.ts'
import en from '../../../http/words/en.json' with { type: 'json' }
import { asAdmin, ask, startShop } from '../../worlds/shop.ts'

const strangersPages = [
  '/',
  '/?q=linen',
  '/?q=nothing',
  '/products/shirt',
  '/cart',
  '/orders',
  '/find-order',
  '/nothing',
]
const shoppersPages = [
  '/cart',
  '/checkout',
  '/account',
  '/account/addresses/new',
  '/orders',
  '/log-on',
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

/** The texts that a shopper sees or hears outside brackets, apart from the search words and their own address. */
function foreignTexts(page: string): string[] {
  // The names of countries are those of the browser's own lists.
  const body = page
    .slice(page.indexOf('<body'))
    .replace(/<(script|style)\b[\s\S]*?<\/\1>|<select[^>]+name="country"[\s\S]*?<\/select>/g, '')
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

test('shoppers’ pages say nothing that is not in the words files', async () => {
  const { door } = await startShop()
  const put = { method: 'PUT', headers: asAdmin, json: shirt }
  expect((await ask(door, '/api/admin/products/shirt', put)).status).toBe(200)
  const texts = Object.fromEntries(Object.entries(en).map(([name, text]) => [name, `[${text}]`]))
  await door.replica.preferences.write(brandPreference, { name: '[Shop]', texts }, 0)
  const account = { email: 'ada@example.org', password: 'correct horse', name: '[Ada]' }
  const { json } = await ask(door, '/api/accounts', { json: account })
  const token = String(json['token'])
  await ask(door, '/api/cart/items', { token, json: { sku: '[S]', quantity: 2 } })
  const look = async (path: string, headers: { [name: string]: string }): Promise<[string, string[]]> => {
    const { text } = await ask(door, path, { headers: { accept: 'text/html', ...headers } })
    expect([path, text]).toEqual([path, expect.stringContaining('<body')])
    return [path, foreignTexts(text)]
  }
  const strange = await Promise.all(strangersPages.map((path) => look(path, {})))
  const own = await Promise.all(shoppersPages.map((path) => look(path, { cookie: `souk_session=${token}` })))
  expect([...strange, ...own].filter(([, found]) => found.length > 0)).toEqual([])
})
