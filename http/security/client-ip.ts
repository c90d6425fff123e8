import { BlockList, SocketAddress, isIPv4, isIPv6 } from 'node:net'
import type { Logger } from '../../node/util/clock.ts'
import type { Incoming } from '../common/input.ts'

/** The configuration of `ClientIpResolver`. */
export type ClientOptions = {
  /** X-Forwarded-For and X-Forwarded-Proto are accepted only from these proxies. */
  readonly trustedProxies: BlockList
  readonly isPublicUrlSecure: boolean
}

const unknownAddress = 'unknown'

/** Only requests from these ranges trigger the warning about an untrusted proxy, so clients on the internet cannot. */
const privateNetworks = new BlockList()
for (const [network, prefix] of [
  ['127.0.0.0', 8],
  ['10.0.0.0', 8],
  ['172.16.0.0', 12],
  ['192.168.0.0', 16],
] as const)
  privateNetworks.addSubnet(network, prefix, 'ipv4')
privateNetworks.addAddress('::1', 'ipv6')
privateNetworks.addSubnet('fc00::', 7, 'ipv6')

/** Returns the canonical form of an IP address, with IPv4-mapped addresses as IPv4. Null if `text` is not an IP address. */
function canonicalize(text: string): string | null {
  if (isIPv4(text)) return text
  if (!isIPv6(text)) return null
  const { address } = new SocketAddress({ address: text, family: 'ipv6' })
  return /^::ffff:(\d+\.\d+\.\d+\.\d+)$/.exec(address)?.[1] ?? address
}

/** Parses an entry of X-Forwarded-For. Some proxies append the port. */
function parseForwardedEntry(entry: string): string | null {
  const text = entry.trim()
  const [, address = text] = /^\[(.+)\](?::\d+)?$/.exec(text) ?? /^([\d.]+):\d+$/.exec(text) ?? []
  return canonicalize(address)
}

function includes(list: BlockList, address: string): boolean {
  return list.check(address, isIPv4(address) ? 'ipv4' : 'ipv6')
}

/** Maps an IPv6 address to its /56 prefix, which one household often owns. An IPv4 address is returned unchanged. */
function toNetwork(address: string): string {
  if (!isIPv6(address)) return address
  const [before = '', after = ''] = address.split('::')
  const [left, right] = [before, after].map((part) => (part === '' ? [] : part.split(':'))) as [
    string[],
    string[],
  ]
  const zeros = Array.from({ length: 8 - left.length - right.length }, () => '0')
  const [first, second, third, fourth = '0'] = [...left, ...zeros, ...right]
  const site = (Number.parseInt(fourth, 16) & 0xff00).toString(16)
  return `${first}:${second}:${third}:${site}::/56`
}

/** Determines a client's IP address and scheme, also behind trusted proxies. */
export class ClientIpResolver {
  readonly #options: ClientOptions
  readonly #logger: Logger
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

  isProxy(address: string | undefined): boolean {
    const known = canonicalize(address ?? '')
    return known !== null && includes(this.#options.trustedProxies, known)
  }

  /** Returns whether the client uses HTTPS, according to a trusted proxy or else the public URL. */
  isSecure(incoming: Incoming | undefined): boolean {
    if (incoming !== undefined && this.isProxy(incoming.socket.remoteAddress)) {
      // The first entry is from the outermost proxy. A client that forges it affects only its own cookie.
      const [scheme = ''] = String(incoming.headers['x-forwarded-proto'] ?? '').split(',', 1)
      if (/^\s*https?\s*$/i.test(scheme)) return scheme.trim().toLowerCase() === 'https'
    }
    return this.#options.isPublicUrlSecure
  }

  /** Returns the rightmost untrusted address in X-Forwarded-For. Entries to its left could be forged by the client. */
  #lastUntrusted(chain: string, direct: string): string {
    let client = direct
    for (const entry of chain.split(',').reverse()) {
      const address = parseForwardedEntry(entry)
      if (address === null) break
      client = address
      if (!includes(this.#options.trustedProxies, address)) break
    }
    return client
  }

  #warn(direct: string): void {
    if (this.#hasWarned || !includes(privateNetworks, direct)) return
    this.#hasWarned = true
    this.#logger.warn(
      { address: direct },
      'requests arrive through a proxy that is not in --trusted-proxy; all its clients count as one IP address',
    )
  }
}
