/** What a real browser makes of a link's redirect, and of the policy of private pages. */

import { describe, expect, test } from 'vitest'
import { OrderLinks } from '#http/shop/orders/order-links.ts'
import { signer, stock } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { placeGuestOrder } from '#test/http/admin-client.ts'
import type { OrderId } from '#util/ids.ts'
import { chromium } from './browser.ts'
import { logInToAdmin, visitedShop } from './visited-shop.ts'

describe('origins', needs(chromium), () => {
  const shop = visitedShop(stock)
  const secureShop = visitedShop(stock, 1, { publicUrl: 'https://shop.example' })

  test('an order link that is clicked on another site opens the order without JavaScript, and still works after a reload', async () => {
    const { id } = await placeGuestOrder(shop.app, 'Ada', 'SHIRT-S')
    const links = new OrderLinks(signer, shop.url, () => shop.app.node.clusterTime.nowMs())
    const { page, errors } = await shop.visit({ javaScriptEnabled: false })
    const body = `<a href="${links.url({ id: id as OrderId })}">Order</a>`
    await page.route('http://mail.example/', (route) => route.fulfill({ contentType: 'text/html', body }))
    await page.goto('http://mail.example/')
    await page.click('a')
    await page.waitForURL(/\?link=[\w-]+$/)
    await page.reload()
    expect(await page.textContent('main')).toContain('Ada')
    // The shirt's image is at another host.
    expect(await page.getAttribute('main img', 'src')).toBe('/drawings/placeholder.svg')
    expect(errors).toEqual([])
  })

  test('a stylesheet may load an image from another origin on a public page such as the search, but not on a private page such as the login', async () => {
    const { page, errors } = await shop.visit({ serviceWorkers: 'block' })
    const requested: string[] = []
    await page.route('http://other.example/*', (route) => {
      requested.push(route.request().url())
      return route.fulfill({ status: 204 })
    })
    const addBackground = async (path: string): Promise<void> => {
      await page.goto(path)
      const rule = `body { background: url(http://other.example${path}) !important }`
      await page.evaluate(`document.styleSheets[0].insertRule('${rule}')`)
    }
    await addBackground('/login')
    await expect.poll(() => errors.join()).toMatch(/other\.example\/login.*Content Security Policy/)
    await addBackground('/search')
    await expect.poll(() => requested).toEqual(['http://other.example/search'])
  })

  test('staff of an HTTPS shop can log in over plain HTTP at localhost, as through a tunnel to a node', async () => {
    const { page } = await secureShop.visit()
    await logInToAdmin(page)
    expect((await page.context().cookies()).map(({ name }) => name)).toContain('__Host-souk_admin')
  })
})
