import { BlockList, isIP } from 'node:net'
import ipaddr from 'ipaddr.js'
import { z } from 'zod'

const message = 'addresses or networks such as 10.0.0.0/8 or fd00::/8, separated by commas'

/** Parses `--trusted-proxy`, a comma-separated list of the reverse proxies' networks. */
export const trustedProxies = z.string().transform((text, context) => {
  const list = new BlockList()
  for (const network of text.split(',').map((part) => part.trim())) {
    const [address = '', prefix] = network.split('/')
    // `isIP` rejects the shorthands that ipaddr.js accepts, such as `10.1`. A /0 would let any client spoof its address.
    if (
      isIP(address) === 0 ||
      (prefix !== undefined && (!ipaddr.isValidCIDR(network) || Number(prefix) === 0))
    )
      context.addIssue({ code: 'custom', message })
    else if (prefix === undefined) list.addAddress(address, ipaddr.parse(address).kind())
    else list.addSubnet(address, Number(prefix), ipaddr.parse(address).kind())
  }
  return list
})
