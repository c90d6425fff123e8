/** The theme's forms, as a browser without JavaScript submits them. */

import { expect, test } from 'vitest'
import { presets } from '../../../../node/util/theme/presets.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '../../../fixtures/shop.ts'
import { AdminClient, readFormFields } from '../../admin-client.ts'
import { put } from '../collections/client.ts'
import { createFullTheme, publishTheme } from './client.ts'

async function openEditor() {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const submit = async (path: string, typed: { [name: string]: string } = {}) =>
    await clerk.post(path, { ...readFormFields((await clerk.get(path)).text, 'settings-form'), ...typed })
  return { app, clerk, submit }
}

const readDraft = async (app: TestNode) =>
  (await fetchFrom(app, '/api/admin/theme/draft', { headers: asAdmin })).json

test('saving an untouched form changes nothing', async () => {
  const { app, submit } = await openEditor()
  const paths = ['/admin/theme', '/admin/menus', '/admin/theme/css']
  const expectUnchanged = async (): Promise<void> => {
    const { theme } = await readDraft(app)
    const sections = theme!['home']!.map(({ id }) => `/admin/home/sections/${String(id)}`)
    for (const path of [...paths, ...sections]) {
      expect((await submit(path)).status, path).toBe(303)
      expect((await readDraft(app))['changes'], path).toEqual([])
    }
  }
  await expectUnchanged()
  await put(app, 'collections/picks', { title: 'Picks' })
  const fonts = [{ name: 'own.woff2', base64: btoa('wOF2') }]
  await publishTheme(app, {
    ...createFullTheme('/drawings/a.svg'),
    ...presets.editorial,
    fonts,
    css: 'a {\n}\n',
  })
  await expectUnchanged()
})

test('the style page applies a preset, and points out a color that fails contrast', async () => {
  const { app, clerk, submit } = await openEditor()
  await clerk.post('/admin/theme/preset', { preset: 'bold' })
  expect((await readDraft(app))['theme']).toMatchObject(presets.bold)
  await submit('/admin/theme', { paper: '#ffffff' })
  expect((await clerk.get('/admin/theme')).text).toContain('Links in #d4f53c are hard to read')
})

test('rows become a menu with two levels, and a row that can’t is marked', async () => {
  const { app, submit } = await openEditor()
  const send = (...rows: string[][]) => {
    const keys = ['label', 'href', 'sub']
    const typed = rows.flatMap((row, index) => row.map((text, at) => [`menu.${keys[at]}.${index}`, text]))
    return submit('/admin/menus', { menuIsAutomatic: '', ...Object.fromEntries(typed) })
  }
  for (const [rows, error] of [
    [[['A', '/a', 'on']], 'The first row'],
    [[['A', 'a.example']], 'Enter a path'],
    [[['', '/a']], 'Enter a label'],
    [[['A', '']], 'Add a link'],
  ] as [string[][], string][])
    expect((await send(...rows)).text).toContain(error)
  await send(['Shop', ''], ['', ''], ['Lamps', '/products?q=lamp', 'on'], ['Blog', 'https://blog.example'])
  expect((await readDraft(app))['theme']?.['menu']).toEqual([
    { label: 'Shop', href: null, links: [{ label: 'Lamps', href: '/products?q=lamp' }] },
    { label: 'Blog', href: 'https://blog.example', links: [] },
  ])
})

test('sections are added, moved and deleted, and each form can be sent twice', async () => {
  const { app, clerk, submit } = await openEditor()
  const postTwice = async (path: string, fields: { [name: string]: string }): Promise<void> => {
    for (let count = 0; count < 2; count += 1) expect((await clerk.post(path, fields)).status).toBe(303)
  }
  const add = '/admin/home/add?type=products'
  expect((await submit(add, { 'products.0': 'zzzz' })).text).toContain('No product matches')
  await postTwice(add, {
    'products.0': 'linen',
    'products.2': 'https://shop.example/products/lamp?variant=1',
  })
  await postTwice('/admin/home', { id: 'products-1', position: '1' })
  await postTwice('/admin/home/sections/banner-1', { remove: 'true' })
  expect((await readDraft(app))['theme']?.['home']).toMatchObject([
    { id: 'products-1', products: ['shirt', 'lamp'] },
    { id: 'collection-1' },
  ])
})
