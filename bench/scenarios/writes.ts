/**
 * Cart additions and orders. Each round begins with unmeasured requests. They warm the nodes up, and their
 * deferred work falls into the measurement as that of the measured requests falls out of it.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster, Load } from '#bench/cluster.ts'
import { getHeader } from '#bench/http.ts'
import { defineScenario, noise, type Run } from '#bench/scenario.ts'
import { addLamp, checkCart, createGuests, createOrder, cycle, type Guest } from '#bench/shop.ts'

const rounds = 6
/** The time for deferred work to end before the other cluster's round begins. */
const settleMs = 1_000
const guestsPerCheck = 50

const figures = {
  perSecond: { name: 'throughput', unit: '/s', ratio: noise.throughput },
  cpuMs: { name: 'CPU time of one', unit: 'ms', ratio: noise.cost },
  p99Ms: { name: 'p99 latency', unit: 'ms', ratio: noise.latency },
  writtenKb: { name: 'written to disk for one', unit: 'kB', ratio: noise.cost },
}

async function settleAndCheck({ scale }: Run, cluster: Cluster, guests: readonly Guest[]): Promise<void> {
  await sleep(scale(settleMs))
  for (const guest of guests.filter((_, number) => number % guestsPerCheck === 0))
    await checkCart(cluster, guest)
}

/** Additions to carts, through random nodes. */
export const additions = defineScenario({
  cluster: { nodes: 3 },
  figures: {
    ...figures,
    memoryMib: { name: 'private memory of a node under this load', unit: 'MiB', ratio: noise.cost },
    unreplicated: {
      name: 'acknowledged on fewer than two disks',
      unit: '',
      value: { max: 0 },
      isCount: true,
    },
  },
  run: (run) =>
    run.alternate(rounds, async (cluster, round) => {
      const count = run.scale(3_000)
      const guests = await createGuests(cluster, run.scale(2_000))
      let unreplicated = 0
      const add = async (number: number): Promise<void> => {
        const acks = getHeader(await addLamp(cluster, guests, number), 'souk-cart-acks')
        if (!(Number.parseInt(acks ?? '') >= 2)) unreplicated += 1
      }
      await cluster.measure({ count: run.scale(round === 0 ? 10_000 : 2_000) }, add)
      const load = await cluster.measure({ count }, add)
      const memoryMib = cluster.privateMib()
      await settleAndCheck(run, cluster, guests)
      return { ...load, memoryMib, unreplicated }
    }),
})

/** Fills carts, and measures `count` orders after `warmUp` others. */
export async function measureOrders(
  run: Run,
  cluster: Cluster,
  { warmUp, count }: { warmUp: number; count: number },
): Promise<Load> {
  const guests = await createGuests(cluster, warmUp + count)
  const order = async (number: number): Promise<void> => {
    const guest = cycle(guests, number)
    await cluster.http.expect(201, cluster.randomUrl(), '/api/orders', createOrder(guest))
    guest.quantity = 0
  }
  await cluster.measure({ count: warmUp + count }, (number) => addLamp(cluster, guests, number))
  await cluster.measure({ count: warmUp }, order)
  const load = await cluster.measure({ count }, (number) => order(warmUp + number))
  await settleAndCheck(run, cluster, guests)
  return load
}

/** Bare orders of carts with one entry, through random nodes. Nothing follows them. */
export const orders = defineScenario({
  cluster: { nodes: 3 },
  figures: { ...figures, perSecond: { ...figures.perSecond, ratioToFixedBase: { min: 0.85 } } },
  run: (run) =>
    run.alternate(rounds, (cluster, round) =>
      measureOrders(run, cluster, { warmUp: run.scale(round === 0 ? 2_500 : 300), count: run.scale(1_500) }),
    ),
})
