/** Power cuts: a node is killed, and its files lose the writes that it had not synced. */

import { wasPlaced } from '#test/chaos/checkers/orders.ts'
import type { Fault, Scene } from './scene.ts'

const buyersCount = 3

/**
 * Cuts the power of one node. Each file keeps a random number of its earliest unsynced writes, because the
 * kernel writes files back independently of each other.
 */
async function cutOne(scene: Scene): Promise<boolean> {
  const host = await scene.pickTarget()
  if (host === null) return false
  return await scene.fault('power cut', [host], async () => {
    await host.cutPower((count) => scene.random.below(count + 1))
    await scene.cluster.start(host)
  })
}

/**
 * Confirms some orders, and then cuts the power of all nodes at once, so that no node can restore what
 * another has lost. Returns false if no order was confirmed, because the blackout then proves little.
 */
async function cutAll(scene: Scene): Promise<boolean> {
  const { cluster, buyers } = scene
  const hosts = [...cluster.hosts]
  const prepared = await Promise.all(Array.from({ length: buyersCount }, () => buyers.prepare()))
  const orders = await Promise.all(prepared.map((buyer) => buyer.checkOut()))
  const confirmed = orders.filter((order) => order !== null).filter(wasPlaced)
  await scene.fault('blackout', hosts, async () => {
    await Promise.all(hosts.map((host) => host.cutPower()))
    await Promise.all(hosts.map((host) => cluster.start(host)))
    await cluster.whole()
    const areMissing = await Promise.all(confirmed.map(({ id }) => buyers.isMissing(id)))
    // End the run at the first lost order, because the later steps would only time out.
    if (areMissing.includes(true)) throw new Error('the nodes confirmed orders before they had synced them')
  })
  return confirmed.length > 0
}

/** The faults that lose an order or damage a file if a node relies on a write that it has not synced. */
export const powerFaults: readonly Fault[] = [
  { kind: 'power cut', weight: 1.5, needs: 'power cuts', perform: cutOne },
  { kind: 'blackout', weight: 0.4, needs: 'power cuts', perform: cutAll },
]
