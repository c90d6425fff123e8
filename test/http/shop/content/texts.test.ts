import { expect, test } from 'vitest'
import { brandSetting } from '#node/shop/theme/settings.ts'
import { startShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

test('saving one group or search result of storefront texts leaves the other texts unchanged, and so does saving the branding form', async () => {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  const read = () => app.node.settings.read(brandSetting).value
  const save = async (path: string, change: object, form = 'settings-form') =>
    await clerk.post(path, { ...readFormFields((await clerk.get(path)).text, form), ...change })
  await save('/admin/texts?group=frame', { 'texts.frame.cart': 'Tote' })
  await save('/admin/texts?q=pay+NOW', { 'texts.pay.now': 'Settle up' })
  expect((await clerk.get('/admin/shop')).text).not.toContain('name="texts.')
  await save('/admin/shop', { name: 'Kiln' }, 'brand-form')
  expect(read()).toEqual({ name: 'Kiln', texts: { 'frame.cart': 'Tote', 'pay.now': 'Settle up' } })
  const refused = await save('/admin/texts?q=tote', { 'texts.frame.cart': '{' })
  expect(refused.status).toBe(400)
  expect(refused.text).toContain('id="texts-frame-cart-error"')
  await save('/admin/texts?q=tote', { 'texts.frame.cart': '' })
  expect(read()).toEqual({ name: 'Kiln', texts: { 'pay.now': 'Settle up' } })
})

test('saving a content page that contains a form or a script warns that shoppers won’t see them', async () => {
  const { app } = await startShop()
  const clerk = await AdminClient.at(app)
  const text = '<p>Hi</p><form></form><script></script>'
  const { headers } = await clerk.post('/admin/pages', { title: 'Contact', text })
  const page = await clerk.get(headers.get('location') ?? '')
  expect(page.text).toMatch(/Pages saved[^]*won’t see these parts of the text: form, script\./)
})
