/** Webhook posts reach their receivers, and SSRF attempts are blocked. */

import { expect, test } from 'vitest'
import { createUrlCheck, isPrivate, createHttpPoster } from '#server/network/http-client.ts'
import { startServer } from '#test/fixtures/local-server.ts'

const message = { headers: { 'webhook-id': '1' }, body: '{}' }

test.each([
  ['127.0.0.1', true],
  ['10.1.2.3', true],
  ['169.254.169.254', true],
  ['100.100.1.1', true],
  ['::1', true],
  ['::', true],
  ['fe80::1', true],
  ['fd12::1', true],
  ['::ffff:127.0.0.1', true],
  ['::ffff:c0a8:101', true],
  ['64:ff9b::a00:1', true],
  ['64:ff9b::808:808', false],
  ['2002:7f00:1::', true],
  ['8.8.8.8', false],
  ['172.32.0.1', false],
  ['2606:4700::1111', false],
  ['::ffff:8.8.8.8', false],
])('%s is private: %s', (address, expected) => {
  expect(isPrivate(address)).toBe(expected)
})

test('a POST reaches a private address only if the operator allows private addresses', async () => {
  let requests = 0
  const port = await startServer((_request, response) => {
    requests += 1
    response.end('thanks')
  })
  const refused = createHttpPoster({ toPrivate: false }, async () => [{ address: '127.0.0.1', family: 4 }])
  // All of these are loopback: plain, in other notations, and through DNS.
  for (const host of ['127.0.0.1', '2130706433', '0x7f.1', '[::ffff:127.0.0.1]', 'rebinding.example'])
    expect(await refused({ url: `http://${host}:${port}/`, ...message })).toEqual({
      status: null,
      text: expect.stringContaining('--webhooks-to-private-addresses'),
    })
  expect(requests).toBe(0)
  const allowed = createHttpPoster({ toPrivate: true }, async () => [{ address: '127.0.0.1', family: 4 }])
  const response = { status: 200, text: 'thanks' }
  expect(await allowed({ url: `http://127.0.0.1:${port}/`, ...message })).toEqual(response)
  expect(await allowed({ url: `http://shop.example:${port}/`, ...message })).toEqual(response)
})

test('a POST to a public address is refused unless it uses HTTPS', async () => {
  const post = createHttpPoster({ toPrivate: false }, async () => [{ address: '8.8.8.8', family: 4 }])
  expect((await post({ url: 'http://public.example/', ...message })).text).toContain('https')
  // Also when private addresses are allowed. The first address is loopback, so a failure leaks nothing.
  const port = await startServer((_request, response) => response.end('thanks'))
  const addresses = ['127.0.0.1', '8.8.8.8'].map((address) => ({ address, family: 4 }))
  const toBoth = createHttpPoster({ toPrivate: true }, async () => addresses)
  expect((await toBoth({ url: `http://public.example:${port}/`, ...message })).text).toContain('https')
})

test('a POST returns a redirect without following it, and at most 1,024 bytes of a response body', async () => {
  const port = await startServer(({ url }, response) => {
    if (url === '/moved') response.writeHead(302, { location: '/other' }).end('elsewhere')
    else response.end('x'.repeat(10_000_000))
  })
  const post = createHttpPoster({ toPrivate: true })
  const url = `http://127.0.0.1:${port}`
  expect(await post({ url: `${url}/moved`, ...message })).toEqual({ status: 302, text: 'elsewhere' })
  expect((await post({ url, ...message })).text).toBe('x'.repeat(1_024))
})

test('a POST to an unreachable host returns the reason instead of throwing', async () => {
  const post = createHttpPoster({ toPrivate: true }, async () => [])
  expect(await post({ url: 'http://127.0.0.1:1/', ...message })).toEqual({
    status: null,
    text: expect.stringContaining('ECONNREFUSED'),
  })
  expect(await post({ url: 'http://nobody.example/', ...message })).toEqual({
    status: null,
    text: 'the host name does not resolve',
  })
})

test.each([
  ['https://10.0.0.1/', false, '--webhooks-to-private-addresses'],
  ['https://inside.example/', false, '--webhooks-to-private-addresses'],
  ['http://outside.example/', true, 'only https'],
  ['http://unknown.example/', false, 'only https'],
  ['http://inside.example/', true, 'accepted'],
  ['https://outside.example/', false, 'accepted'],
  ['https://unknown.example/', false, 'accepted'],
])(
  'the URL check applies the address policy to %s without connecting (private addresses allowed: %s)',
  async (url, toPrivate, expected) => {
    const check = createUrlCheck({ toPrivate }, async (host) => {
      if (host === 'unknown.example') throw new Error('ENOTFOUND')
      return [{ address: host === 'inside.example' ? '192.168.1.1' : '8.8.8.8', family: 4 }]
    })
    expect((await check(url)) ?? 'accepted').toContain(expected)
  },
)
