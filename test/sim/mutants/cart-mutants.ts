/** Mutants of cart replication, takeover, compaction and expiry, with their scenarios. */

import assert from 'node:assert/strict'
import * as compaction from '#crdt/compaction.ts'
import { summaryOperation } from '#crdt/operations.ts'
import { Homes } from '#node/core/homes/homes.ts'
import * as homeSelection from '#node/core/homes/selection.ts'
import * as calendar from '#node/core/log/calendar.ts'
import * as clusterTime from '#node/core/log/cluster-time.ts'
import { LocalDatabase } from '#node/core/state/local.ts'
import { CartBacklog } from '#node/shop/carts/replication/backlog.ts'
import { CartStream } from '#node/shop/carts/replication/stream.ts'
import { Takeover } from '#node/shop/carts/replication/takeover.ts'
import { SoldEntries } from '#node/shop/carts/sold-entries.ts'
import { checkCarts, checkTakeover } from '#test/sim/checkers/client-checks.ts'
import { findCartDivergence } from '#test/sim/checkers/convergence.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'
import { mutate } from './mutations.ts'
import {
  otherVariant,
  powerCuts,
  variant,
  stepLimitMs,
  type Mutant,
  type Scenario,
  type ScriptedSimulation,
} from './simulation.ts'

/** Longer than the interval at which nodes delete expired guests, and than several rounds of anti-entropy. */
const sweepMs = 15_000
/** Several times the number of edits after which a cart is compacted. */
const editsMax = 1_000
/**
 * Anti-entropy does not run during the scenario, so it can't repair a replica before the takeover reads it.
 */
const withoutAntiEntropy = { cartSyncIntervalMs: 600_000 }

/**
 * Creates a cart with one unit and waits until its whole server set has it, so that the next home server gets
 * epoch 2.
 */
async function createReplicatedCart(simulation: ScriptedSimulation, home: Host): Promise<void> {
  await simulation.createCart(home)
  await simulation.addToCart()
  await simulation.poll(
    'all replicas have the cart',
    () => findCartDivergence(simulation.cluster, [simulation.user]) === null,
  )
}

/** The primary's wall clock jumps far beyond the lifetime of a guest's cart. */
const clockJump: Scenario = {
  async run(simulation) {
    const { cluster, primary } = simulation
    await simulation.createCart(primary)
    await simulation.addToCart()
    primary.setClock(1_000 * dayMs)
    // A log entry carries the cluster time to all voters.
    await simulation.reprice(otherVariant)
    await cluster.runFor(sweepMs)
    await checkCarts(cluster, [simulation.shopper], stepLimitMs)
  },
}

/**
 * A partitioned home server accepts a change and dies. The change may be lost only if its response reported
 * one ack.
 */
const isolatedHomeDies: Scenario = {
  async run(simulation) {
    const { cluster, primary } = simulation
    const home = simulation.otherThan(primary)
    await createReplicatedCart(simulation, home)
    simulation.isolate(home)
    await simulation.addToCart()
    home.kill()
    simulation.client.target = primary
    await checkTakeover(cluster, home.name, [simulation.shopper], stepLimitMs)
  },
}

/** All nodes lose power right after a change is acknowledged. */
const powerCutAfterChange: Scenario = {
  async run(simulation) {
    const { cluster } = simulation
    await simulation.createCart(simulation.primary)
    for (let cut = 0; cut < powerCuts; cut += 1) {
      await simulation.addToCart()
      await simulation.cutPowerAndRestart()
      await checkCarts(cluster, [simulation.shopper], stepLimitMs)
    }
  },
}

/**
 * Adds to a new cart while one member of its server set is unreachable, then kills the home server. Returns
 * the dead `home` and the `holder` of the only other copy. The member that missed the change gets further
 * requests and becomes home next.
 */
async function loseHomeAfterChange(simulation: ScriptedSimulation): Promise<{ home: Host; holder: Host }> {
  const { cluster } = simulation
  const home = simulation.otherThan(simulation.primary)
  await createReplicatedCart(simulation, home)
  const set = home.parts.homes.serverSet(simulation.user)
  const [holder, stale] = cluster.hosts.filter((host) => host !== home && set.includes(host.id))
  assert(holder !== undefined && stale !== undefined, 'a server set has three members')
  await simulation.preferAsHome(stale)
  cluster.network.block(home.id, stale.id)
  await simulation.addToCart()
  home.kill()
  cluster.network.heal()
  simulation.client.target = stale
  return { home, holder }
}

/** The home server dies, and the member that missed the last change takes over. */
const takeoverByStaleReplica: Scenario = {
  cluster: { nodeConfig: withoutAntiEntropy },
  async run(simulation) {
    const { home } = await loseHomeAfterChange(simulation)
    await checkTakeover(simulation.cluster, home.name, [simulation.shopper], stepLimitMs)
  },
}

/**
 * The home server dies, and the only other node with the last change leaves the server set before the
 * takeover.
 */
const takeoverAfterSetChange: Scenario = {
  cluster: { nodes: 4, nodeConfig: withoutAntiEntropy },
  async run(simulation) {
    const { cluster } = simulation
    const { holder } = await loseHomeAfterChange(simulation)
    // Otherwise the hand-off could deliver the change before the takeover.
    mutate(holder.parts.rpc, 'request', (request, to, rpc, ...rest) =>
      ['cart-copy', 'cart-push'].includes(rpc.kind)
        ? Promise.reject(new SoukError('internal', 'the hand-off is held back', { notSent: true }))
        : request(to, rpc, ...rest),
    )
    await simulation.finish(holder.api.cluster.patchMember(holder.name, { capacity: 0 }))
    await simulation.poll('all nodes know the new server set', () =>
      cluster
        .incarnations()
        .every(({ host }) => !host.parts.homes.serverSet(simulation.user).includes(holder.id)),
    )
    // The first read may be marked as incomplete, which promises nothing.
    await checkCarts(cluster, [simulation.shopper], stepLimitMs)
  },
}

/**
 * The only other replica is down while a cart entry is removed and the cart is compacted. It returns with
 * that entry.
 */
const replicaMissesCompaction: Scenario = {
  cluster: { nodeConfig: { serverSetSize: 2 } },
  async run(simulation) {
    const { cluster, primary: home, shopper } = simulation
    await createReplicatedCart(simulation, home)
    const set = home.parts.homes.serverSet(simulation.user)
    const replica = simulation.otherThan(home, ...cluster.hosts.filter(({ id }) => !set.includes(id)))
    replica.kill()
    await simulation.finish(shopper.change({ kind: 'remove', variant }))
    const documentId = (): string | undefined => home.parts.carts.peek(simulation.user)?.documentId
    const uncompacted = documentId()
    for (let edit = 0; documentId() === uncompacted; edit += 1) {
      assert(edit < editsMax, 'the cart was not compacted')
      await simulation.finish(
        shopper.change({ kind: 'set', variant: otherVariant, quantity: 1 + (edit % 2) }),
      )
    }
    replica.start()
    await simulation.settle()
    await checkCarts(cluster, [shopper], stepLimitMs)
  },
}

/**
 * Adds to a cart while one member is cut off, and lets heartbeats and anti-entropy run. Returns the other two
 * members.
 */
async function missOneChange(simulation: ScriptedSimulation): Promise<{ home: Host; holder: Host }> {
  const home = simulation.primary
  await createReplicatedCart(simulation, home)
  // Let every backlog drain, or the member would find the difference by a probe of its own.
  await simulation.cluster.runFor(sweepMs)
  const stale = simulation.otherThan(home)
  simulation.isolate(stale)
  await simulation.addToCart()
  await simulation.cluster.runFor(sweepMs)
  return { home, holder: simulation.otherThan(home, stale) }
}

async function healAndCheckReplicas({ cluster, user }: ScriptedSimulation): Promise<void> {
  cluster.network.heal()
  await cluster.runFor(sweepMs)
  const divergence = findCartDivergence(cluster, [user])
  if (divergence !== null) cluster.violation(`P6: ${divergence}`)
}

/** The home server dies after a member missed a change, so the other replica has to deliver it. */
const replicaDeliversChange: Scenario = {
  async run(simulation) {
    const { home } = await missOneChange(simulation)
    home.kill()
    await healAndCheckReplicas(simulation)
  },
}

/** Both nodes that have a change restart before the third member is back. */
const restartBeforeDelivery: Scenario = {
  async run(simulation) {
    for (const host of Object.values(await missOneChange(simulation))) {
      host.kill()
      host.start()
    }
    await healAndCheckReplicas(simulation)
  },
}

/** The shopper orders the cart, and reads it again. */
const readAfterOrder: Scenario = {
  async run(simulation) {
    await createReplicatedCart(simulation, simulation.primary)
    const place = await simulation.beginCheckout()
    await simulation.finish(place('key'))
    await checkCarts(simulation.cluster, [simulation.shopper], stepLimitMs)
  },
}

const lostAtTakeover = /P5: shopper sees .* epoch 2 1 of variant-0, at least 2 were acknowledged/
const lostInTheEnd = /P5: .* of variant-0, at least \d were acknowledged/

/** Mutants that lose an acknowledged change, bring back a removed entry, or prevent a takeover (P5, P6). */
export const cartMutants: readonly Mutant[] = [
  {
    name: 'carts expire by the primary’s wall clock, so a clock jump deletes them',
    scenario: clockJump,
    violation: lostInTheEnd,
    apply: () => {
      mutate(
        calendar,
        'checkCalendar',
        (_check, state, { wallsMs }) => [state, wallsMs[0]!] as [typeof state, number],
      )
      mutate(clusterTime, 'advanceClusterTimeMs', (_advance, timeMs, wallMs) => Math.max(timeMs, wallMs))
    },
  },
  {
    name: 'a cart change is acknowledged before a second replica has it',
    scenario: isolatedHomeDies,
    violation: lostAtTakeover,
    apply: () =>
      mutate(CartStream.prototype, 'push', async (push, user, change, wanted) => {
        void push(user, change, wanted)
        return wanted
      }),
  },
  {
    name: 'a cart change is acknowledged before it is flushed',
    scenario: powerCutAfterChange,
    violation: lostInTheEnd,
    apply: () => mutate(LocalDatabase.prototype, 'flushed', async () => undefined),
  },
  {
    name: 'the home server tells the replicas that all of them have a cart change, although one missed it',
    scenario: replicaDeliversChange,
    violation: /P6: replicas of the cart/,
    apply: () => mutate(CartStream.prototype, 'watermark', (watermark) => ({ ...watermark(), after: 0 })),
  },
  {
    name: 'the saved replication position moves past undelivered carts, so they are never delivered after a restart',
    scenario: restartBeforeDelivery,
    violation: /P6: replicas of the cart/,
    apply: () =>
      mutate(CartBacklog.prototype, 'sweep', async (sweep, ...values) => ({
        ...(await sweep(...values)),
        oldest: new Map(),
      })),
  },
  {
    name: 'items that were already ordered still appear in the cart',
    scenario: readAfterOrder,
    violation: /P[46]: .* 1 of variant-0, at most 0 can be there/,
    apply: () => mutate(SoldEntries.prototype, 'mark', () => undefined),
  },
  {
    name: 'a new home server does not fetch the cart from the other replicas',
    scenario: takeoverByStaleReplica,
    violation: lostAtTakeover,
    apply: () => mutate(Takeover.prototype, 'pull', async () => true),
  },
  {
    name: 'a new home server does not ask the nodes that stored the cart before a membership change',
    scenario: takeoverAfterSetChange,
    violation: lostAtTakeover,
    apply: () => mutate(Homes.prototype, 'earlierSets', () => []),
  },
  {
    name: 'compacting a cart forgets its removed entries, so a stale replica brings them back',
    scenario: replicaMissesCompaction,
    violation: /P6: .* 1 of variant-0, at most 0 can be there/,
    apply: () =>
      mutate(compaction, 'createCompactedOperations', (compact, operations, options) => {
        const emptySummary = summaryOperation(options.documentId, {
          seen: new Map(),
          live: new Set(),
          removedDots: new Set(),
          removedTags: new Map(),
          compactedHashes: [],
        })
        return compact(operations, options).map((fact) =>
          fact.map === 'b' && fact.key === options.documentId ? emptySummary : fact,
        )
      }),
  },
  {
    name: 'an older assignment of a home server wins over a newer one, so a dead home server is never replaced',
    scenario: takeoverByStaleReplica,
    violation: /P5: without n\d shopper has no home server/,
    apply: () =>
      mutate(
        homeSelection,
        'isHigher',
        (_isHigher, one, than) =>
          one !== null && (than === null || homeSelection.compareAssignments(one, than) < 0),
      ),
  },
]
