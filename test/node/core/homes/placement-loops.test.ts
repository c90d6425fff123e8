/**
 * Forwarding never loops: whatever assignments the nodes hold, only the entry node forwards, and it responds
 * in time.
 */

import { expect, test } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { cases, seed as firstSeed } from '#test/harness/settings.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { isSoukError } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'

const seeds = cases(40, 10)

/**
 * Sets up random assignments and epochs, and nodes that are dead, paused, partitioned or wrongly suspected.
 */
async function confuse(cluster: SimulatedCluster, seed: number): Promise<UserId> {
  const random = seededRandom(seed)
  const user = cluster.guest()
  for (const node of cluster.hosts) {
    if (random.chance(0.7)) {
      const home = random.pick(cluster.hosts).id
      await cluster.run(node.parts.homes.adopt(user, { epoch: 1 + random.below(4), home }))
    }
    const { failureDetector } = node.parts
    const alive = failureDetector.alive.bind(failureDetector)
    const wrong = cluster.hosts.filter((other) => other !== node && random.chance(0.2))
    failureDetector.alive = (id) => alive(id) && !wrong.some((other) => other.id === id)
    for (const other of cluster.hosts)
      if (other !== node && random.chance(0.1)) cluster.network.block(node.id, other.id)
  }
  for (const node of cluster.hosts) {
    if (random.chance(0.15)) cluster.isolate(node)
    else if (random.chance(0.1)) node.kill()
  }
  return user
}

/** A served request waits for one takeover at most. Any other fails within the client's deadline. */
const servedWithinMs = 5_000
const respondedWithinMs = 9_000
// Ten rounds during the second of retrying an unreachable set, and a few before.
const forwardedMax = 14

test('a request is served or refused in time, without a forwarding loop, even if nodes disagree about the user’s home server', async () => {
  const ends = new Map<string, number>()
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
    const cluster = await stockedCluster(5, { seed })
    const user = await confuse(cluster, seed)
    for (const at of cluster.hosts.filter((node) => node.isUp)) {
      cluster.sent.length = 0
      const beganAtMs = cluster.nowMs
      let end: string
      try {
        const node = await cluster.findHome(user, at)
        end = node === at ? 'served here' : 'served elsewhere'
        expect(node.parts.homes.serverSet(user), `seed ${seed}`).toContain(node.id)
      } catch (error) {
        if (!isSoukError(error)) throw new Error(`seed ${seed} at ${at.name}`, { cause: error })
        end = error.code
      }
      ends.set(end, (ends.get(end) ?? 0) + 1)
      const tookMs = cluster.nowMs - beganAtMs
      const where = `seed ${seed} at ${at.name}: ${end}`
      expect(tookMs, `${where}`).toBeLessThan(end.startsWith('served') ? servedWithinMs : respondedWithinMs)
      const passedOn = cluster.sent.filter(({ request }) => request.kind === 'cart-view')
      expect(passedOn.length, `${where}`).toBeLessThanOrEqual(forwardedMax)
      expect(new Set(passedOn.map(({ from }) => from)).size, `${where}`).toBeLessThanOrEqual(1)
    }
  }
  // Check coverage: every outcome occurs.
  expect([...ends.keys()].sort()).toEqual(['no-home', 'served elsewhere', 'served here'])
})

test('after random faults end, all nodes agree on one home server for a user', async () => {
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
    const cluster = await stockedCluster(5, { seed })
    const user = await confuse(cluster, seed)
    cluster.heal()
    for (const { parts } of cluster.up) Reflect.deleteProperty(parts.failureDetector, 'alive')
    for (const node of cluster.hosts) if (!node.isUp) await cluster.bringBack(node)
    await cluster.add(user, cluster.host('n1'))
    await cluster.runFor(5_000)
    // A lookup from each node spreads any assignment that only that node holds.
    for (const node of cluster.hosts) await cluster.findHome(user, node)
    await cluster.runFor(2_000)
    const homes = new Set<string>()
    for (const node of cluster.hosts) homes.add((await cluster.findHome(user, node)).name)
    expect([...homes], `seed ${seed}`).toHaveLength(1)
  }
})
