/** Mutants whose bucket holds something other than a prefix of the committed log, with their scenarios. */

import * as bucketContext from '#node/ops/backup/bucket/context.ts'
import { CartListEncoder } from '#node/ops/backup/bucket/differential.ts'
import * as bucketCarts from '#node/restore/bucket-carts.ts'
import { attachBucket, isCopied, type BucketSpec } from '#test/fixtures/buckets.ts'
import { BucketChecker } from '#test/sim/checkers/bucket-checks.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import { mutate } from './mutations.ts'
import { variant, type Mutant, type Scenario, type ScriptedSimulation } from './simulation.ts'

/** Longer than the interval of segments, and than the retries of an upload. */
const shippingMs = 6_000

/** Restarts the cluster with a bucket, and waits for the first full backup. */
async function startBackups(simulation: ScriptedSimulation, settings: Partial<BucketSpec> = {}) {
  const { cluster, watch } = simulation
  const bucket = new SimBucket()
  attachBucket(cluster, { bucket, ...settings })
  await simulation.cutPowerAndRestart()
  await simulation.poll('the bucket has a full backup', () => isCopied(cluster))
  simulation.client.target = simulation.primary
  return { bucket, checker: new BucketChecker(cluster, watch, bucket) }
}

/** An isolated primary, which alone reaches the bucket, appends an entry, which its successor replaces. */
const isolatedWriter: Scenario = {
  async run(simulation) {
    const { bucket, checker } = await startBackups(simulation)
    const { cluster, primary } = simulation
    bucket.findFault = (node) => (node === primary.name ? null : 'down')
    simulation.isolate(primary)
    void simulation.shop.reprice(variant)
    await cluster.runFor(shippingMs)
    // A cluster whose bucket has such an entry may never settle, so don't leave this to the end.
    checker.checkShipped()
    await checker.restore()
    cluster.network.heal()
    await simulation.settle()
    await checker.check()
  },
}

/** The bucket is down during one change, and back for the next. */
const outage: Scenario = {
  async run(simulation) {
    const { bucket, checker } = await startBackups(simulation)
    bucket.findFault = () => 'down'
    await simulation.reprice(variant)
    await simulation.cluster.runFor(shippingMs)
    bucket.findFault = () => null
    await simulation.reprice(variant)
    await checker.check()
  },
}

/** A cart is ordered and reaches a differential backup, while the segment with the order hangs. */
const cartsAhead: Scenario = {
  async run(simulation) {
    const { bucket, checker } = await startBackups(simulation, { everyMs: 3_000, replayShareMax: Infinity })
    await simulation.createCart(simulation.primary)
    await simulation.addToCart()
    bucket.findFault = (_node, key) => (key.includes('/log/') ? 'hung' : null)
    const place = await simulation.beginCheckout()
    await simulation.finish(place('ahead'))
    // The next change of the cart removes what was sold.
    await simulation.addToCart()
    await simulation.cluster.runFor(shippingMs)
    await checker.restore()
    await checker.check()
  },
}

/** Mutants that break P24. */
export const bucketMutants: readonly Mutant[] = [
  {
    name: 'uncommitted log entries are uploaded to the backup bucket',
    scenario: isolatedWriter,
    violation: /P24: entry \d+ of term \d+ was shipped, but not committed/,
    apply: () => mutate(bucketContext, 'findEndIndex', (_find, { log }) => log.lastIndex()),
  },
  {
    name: 'log entries are reported as backed up although their upload failed',
    scenario: outage,
    violation: /P24: entry \d+ is reported as copied/,
    apply: () => mutate(bucketContext, 'upload', (upload, ...values) => upload(...values).catch(() => '')),
  },
  {
    name: 'a restore uses carts that are newer than the restored log, so ordered items are in neither a cart nor an order',
    scenario: cartsAhead,
    violation: /P4: in the bucket .* is sold, and no order has it/,
    apply: () =>
      mutate(bucketCarts, 'applyDifferential', (apply, full, replayed) =>
        apply(full, { ...replayed, index: Infinity }),
      ),
  },
  {
    name: 'a differential backup leaves out a cart',
    scenario: cartsAhead,
    violation: /P24: a restore has \d+ of \d+ carts/,
    apply: () => mutate(CartListEncoder.prototype, 'add', (add, batch) => add(batch.slice(1))),
  },
]
