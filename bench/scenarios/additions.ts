import { getHeader } from '#bench/http.ts'
import { defineScenario, noise } from '#bench/scenario.ts'
import { addLamp, checkCart, createGuests } from '#bench/shop.ts'

const guestsPerCheck = 50

/**
 * Additions to carts, through random nodes. Each round begins with unmeasured additions. They warm the nodes
 * up, and their deferred work falls into the measurement as that of the measured ones falls out of it.
 */
export const additions = defineScenario({
  figures: {
    perSecond: { name: 'throughput', unit: '/s', ratio: noise.throughput },
    cpuMs: { name: 'CPU time of one', unit: 'ms', ratio: noise.cost },
    p99Ms: { name: 'p99 latency', unit: 'ms', ratio: noise.latency },
    writtenKb: { name: 'written to disk for one', unit: 'kB', ratio: noise.cost },
    unreplicated: {
      name: 'acknowledged on fewer than two disks',
      unit: '',
      value: { max: 0 },
      isCount: true,
    },
  },
  run: async ({ openShops, alternate, scale }) =>
    await alternate(await openShops(3), 3, async ({ cluster }, round) => {
      const guests = await createGuests(cluster, scale(1_000))
      let unreplicated = 0
      const add = async (number: number): Promise<void> => {
        const acks = getHeader(await addLamp(cluster, guests, number), 'souk-cart-acks')
        if (!(Number.parseInt(acks ?? '') >= 2)) unreplicated += 1
      }
      await cluster.measure({ count: scale(round === 0 ? 6_000 : 1_000) }, add)
      const load = await cluster.measure({ count: scale(2_000) }, add)
      for (const guest of guests.filter((_, number) => number % guestsPerCheck === 0))
        await checkCart(cluster, guest)
      return { ...load, unreplicated }
    }),
})
