/** A node identifies a client by its connection, or by the header of a trusted proxy. */

import { BlockList } from 'node:net'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { ClientIpResolver } from '#http/core/server/client-ip.ts'
import { computeIpLimits } from '#http/core/server/rate-limits/ip-limits.ts'
import type { HttpServer } from '#http/core/server/server.ts'
import { trustedProxies } from '#server/flags/flag-values.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { startShop, type LogLine } from '#test/fixtures/shop.ts'

const logged: LogLine[] = []
const log = (level: string) => (data: object, message: string) => void logged.push({ level, data, message })
const logger = { debug: log('debug'), info: log('info'), warn: log('warn'), error: log('error') }

function clients(proxies: BlockList = new BlockList(), isPublicUrlSecure = false): ClientIpResolver {
  return new ClientIpResolver({ trustedProxies: proxies, isPublicUrlSecure }, logger)
}
const from = (remoteAddress: string | undefined, headers: { [name: string]: string } = {}) => ({
  headers,
  socket: { remoteAddress },
})
const forwardedFor = (chain: string, direct = '10.0.0.1') => from(direct, { 'x-forwarded-for': chain })

describe('the client IP address', () => {
  test.each([
    ['192.0.2.7', '192.0.2.7'],
    ['::ffff:192.0.2.7', '192.0.2.7'],
    ['2001:db8:1:a1b2:3:4:5:6', '2001:db8:1:a100::/56'],
    ['2001:db8::1', '2001:db8:0:0::/56'],
    ['::1', '0:0:0:0::/56'],
    ['fe80::1%eth0', 'fe80:0:0:0::/56'],
    [undefined, 'unknown'],
  ])('the client address %s is rate-limited as %s', (address, expected) => {
    expect(clients().resolve(from(address))).toBe(expected)
  })

  test('IPv6 addresses count as one client exactly when they share the first 56 bits', async () => {
    const group = fc.integer({ min: 0, max: 2 }).map((value) => (value === 2 ? 'ab12' : String(value)))
    const address = fc.array(group, { minLength: 8, maxLength: 8 }).map((groups) => groups.join(':'))
    await fc.assert(
      fc.property(address, address, (one, other) => {
        const network = new BlockList()
        network.addSubnet(one, 56, 'ipv6')
        const isSame = clients().resolve(from(one)) === clients().resolve(from(other))
        expect(isSame).toBe(network.check(other, 'ipv6'))
      }),
    )
  })

  const proxies = trustedProxies.parse('10.0.0.0/8, fd00::/8')
  test.each([
    ['192.0.2.7', '192.0.2.7'],
    // The client's own entries come before those that the proxy appended.
    ['1.1.1.1, 192.0.2.7', '192.0.2.7'],
    ['1.1.1.1, 192.0.2.7, 10.3.3.3, fd00::5', '192.0.2.7'],
    ['10.3.3.3, 10.3.3.4', '10.3.3.3'],
    ['192.0.2.7:4711', '192.0.2.7'],
    ['[2001:db8:1:2::9]:4711', '2001:db8:1:0::/56'],
    ['::ffff:c000:207', '192.0.2.7'],
    ['192.0.2.7, unknown', '10.0.0.1'],
    ['', '10.0.0.1'],
  ])('behind a trusted proxy, X-Forwarded-For “%s” resolves to %s', (chain, expected) => {
    expect(clients(proxies).resolve(forwardedFor(chain))).toBe(expected)
    expect(clients(proxies).resolve(forwardedFor(chain, '::ffff:10.0.0.1'))).toBe(expected)
  })

  test('an untrusted client cannot spoof its address, and an untrusted private proxy is logged once', () => {
    const all = clients(proxies)
    expect(all.resolve(forwardedFor('1.1.1.1', '192.0.2.7'))).toBe('192.0.2.7')
    expect(logged).toEqual([])
    for (let count = 0; count < 3; count += 1)
      expect(all.resolve(forwardedFor('1.1.1.1', '127.0.0.1'))).toBe('127.0.0.1')
    expect(logged).toMatchObject([{ level: 'warn', data: { address: '127.0.0.1' } }])
  })

  test.each([
    ['https', true],
    ['HTTPS', true],
    ['http', false],
    ['https, http', true],
    ['gopher', true],
  ])('X-Forwarded-Proto “%s” from a trusted proxy makes isSecure return %s', (scheme, expected) => {
    const headers = { 'x-forwarded-proto': scheme }
    expect(clients(proxies, true).isSecure(from('10.0.0.1', headers))).toBe(expected)
    expect(clients(proxies, true).isSecure(from('192.0.2.7', headers))).toBe(true)
    expect(clients(proxies, false).isSecure(from('192.0.2.7', headers))).toBe(false)
  })
})

test.each([
  '',
  'proxy.example',
  '10.0.0.0/33',
  '10.0.0.0/0',
  '::/0',
  'fd00::/129',
  '10.0.0.1,',
  '10.0.0.0/8/8',
])('the invalid --trusted-proxy value “%s” is refused', (text) => {
  expect(trustedProxies.safeParse(text).success).toBe(false)
})

test.each(['fe80::1%br-lan', 'fe80::%eth0.100/64'])(
  '--trusted-proxy accepts “%s”, an IPv6 address with an interface name',
  (text) => {
    expect(trustedProxies.parse(text).check('fe80::1', 'ipv6')).toBe(true)
  },
)

describe('behind a TLS proxy', () => {
  let server: HttpServer

  async function listen(proxies: string): Promise<void> {
    const { app } = await startShop({ http: { trustedProxies: trustedProxies.parse(proxies) } })
    server = await listenLocally(app.app)
  }
  const post = async (path: string, client: string, json: object): Promise<Response> =>
    await fetch(`http://127.0.0.1:${server.port}${path}`, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        'x-forwarded-for': client,
        'x-forwarded-proto': 'https',
      },
      body: JSON.stringify(json),
    })

  test('behind a TLS proxy, failed logins of one client do not lock others out, and cookies are Secure', async () => {
    await listen('127.0.0.1')
    const ada = { email: 'ada@example.org', password: 'correct horse' }
    const made = await post('/api/accounts', '192.0.2.1', ada)
    expect(made.status).toBe(201)
    expect(made.headers.get('set-cookie')).toEqual(expect.stringContaining('; Secure'))
    const guess = async (count: number): Promise<number> =>
      (await post('/api/session', '192.0.2.2', { email: `${count}@example.org`, password: 'wrong' })).status
    for (let count = 0; count < computeIpLimits(1_000).loginFailures; count += 1)
      expect(await guess(count)).toBe(401)
    expect(await guess(0)).toBe(429)
    expect((await post('/api/session', '192.0.2.1', ada)).status).toBe(200)
  })

  test('the headers of an untrusted proxy are ignored', async () => {
    await listen('192.0.2.99')
    const made = await post('/api/guests', '192.0.2.1', {})
    expect(made.status).toBe(201)
    expect(made.headers.get('set-cookie')).toEqual(expect.not.stringContaining('Secure'))
  })
})
