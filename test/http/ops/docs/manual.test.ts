import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { findGuide, guides } from '#http/core/ui/layouts/admin-help.ts'
import { parsePage } from '#http/ops/docs/manual/markdown.ts'
import { features } from '#server/features.ts'
import { fetchFrom, shareStockedShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { repositoryFiles, root } from '#test/repository/sources.ts'

const getShop = shareStockedShop()
const manual = '/cluster/manual'
const get = (path: string) => fetchFrom(getShop().app, path, { headers: { accept: 'text/html' } })
const findAll = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, found]) => found!)
const search = async (q: string): Promise<string> =>
  /<main[^]*<\/main>/.exec((await get(`${manual}?q=${encodeURIComponent(q)}`)).text)![0]

test('every link, anchor and picture of the manual works, and the links lead to every page', async () => {
  const texts = new Map<string, string>()
  const links = new Set([manual, ...Object.keys(guides).map((guide) => `${manual}/${guide}`)])
  const broken: string[] = []
  // The loop also visits the links that it adds.
  for (const link of links) {
    const [path = '', anchor] = link.split('#')
    if (!texts.has(path)) {
      const { status, text, headers } = await get(path)
      const type = path.endsWith('.png') ? 'image/png' : 'text/html; charset=utf-8'
      if (status !== 200 || headers.get('content-type') !== type) broken.push(link)
      texts.set(path, text)
      for (const target of findAll(text, /<(?:a|img)\b[^>]*\s(?:href|src)="([^"]*)"/g))
        if (!/^(https?:|mailto:|\/(admin|docs|assets)\b)/.test(target))
          links.add(target.startsWith('#') ? path + target : target)
    }
    if (anchor !== undefined && !texts.get(path)!.includes(` id="${decodeURIComponent(anchor)}"`))
      broken.push(link)
  }
  expect(broken).toEqual([])
  const pages = repositoryFiles().filter((path) => /^docs\/.+\/.+\.(md|png)$/.test(path))
  expect(pages.filter((path) => !texts.has(path.replace('docs', manual)))).toEqual([])
  expect([...texts.keys()]).toContain(`${manual}/project/CHANGELOG.md`)
})

test('a picture is served with its bytes', async () => {
  const { app, url } = getShop().app
  const response = await app.fetch(new Request(`${url}${manual}/merchant/product.png`), {})
  const bytes = Buffer.from(await response.arrayBuffer())
  expect(bytes.equals(readFileSync(join(root, 'docs/merchant/product.png')))).toBe(true)
})

test.each([
  '..%2FREADME.md',
  'project/package.json',
  'project/deploy/nginx.conf',
  'project/..%2F..%2Fdocs/README.md',
  'operating/missing.md',
  'constructor',
])('the manual has no page %s', async (path) => {
  expect((await get(`${manual}/${path}`)).status).toBe(404)
})

test.each([
  ['/', manual],
  ['/merchant', `${manual}/merchant/README.md`],
  ['/merchant/', `${manual}/merchant/README.md`],
])('the folder %s leads to its index', async (path, location) => {
  expect((await get(manual + path)).headers.get('location')).toBe(location)
})

test('the sidebar marks the current page, and opens only its chapter', async () => {
  const { text } = await get(`${manual}/merchant/ship.md`)
  expect(findAll(text, /href="([^"]+)"\s+aria-current/g)).toEqual([`${manual}/merchant/ship.md`])
  expect(findAll(text, /class="manual-chapter"\s+open>\s*<summary>([^<]+)/g)).toEqual(['Orders'])
})

test('a link to a file outside the manual names the file, and equal headings get different anchors', () => {
  const source = '# A\n\n## Step `1`\n\n[`a.ts`](a.ts), [the rule](b.ts)\n\n## Step 1'
  const { html, sections } = parsePage(source, (link) => ({ path: `node/${link}`, href: null }))
  expect(html).toContain('<p><code>node/a.ts</code>, the rule (<code>node/b.ts</code>)</p>')
  expect(sections.map(({ anchor }) => anchor)).toEqual(['a', 'step-1', 'step-1-1'])
})

test.each([
  ['How do I refund an order?', 'merchant/refunds.md'],
  ['preorders', 'merchant/stock.md#pre-orders'],
  ['TAX RATES', 'merchant/tax.md'],
])('a search for "%s" first finds %s', async (q, page) => {
  expect(findAll(await search(q), /href="([^"]+)"/g)[0]).toContain(`${manual}/${page}`)
})

test('a search shows its query as text, says if nothing matches, and refuses a long query', async () => {
  expect(await search('<b>zzyzx(*')).toContain('No page matches “&lt;b&gt;zzyzx(*”')
  expect(await search('?!')).toContain('No page matches')
  expect((await get(`${manual}?q=${'a'.repeat(101)}`)).status).toBe(400)
})

test('an admin page links to its own guide and to the index', async () => {
  const { text } = await (await AdminClient.at(getShop().app)).get('/admin/gift-cards')
  expect(findAll(text, /href="\/cluster\/manual\/([^"]+)"\s+target="_blank"/g)).toEqual([
    'merchant/gift-cards.md',
    'merchant/README.md',
  ])
})

test('every item of the admin’s menu except the dashboard has a guide in admin-help.ts', () => {
  const paths = features.flatMap(({ menu = [] }) => menu.map(({ href }) => href))
  expect(paths.filter((path) => findGuide(path) === 'merchant/README.md')).toEqual(['/admin'])
})

test.each([
  ['/admin/orders/o1', 'merchant/ship.md'],
  ['/admin/orders/o1/refund', 'merchant/refunds.md'],
  ['/admin/shipping-classes/new', 'merchant/shipping-classes.md'],
])('the longest listed path decides the guide of %s', (path, guide) => {
  expect(findGuide(path)).toBe(guide)
})
