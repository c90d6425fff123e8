/** The blog, and the code of the guides. */

import { readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { parseDocument } from 'htmlparser2'
import sharp from 'sharp'
import { expect, test } from 'vitest'
import blog from '#examples/extensions/blog.ts'
import { subscriptions } from '#node/ops/extensions/channel.ts'
import { mailRunSetting } from '#node/shop/mail/mail.ts'
import { installExport } from '#test/fixtures/extensions.ts'
import { asAdmin, fetchFrom, startShop, stockedShop } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { skip } from '#test/http/staff.ts'
import { dayMs } from '#util/durations.ts'
import { callAdmin, newBuyer } from './buyer.ts'

const posts = '/admin/ext/blog/posts'
const post = { title: 'Tea & <Cake>', handle: 'tea', day: '2001-02-03', teaser: 'At five', body: '**Hot**' }

async function startBlog() {
  const { app } = await stockedShop({ extensions: [[await installExport(blog)]] })
  const clerk = await AdminClient.at(app)
  const edit = async (handle: string, changes: Record<string, string>) => {
    const path = `${posts}/${handle}/edit`
    const form = readFormFields((await clerk.get(path)).text, 'settings-form')
    expect((await clerk.post(path, { ...form, ...changes })).status).toBe(303)
  }
  return { app, clerk, edit, read: async (path: string) => (await fetchFrom(app, path)).text }
}

test('a post of the blog example appears on the cached pages, in the feed and in the audit log, and edits update them', async () => {
  const { app, clerk, edit, read } = await startBlog()
  const paths = ['/blog', '/blog/feed.xml', '/products/lamp', '/sitemap.xml']
  const listLinking = async (handle: string) => {
    const texts = await Promise.all(paths.map(read))
    return paths.filter((_, index) => texts[index]!.includes(`/blog/${handle}`))
  }
  expect(await listLinking('tea')).toEqual([])
  const body = '<p><b>Hot</b></p><script>brew()</script>'
  expect((await clerk.post(`${posts}/new`, { ...post, body, products: 'lamp' })).status).toBe(303)
  expect(await listLinking('tea')).toEqual(paths)

  const page = await read('/blog/tea')
  for (const part of ['<h1>Tea &amp; &lt;Cake&gt;</h1>', '<b>Hot</b>', 'Brass Lamp', 'class="site-header'])
    expect(page).toContain(part)
  expect(page).not.toContain('brew()')
  expect(await read(/\/assets\/shop-\w+\.css/.exec(page)![0])).toContain('.blog-list')
  expect(await read('/')).toMatch(/atom\+xml.*<a href="\/blog">Blog<\/a>/s)
  const feed = await fetchFrom(app, '/blog/feed.xml')
  expect(feed.headers.get('content-type')).toContain('application/atom+xml')
  expect(parseDocument(feed.text, { xmlMode: true }).children.at(-1)).toMatchObject({ name: 'feed' })
  expect(feed.text).toContain('<title>Tea &amp; &lt;Cake&gt;</title>')

  await edit('tea', { handle: 'chai' })
  expect(await listLinking('chai')).toEqual(paths)
  expect((await fetchFrom(app, '/blog/tea')).headers.get('location')).toMatch(/\/blog\/chai$/)
  await edit('chai', { day: '' })
  expect(await listLinking('chai')).toEqual([])
  expect((await fetchFrom(app, '/blog/chai')).status).toBe(404)
  const { json } = await fetchFrom(app, '/api/admin/audit-log?type=blog:posts', { headers: asAdmin })
  expect(json['items']!.at(-1)).toMatchObject({ action: 'blog:posts.created', actor: { name: 'Zoë' } })
})

test('the blog example’s feed has no control characters, which XML forbids', async () => {
  const { clerk, read } = await startBlog()
  await clerk.post(`${posts}/new`, { ...post, title: 'Tea\vtime', teaser: 'At\ffive' })
  expect(await read('/blog/feed.xml')).toMatch(/Tea time.*At five/s)
})

test('a scheduled post of the blog example appears on its day, with its uploaded cover image', async () => {
  const { app, clerk, read } = await startBlog()
  // A simulated clock may start just before midnight, so tomorrow can begin during the test.
  const day = new Date(app.node.clusterTime.calendarMs() + 2 * dayMs).toISOString().slice(0, 10)
  const form = new FormData()
  for (const [name, value] of Object.entries({ ...post, day })) form.set(name, value)
  const png = sharp({ create: { width: 8, height: 8, channels: 3, background: 'red' } }).png()
  form.set('cover', new File([new Uint8Array(await png.toBuffer())], 'a.png', { type: 'image/png' }))
  const encoded = new Response(form)
  const request = {
    type: encoded.headers.get('content-type')!,
    body: new Uint8Array(await encoded.arrayBuffer()),
  }
  expect((await fetchFrom(app, `${posts}/new`, { ...request, headers: clerk.headers() })).status).toBe(303)
  expect(await read('/blog')).toContain('There are no posts yet.')
  skip(app, 2 * dayMs)
  const src = /src="(\/pictures\/[^"]+)"/.exec(await read('/blog'))![1]!
  expect((await fetchFrom(app, src)).status).toBe(200)
})

test('the example code in the extension guide runs as a store finder with a settings page', async () => {
  const guide = readFileSync(new URL('../../../../docs/extending/extensions.md', import.meta.url), 'utf8')
  const [finder = '', ...additions] = guide.match(/(?<=```ts\n).*?(?=```)/gs)!
  const source = stripTypeScriptTypes(finder.replace('  souk.style(', `${additions.join('')}\n$&`))
  const module = (await import(`data:text/javascript,${encodeURIComponent(source)}`)) as { default: unknown }
  const { app } = await startShop({ extensions: [[await installExport(module.default)]] })
  const clerk = await AdminClient.at(app)
  const store = { name: 'Main', handle: 'main', city: 'Lisbon', latitude: '38.7223', longitude: '-9,1393' }
  const refused = await clerk.post('/admin/ext/stores/stores/new', { ...store, latitude: '91' })
  expect(refused.text).toContain('Must be at most 90.')
  await clerk.post('/admin/ext/stores/stores/new', store)
  expect((await fetchFrom(app, '/stores?city=lis')).text).toContain('Main, Lisbon')
  expect((await fetchFrom(app, '/stores?city=porto')).text).not.toContain('Main, Lisbon')
  expect((await fetchFrom(app, '/stores/all.json')).json).toEqual([
    { ...store, latitude: 38.7223, longitude: -9.1393, photo: null },
  ])
  const save = (radiusKm: string) => clerk.post('/admin/ext/stores/settings', { radiusKm, revision: '0' })
  expect({ first: (await save('5')).status, stale: (await save('6')).status }).toEqual({
    first: 303,
    stale: 412,
  })
  expect((await clerk.get('/admin/ext/stores/settings')).text).toContain('value="5"')
})

test('the example code in the checkout and shopper guides offers a courier, and mails a link that stops working when the order is canceled', async () => {
  const blocks = ['checkout', 'shoppers'].flatMap((name) => {
    const guide = readFileSync(new URL(`../../../../docs/extending/${name}.md`, import.meta.url), 'utf8')
    return guide.match(/(?<=```ts\n).*?(?=```)/gs)!
  })
  const source = stripTypeScriptTypes(`export function setup(souk) { ${blocks.join('')} }`)
  const { setup } = (await import(`data:text/javascript,${encodeURIComponent(source)}`)) as { setup: unknown }
  const app = await mailingShop({
    extensions: [[await installExport({ apiVersion: 1, name: 'guide', role: 'orders', setup })]],
  })
  await app.node.settings.update(mailRunSetting, () => ({ id: 'run', after: 0 }))
  await expect.poll(() => app.node.records.list(subscriptions)).toHaveLength(1)
  const { json } = await (await newBuyer(app)).order({ contact: ada, shippingMethod: 'Bike courier' })
  const change = (status: string) =>
    callAdmin(app, 'PATCH', `orders/${String(json['id'])}`, { status, reference: status })
  await change('paid')
  const listLinks = async () =>
    (await readMails(app)).flatMap(({ text }) => text.match(/\/warranty\S+/) ?? [])
  await expect.poll(listLinks).toHaveLength(1)
  const [link = ''] = await listLinks()
  expect((await fetchFrom(app, link)).text).toBe('Warranty for S-000001')
  const downloads = await Promise.all([1, 2, 3, 4].map(() => fetchFrom(app, link, { method: 'POST' })))
  expect(downloads.map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([200, 200, 200, 410])
  await expect.poll(async () => (await callAdmin(app, 'GET', 'orders')).text).toContain('"channel":"web"')
  await change('cancelled')
  expect((await fetchFrom(app, link)).status).toBe(410)
})
