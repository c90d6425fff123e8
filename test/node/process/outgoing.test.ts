/** Posts reach the receivers that they should, and no machine inside of the operator's network by any detour. */
import { createServer } from 'node:http'
import type { RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { createUrlCheck, isPrivate, outgoingPosts } from '../../../node/process/outgoing.ts'

async function receiver(answer: RequestListener): Promise<number> {
  const server = createServer(answer)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => {
    server.closeAllConnections()
    server.close()
  })
  return (server.address() as AddressInfo).port
}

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

test('a post reaches a private address only when the operator allows it', async () => {
  let requests = 0
  const port = await receiver((_request, response) => {
    requests += 1
    response.end('thanks')
  })
  const refused = outgoingPosts({ toPrivate: false }, async () => [{ address: '127.0.0.1', family: 4 }])
  // Each of these is this machine: by its address, in other notations, and by a name that leads here.
  for (const host of ['127.0.0.1', '2130706433', '0x7f.1', '[::ffff:127.0.0.1]', 'rebinding.example'])
    expect(await refused({ url: `http://${host}:${port}/`, ...message })).toEqual({
      status: null,
      text: expect.stringContaining('--webhooks-to-private-addresses'),
    })
  expect(requests).toBe(0)
  const allowed = outgoingPosts({ toPrivate: true }, async () => [{ address: '127.0.0.1', family: 4 }])
  const answer = { status: 200, text: 'thanks' }
  expect(await allowed({ url: `http://127.0.0.1:${port}/`, ...message })).toEqual(answer)
  expect(await allowed({ url: `http://shop.example:${port}/`, ...message })).toEqual(answer)
})

test('customers’ data leave the own network only by https', async () => {
  const post = outgoingPosts({ toPrivate: false }, async () => [{ address: '8.8.8.8', family: 4 }])
  expect((await post({ url: 'http://public.example/', ...message })).text).toContain('https')
  // Nor where private addresses are allowed. The first one is this machine, so nobody else would get it.
  const port = await receiver((_request, response) => response.end('thanks'))
  const addresses = ['127.0.0.1', '8.8.8.8'].map((address) => ({ address, family: 4 }))
  const toBoth = outgoingPosts({ toPrivate: true }, async () => addresses)
  expect((await toBoth({ url: `http://public.example:${port}/`, ...message })).text).toContain('https')
})

test('a redirect is not followed, and of a long answer only the beginning is read', async () => {
  const port = await receiver(({ url }, response) => {
    if (url === '/moved') response.writeHead(302, { location: '/other' }).end('elsewhere')
    else response.end('x'.repeat(10_000_000))
  })
  const post = outgoingPosts({ toPrivate: true })
  const url = `http://127.0.0.1:${port}`
  expect(await post({ url: `${url}/moved`, ...message })).toEqual({ status: 302, text: 'elsewhere' })
  expect((await post({ url, ...message })).text).toBe('x'.repeat(1_024))
})

test('a receiver that is not there gives a reason', async () => {
  const post = outgoingPosts({ toPrivate: true }, async () => [])
  expect(await post({ url: 'http://127.0.0.1:1/', ...message })).toEqual({
    status: null,
    text: expect.stringContaining('ECONNREFUSED'),
  })
  expect(await post({ url: 'http://nobody.example/', ...message })).toEqual({
    status: null,
    text: 'nobody knows this host',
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
])('%s is checked before it is saved; private addresses allowed: %s', async (url, toPrivate, expected) => {
  const check = createUrlCheck({ toPrivate }, async (host) => {
    if (host === 'unknown.example') throw new Error('ENOTFOUND')
    return [{ address: host === 'inside.example' ? '192.168.1.1' : '8.8.8.8', family: 4 }]
  })
  expect((await check(url)) ?? 'accepted').toContain(expected)
})
