/** A shop in which the flag `--theme` of 1.0.0-rc.3 has stored a directory's files. */

import { expect, test } from 'vitest'
import { brandDefaultsSetting, brandSetting, themeDefaultsSetting } from '#node/shop/theme/settings.ts'
import { createPngLogo } from '#test/fixtures/logos.ts'
import { fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { page, publishTheme, read } from './client.ts'

const logo = await createPngLogo('black')
const darkLogo = await createPngLogo('white')
const footer = { text: 'Kiln Street', links: [] }
const brand = { name: 'Kiln', locale: 'de', logo, darkLogo, footer, texts: { 'frame.cart': 'Beutel' } }

async function startFormerShop(): Promise<TestNode> {
  const { app } = await startShop()
  await app.node.settings.update(brandDefaultsSetting, () => brand)
  await app.node.settings.update(themeDefaultsSetting, () => ({ corners: 'square' as const }))
  return app
}

test('a shop whose branding came from a theme directory of an earlier release keeps its look', async () => {
  const app = await startFormerShop()
  expect(await page(app)).toMatch(/alt="Kiln"[^]+>Beutel\b[^]+Kiln Street/)
  expect((await fetchFrom(app, '/assets/shop.css')).text).toContain('--souk-radius:0px')
})

test('staff’s branding overrides an earlier release’s theme directory, and a new logo also discards the directory’s dark logo', async () => {
  const app = await startFormerShop()
  const own = { name: 'Loom', logo: await createPngLogo('red'), texts: { 'frame.search': 'Finden' } }
  await app.node.settings.update(brandSetting, () => own)
  await publishTheme(app, { corners: 'pill' })
  expect(await read(app, 'shop')).toEqual({
    ...own,
    locale: 'de',
    footer,
    texts: { ...brand.texts, ...own.texts },
  })
  expect(await read(app, 'theme')).toMatchObject({ corners: 'pill' })
})

test('the branding form can remove the logos from an earlier release’s theme directory, and preserves its other fields', async () => {
  const app = await startFormerShop()
  const clerk = await AdminClient.at(app)
  const shown = readFormFields((await clerk.get('/admin/shop')).text, 'brand-form')
  expect((await clerk.post('/admin/shop', { ...shown, noLogo: 'true', noDarkLogo: 'true' })).status).toBe(303)
  expect(await read(app, 'shop')).toEqual({ name: 'Kiln', locale: 'de', footer, texts: brand.texts })
})
