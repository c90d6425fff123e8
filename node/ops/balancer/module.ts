import { defineModule } from '#node/core/module.ts'
import type { AddressRows } from './address-book.ts'
import { BalancerService } from './balancer.ts'
import { sightingsHeartbeat } from './messages.ts'
import type { DnsPorts } from './port.ts'

/** Chooses the hosts that the shop's name leads to. */
export const balancerModule = defineModule({
  name: 'balancer',
  local: { tables: [], meta: ['host_addresses'] },
  localRows: ({ meta }): AddressRows => ({
    hostAddresses: {
      get: () => meta.get('host_addresses', null),
      set: (stored) => meta.set('host_addresses', stored),
    },
  }),
  fields: [sightingsHeartbeat],
  create: (core, _services, { dns = null }: { readonly dns?: DnsPorts | null }) => ({
    balancer: new BalancerService(core, dns),
  }),
})
