import { measuredSizes, renderScaling } from '../scaleout/document.ts'
import { Experiment, zones } from '../scaleout/experiment.ts'
import { productsCount } from '../scaleout/visits.ts'
import { defineScenario, mapBoth, noise } from '../scenario.ts'
import { cycle, generateCatalog, importCatalog } from '../shop.ts'

const noCosts = { fixedMs: Number.NaN, sharedMs: Number.NaN }

/** Reports no figures for bursts that have failed, so that the run keeps its curve. */
function skipBursts(error: unknown) {
  console.error(error)
  return { visit: noCosts, order: noCosts, primaryIdlePercent: Number.NaN }
}

/** Whether servers add up. Both clusters take each step at the same time. docs/scaling.md explains the method. */
export const scaleout = defineScenario({
  cluster: {
    nodes: 1,
    disablesBudgets: true,
    // Long election timeouts, so that a busy machine causes no election.
    env: { SOUK_ZONE: cycle(zones, 0), SOUK_ELECTION_TIMEOUT_MIN: '4s', SOUK_ELECTION_TIMEOUT_MAX: '6s' },
  },
  figures: {
    growth: { name: 'cost of a visit over all nodes, 12 nodes / 3 nodes', unit: '×', value: { max: 1.1 } },
    visitFixedMs: {
      name: 'the primary’s cost of a visit that no server can take over',
      unit: 'ms',
      ratio: noise.latency,
      ratioTo050: { max: 0.25 },
    },
    skew: { name: 'processor time of the busiest of 12 nodes / mean', unit: '×', value: { max: 1.25 } },
    joinSkew: {
      name: 'cart changes of the busiest node / mean, after a join',
      unit: '×',
      value: { max: 1.25 },
    },
    ownZonePercent: { name: 'cart changes with a home in the shopper’s zone', unit: '%', value: { min: 90 } },
    failures: { name: 'failed requests', unit: '', value: { max: 0 }, isCount: true },
  },
  renderAppendix: renderScaling,
  async run({ clusters, scale }) {
    const sides = await mapBoth(clusters, async (cluster) => {
      await importCatalog(cluster, generateCatalog(0, productsCount), productsCount)
      const flows = new Map<number, Awaited<ReturnType<Experiment['measureFlow']>>>()
      return { experiment: new Experiment(cluster, scale), flows, joinSkew: Number.NaN }
    })
    for (const size of measuredSizes) {
      await mapBoth(sides, async ({ experiment }) => {
        // `--quick` stops at six nodes, because starting them takes most of its time.
        await experiment.growTo(scale(size) < size ? Math.min(size, 6) : size)
        await experiment.warmUp()
      })
      await mapBoth(sides, async ({ experiment, flows }) => flows.set(size, await experiment.measureFlow()))
      // Print each size at once, so that an interrupted run keeps it.
      for (const [name, { flows, joinSkew }] of Object.entries(sides))
        console.error(`${name}, ${size} nodes: ${JSON.stringify({ ...flows.get(size), joinSkew })}`)
      if (size === 3)
        await mapBoth(sides, async (side) => (side.joinSkew = await side.experiment.measureJoin()))
    }
    return await mapBoth(sides, async ({ experiment, flows, joinSkew }) => {
      const { visit, order, primaryIdlePercent } = await experiment.measureBursts().catch(skipBursts)
      const { visitMs = Number.NaN, skew = Number.NaN, ownZonePercent = Number.NaN } = flows.get(12) ?? {}
      const curve = [...flows].flatMap(([size, flow]) => [
        [`visitMs${size}`, flow.visitMs] as const,
        [`idlePercent${size}`, flow.idlePercent] as const,
      ])
      const growth = visitMs / (flows.get(3)?.visitMs ?? Number.NaN)
      const sample = {
        ...Object.fromEntries(curve),
        growth,
        skew,
        joinSkew,
        ownZonePercent,
        failures: experiment.visits.failures,
        visitSharedMs: visit.sharedMs,
        visitFixedMs: visit.fixedMs,
        orderSharedMs: order.sharedMs,
        orderFixedMs: order.fixedMs,
        primaryIdlePercent,
      }
      return [sample]
    })
  },
})
