/** Downloads obey the address policy at every hop, and are bounded in size, time and redirects. */

import { expect, test } from 'vitest'
import { createDownloader } from '#server/network/downloader.ts'
import { startServer } from '#test/fixtures/local-server.ts'
import { inEnglish } from '#test/fixtures/messages.ts'

const options = { toPrivate: true, sizeBytesMax: 2 ** 20 }
const resolve = async (host: string) => [
  { address: host === 'public.example' ? '8.8.8.8' : '127.0.0.1', family: 4 },
]
const failure = (kind: string, text: string): object => ({ kind, reason: expect.stringContaining(text) })

async function startHost(): Promise<{ url: string; paths: string[] }> {
  const paths: string[] = []
  const port = await startServer(({ url = '' }, response) => {
    paths.push(url)
    const location = new URL(url, 'http://host').searchParams.get('to')
    if (location !== null) response.writeHead(302, { location }).end()
    else if (url === '/loop') response.writeHead(301, { location: '/loop' }).end()
    else if (url === '/busy') response.writeHead(429, { 'retry-after': '7' }).end()
    else if (url === '/declared') response.writeHead(200, { 'content-length': 2 ** 21 }).write('x')
    else if (url === '/endless') response.write(Buffer.alloc(2 ** 21))
    else if (url === '/cut')
      response.writeHead(200, { 'content-length': 9 }).write('x', () => response.destroy())
    else if (url === '/stalled') response.write('x')
    else if (url !== '/silent') response.end('bytes')
  })
  return { url: `http://old.example:${port}`, paths }
}

test.each([
  ['/?to=/photo', { kind: 'body', bytes: Buffer.from('bytes') }],
  ['/busy', { kind: 'status', status: 429, retryAfterMs: 7_000 }],
  ['/loop', failure('refused', 'more than 5 times')],
  ['/?to=file:///etc/passwd', failure('refused', 'not valid')],
  ['/?to=http://public.example:81/', failure('refused', 'only https')],
  ['/declared', failure('refused', 'larger than 1 MB')],
  ['/endless', failure('refused', 'larger than 1 MB')],
  ['/cut', { kind: 'no-response' }],
])('downloading %s gives the expected body, status or refusal', async (path, expected) => {
  const { url } = await startHost()
  const result = await createDownloader(options, resolve)(`${url}${path}`)
  expect('reason' in result ? inEnglish(result) : result).toMatchObject(expected)
})

test.each([
  ['/silent', { headMs: 20, totalMs: 60_000 }],
  ['/stalled', { headMs: 60_000, totalMs: 20 }],
])('downloading %s times out', async (path, timeouts) => {
  const { url } = await startHost()
  const result = await createDownloader({ ...options, timeouts }, resolve)(`${url}${path}`)
  expect(inEnglish(result)).toEqual(failure('no-response', 'within 0.02 seconds'))
})

test('a download from a private address is refused unless the operator allows private addresses', async () => {
  const { url, paths } = await startHost()
  const download = createDownloader({ ...options, toPrivate: false }, resolve)
  for (const target of [url, url.replace('old.example', '0x7f.1'), 'http://old.example/', 'https://[::1]/'])
    expect(await download(target)).toEqual(failure('refused', '--webhooks-to-private-addresses'))
  expect(paths).toEqual([])
})

test('an http:// URL that the address policy forbids is downloaded over HTTPS instead', async () => {
  const download = createDownloader({ ...options, toPrivate: false }, async () => [])
  const result = await download('http://old.example/1.jpg')
  expect(result).toEqual(failure('no-response', 'https is allowed, which failed with the host name'))
})
