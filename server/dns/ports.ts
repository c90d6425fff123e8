import { formatAddress } from '#node/core/network/address.ts'
import type { DnsPorts } from '#node/ops/balancer/port.ts'
import type { HttpsConfig } from '#server/flags/https-flags.ts'
import { canConnect } from '#server/hosts/enrollment.ts'
import { createHostProbe } from '#server/https/probes.ts'
import { readDelegation } from './delegation.ts'
import { queryServer } from './query.ts'

/** Connects the balancer to the real DNS and network. Returns null if the shop has fixed records. */
export function createDnsPorts(config: HttpsConfig): DnsPorts | null {
  if (config.dns === null) return null
  const { zone } = config.dns
  return {
    zone,
    readDelegation: () => readDelegation(zone, [config.name, ...config.otherNames]),
    probe: createHostProbe(config),
    // Resolvers ask at port 53, even if a firewall forwards that to another local port.
    hasNameServer: async (host) => {
      const [response, hasTcp] = await Promise.all([
        queryServer({ host, port: 53 }, { name: zone, type: 'SOA' }),
        canConnect(formatAddress(host, 53)),
      ])
      return response?.flag_aa === true && hasTcp
    },
  }
}
