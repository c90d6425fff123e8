/**
 * Kills the primary while it alone has some orders. A random kill almost never does, because replication
 * takes a millisecond. This fault needs only signals, so it works on every machine.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { wasPlaced } from '#test/chaos/checkers/orders.ts'
import { until } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import type { OrderSeen } from '#test/chaos/history.ts'
import type { ChaosShopper } from '#test/chaos/workload/shopper.ts'
import type { Fault, Scene } from './scene.ts'

const kind = 'kill before replication'
const buyersPerNode = 2

/** Returns the primary, and buyers whose home server it is, so that their orders need no other node. */
async function prepareBuyers(scene: Scene): Promise<{ primary: Host; buyers: ChaosShopper[] } | null> {
  const prepared = await Promise.all(
    Array.from({ length: buyersPerNode * scene.cluster.hosts.length }, () => scene.buyers.prepare()),
  )
  const primary = await scene.primary()
  const buyers = prepared.filter(({ home }) => home === primary?.name)
  return primary === null || buyers.length === 0 ? null : { primary, buyers }
}

/** Returns whether the order is in the host's Raft log. No API shows an entry that is not committed. */
function isInLog({ dataDirectory }: Host, { id }: OrderSeen): boolean {
  return ['log.db-wal', 'log.db'].some((name) => readFileSync(join(dataDirectory, name)).includes(id))
}

/** Kills all nodes, lets the others elect a new primary, and looks the confirmed orders up there. */
async function failOver(scene: Scene, primary: Host, confirmed: readonly OrderSeen[]): Promise<void> {
  const { cluster, buyers } = scene
  // If the others were resumed instead, they would find the orders in their socket buffers.
  await Promise.all(cluster.hosts.map((host) => host.kill()))
  await Promise.all(scene.others([primary]).map((host) => cluster.start(host)))
  await until('another node is primary', async () => ((await scene.primary()) === null ? 'none is' : null))
  const areMissing = await Promise.all(confirmed.map(({ id }) => buyers.isMissing(id)))
  // The old primary can't rejoin with another history, so all later steps would only time out.
  if (areMissing.includes(true))
    throw new Error(`${primary.name} confirmed orders before it had replicated them`)
  await cluster.start(primary)
}

async function perform(scene: Scene): Promise<boolean> {
  const prepared = await prepareBuyers(scene)
  if (prepared === null) return false
  const { primary, buyers } = prepared
  const others = scene.others([primary])
  let hasTakenOrders = false
  const work = async (): Promise<void> => {
    // The primary takes orders until its lease ends, but must confirm none of them.
    for (const host of others) host.pause()
    const responses = await Promise.all(buyers.map((buyer) => buyer.checkOut(primary)))
    const orders = responses.filter((order) => order !== null)
    // On a busy machine, the lease can end first. The kill would then prove nothing.
    hasTakenOrders = orders.some((order) => wasPlaced(order) || isInLog(primary, order))
    if (hasTakenOrders) await failOver(scene, primary, orders.filter(wasPlaced))
    else await Promise.all(others.map((host) => host.resume()))
    await scene.cluster.whole()
  }
  await scene.fault(kind, [primary], work, 'takes orders while the others are paused, then all are killed')
  return hasTakenOrders
}

/** The fault that loses an order if the primary confirms it before a majority has stored it (P2). */
export const killBeforeReplication: Fault = { kind, weight: 0.2, perform }
