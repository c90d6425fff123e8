import { expect, test } from 'vitest'
import { DnsResolver, resolveAll, type Lookup } from '#node/core/network/address.ts'

const noTimers = { timer: () => () => undefined }
const hosts: { readonly [name: string]: readonly string[] } = {
  all: ['10.0.0.1', '10.0.0.2', '10.0.0.2'],
  one: ['10.0.0.1', 'fd00::1'],
  modern: ['fd00::1', 'fd00::2'],
}
const lookUp: Lookup = async (host) => {
  const found = hosts[host]
  if (found === undefined) throw new Error('ENOTFOUND')
  return found.map((address) => ({ address, family: address.includes(':') ? 6 : 4 }))
}

test.each([
  ['all:9080', ['10.0.0.1:9080', '10.0.0.2:9080']],
  ['modern:9080', ['[fd00::1]:9080', '[fd00::2]:9080']],
  ['one:9080', ['one:9080']],
  ['nobody:9080', []],
  ['10.0.0.9:9080', ['10.0.0.9:9080']],
  ['[fd00::9]:9080', ['[fd00::9]:9080']],
])('%s resolves to %j', async (p2p, addresses) => {
  expect(await resolveAll(p2p, new DnsResolver(noTimers, lookUp))).toEqual(addresses)
})

test('hanging DNS lookups are limited and do not delay a cached name', async () => {
  const lookups: string[] = []
  const waiting: (() => void)[] = []
  const names = new DnsResolver(noTimers, async (host, options) => {
    lookups.push(host)
    if (host.startsWith('gone')) await new Promise<void>((resolve) => waiting.push(resolve))
    return await lookUp(host, options)
  })
  for (let attempt = 0; attempt < 10; attempt += 1)
    for (const host of ['gone1', 'gone2']) void names.resolve(host)
  const found = names.resolve('one')
  // The remaining libuv threads stay free for password hashing and file I/O.
  expect(lookups).toEqual(['gone1', 'gone2'])
  waiting[0]?.()
  expect(await found).toEqual(['10.0.0.1', 'fd00::1'])
  // The result is cached.
  expect(await names.resolve('one')).toEqual(['10.0.0.1', 'fd00::1'])
  expect(lookups).toEqual(['gone1', 'gone2', 'one'])
})
