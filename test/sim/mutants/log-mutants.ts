/** Mutants of the replicated log, with their scenarios. */

import assert from 'node:assert/strict'
import { RaftDriver } from '#node/core/log/driver.ts'
import { productionLimits } from '#node/core/log/limits.ts'
import { VoterReads } from '#node/core/log/reads.ts'
import { LogRows } from '#node/core/log/rows.ts'
import { LogStore } from '#node/core/log/store.ts'
import { Connection } from '#node/core/sqlite/connection.ts'
import { Evaluator } from '#node/core/state/evaluator.ts'
import { checkCatalogRows } from '#test/sim/checkers/catalog-checks.ts'
import { mutate } from './mutations.ts'
import { otherVariant, powerCuts, variant, type Mutant, type Scenario } from './simulation.ts'

/** A node wins an election, which takes its own vote, and then restarts. */
const restartAfterElection: Scenario = {
  async run(simulation) {
    simulation.primary.kill()
    const winner = await simulation.waitForPrimary()
    winner.kill()
    winner.start()
    await simulation.waitForPrimary()
  },
}

/** All nodes lose power right after a command is committed. */
const powerCutAfterCommit: Scenario = {
  async run(simulation) {
    for (let cut = 0; cut < powerCuts; cut += 1) {
      await simulation.reprice(variant)
      await simulation.cutPowerAndRestart()
    }
  },
}

/** The log grows until it is compacted. */
const logCompaction: Scenario = {
  cluster: { limits: { ...productionLimits, logEntriesMax: 20, logStepEntriesMax: 5 } },
  async run(simulation) {
    const { log } = simulation.primary.stores
    const lastIndex = log.lastIndex()
    for (let change = 0; change < 30; change += 1) await simulation.reprice(variant)
    await simulation.until('the new entries are compacted', () => log.snapshotIndex() > lastIndex)
  },
}

/** The primary transfers its role to another voter. */
const primaryTransfer: Scenario = {
  async run(simulation) {
    const { primary } = simulation
    await simulation.finish(primary.api.cluster.handOver(simulation.otherThan(primary).name))
  },
}

/** The shopper reads a placed order at a voter that was partitioned away before the order was committed. */
const readAtStaleVoter: Scenario = {
  async run(simulation) {
    const { primary, shopper } = simulation
    const stale = simulation.otherThan(primary)
    await simulation.createCart(primary)
    await simulation.addToCart()
    const place = await simulation.beginCheckout()
    simulation.isolate(stale)
    const order = await simulation.finish(place('key'))
    assert.equal(order.record?.status, 'placed')
    simulation.client.target = stale
    await simulation.finish(shopper.orders.read(order, shopper.model))
  },
}

/** The primary runs a command while the entry before it is not committed. */
const overlappingBatches: Scenario = {
  async run(simulation) {
    const { cluster, primary, shop } = simulation
    const { raft } = primary.parts.raftDriver
    simulation.isolate(primary)
    const changes: Promise<unknown>[] = []
    for (const changed of [variant, otherVariant]) {
      const { lastIndex } = raft
      changes.push(shop.reprice(changed))
      await simulation.until('the change is appended', () => raft.lastIndex > lastIndex)
    }
    cluster.network.heal()
    await simulation.finish(Promise.all(changes))
    checkCatalogRows(cluster)
  },
}

/** Mutants that break durability, the lease, linearizable reads, or the rows of entries (P1, P2, P26). */
export const logMutants: readonly Mutant[] = [
  {
    name: 'the primary runs a command without the effects of earlier entries that are not applied yet',
    scenario: overlappingBatches,
    violation: /P7: the rows of n\d are not those of version/,
    apply: () =>
      mutate(Evaluator.prototype, 'readUnapplied', (readUnapplied, log) => {
        const unapplied = readUnapplied(log)
        const isCatalog = unapplied?.entries.some(({ kind }) => kind === 'catalog.write') === true
        return isCatalog ? { ...unapplied, entries: [] } : unapplied
      }),
  },
  {
    name: 'the primary stores the rows of a command before its log entry is committed',
    scenario: overlappingBatches,
    violation: /P26: at n\d, a read shows entry \d+, which is not applied/,
    apply: () =>
      mutate(Connection.prototype, 'rolledBack', function (_rolledBack, work) {
        this.transaction(work)
      }),
  },
  {
    name: 'a cache keeps a row that was rolled back',
    scenario: overlappingBatches,
    violation: /P26: at n\d, the cache of catalog differs from the rows/,
    apply: () =>
      mutate(Connection.prototype, 'invalidateRows', function (invalidateRows, table, keys) {
        invalidateRows(table, this.database.inTransaction ? keys : keys.filter(([key]) => key !== 'catalog'))
      }),
  },
  {
    name: 'a node does not persist its Raft vote',
    scenario: restartAfterElection,
    violation: /P1: the disk of n\d lost its vote/,
    apply: () =>
      mutate(LogStore.prototype, 'persist', (persist, write, durability) => {
        const hardState = write.hardState === null ? null : { ...write.hardState, vote: null }
        persist({ ...write, hardState }, durability)
      }),
  },
  {
    name: 'log entries are acknowledged before they are flushed',
    scenario: powerCutAfterCommit,
    violation: /P1: (the disk of n\d lost (entry|its vote)|n\d, primary .* lacks the committed entry)/,
    apply: () => mutate(LogStore.prototype, 'flushed', async () => undefined),
  },
  {
    name: 'the log is compacted before the applied rows are flushed',
    scenario: logCompaction,
    violation: /P2: n\d compacted its log through \d+, but its rows are durable only through/,
    apply: () => mutate(LogRows.prototype, 'flushed', async () => undefined),
  },
  {
    name: 'the primary keeps its lease while it hands its role to another voter',
    scenario: primaryTransfer,
    violation: /P1: n\d keeps its lease/,
    apply: () =>
      mutate(RaftDriver.prototype, 'leaseRemainingMs', function (leaseRemainingMs) {
        return this.raft.isTransferring ? 100 : leaseRemainingMs()
      }),
  },
  {
    name: 'a linearizable read is not confirmed by a quorum',
    scenario: readAtStaleVoter,
    violation: /P2: key got the response placed, and is not found later/,
    apply: () =>
      mutate(VoterReads.prototype, 'queryLocally', (queryLocally, query, _current, timeoutMs) =>
        queryLocally(query, false, timeoutMs),
      ),
  },
]
