import { defineScenario } from '#bench/scenario.ts'

/** A start repeats the same work, so it varies less than a load does. */
const noise = { max: 1.05 } as const

/** What it costs to restart a single node. */
export const start = defineScenario({
  figures: {
    cpuMs: { name: 'CPU time', unit: 'ms', ratio: noise },
    readyMs: { name: 'until the node is ready', unit: 'ms', ratio: noise },
    privateMib: { name: 'memory', unit: 'MiB', ratio: noise },
  },
  run: async ({ openShops, alternate }) =>
    await alternate(await openShops(1), 5, async ({ cluster }) => {
      await cluster.launcher.command('stop', 'n1')
      const readyMs = await cluster.timeStart('/readyz')
      return { readyMs, cpuMs: cluster.cpuMs(), privateMib: cluster.privateByNodeMib()[0]! }
    }),
})
