/**
 * For `node --import`: makes every name below `.test` resolve to the addresses in TEST_ADDRESSES, without a
 * change to the machine.
 */

import dns, { type LookupOptions } from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'

const addresses = (process.env['TEST_ADDRESSES'] ?? '').split(',').map((address) => ({ address, family: 4 }))
const { lookup } = dns
const { lookup: lookupAsync } = dns.promises

Object.assign(dns, {
  lookup: (host: string, options: LookupOptions, done: (...result: unknown[]) => void) =>
    host.endsWith('.test') ? process.nextTick(done, null, addresses) : lookup(host, options, done),
})
Object.assign(dns.promises, {
  lookup: async (host: string, options: LookupOptions) =>
    host.endsWith('.test') ? addresses : await lookupAsync(host, options),
})
syncBuiltinESMExports()
