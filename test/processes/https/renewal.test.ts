// @module-tag slow

/** Real nodes renew their certificate at a real ACME server. */

import { Agent } from 'node:https'
import { expect, onTestFinished, test } from 'vitest'
import { pebbleRequirements, recentPebble } from '#test/fixtures/pebble.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { linux, needs } from '#test/harness/requirements.ts'
import { createAcmeSite, withPebble } from './acme-site.ts'
import { type SiteHost } from './site.ts'

test(
  'the certificate is renewed while the former primary is down, without closing open connections',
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
  'a certificate is replaced when the CA moves its suggested renewal window into the past, as it does before a revocation',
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
