/** The tokens of links leave the address bar. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { linksMax } from '#http/core/routes/link-tokens.ts'
import { OrderLinks } from '#http/shop/orders/order-links.ts'
import { fetchFrom, signer, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { placeGuestOrder } from '#test/http/admin-client.ts'
import { invite } from '#test/http/staff.ts'
import type { OrderId } from '#util/ids.ts'

test('every page that is opened by a link with a secret token redirects to a URL without the token', async () => {
  const { app } = await stockedShop()
  const order = ['', '/pay', '/invoices/1', '/invoices/1/pdf'].map((page) => `/orders/o1${page}`)
  for (const path of [...order, '/new-password', '/verify-email', '/admin/new-password']) {
    const { headers } = await fetchFrom(app, `${path}?new=true&token=secret`)
    expect(headers.get('location')).toMatch(new RegExp(`^${path}\\?new=true&link=[\\w-]{22}$`))
    expect(headers.get('set-cookie')).toMatch(/=secret; Max-Age=86400; Path=\/; HttpOnly; SameSite=Lax$/)
  }
})

test('two order links work in two tabs of one browser, even after a mail scanner has followed them', async () => {
  const { app } = await stockedShop()
  const links = new OrderLinks(signer, '', () => app.node.clusterTime.nowMs())
  const visitor = new Shopper(app)
  const tabs = new Map<string, string>()
  for (const name of ['Ada', 'Grace']) {
    const url = links.url({ id: (await placeGuestOrder(app, name)).id as OrderId })
    await new Shopper(app).open(url)
    await visitor.open(url)
    tabs.set(name, visitor.path)
  }
  for (const [name, path] of tabs) expect((await visitor.open(path)).text).toContain(name)
})

test('a page behind a secret link needs both the redirected URL and the cookie', async () => {
  const { app } = await stockedShop()
  const { token } = await invite(app, 'Ada', 'owner')
  const visitor = new Shopper(app)
  expect((await visitor.open(`/admin/new-password?token=${token}`)).status).toBe(200)
  expect((await new Shopper(app).open(visitor.path)).status).toBe(410)
  expect((await visitor.open('/admin/new-password')).status).toBe(410)
})

test('opening many secret links leaves only a limited number and size of cookies in the browser', async () => {
  const visitor = new Shopper((await stockedShop()).app)
  for (let count = 0; count <= linksMax; count++) await visitor.open(`/verify-email?token=t${count}`)
  await visitor.open(`/verify-email?token=${'a'.repeat(2_001)}`)
  expect(visitor.cookieHeader.match(/(?<==)\w+/g)).toEqual(['t1', 't2', 't3', 't4', 't5', 't6'])
  for (const letter of 'abc') await visitor.open(`/verify-email?token=${letter.repeat(1_500)}`)
  expect(visitor.cookieHeader.match(/(?<==)\w/g)).toEqual(['b', 'c'])
})

test('a secret link works while the cluster secret has several signing keys', async () => {
  const sign = signer.sign.bind(signer)
  const formerKeys = ['a', 'b', 'c'].map((letter) => letter.repeat(43))
  const spy = vi.spyOn(signer, 'sign').mockImplementation((...given) => [...sign(...given), ...formerKeys])
  onTestFinished(() => spy.mockRestore())
  const { app } = await stockedShop()
  const { token } = await invite(app, 'Ada', 'owner')
  expect((await new Shopper(app).open(`/admin/new-password?token=${token}`)).status).toBe(200)
})
