/** Keeps shoppers busy at a cluster of three nodes. */

import { type TestCluster } from '#test/fixtures/real-cluster.ts'
import { WebClient } from '#test/fixtures/web-client.ts'
import { BusyShopper, shopWhile } from './busy-shopper.ts'

/** The names of the nodes. */
export const nodes = ['n1', 'n2', 'n3']

/** Returns a client for each node. */
export function createClients(cluster: TestCluster): WebClient[] {
  return nodes.map((node) => new WebClient(cluster.address(node)))
}

/** Runs `task` while shoppers shop. A failure of any shopper fails the test. */
export async function whileShopping(
  cluster: TestCluster,
  options: { shoppers: number; seed: number; isStrict: boolean; pauseMs: number },
  task: (shoppers: readonly BusyShopper[]) => Promise<void>,
): Promise<readonly BusyShopper[]> {
  const all = createClients(cluster)
  const shoppers = Array.from(
    { length: options.shoppers },
    (_, index) => new BusyShopper(`shopper ${index + 1}`, all, { ...options, seed: options.seed + index }),
  )
  await Promise.all(shoppers.map((shopper) => shopper.arrive()))
  await shopWhile(shoppers, async () => await task(shoppers))
  return shoppers
}
