/** Tests HTTPS on real nodes, with a real ACME server and with the operator's files. */

import { copyFileSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { Agent, type RequestOptions } from 'node:https'
import type { LookupFunction } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { makeCertificate } from '../../fixtures/certificate.ts'
import { pebbleRequirements, recentPebble, startPebble, type PebbleOptions } from '../../fixtures/pebble.ts'
import { until } from '../../fixtures/real-cluster.ts'
import { isListening, requestTls } from '../../fixtures/tls-client.ts'
import { linux, needs, program } from '../../harness/requirements.ts'
import { createSecret, createSite, type SiteHost } from './site.ts'

const withPebble = needs(linux, ...pebbleRequirements)

async function createAcmeSite(domain: string, options: PebbleOptions = {}) {
  const site = await createSite(domain, 3)
  const pebble = await startPebble({ httpPort: site.redirectPort, ...options })
  onTestFinished(pebble.close)
  Object.assign(site.env, { NODE_EXTRA_CA_CERTS: pebble.caFile, SOUK_ACME_URL: pebble.directoryUrl })
  const get = (host: string, more: RequestOptions = {}) =>
    requestTls({ host, port: site.port, servername: site.name, ca: pebble.root, ...more })
  const waitForPort = ({ address }: SiteHost, isOpen = true) =>
    until(
      `${address} is ${isOpen ? 'open' : 'closed'}`,
      async () => (await isListening(site.port, address)) === isOpen,
    )
  return { ...site, hosts: site.hosts as [SiteHost, SiteHost, SiteHost], pebble, get, waitForPort }
}

test(
  'three hosts get one certificate when the last one joins, and close their ports while others serve better',
  withPebble,
  async () => {
    const site = await createAcmeSite('bücher.test')
    const { hosts, pebble, get, waitForPort } = site
    const [first, second, third] = hosts
    pebble.setAddresses(site.name, site.addresses.toReversed())
    site.env['SOUK_ACME_EMAIL'] = 'operator@example.com'
    first.start('--expect=1')
    const error = await until('an order has failed', async () => (await first.status())?.certificate?.error)
    expect(error).toMatch(
      /^No node answers on port 80 at 127.0.0.2, 127.0.0.3\..*refused.*Retrying in 15 min/,
    )
    expect(await isListening(site.port)).toBe(false)

    for (const host of [second, third]) host.start(site.joinFlag)
    for (const host of hosts) await waitForPort(host)
    const pages = await Promise.all(site.addresses.map((address) => get(address)))
    expect(pages.map(({ status, serial }) => [status, serial])).toEqual(
      Array(3).fill([200, pages[0]?.serial]),
    )
    expect(pebble.log().match(/Issued certificate/g)).toHaveLength(1)

    expect((await site.souk('status', '--wait=1m')).stdout).toContain(
      'The certificate for xn--bcher-kva.test is valid until',
    )
    expect(await site.souk('events')).toMatchObject({ code: 0 })
    expect(await site.souk('primary', 'n2')).toMatchObject({ code: 0 })
    expect(await site.souk('backup', 'shop.backup')).toMatchObject({ code: 0 })
    writeFileSync(join(site.directory, 'wrong'), 'not-the-admin-token')
    expect((await site.souk('status', '--admin-token-file=wrong')).stderr).toContain('this key is unknown')
    const files = globSync(join(site.directory, '**')).filter((path) => statSync(path).isFile())
    const written = [
      ...files.map((path) => readFileSync(path, 'latin1')),
      ...hosts.map(({ log }) => log),
    ].join()
    expect(written.includes('BEGIN CERTIFICATE')).toBe(true)
    expect(written.includes('PRIVATE KEY')).toBe(false)

    // Like a browser, the client reuses its connections, and tries the next address if one refuses.
    const lookup: LookupFunction = (_name, _options, done) =>
      done(
        null,
        site.addresses.map((address) => ({ address, family: 4 })),
      )
    const agent = new Agent({ keepAlive: true, lookup })
    onTestFinished(() => agent.destroy())
    const outcomes = new Set<string>()
    let isRestarting = true
    const shopping = until('the restart is over', async () => {
      const sent = get(site.name, { agent, method: 'POST', path: '/api/guests' })
      outcomes.add(
        await sent.then(({ status, headers }) => `${status} ${String(headers['souk-node'])}`, String),
      )
      return !isRestarting
    })
    await until('the client is connected', () => outcomes.size > 0)
    expect(await first.exit('SIGTERM')).toBe(0)
    first.start()
    await waitForPort(first)
    isRestarting = false
    await shopping
    expect([...outcomes]).toEqual(['201 n1', '201 n2'])

    // Another secret cuts a node off from its peers, but not from the shoppers.
    const { socket } = await get(third.address, { agent })
    third.setSecret(createSecret('k1'))
    await waitForPort(third, false)
    await until('the idle connection is closed', () => socket.closed, 5_000)
    expect(await isListening(site.redirectPort, third.address)).toBe(false)
    await Promise.all([first, second].map((host) => host.exit('SIGKILL')))
    await waitForPort(third)
    expect((await get(third.address)).status).toBe(200)
  },
)

test(
  'the certificate is renewed while the former primary is down, and connections stay open',
  withPebble,
  async () => {
    const site = await createAcmeSite('shop.test', { lifetimeSeconds: 45 })
    const { hosts, pebble, get, waitForPort } = site
    const [first, second, third] = hosts
    pebble.setAddresses(site.name, site.addresses)
    first.start('--expect=1')
    for (const host of [second, third]) host.start(site.joinFlag)
    for (const host of hosts) await waitForPort(host)
    await until('all are voters', async () => (await second.status())?.condition.state === 'well')
    const agent = new Agent({ keepAlive: true })
    onTestFinished(() => agent.destroy())
    const { socket, serial } = await get(second.address, { agent })
    const validations = pebble.countValidations()
    await first.exit('SIGKILL')

    const serials = new Set([serial])
    const isRenewed = async ({ address }: SiteHost) => !serials.has((await get(address)).serial)
    const hasFailed = async () => Boolean((await second.status())?.certificate?.error)
    for (;;) {
      await until('a renewal has ended', async () => (await hasFailed()) || (await isRenewed(second)))
      expect((await get(second.address, { agent })).socket).toBe(socket)
      if (await hasFailed()) break
      // DNS lists the dead host first, so a renewal succeeds only if Pebble skips its validation.
      expect(pebble.countValidations()).toBe(validations)
      serials.add((await get(second.address)).serial)
    }
    pebble.setAddresses(site.name, site.addresses.toReversed())
    for (const host of [second, third]) await until('it is renewed', () => isRenewed(host))
    expect(pebble.countValidations()).toBeGreaterThan(validations)
    expect((await get(second.address, { agent })).socket).toBe(socket)
    expect((await second.status())?.certificate).toMatchObject({ state: 'valid', error: null })
    expect(second.log + third.log).not.toContain('closing the public ports')
  },
)

test(
  'the operator’s files are validated at the start, and reloaded on SIGHUP',
  needs(program('openssl')),
  async () => {
    const site = await createSite('shop.test', 1)
    const host = site.hosts[0]!
    const files = makeCertificate(host.directory, 'other.test')
    const flags = ['--expect=1', '--tls-cert-file', files.certificate, '--tls-key-file', files.key]
    host.start(...flags)
    expect(await host.exit()).toBe(2)
    expect(host.log).toContain('the certificate is for DNS:other.test, not for shop.test')

    makeCertificate(host.directory, site.name)
    const next = makeCertificate(site.directory, site.name)
    const readSerial = async () =>
      (await requestTls({ host: host.address, port: site.port, rejectUnauthorized: false })).serial
    host.start(...flags)
    await until('it listens', () => isListening(site.port))
    expect((await site.souk('status')).stderr).toContain('is not trusted: self-signed certificate')
    const before = await readSerial()
    copyFileSync(next.certificate, files.certificate)
    host.reload()
    await until('it has refused', () => host.log.includes('the key does not belong to the first certificate'))
    expect(await readSerial()).toBe(before)
    copyFileSync(next.key, files.key)
    host.reload()
    await until('it has the new certificate', async () => (await readSerial()) !== before)
  },
)

test(
  'an alias has a certificate and redirects, and a command replaces all certificates',
  withPebble,
  async () => {
    const site = await createAcmeSite('shop.test')
    const [host] = site.hosts
    const alias = 'www.shop.test'
    const admin = 'admin.shop.test'
    site.env['TEST_ADDRESSES'] = host.address
    for (const name of [site.name, alias, admin]) site.pebble.setAddresses(name, [host.address])
    host.start('--expect=1', `--alias=${alias}`, `--admin-url=https://${admin}:${site.port}`)
    await until('the other names have certificates', async () =>
      (await host.status())?.aliases.every(({ expiresAt }) => expiresAt !== null),
    )
    await site.waitForPort(host)
    const login = { servername: admin, path: '/admin/login', headers: { host: `${admin}:${site.port}` } }
    expect((await site.get(host.address, login)).status).toBe(200)
    const getAlias = () =>
      site.get(host.address, {
        servername: alias,
        path: '/a?b=1',
        headers: { host: `WWW.shop.test:${site.port}` },
      })
    const listSerials = async () => [(await site.get(host.address)).serial, (await getAlias()).serial]
    expect(await getAlias()).toMatchObject({
      status: 308,
      headers: { location: `https://shop.test:${site.port}/a?b=1` },
    })
    const before = await listSerials()
    expect(await site.souk('certificate', 'replace')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(alias),
    })
    expect(new Set([...before, ...(await listSerials())]).size).toBe(4)
  },
)

test(
  'a certificate is replaced when the CA moves its window into the past, as for a revocation',
  needs(linux, ...pebbleRequirements, recentPebble),
  async () => {
    const site = await createAcmeSite('shop.test', { hasRenewalInfo: true })
    const { pebble } = site
    const [host] = site.hosts
    site.env['TEST_ADDRESSES'] = host.address
    pebble.setAddresses(site.name, [host.address])
    const getSerial = async () => (await site.get(host.address)).serial
    const waitForWindows = (count: number) =>
      until(`${count} windows are known`, () => host.log.split('suggests a window').length > count)
    host.start('--expect=1')
    await site.waitForPort(host)
    await waitForWindows(1)
    const first = await getSerial()

    pebble.setWindow(first, new Date(Date.now() - 120_000), new Date(Date.now() - 60_000))
    host.reload()
    await until('it is replaced', async () => (await getSerial()) !== first)
    expect(pebble.log()).toContain('is a replacement of')

    // The CA refuses to let the new account name the certificate of the former one.
    await waitForWindows(3)
    expect(await site.souk('certificate', 'replace')).toMatchObject({ code: 0 })
    expect(pebble.log().match(/Issued certificate/g)).toHaveLength(3)
    expect(host.log).not.toContain('the certificate order failed')
  },
)
