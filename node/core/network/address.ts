/** Parsing, formatting and DNS resolution of `host:port` addresses. */

import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { isIP, isIPv4, isIPv6 } from 'node:net'
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr'
import type { Clock } from '#util/clock.ts'
import { Semaphore } from '#util/concurrency.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { MemberId } from '#util/ids.ts'

/** A host name or IP address, and a port. */
export type Address = { readonly host: string; readonly port: number }

const hostNamePattern = /^(?!-)[A-Za-z0-9._-]{1,253}$/

/**
 * Parses `1.2.3.4:9080`, `[::1]:9080` or `name:9080`.
 * @throws `invalid-request`
 */
export function parseAddress(text: string): Address {
  const colon = text.lastIndexOf(':')
  const bracketed = text.slice(0, Math.max(0, colon))
  const host = /^\[.*\]$/.test(bracketed) ? bracketed.slice(1, -1) : bracketed
  const digits = text.slice(colon + 1)
  const port = /^\d{1,5}$/.test(digits) ? Number(digits) : Number.NaN
  const isValidHost =
    isIPv4(host) || isIPv6(host) || (!bracketed.startsWith('[') && hostNamePattern.test(host))
  if (!isValidHost || !(port <= 65_535))
    throw invalidRequest(`not an address host:port: ${text.slice(0, 300)}`)
  return { host, port }
}

/**
 * Converts `host:port` to a TCP multiaddr. With `peer`, a dial succeeds only if the remote has that peer id.
 */
export function toMultiaddr(p2p: string, peer: MemberId | null = null): Multiaddr {
  const { host, port } = parseAddress(p2p)
  const family = isIPv4(host) ? 'ip4' : isIPv6(host) ? 'ip6' : 'dns'
  return multiaddr(`/${family}/${host}/tcp/${port}${peer === null ? '' : `/p2p/${peer}`}`)
}

/** Extracts the remote socket address (unique per connection) and the remote host from a multiaddr. */
export function parseRemoteAddress(address: Multiaddr): { readonly address: string; readonly host: string } {
  const [, family = '', host = '', protocol = '', port = ''] = address.toString().split('/')
  return { address: `${family}/${host}/${protocol}/${port}`, host }
}

/**
 * Extracts the OS error (such as EADDRINUSE) from libp2p's listen error, which includes every attempt's
 * stack.
 */
export function describeListenError(error: unknown): string {
  const text = String(error)
  return /\bE[A-Z]{3,}: [^\n]+/.exec(text)?.[0] ?? (text.split('\n', 1)[0] as string)
}

/**
 * The limit of concurrent DNS lookups. Each can block one of libuv's four threads for seconds, and password
 * hashing and file I/O need those threads too.
 */
const concurrentLookupsMax = 2
/**
 * How long DNS results are cached: long enough to dial an address that was just resolved without a second
 * lookup.
 */
const dnsCacheTtlMs = 10_000

/** The signature of `dns.lookup` with `all: true`. */
export type Lookup = (
  host: string,
  options: { readonly all: true },
) => Promise<readonly { readonly address: string; readonly family: number }[]>

/** Resolves host names, with a short-lived cache and a limit on concurrent lookups. */
export class DnsResolver {
  readonly #clock: Pick<Clock, 'timer'>
  readonly #lookUp: Lookup
  /** Pending and recent lookups, by host name. */
  readonly #cache = new Map<string, Promise<readonly string[]>>()
  readonly #lookups = new Semaphore(concurrentLookupsMax)

  constructor(clock: Pick<Clock, 'timer'>, lookUp: Lookup = lookup) {
    this.#clock = clock
    this.#lookUp = lookUp
  }

  /** Returns the IP addresses of a host, IPv4 first, or an empty list if the name does not resolve. */
  resolve(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return Promise.resolve([host])
    const cached = this.#cache.get(host)
    if (cached !== undefined) return cached
    const result = this.#query(host)
    this.#cache.set(host, result)
    void result.then((found) =>
      this.#clock.timer(found.length === 0 ? 0 : dnsCacheTtlMs, () => this.#cache.delete(host)),
    )
    return result
  }

  async #query(host: string): Promise<readonly string[]> {
    try {
      const found = await this.#lookups.run(() => this.#lookUp(host, { all: true }))
      const addresses = found
        .toSorted((one, other) => one.family - other.family)
        .map(({ address }) => address)
      // Drop link-local IPv6 addresses, which can't be dialed without a zone id. On macOS, `localhost` has
      // one.
      return [...new Set(addresses)].filter((address) => !address.startsWith('fe80:'))
    } catch {
      return []
    }
  }
}

/** Returns `host:port`, with an IPv6 address in brackets. */
export function formatAddress(host: string, port: number): string {
  return isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`
}

/** Expands `host:port` to one address per node behind the name. Implements `Transport.resolve`. */
export async function resolveAll(p2p: string, resolver: DnsResolver): Promise<readonly string[]> {
  const { host, port } = parseAddress(p2p)
  const found = await resolver.resolve(host)
  // Use one address family only, so that a dual-stack machine counts as one node.
  const hosts = found.filter((one) => isIP(one) === isIP(found[0] ?? ''))
  // If the name resolves to one address, return the name itself, because the IP address may change.
  return hosts.length === 1 ? [p2p] : hosts.map((one) => formatAddress(one, port))
}

/**
 * Resolves `p2p` to the multiaddrs to dial.
 * @throws If the name does not resolve or `signal` aborts first.
 */
export async function resolveDialTargets(
  p2p: string,
  peer: MemberId | null,
  resolver: DnsResolver,
  signal: AbortSignal,
): Promise<Multiaddr[]> {
  const { host, port } = parseAddress(p2p)
  const aborted = once(signal, 'abort').then(() => Promise.reject(new Error('the DNS lookup timed out')))
  const hosts = await Promise.race([resolver.resolve(host), aborted])
  if (hosts.length === 0) throw new Error(`the host name ${host} does not resolve`)
  return hosts.map((one) => toMultiaddr(formatAddress(one, port), peer))
}
