import type { Host } from '#test/sim/machines/host.ts'
import { healthyNetwork } from '#test/sim/machines/network.ts'
import type { NetworkSettings } from '#test/sim/machines/wire.ts'
import type { MemberId } from '#util/ids.ts'
import type { Action, Scene } from './scene.ts'

/** From a brief cut to one that can outlast the idle timeout of connections (`silentCloseMs`). */
const cutMinMs = 500
const cutMaxMs = 12_000
const flapsMax = 12

/** Returns the network faults: partitions, one-way cuts, flapping links, message loss and latency. */
export function networkFaults(scene: Scene): Action[] {
  const disturbs = (name: string, weight: number, nodeConfig: Partial<NetworkSettings>): Action => ({
    name,
    weight,
    perform: () => disturb(scene, nodeConfig),
  })
  return [
    { name: 'partition', weight: 2, perform: () => split(scene) },
    { name: 'isolate a node', weight: 2, perform: () => cutOff(scene, scene.pickTarget()) },
    { name: 'cut one way', weight: 2, perform: () => cutBetween(scene, false) },
    { name: 'cut a pair', weight: 1.5, perform: () => cutBetween(scene, true) },
    { name: 'one cut link', weight: 2, perform: () => cutLinkForAWhile(scene) },
    { name: 'flapping link', weight: 1, perform: () => flap(scene) },
    disturbs('lose messages', 1.5, { loss: 0.3, duplication: 0.1, requestLoss: 0.2, reorder: true }),
    disturbs('slow network', 1, { delayMinMs: 20, delayMaxMs: 300, reorder: true }),
  ]
}

function partition(scene: Scene, groups: MemberId[][]): void {
  const { network } = scene.cluster
  network.partition(groups)
  scene.later(cutMinMs, cutMaxMs, () => {
    scene.note('heals the network')
    network.heal()
  })
}

function names(hosts: readonly Host[]): string {
  return hosts.map(({ name }) => name).join(' ')
}

function ids(hosts: readonly Host[]): MemberId[] {
  return hosts.map(({ id }) => id)
}

function split(scene: Scene): boolean {
  const shuffled = scene.random.shuffle(scene.cluster.inService)
  const size = scene.random.below(shuffled.length - 1) + 1
  const one = shuffled.slice(0, size)
  const other = shuffled.slice(size)
  scene.note(`splits ${names(one)} | ${names(other)}`)
  partition(scene, [ids(one), ids(other)])
  return true
}

function cutOff(scene: Scene, host: Host | null): boolean {
  if (host === null) return false
  scene.note(`cuts off ${host.name}`)
  partition(scene, [[host.id], ids(scene.cluster.inService.filter((other) => other !== host))])
  return true
}

/**
 * Blocks traffic between two nodes, relayed traffic included, in one direction or both. Other pairs are
 * unaffected.
 */
function cutBetween(scene: Scene, bothWays: boolean): boolean {
  const [one, other] = pair(scene)
  const cuts = bothWays
    ? [
        [one.id, other.id],
        [other.id, one.id],
      ]
    : [[one.id, other.id]]
  const { network } = scene.cluster
  scene.note(`cuts ${one.name} ${bothWays ? '<>' : '>'} ${other.name}`)
  for (const [from, to] of cuts as [MemberId, MemberId][]) {
    network.block(from, to)
    scene.later(cutMinMs, cutMaxMs, () => network.unblock(from, to))
  }
  return true
}

/**
 * Cuts the direct link between two nodes, in one direction or both, by dropping or rejecting packets. Relays
 * still work.
 */
export function cutLink(scene: Scene): { readonly ends: [Host, Host]; readonly restore: () => void } {
  const { network } = scene.cluster
  const [one, other] = scene.random.shuffle(pair(scene)) as [Host, Host]
  const mode = scene.random.pick(['drop', 'drop', 'reject'] as const)
  const isOneWay = scene.random.chance(0.3)
  scene.note(`cuts the link ${one.name} ${isOneWay ? '>' : '<>'} ${other.name} (${mode})`)
  network.cutLink(one.id, other.id, mode)
  if (!isOneWay) network.cutLink(other.id, one.id, mode)
  const restore = (): void => {
    network.restoreLink(one.id, other.id)
    network.restoreLink(other.id, one.id)
  }
  return { ends: [one, other], restore }
}

function cutLinkForAWhile(scene: Scene): boolean {
  scene.later(cutMinMs, 2 * cutMaxMs, cutLink(scene).restore)
  return true
}

function pair(scene: Scene): [Host, Host] {
  const primary = scene.primary()
  const [one, other] = scene.random.shuffle(scene.cluster.inService) as [Host, Host]
  return primary !== null && primary !== other && scene.random.chance(0.5) ? [primary, other] : [one, other]
}

/** Cuts and restores a link repeatedly, fast enough to interrupt elections and trigger new ones. */
function flap(scene: Scene): boolean {
  const [one, other] = pair(scene)
  const { network } = scene.cluster
  let left = scene.random.below(flapsMax) + 3
  scene.note(`lets the link ${one.name} <> ${other.name} flap ${left} times`)
  const cut = (): void => {
    network.block(one.id, other.id)
    network.block(other.id, one.id)
    scene.later(50, 900, restore)
  }
  const restore = (): void => {
    network.unblock(one.id, other.id)
    network.unblock(other.id, one.id)
    left -= 1
    if (left > 0) scene.later(50, 900, cut)
  }
  cut()
  return true
}

function disturb(scene: Scene, nodeConfig: Partial<NetworkSettings>): boolean {
  const { network } = scene.cluster
  scene.note(`disturbs the network: ${JSON.stringify(nodeConfig)}`)
  network.nodeConfig = { ...healthyNetwork, ...nodeConfig }
  scene.later(500, 6_000, () => {
    network.nodeConfig = { ...healthyNetwork }
  })
  return true
}
