import sharp from 'sharp'
import { asAdmin, fetchFrom, type TestNode, type TestResponse } from '#test/fixtures/shop.ts'

/** Sends a PUT to a path below `/api/admin`. */
export async function put(app: TestNode, path: string, json: object, etag?: string): Promise<TestResponse> {
  const headers = { ...asAdmin, ...(etag === undefined ? {} : { 'if-match': etag }) }
  return await fetchFrom(app, `/api/admin/${path}`, { method: 'PUT', headers, json })
}

/** Returns the handles of a collection's products, as the store API lists them. */
export async function listHandles(app: TestNode, handle: string, query = ''): Promise<unknown[] | undefined> {
  const { json } = await fetchFrom(app, `/api/collections/${handle}/products${query}`)
  return json['items']?.map((product) => product['handle'])
}

/** Returns a small PNG of one color. */
export async function createPhoto(background: string, width = 40): Promise<Uint8Array> {
  return await sharp({ create: { width, height: 30, channels: 3, background } })
    .png()
    .toBuffer()
}
