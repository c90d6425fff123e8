/** Checks that send requests as a client. Each waits at most `limitMs` of virtual time for one client. */

import type { AccountOwner } from '#test/sim/clients/account-owner.ts'
import type { SimShopper } from '#test/sim/clients/shopper.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { NodeName } from '#util/ids.ts'
import { checkConservation } from './convergence.ts'

/**
 * A cart may complete in the background: after a takeover with too few responses, or when a guest's cart is
 * merged.
 */
const readsMax = 15
const readIntervalMs = 1_000

/** Checks that every shopper can read the cart while the node `dead` is down (P5). */
export async function checkTakeover(
  cluster: Cluster,
  dead: NodeName,
  shoppers: readonly SimShopper[],
  limitMs: number,
): Promise<void> {
  for (const shopper of shoppers) {
    if (shopper.user === null) continue
    const seen = await cluster.finish(readUntilServed(shopper), limitMs)
    if (seen === null) cluster.violation(`P5: without ${dead} ${shopper.name} has no home server`)
  }
}

/** Checks that every cart of a healed cluster is complete and matches its shopper's model (P4, P5, P6). */
export async function checkCarts(
  cluster: Cluster,
  shoppers: readonly SimShopper[],
  limitMs: number,
): Promise<void> {
  for (const shopper of shoppers) {
    if (shopper.user === null) continue
    const seen = await cluster.finish(readUntilComplete(cluster, shopper), limitMs)
    if (seen === null) {
      cluster.violation(`progress: ${shopper.name} can't see the cart in a healthy cluster`)
      continue
    }
    if (!seen.cart.complete) cluster.violation(`progress: the cart of ${shopper.name} stays incomplete`)
    for (const problem of shopper.findFinalViolations(seen.cart)) cluster.violation(problem)
    checkConservation(cluster, shopper, seen.cart.items)
  }
}

/**
 * Checks that every node of a healed cluster rejects the owner's revoked sessions and accepts a new one
 * (P10).
 */
export async function checkSessions(cluster: Cluster, owner: AccountOwner, limitMs: number): Promise<void> {
  if (!(await cluster.until(() => owner.findAcceptedRevokedSession() === null, limitMs)))
    cluster.violation(`P10: ${owner.findAcceptedRevokedSession()}, which is revoked`)
  await cluster.finish(owner.checkNewLogin(), limitMs)
}

async function readUntilServed(shopper: SimShopper): ReturnType<SimShopper['readCart']> {
  for (let read = 1; ; read += 1) {
    const seen = await shopper.readCart()
    if (seen !== null || read >= readsMax) return seen
  }
}

async function readUntilComplete(cluster: Cluster, shopper: SimShopper): ReturnType<SimShopper['readCart']> {
  for (let read = 1; ; read += 1) {
    const seen = await shopper.readCart()
    const isGood = seen?.cart.complete === true && shopper.findFinalViolations(seen.cart).length === 0
    if (isGood || read >= readsMax) return seen
    await cluster.sleep(readIntervalMs)
  }
}
