import { once } from 'node:events'
import { createServer } from 'node:net'
import type { DnsResolver } from './address.ts'

/** Error codes for an address that is not local, or for a kernel without IPv6. */
const foreignAddressCodes: ReadonlySet<unknown> = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT'])

/**
 * Returns the IP addresses to bind for `host`, IPv4 first. For a host name, these are all of its addresses
 * that belong to this machine, because clients may choose any of them. If none belongs to it, all are
 * returned, so that listening fails with the operating system's own error. `::` covers IPv4 and IPv6, and
 * becomes `0.0.0.0` on a machine without IPv6.
 *
 * @throws If the name does not resolve.
 */
export async function findListenHosts(host: string, names: DnsResolver): Promise<readonly string[]> {
  if (host === '::') return [(await isLocal(host)) ? host : '0.0.0.0']
  const hosts = await names.resolve(host)
  if (hosts.length === 0) throw new Error(`the host name ${host} does not resolve`)
  const local = await Promise.all(hosts.map(isLocal))
  return local.includes(true) ? hosts.filter((_, index) => local[index]) : hosts
}

async function isLocal(host: string): Promise<boolean> {
  const server = createServer()
  try {
    await once(server.listen(0, host), 'listening')
    return true
  } catch (error) {
    return !foreignAddressCodes.has((error as NodeJS.ErrnoException).code)
  } finally {
    server.close()
  }
}
