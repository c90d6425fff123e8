import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import { defineScenario, noise } from '#bench/scenario.ts'
import { addLamp, createGuests, type Guest } from '#bench/shop.ts'

/** Long enough for a node to collect its garbage, which can discard compiled code. */
const restMs = 16_000

/** The cost of additions after a rest, against their cost in a warm cluster. */
export const rest = defineScenario({
  cluster: { nodes: 3 },
  figures: {
    restedMs: { name: 'CPU time of an addition after the rest', unit: 'ms', ratio: noise.cost },
    penalty: { name: 'after the rest / warm', unit: '×', value: { max: 1.5 } },
    memoryMib: { name: 'private memory of a node after the rest', unit: 'MiB', ratio: noise.cost },
  },
  async run({ scale, alternate }) {
    const count = scale(2_000)
    const warmed = new Map<Cluster, { guests: Guest[]; warmMs: number; restsUntilMs: number }>()
    const add = async (cluster: Cluster, guests: readonly Guest[], times: number): Promise<number> =>
      (await cluster.measure({ count: times * count }, (number) => addLamp(cluster, guests, number))).cpuMs
    const warmUp = async (cluster: Cluster, guests: Guest[], times: number): Promise<void> => {
      await add(cluster, guests, times)
      const warmMs = await add(cluster, guests, 1)
      warmed.set(cluster, { guests, warmMs, restsUntilMs: performance.now() + scale(restMs) })
    }
    await alternate(1, async (cluster) => warmUp(cluster, await createGuests(cluster, count), 3))
    // One cluster rests while the other works.
    return await alternate(2, async (cluster, number) => {
      const { guests = [], warmMs = 0, restsUntilMs = 0 } = warmed.get(cluster) ?? {}
      await sleep(Math.max(0, restsUntilMs - performance.now()))
      const memoryMib = cluster.privateMib()
      const restedMs = await add(cluster, guests, 1)
      if (number === 0) await warmUp(cluster, guests, 1)
      return { restedMs, penalty: restedMs / warmMs, memoryMib }
    })
  },
})
