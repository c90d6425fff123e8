import { productionLimits } from '#node/core/log/limits.ts'
import type { ClusterOptions } from './machines/cluster.ts'
import { seededRandom } from './machines/random.ts'

/** Draws the cluster's size and configuration from the seed. */
export function drawClusterOptions(seed: number): Omit<ClusterOptions, 'seed' | 'trace'> {
  const random = seededRandom(seed).fork('settings')
  const drawn = random.pick([3, 3, 4, 5, 5, 6, 7])
  const nodes = Number(process.env['SIM_NODES'] ?? drawn)
  const small = { logEntriesMax: 10, logStepEntriesMax: 5, snapshotChunkSizeBytes: 64 * 1024 }
  const middling = { ...small, logEntriesMax: 40 }
  return {
    nodes,
    eligible: random.chance(0.25) ? Math.max(3, nodes - 1) : nodes,
    nodeConfig: {
      idleAfterMs: random.chance(0.2) ? 4_000 : 600_000,
      replaceVoterAfterMs: random.pick([4_000, 4_000, 20_000]),
    },
    limits: random.pick([small, middling, productionLimits]),
    catalogVersionsMax: random.pick([2, 5, 2_000]),
    // Far more than the few parts per million of real clocks, but within the lease's safety margin.
    drift: random.pick([0.01, 0.05]),
  }
}
