// @module-tag slow

/** Tests HTTPS on real nodes, with a real ACME server and with the operator's files. */

import { copyFileSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { Agent } from 'node:https'
import type { LookupFunction } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { isListening, requestTls } from '#test/fixtures/tls-client.ts'
import { needs, program } from '#test/harness/requirements.ts'
import { createAcmeSite, withPebble } from './acme-site.ts'
import { createSecret, createSite } from './site.ts'

test(
  'three hosts share one ACME certificate, which is issued once all have joined, and a host that is cut off from its peers closes its public ports while those peers serve',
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
    const restart = { isOver: false }
    const shop = async (): Promise<void> => {
      while (!restart.isOver) {
        const sent = get(site.name, { agent, method: 'POST', path: '/api/guests' })
        outcomes.add(
          await sent.then(({ status, headers }) => `${status} ${String(headers['souk-node'])}`, String),
        )
        await sleep(50)
      }
    }
    onTestFinished(() => void (restart.isOver = true))
    const shopping = shop()
    await until('the client is connected', () => outcomes.size > 0)
    expect(await first.exit('SIGTERM')).toBe(0)
    first.start()
    await waitForPort(first)
    restart.isOver = true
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
  'certificate and key files from the operator are validated at startup, and reloaded on SIGHUP',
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
    // The command gives up after five seconds, and a new node on a busy machine may need longer.
    await expect
      .poll(async () => (await site.souk('status')).stderr)
      .toContain('is not trusted: self-signed certificate')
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
  'an alias domain gets its own certificate and redirects to the shop, and `souk certificate replace` replaces all certificates',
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
