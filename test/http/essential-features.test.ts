/** The pages of a shop without its optional features. */

import { expect, test } from 'vitest'
import { essentialFeatures } from '#http/features.ts'
import { defineShop } from '#node/modules.ts'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, placeGuestOrder } from './admin-client.ts'

/** Returns the local URLs to which a page links or sends a form, without their fragments. */
function listUrls(page: string, attribute: 'href' | 'action'): string[] {
  const matches = page.matchAll(new RegExp(`\\s(?:form)?${attribute}="(/(?!/)[^"#]*)`, 'g'))
  return [...matches].map(([, url = '']) => url.replaceAll('&amp;', '&'))
}

test('in a shop with only the essential features, no link or form leads to a page of an optional feature', async () => {
  const { app } = await stockedShop({ application: defineShop([]), http: { features: essentialFeatures } })
  const { id } = await placeGuestOrder(app, 'Ada')
  const clerk = await AdminClient.at(app)

  const urlsByPath = new Map(['/', '/admin'].map((path) => [path, path]))
  const deadLinks: string[] = []
  // The loop also visits the URLs that it adds. It requests each path once, with the first query found.
  for (const url of urlsByPath.values()) {
    const { status, text } = await clerk.get(url)
    if (status === 404 || status >= 500) deadLinks.push(url)
    for (const link of listUrls(text, 'href')) urlsByPath.getOrInsert(link.split('?')[0]!, link)
    for (const action of listUrls(text, 'action')) {
      // A path that has a route answers an unknown method with 405.
      const { status: probed } = await fetchFrom(app, action, { method: 'PATCH' })
      if (probed === 404) deadLinks.push(action)
    }
  }

  expect(deadLinks).toEqual([])
  expect([...urlsByPath.keys()]).toEqual(
    expect.arrayContaining(['/products/lamp', '/admin/stock', `/admin/orders/${id}`]),
  )
})
