import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

/** Starts a cluster whose primary is n1. */
export async function startWithPrimary(seed: number, nodes = 3) {
  const cluster = await stockedCluster(nodes, { seed })
  const [n1, n2, n3] = cluster.hosts as [Host, Host, Host]
  await cluster.makePrimary(n1)
  await cluster.runFor(3_000)
  return { cluster, n1, n2, n3 }
}
