/** The names that `souk init` adds to a domain. */

import { expect, test } from 'vitest'
import { findOtherNames } from '#cli/host/init.ts'
import { parseFlags } from '#server/flags/flags.ts'

const needed = [
  '--name=n1',
  '--data=/tmp/x',
  '--secret-file=s',
  '--admin-token-file=a',
  '--http=127.0.0.1:8081',
  '--p2p=127.0.0.1:9081',
  '--https=[::]:443',
  '--http-redirect=[::]:80',
  '--public-url=https://www.shop.example',
]

function find(adminAddresses: string[], ...flags: string[]) {
  const resolve = async (name: string) => (name === 'admin.shop.example' ? adminAddresses : ['192.0.2.1'])
  return findOtherNames({ resolve, zone: null }, parseFlags([...needed, ...flags], {}, 'localhost'))
}

test('`souk init` uses admin.DOMAIN for the admin only if that name resolves to the shop’s hosts', async () => {
  const alias = { SOUK_ALIAS: 'shop.example' }
  expect(await find(['192.0.2.1'])).toEqual({ ...alias, SOUK_ADMIN_URL: 'https://admin.shop.example' })
  expect(await find([])).toEqual(alias)
  expect(await find(['192.0.2.1', '192.0.2.9'])).toEqual(alias)
  expect(await find(['192.0.2.1'], '--admin-http=127.0.0.1:9090')).toEqual(alias)
})

test('the bare domain of a delegated shop redirects, also if it has a host that is no name server', async () => {
  const findFor = (bare: string[]) => {
    const records: Record<string, string[]> = { 'www.shop.example': ['192.0.2.1'], 'shop.example': bare }
    const names = { zone: 'nodes.shop.example', resolve: async (name: string) => records[name] ?? [] }
    return findOtherNames(names, parseFlags(needed, {}, 'localhost'))
  }
  expect(await findFor(['192.0.2.1', '192.0.2.3'])).toEqual({ SOUK_ALIAS: 'shop.example' })
  expect(await findFor(['198.51.100.1'])).toEqual({})
})
