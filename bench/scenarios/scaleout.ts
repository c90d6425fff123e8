import type { Cluster } from '#bench/cluster.ts'
import { measuredSizes, referenceSize, renderScaling } from '#bench/scaleout/document.ts'
import { Experiment, zones } from '#bench/scaleout/experiment.ts'
import { productsCount } from '#bench/scaleout/visits.ts'
import { defineScenario, mapBoth, needlessMoves, noise, type Run } from '#bench/scenario.ts'
import { cycle, generateCatalog, importCatalog, putLamp } from '#bench/shop.ts'

const noCosts = { fixedMs: Number.NaN, sharedMs: Number.NaN }

/** Reports no figures for bursts that have failed, so that the run keeps its curve. */
function skipBursts(error: unknown) {
  console.error(error)
  return { visit: noCosts, order: noCosts, primaryIdlePercent: Number.NaN }
}

const clusterOptions = {
  nodes: 1,
  disablesBudgets: true,
  // Long election timeouts, so that a busy machine causes no election.
  env: { SOUK_ZONE: cycle(zones, 0), SOUK_ELECTION_TIMEOUT_MIN: '4s', SOUK_ELECTION_TIMEOUT_MAX: '6s' },
}

async function startExperiment(cluster: Cluster, scale: Run['scale']): Promise<Experiment> {
  await importCatalog(cluster, generateCatalog(0, productsCount), productsCount)
  const experiment = new Experiment(cluster, scale)
  await experiment.growTo(referenceSize)
  await experiment.warmUp()
  return experiment
}

/**
 * Measures the flow at each larger size, at the same time as a reference cluster of the same tree. On a calm
 * machine a request costs up to twice as much as on a busy one, so sizes that are measured in turn can't be
 * compared.
 */
async function measureCurve({ clusters, scale }: Run) {
  await using stack = new AsyncDisposableStack()
  const sides = await mapBoth(clusters, async (cluster) => {
    const small = stack.use(await cluster.prepareAnother(clusterOptions))
    await small.launch('up', '1', '--no-sample')
    await putLamp(small)
    const experiment = await startExperiment(cluster, scale)
    const reference = await startExperiment(small, scale)
    return {
      cluster,
      experiment,
      reference,
      sample: { [`cost${referenceSize}`]: 1 } as Record<string, number>,
    }
  })
  await mapBoth(
    sides,
    async ({ experiment, sample }) => (sample['joinSkew'] = await experiment.measureJoin()),
  )
  for (const size of measuredSizes.slice(1)) {
    await mapBoth(sides, async ({ experiment }) => {
      // `--quick` stops at six nodes, because starting them takes most of its time.
      await experiment.growTo(scale(size) < size ? Math.min(size, 6) : size)
      await experiment.warmUp()
    })
    await mapBoth(sides, async ({ experiment, reference, sample }) => {
      const [flow, small] = await Promise.all([experiment.measureFlow(), reference.measureFlow()])
      Object.assign(sample, flow, {
        [`cost${size}`]: flow.visitMs / small.visitMs,
        [`idlePercent${size}`]: flow.idlePercent,
        [`idlePercent${referenceSize}`]: small.idlePercent,
      })
    })
    // Print each size at once, so that an interrupted run keeps it.
    for (const [name, { sample }] of Object.entries(sides))
      console.error(`${name}, ${size} nodes: ${JSON.stringify(sample)}`)
  }
  return sides
}

/**
 * Whether servers add up. Both trees take each step at the same time. bench/scaling.md explains the method.
 */
export const scaleout = defineScenario({
  cluster: clusterOptions,
  figures: {
    cost12: { name: 'cost of a visit over all nodes, 12 nodes / 3 nodes', unit: '×', value: { max: 1.1 } },
    visitFixedMs: {
      name: 'the primary’s cost of a visit that no server can take over',
      unit: 'ms',
      ratio: noise.latency,
    },
    skew: { name: 'processor time of the busiest of 12 nodes / mean', unit: '×', value: { max: 1.25 } },
    joinSkew: {
      name: 'cart changes of the busiest node / mean, after a join',
      unit: '×',
      value: { max: 1.25 },
    },
    ownZonePercent: { name: 'cart changes with a home in the shopper’s zone', unit: '%', value: { min: 90 } },
    failures: { name: 'failed requests', unit: '', value: { max: 0 }, isCount: true },
    moves: needlessMoves,
  },
  renderAppendix: renderScaling,
  async run(run) {
    return await mapBoth(await measureCurve(run), async ({ cluster, experiment, reference, sample }) => {
      const { visit, order, primaryIdlePercent } = await experiment.measureBursts().catch(skipBursts)
      const {
        cost12 = Number.NaN,
        skew = Number.NaN,
        joinSkew = Number.NaN,
        ownZonePercent = Number.NaN,
      } = sample
      const costs = {
        visitSharedMs: visit.sharedMs,
        visitFixedMs: visit.fixedMs,
        orderSharedMs: order.sharedMs,
        orderFixedMs: order.fixedMs,
      }
      const failures = experiment.visits.failures + reference.visits.failures
      // The first election is no move.
      const counts = { failures, moves: (await cluster.countMoves()) - 1 }
      return [{ ...sample, ...costs, ...counts, cost12, skew, joinSkew, ownZonePercent, primaryIdlePercent }]
    })
  },
})
