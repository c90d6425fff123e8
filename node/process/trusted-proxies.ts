import { BlockList, isIPv4, isIPv6 } from 'node:net'
import { z } from 'zod'

const message = 'addresses or networks such as 10.0.0.0/8 or fd00::/8, separated by commas'

type Network = { readonly address: string; readonly prefix: number; readonly family: 'ipv4' | 'ipv6' }

/** Parses an IP address or CIDR. Returns null if invalid, and for /0, which would let any client spoof its address. */
function parseNetwork(text: string): Network | null {
  const [, address = '', digits] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? []
  const family = isIPv4(address) ? 'ipv4' : isIPv6(address) ? 'ipv6' : null
  if (family === null) return null
  const prefixMax = family === 'ipv4' ? 32 : 128
  const prefix = digits === undefined ? prefixMax : Number(digits)
  return prefix >= 1 && prefix <= prefixMax ? { address, prefix, family } : null
}

/** Parses `--trusted-proxy`, a comma-separated list of the reverse proxies' networks. */
export const trustedProxies = z.string().transform((text, context) => {
  const list = new BlockList()
  for (const part of text.split(',')) {
    const network = parseNetwork(part.trim())
    if (network === null) context.addIssue({ code: 'custom', message })
    else list.addSubnet(network.address, network.prefix, network.family)
  }
  return list
})
