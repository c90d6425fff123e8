import sharp from 'sharp'
import { expect, test } from 'vitest'
import { createPngLogo, toSvg } from '#test/fixtures/logos.ts'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'

const logo = await createPngLogo('black')
const darkLogo = await createPngLogo('white')
const put = (app: TestNode, json: object) =>
  fetchFrom(app, '/api/admin/shop', { method: 'PUT', headers: asAdmin, json })

async function readColor(app: TestNode, path: string): Promise<string> {
  const file = await (await app.app.fetch(new Request(app.url + path))).bytes()
  return (await sharp(file).raw().toBuffer()).toString('hex', 0, 3)
}

/** Returns the color of the dark logo, and the color behind the logo in dark mode. */
async function readDarkMode(app: TestNode): Promise<(string | undefined)[]> {
  const url = /<source srcset="([^"]+)" media="\(prefers-color-scheme: dark\)"/.exec(
    (await fetchFrom(app, '/')).text,
  )
  const { text: css } = await fetchFrom(app, '/assets/shop.css')
  const background = /dark\)\{.*\.site-header \.brand img\{background:(#\w+)/.exec(css)?.[1]
  return [url === null ? undefined : await readColor(app, url[1]!), background]
}

test('dark mode shows the dark logo, or else the logo on its own background', async () => {
  const { app } = await startShop()
  const submit = async (name: string, value: string | File): Promise<number> => {
    const body = new FormData()
    body.set(
      'revision',
      (await fetchFrom(app, '/api/admin/shop', { headers: asAdmin })).headers.get('etag')!.slice(1, -1),
    )
    body.set(name, value)
    const headers = (await AdminClient.at(app)).headers()
    return (await app.app.fetch(new Request(`${app.url}/admin/shop`, { method: 'POST', headers, body })))
      .status
  }
  expect((await put(app, { darkLogo })).json).toMatchObject({ errors: [{ path: 'darkLogo' }] })
  await put(app, { logo, paper: '#fff8ee' })
  expect(await readDarkMode(app)).toEqual([undefined, undefined])
  await publishTheme(app, { darkMode: true })
  expect(await readDarkMode(app)).toEqual([undefined, '#fff8ee'])
  expect(await submit('darkLogo', new File([toSvg('white')], 'a.gif', { type: 'image/gif' }))).toBe(400)
  expect(
    await submit('darkLogo', new File([Buffer.from(darkLogo.base64, 'base64')], 'a.png', darkLogo)),
  ).toBe(303)
  await submit('name', 'Kiln')
  expect(await readDarkMode(app)).toEqual(['ffffff', undefined])
  await submit('noDarkLogo', 'true')
  expect(await readDarkMode(app)).toEqual([undefined, '#fff8ee'])
})

test('a shop with a dark background always shows the dark logo', async () => {
  const { app } = await startShop()
  await put(app, { logo, darkLogo, paper: '#111113' })
  const url = /class="brand"[^]*? src="([^"]+)"/.exec((await fetchFrom(app, '/')).text)?.[1]
  expect(await readColor(app, url!)).toBe('ffffff')
})
