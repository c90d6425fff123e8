/** `souk init` and `souk configure` with a delegated name. `npm run test:delegation` has the real DNS. */

import { expect, test } from 'vitest'
import { Preflight } from '#cli/host/preflight.ts'
import type { Delegation } from '#node/ops/balancer/port.ts'
import { createHosts, requirements } from './hosts.ts'

const zone = 'nodes.shop.localhost'

function delegate(...addresses: string[]): Delegation {
  const records = addresses.map((address, index) => ({
    name: `ns${index}.shop.localhost`,
    address,
    ttlSeconds: 300,
  }))
  return {
    nameServers: records.map(({ name }) => name),
    records,
    balancedNames: ['shop.localhost'],
    fixedRecords: [],
    unreadNames: [],
  }
}

test(
  '`souk init` finds a delegation, and prints the records of a host that it lacks',
  requirements,
  async () => {
    const { a, port, records } = await createHosts()
    records.length = 0
    a.machine.readDelegation = async (name) => (name === zone ? delegate('127.0.42.2') : null)
    await expect(a.init({}, { SOUK_DNS: `127.0.42.1:${port + 4}` })).rejects.toThrow(
      /not delegated to this host.*ns0\.shop\.localhost \(127\.0\.42\.2\).*correct its address.*\n +debian\.shop\.localhost\. +A +PUBLIC_ADDRESS\n +nodes\.shop\.localhost\. +NS +debian\.shop\.localhost\.\n/,
    )
  },
)

test(
  'the checks pass without an address of the domain, and refuse to drop a zone that is in use',
  requirements,
  async () => {
    const { a, port, records } = await createHosts()
    records.length = 0
    a.machine.readDelegation = async () => delegate('127.0.42.1', '127.0.42.2')
    const settings = {
      SOUK_PUBLIC_URL: 'https://shop.localhost',
      SOUK_HTTPS: `127.0.42.1:${port}`,
      SOUK_DNS: `127.0.42.1:${port + 4}`,
      SOUK_DNS_ZONE: zone,
    }
    await using preflight = new Preflight(a.machine, settings, null)
    await preflight.holdPorts()
    expect(await preflight.checkDomain()).toEqual({ own: ['127.0.42.1'], others: ['127.0.42.2'] })
    preflight.finish()

    await using second = new Preflight(a.machine, settings, null)
    await second.holdPorts()
    await second.checkFormerZone(zone)
    expect(() => second.finish()).toThrow(
      /can't serve DNS.*EADDRINUSE[^]*still the target of shop\.localhost\./,
    )
  },
)

test('`souk init` asks if only the domain with www leads to the delegated name', requirements, async () => {
  const { a } = await createHosts()
  a.machine.readDelegation = async () => ({
    ...delegate('127.0.42.1'),
    balancedNames: ['www.shop.localhost'],
  })
  await expect(a.init()).rejects.toThrow(/Give --domain www\.shop\.localhost,.*add --dns-zone nodes\./)
  expect(a.files.stored).toEqual({})
})
