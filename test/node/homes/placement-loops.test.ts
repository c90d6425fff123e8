/** No loop, ever: whatever nodes believe about homes, the asked node answers soon, and only it passes a request on. */
import { expect, test } from 'vitest'
import { isFault } from '../../../node/kit/faults.ts'
import type { UserId } from '../../../node/kit/ids.ts'
import { stockedCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'
import { seededRandom } from '../../sim/machines/random.ts'
import { cases, seed as firstSeed } from '../../harness/settings.ts'

const seeds = cases(40, 10)

/** Random records at random epochs, nodes that are dead, silent or cut off, and others that take them for dead. */
async function confuse(cluster: SimulatedCluster, seed: number): Promise<UserId> {
  const random = seededRandom(seed)
  const user = cluster.guest()
  for (const node of cluster.hosts) {
    if (random.chance(0.7)) {
      const home = random.pick(cluster.hosts).id
      await cluster.run(node.parts.homes.take(user, { epoch: 1 + random.below(4), home }))
    }
    const { presence } = node.parts
    const alive = presence.alive.bind(presence)
    const wrong = cluster.hosts.filter((other) => other !== node && random.chance(0.2))
    presence.alive = (id) => alive(id) && !wrong.some((other) => other.id === id)
    for (const other of cluster.hosts)
      if (other !== node && random.chance(0.1)) cluster.network.block(node.id, other.id)
  }
  for (const node of cluster.hosts) {
    if (random.chance(0.15)) cluster.silence(node)
    else if (random.chance(0.1)) node.kill()
  }
  return user
}

/** A shopper who is served waits for a takeover at worst; others are told within the client's patience. */
const servedWithinMs = 5_000
const answeredWithinMs = 9_000
// Ten rounds in the second in which somebody may come back, and a few before it.
const passedOnMax = 14

test('served or refused soon, with contradictory beliefs', { timeout: 120_000 }, async () => {
  const ends = new Map<string, number>()
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
    const cluster = await stockedCluster(5, { seed })
    const user = await confuse(cluster, seed)
    for (const at of cluster.hosts.filter((node) => node.isUp)) {
      cluster.sent.length = 0
      const beganAtMs = cluster.nowMs
      let end: string
      try {
        const node = await cluster.homeOf(user, at)
        end = node === at ? 'served here' : 'served elsewhere'
        expect(node.parts.homes.serverSet(user), `seed ${seed}`).toContain(node.id)
      } catch (error) {
        if (!isFault(error)) throw new Error(`seed ${seed} at ${at.name}`, { cause: error })
        end = error.code
      }
      ends.set(end, (ends.get(end) ?? 0) + 1)
      const tookMs = cluster.nowMs - beganAtMs
      const where = `seed ${seed} at ${at.name}: ${end}`
      expect(tookMs, `${where}`).toBeLessThan(end.startsWith('served') ? servedWithinMs : answeredWithinMs)
      const passedOn = cluster.sent.filter(({ request }) => request.kind === 'cart-view')
      expect(passedOn.length, `${where}`).toBeLessThanOrEqual(passedOnMax)
      expect(new Set(passedOn.map(({ from }) => from)).size, `${where}`).toBeLessThanOrEqual(1)
    }
  }
  // The confusion is real: all ends occur.
  expect([...ends.keys()].sort()).toEqual(['no-home', 'served elsewhere', 'served here'])
})

test('when everything works again, everybody is led to one home', { timeout: 120_000 }, async () => {
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
    const cluster = await stockedCluster(5, { seed })
    const user = await confuse(cluster, seed)
    cluster.heal()
    for (const { parts } of cluster.up) Reflect.deleteProperty(parts.presence, 'alive')
    for (const node of cluster.hosts) if (!node.isUp) await cluster.bringBack(node)
    await cluster.add(user, cluster.host('n1'))
    await cluster.runFor(5_000)
    // Whoever holds a record that nobody else has heard of says so when it asks.
    for (const node of cluster.hosts) await cluster.homeOf(user, node)
    await cluster.runFor(2_000)
    const homes = new Set<string>()
    for (const node of cluster.hosts) homes.add((await cluster.homeOf(user, node)).name)
    expect([...homes], `seed ${seed}`).toHaveLength(1)
  }
})
