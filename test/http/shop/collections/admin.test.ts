/** The admin's forms for collections and the home page, as a browser without JavaScript submits them. */

import { expect, test } from 'vitest'
import { fetchFrom, stockedShop, type TestNode, type TestResponse } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'
import { findImageNames } from '#util/image.ts'
import { createPhoto, listHandles, put } from './client.ts'

const addPath = '/admin/add-collection'
const visible = { published: 'on', inMenu: 'on' }
const readSettingsForm = ({ text }: TestResponse) => readFormFields(text, 'settings-form')

async function upload(app: TestNode, clerk: AdminClient, path: string, fields: object, bytes: Uint8Array) {
  const form = new FormData()
  for (const [name, value] of Object.entries(fields)) form.set(name, String(value))
  form.set('image', new File([new Uint8Array(bytes)], 'photo.png'))
  const request = new Response(form)
  const type = request.headers.get('content-type') ?? ''
  return await fetchFrom(app, path, {
    headers: clerk.headers(),
    type,
    body: new Uint8Array(await request.arrayBuffer()),
  })
}

test('staff can find, add, move and remove a collection’s products, and submitting any form twice has no further effect', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const postTwice = async (path: string, fields: { [name: string]: string }): Promise<void> => {
    for (let count = 0; count < 2; count += 1) expect((await clerk.post(path, fields)).status).toBe(303)
  }
  await postTwice(addPath, {
    revision: String(app.node.records.nextRevision()),
    title: 'New',
    type: 'manual',
    ...visible,
  })
  const path = '/admin/collections/new/products'
  const details = readSettingsForm(await clerk.get('/admin/collections/new'))
  expect((await clerk.get(`${path}?q=linen`)).text.match(/name="pick\.\w+"/g)).toEqual(['name="pick.shirt"'])
  await postTwice(path, { 'pick.shirt': 'on', 'pick.secret': 'on' })
  const chosen = readFormFields((await clerk.get(path)).text, 'chosen')
  await postTwice(path, { 'pick.lamp': 'on' })
  await postTwice(path, { ...chosen, 'position.shirt': '9', 'remove.secret': 'on' })
  await postTwice('/admin/collections/new', { ...details, title: 'Just in' })
  expect(await listHandles(app, 'new')).toEqual(['lamp', 'shirt'])
  const wrong = await clerk.post(path, { 'position.shirt': '-3', 'remove.lamp': 'on' })
  expect(wrong.status).toBe(400)
  expect(readFormFields(wrong.text, 'chosen')['position.shirt']).toBe('-3')
  await put(app, 'collections/sale', { title: 'Sale' })
  await postTwice('/admin/collections/sale/move', { position: '1' })
  expect((await fetchFrom(app, '/api/collections')).json['items']).toMatchObject([
    { title: 'Sale' },
    { title: 'Just in' },
  ])
  await postTwice('/admin/collections/new/delete', {})
  expect((await fetchFrom(app, '/collections/new')).status).toBe(404)
})

test('the product list’s filter can be saved as a collection, and invalid input is shown again with errors at its fields', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const link = `${addPath}?tag=linen`
  expect((await clerk.get('/admin/products?tag=linen')).text).toContain(`href="${link}"`)
  await put(app, 'collections/taken', { title: 'Other' })
  const fields = { ...readSettingsForm(await clerk.get(link)), type: 'filter', title: 'Linen' }
  const mistakes = {
    title: { title: '' },
    handle: { handle: 'taken' },
    maxPrice: { minPrice: '9', maxPrice: '1' },
  }
  for (const [name, mistake] of Object.entries(mistakes)) {
    const response = await clerk.post(addPath, { ...fields, ...mistake })
    expect(response.status).toBe(400)
    expect(response.text).toContain(`id="${name}-error"`)
    expect(readSettingsForm(response)).toMatchObject({ 'tags.0': 'linen', ...mistake })
  }
  await clerk.post(addPath, fields)
  expect(await listHandles(app, 'linen')).toEqual(['shirt'])
})

test.each([
  ['/admin/collections/a', 'title', 'collections/a'],
  ['/admin/home/sections/banner-1', 'heading', 'home'],
])(
  'the form at %s reports a concurrent edit as a conflict, and overwrites it only when saved again',
  async (path, name, apiPath) => {
    const { app } = await stockedShop()
    await put(app, 'collections/a', { title: 'A' })
    const clerk = await AdminClient.at(app)
    const read = async () => {
      await publishTheme(app)
      return (await fetchFrom(app, `/api/${apiPath}`)).json[name]
    }
    const fields = readSettingsForm(await clerk.get(path))
    await put(app, apiPath, { [name]: 'Theirs' })
    const stale = await clerk.post(path, { ...fields, [name]: 'Mine' })
    expect(stale.status).toBe(412)
    expect(await read()).toBe('Theirs')
    await clerk.post(path, readSettingsForm(stale))
    expect(await read()).toBe('Mine')
  },
)

test('an uploaded cover image survives a validation error in the form, and is not garbage-collected', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const broken = await upload(app, clerk, addPath, { title: 'A', ...visible }, new Uint8Array([1, 2]))
  expect(broken.status).toBe(400)
  expect(readSettingsForm(broken)['title']).toBe('A')
  const untitled = await upload(app, clerk, addPath, visible, await createPhoto('red'))
  await clerk.post(addPath, { ...readSettingsForm(untitled), title: 'A', type: 'manual' })
  const path = '/admin/home/sections/banner-1'
  const banner = readSettingsForm(await clerk.get(path))
  expect((await upload(app, clerk, path, banner, await createPhoto('blue'))).status).toBe(303)
  expect((await app.node.imageMaintenance.listReferenced()).size).toBe(2)
  await publishTheme(app)
  const pages = await Promise.all(['/', '/collections/a'].map((path) => fetchFrom(app, path)))
  const shown = new Set(pages.flatMap(({ text }) => findImageNames(text)))
  expect(shown.size).toBe(2)
  expect(await app.node.imageMaintenance.listReferenced()).toEqual(shown)
})

test('once the header menu is edited, a collection’s form says whether it links there, and offers no dead checkbox', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  await put(app, 'collections/gifts', { title: 'Gifts' })
  const read = async () => (await clerk.get('/admin/collections/gifts')).text
  expect(await read()).toContain('Show in the header menu')

  await publishTheme(app, { menu: [{ label: 'All', href: '/products', links: [] }] })
  expect(await read()).not.toContain('Show in the header menu')
  expect(await read()).toMatch(/Show in the footer[^]*does not link to this collection/)

  await publishTheme(app, {
    menu: [{ label: 'Gifts', href: '/collections/gifts', links: [] }],
    footerColumns: [],
  })
  expect(await read()).toContain('Your header menu links to this collection')
  expect(await read()).not.toContain('name="inMenu"')
})
