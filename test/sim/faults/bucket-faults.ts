import { attachBucket } from '#test/fixtures/buckets.ts'
import { SimBucket, bucketFaults, type BucketFault } from '#test/sim/machines/bucket.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'

/** The share of runs with a bucket. It delays log compaction, which the other runs exercise more. */
const bucketShare = 0.5

/**
 * Gives some runs a bucket. In turns it works, fails single requests in all ways, or fails all in one way,
 * for one node or all.
 */
export function attachFaultyBucket(cluster: Cluster): SimBucket | null {
  const random = cluster.random.fork('bucket faults')
  if (!random.chance(bucketShare)) return null
  const bucket = new SimBucket()
  attachBucket(cluster, {
    bucket,
    everyMs: random.pick([10_000, 25_000, 3_600_000]),
    keep: random.pick([1, 2, 24]),
    replayShareMax: random.fork('kind of backup').pick([0, Infinity]),
  })
  let phase: (node: string) => BucketFault | null = () => null
  let endMs = random.between(0, 10_000)
  bucket.findFault = (node) => {
    if (cluster.nowMs < endMs) return phase(node)
    const fault = random.pick(bucketFaults)
    endMs = cluster.nowMs + random.pick([3_000, 6_000, 10_000, 30_000])
    phase = random.pick<typeof phase>([
      () => null,
      () => (random.chance(0.3) ? random.pick(bucketFaults) : null),
      (other) => (other === node ? fault : null),
      () => fault,
    ])
    return phase(node)
  }
  return bucket
}
