/** Mutants of catalog replication to non-voters, with their scenarios. */

import assert from 'node:assert/strict'
import * as broadcast from '#node/shop/catalog/apply-broadcast.ts'
import { decodeProduct } from '#node/shop/catalog/canonical.ts'
import type { CatalogVersionRecord } from '#node/shop/catalog/product.ts'
import { checkCatalogRows } from '#test/sim/checkers/catalog-checks.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { mutate, withOverrides } from './mutations.ts'
import { otherVariant, variant, type Mutant, type Scenario, type ScriptedSimulation } from './simulation.ts'

/** Far longer than a broadcast takes on a healthy network. */
const broadcastMs = 500

/**
 * Commits a catalog version that the non-voter n4 misses, and returns n4. Afterwards it can receive but not
 * send, so it can't pull.
 */
async function missVersion(simulation: ScriptedSimulation): Promise<Host> {
  const { cluster } = simulation
  const nonVoter = cluster.host('n4')
  simulation.isolate(nonVoter)
  await simulation.reprice(variant)
  await cluster.runFor(broadcastMs)
  for (const { id } of cluster.hosts) cluster.network.unblock(id, nonVoter.id)
  return nonVoter
}

/**
 * Delivers the broadcast that is under way, lets the non-voter catch up, and checks the rows of all nodes.
 */
async function healAndCheck(simulation: ScriptedSimulation, nonVoter: Host): Promise<void> {
  const { cluster, primary } = simulation
  const { version } = primary.stores.shop.versions.current()
  await cluster.runFor(broadcastMs)
  cluster.network.heal()
  await simulation.poll(
    'the non-voter has caught up',
    () => nonVoter.stores.shop.versions.current().version === version,
  )
  checkCatalogRows(cluster)
}

/** A non-voter misses one version and then receives the next, which changes another product. */
const gapInBroadcasts: Scenario = {
  cluster: { nodes: 4 },
  async run(simulation) {
    const nonVoter = await missVersion(simulation)
    await simulation.reprice(otherVariant)
    await healAndCheck(simulation, nonVoter)
  },
}

/** A non-voter receives the next version with the right digest but altered products. */
const forgedBroadcast: Scenario = {
  cluster: { nodes: 4 },
  async run(simulation) {
    const { cluster, primary } = simulation
    const nonVoter = await missVersion(simulation)
    const { version } = nonVoter.stores.shop.versions.current()
    const [missed] = primary.stores.shop.versions.after<CatalogVersionRecord>(version, Infinity) ?? []
    assert(missed !== undefined, 'the non-voter missed no version')
    cluster.expectedError = /^catalog digest mismatch/
    cluster.network.node(primary.id)?.publish('catalog', forge(missed))
    await healAndCheck(simulation, nonVoter)
  },
}

function forge(record: CatalogVersionRecord): CatalogVersionRecord {
  const changes = record.changes.map(({ handle, product }) => ({
    handle,
    product: product === null ? null : { ...product, title: 'forged' },
  }))
  return { ...record, changes }
}

/** Mutants that leave a non-voter with other products than its catalog version has (P7). */
export const catalogMutants: readonly Mutant[] = [
  {
    name: 'a catalog version is applied although an earlier one is missing',
    scenario: gapInBroadcasts,
    violation: /P7: the rows of n4 are not those of version/,
    apply: () => {
      mutate(broadcast, 'classifyVersion', (decide, input) => {
        const decision = decide(input)
        return decision === 'gap' && input.feed === 'broadcast' ? 'apply' : decision
      })
      mutate(broadcast, 'applyVersion', (apply, tables, record) => {
        const previous = { version: record.version - 1, digest: record.previousDigest }
        const versions = withOverrides(tables.versions, { current: () => previous })
        apply(withOverrides(tables, { versions }), record)
      })
    },
  },
  {
    name: 'a catalog broadcast is applied without checking its products against its digest',
    scenario: forgedBroadcast,
    violation: /P7: the rows of n4 are not those of version/,
    apply: () =>
      mutate(broadcast, 'applyVersion', (_apply, tables, record) => {
        for (const { handle, product } of record.changes) {
          if (product === null) tables.products.delete(handle)
          else tables.products.put(decodeProduct(product))
        }
        tables.versions.setCurrent({ version: record.version, digest: record.digest })
        tables.versions.append(record)
      }),
  },
]
