import { defineScenario } from '#bench/scenario.ts'

/** A start repeats the same work, so it varies less than a load does. */
const noise = { max: 1.05 } as const

/** What it costs to restart a node that has neither Stripe nor SMTP. */
export const start = defineScenario({
  cluster: { nodes: 1 },
  measuresCheckout: true,
  figures: {
    cpuMs: { name: 'CPU time', unit: 'ms', ratio: noise },
    readyMs: { name: 'until the node is ready', unit: 'ms', ratio: noise },
    privateMib: { name: 'private memory', unit: 'MiB', ratio: noise },
  },
  run: ({ alternate }) =>
    alternate(5, async (cluster) => {
      await cluster.launcher.command('stop', 'n1')
      const readyMs = await cluster.timeStart('/readyz')
      return { readyMs, cpuMs: cluster.cpuMs(), privateMib: cluster.privateMib() }
    }),
})
