import { isIPv4, isIPv6, type BlockList } from 'node:net'
import type { Context } from 'hono'
import ipaddr from 'ipaddr.js'
import type { TokenSigner } from '#http/core/auth/tokens.ts'
import { getIncoming, type Incoming } from '#http/core/routes/input.ts'
import type { Logger } from '#util/clock.ts'
import { LruMap } from '#util/lru.ts'

type ClientOptions = {
  /** X-Forwarded-For and X-Forwarded-Proto are accepted only from these proxies. */
  readonly trustedProxies: BlockList
  readonly isPublicUrlSecure: boolean
}

const unknownAddress = 'unknown'
/** The length of a client's id in base64url: 96 bits. */
const clientIdLength = 16

/**
 * Private IP ranges. The warning about an untrusted proxy is logged only for requests from these ranges, so
 * that clients on the internet can't trigger it.
 */
const privateRanges = ['loopback', 'private', 'uniqueLocal']

/**
 * Returns the canonical form of an IP address, with IPv4-mapped addresses as IPv4. Null if `text` is not an
 * IP address.
 */
function canonicalize(text: string): string | null {
  if (isIPv4(text)) return text
  // Strip the IPv6 zone id, because ipaddr.js rejects some of them, such as `%br-1`.
  return isIPv6(text) ? ipaddr.process(text.replace(/%.*/, '')).toString() : null
}

/** Parses an entry of X-Forwarded-For. Some proxies append the port. */
function parseForwardedEntry(entry: string): string | null {
  const text = entry.trim()
  const [, address = text] = /^\[(.+)\](?::\d+)?$/.exec(text) ?? /^([\d.]+):\d+$/.exec(text) ?? []
  return canonicalize(address)
}

/**
 * Maps an IPv6 address to its /56 prefix, which one household often owns. An IPv4 address is returned
 * unchanged.
 */
function toNetwork(address: string): string {
  if (!address.includes(':')) return address
  const [first = 0, second = 0, third = 0, fourth = 0] = ipaddr.IPv6.parse(address).parts
  return `${[first, second, third, fourth & 0xff00].map((part) => part.toString(16)).join(':')}::/56`
}

/**
 * Widens an IPv6 /56 to its /48, because tunnel brokers give a whole /48 to anybody for free. An IPv4 address
 * is unchanged.
 */
export function toSite(network: string): string {
  return network.replace(/[^:]+::\/56$/, ':/48')
}

/**
 * Returns a pseudonymous id for a client's network: a keyed hash of the IPv4 address or the IPv6 /48. The
 * cluster uses it to limit actions that are free for the client, such as unpaid orders. A limit per session,
 * account or email address would not work, because an attacker can create any number of those.
 */
export function computeClientId(signer: TokenSigner, network: string): string {
  // `sign` returns one signature per cluster key. Take the smallest, so that the id is the same on nodes that
  // list their keys in different orders.
  return signer.sign('client', toSite(network)).toSorted()[0]!.slice(0, clientIdLength)
}

/** Determines a client's IP address and scheme, also behind trusted proxies. */
export class ClientIpResolver {
  readonly #options: ClientOptions
  readonly #logger: Logger
  /**
   * Caches whether an address is a trusted proxy, because `BlockList.check` creates a native object for each
   * call.
   */
  readonly #verdicts = new LruMap<string, boolean>(1_000)
  #hasWarned = false

  constructor(options: ClientOptions, logger: Logger) {
    this.#options = options
    this.#logger = logger
  }

  /** Returns the client's IPv4 address or IPv6 /56 prefix. */
  resolve(incoming: Incoming | undefined): string {
    const direct = canonicalize(incoming?.socket.remoteAddress ?? '')
    if (incoming === undefined || direct === null) return unknownAddress
    const chain = incoming.headers['x-forwarded-for']
    if (chain === undefined) return toNetwork(direct)
    if (this.isProxy(direct)) return toNetwork(this.#lastUntrusted(String(chain), direct))
    this.#warn(direct)
    return toNetwork(direct)
  }

  /** Like `resolve`, for a request that has reached a handler. */
  of(context: Context): string {
    return this.resolve(getIncoming(context))
  }

  isProxy(address: string | undefined): boolean {
    if (address === undefined) return false
    return this.#verdicts.getOrInsertComputed(address, () => {
      const known = canonicalize(address)
      return known !== null && this.#options.trustedProxies.check(known, isIPv4(known) ? 'ipv4' : 'ipv6')
    })
  }

  /**
   * Returns whether the client uses HTTPS, according to the socket, a trusted proxy, or else the public URL.
   */
  isSecure(incoming: Incoming | undefined): boolean {
    if (incoming?.socket.encrypted) return true
    if (incoming !== undefined && this.isProxy(incoming.socket.remoteAddress)) {
      // Use the first entry, which the outermost proxy has set. A client that forges it changes only the
      // Secure flag of its own cookies.
      const [scheme = ''] = String(incoming.headers['x-forwarded-proto'] ?? '').split(',', 1)
      if (/^\s*https?\s*$/i.test(scheme)) return scheme.trim().toLowerCase() === 'https'
    }
    return this.#options.isPublicUrlSecure
  }

  /**
   * Returns the rightmost untrusted address in X-Forwarded-For. Entries to its left could be forged by the
   * client.
   */
  #lastUntrusted(chain: string, direct: string): string {
    let client = direct
    for (const entry of chain.split(',').reverse()) {
      const address = parseForwardedEntry(entry)
      if (address === null) break
      client = address
      if (!this.isProxy(address)) break
    }
    return client
  }

  #warn(direct: string): void {
    if (this.#hasWarned || !privateRanges.includes(ipaddr.parse(direct).range())) return
    this.#hasWarned = true
    this.#logger.warn(
      { address: direct },
      'requests arrive through a proxy that is not in --trusted-proxy; ' +
        'all its clients count as one IP address',
    )
  }
}
