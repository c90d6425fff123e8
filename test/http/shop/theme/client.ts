import { expect } from 'vitest'
import { asAdmin, fetchFrom, stockedShop, type TestNode, type TestResponse } from '#test/fixtures/shop.ts'
import { createPhoto, put } from '#test/http/shop/collections/client.ts'

/** An uploaded font. */
export const font = { name: 'own.woff2', base64: btoa('wOF2 own') }
/** Returns the text of a page. */
export const page = async (app: TestNode, path = '/'): Promise<string> => (await fetchFrom(app, path)).text
/** Returns a resource of the admin API. */
export const read = async (app: TestNode, path: string) =>
  (await fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin })).json

/** Changes fields of the theme's draft. */
export async function patchDraft(
  app: TestNode,
  json: object,
  headers: object = asAdmin,
): Promise<TestResponse> {
  return await fetchFrom(app, '/api/admin/theme/draft', { method: 'PATCH', headers: { ...headers }, json })
}

/** Publishes the draft with further fields. */
export async function publishTheme(app: TestNode, fields: object = {}): Promise<void> {
  expect(await patchDraft(app, fields)).toMatchObject({ status: 200 })
  const published = await fetchFrom(app, '/api/admin/theme/publish', { method: 'POST', headers: asAdmin })
  expect(published.json['changes']).toEqual([])
}

/** Returns the fields of a theme that uses every part, for a shop with `stock` and the collection `picks`. */
export function createFullTheme(src: string) {
  const image = { src, alt: 'A kiln' }
  const button = { label: 'Look', href: '/products' }
  const picks = { label: 'Picks', href: '/collections/picks' }
  return {
    announcement: { text: 'Free shipping', href: '/products' },
    menu: [{ label: 'Shop', href: '/products', links: [picks] }, picks],
    footerColumns: [{ label: 'Ours', links: [picks] }],
    home: [
      { type: 'banner', heading: 'Welcome', text: '<p>Come in.</p>', image, button },
      { type: 'collection-list', collections: ['picks'] },
      { type: 'image-with-text', heading: 'Story', text: '<p>Since 1990.</p>', image, button },
      { type: 'text', heading: 'Promise', text: '<p>It <a href="/">lasts</a>.</p>' },
      { type: 'collection', collection: 'picks' },
      { type: 'products', heading: 'Chosen', products: ['lamp'] },
    ],
  }
}

/** Starts a shop that has published the full theme. */
export async function themedShop(): Promise<TestNode> {
  const { app } = await stockedShop()
  await put(app, 'collections/picks', { title: 'Picks', products: ['shirt'] })
  const body = new Uint8Array(await createPhoto('red', 1_280))
  const { json } = await fetchFrom(app, '/api/admin/images', { headers: asAdmin, type: 'image/png', body })
  await publishTheme(app, createFullTheme(String(json['src'])))
  return app
}
