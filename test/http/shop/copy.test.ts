/** What visitors and staff see of a copy of the shop. */

import { expect, test } from 'vitest'
import { forkTimeline } from '#node/ops/backup/fork.ts'
import { withGateway } from '#test/fixtures/paypal/connection.ts'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { putSnippets } from '#test/fixtures/snippets.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import type { ClusterId } from '#util/ids.ts'

test('a restored test copy of a shop shows a banner and `noindex`, and has no sitemap, no custom code snippets and no online payment', async () => {
  const { app } = await stockedShop(withGateway())
  await putSnippets(app, [
    { html: '<script src="https://a.example/t.js"></script>', origins: ['https://a.example'] },
  ])
  const headers = (await AdminClient.at(app)).headers()
  const look = async () => {
    const { text } = await fetchFrom(app, '/products/lamp')
    return {
      hasBanner: text.includes('copy-banner'),
      hasAdminBanner: (await fetchFrom(app, '/admin', { headers })).text.includes('copy-banner'),
      isIndexed: !text.includes('noindex'),
      hasSitemap: (await fetchFrom(app, '/robots.txt')).text.includes('Sitemap'),
      hasSnippet: text.includes('a.example/t.js'),
      methods: app.node.payments.listMethods(),
    }
  }
  const live = { isIndexed: true, hasSitemap: true, hasSnippet: true }
  expect(await look()).toEqual({ ...live, hasBanner: false, hasAdminBanner: false, methods: ['online'] })
  // A member that joins a copy learns that after its start, when it may have cached pages.
  const [id, parent] = ['7', '1'].map((digit) => digit.repeat(32)) as [ClusterId, ClusterId]
  app.host.stores.shop.transaction((tables) =>
    forkTimeline(tables, { id, parent, members: [], isCopy: true }),
  )
  const copy = { isIndexed: false, hasSitemap: false, hasSnippet: false }
  expect(await look()).toEqual({ ...copy, hasBanner: true, hasAdminBanner: true, methods: [] })
})
