/** The size of the steps in which a non-voter catches up. */

import { expect, test } from 'vitest'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'

test('a non-voter pulls large catalog versions one per request, so that applying them does not block the event loop', async () => {
  const cluster = await startCluster({ nodes: 2, eligible: 1 })
  const [voter, other] = cluster.hosts as [Host, Host]
  other.kill()
  for (const name of ['one', 'two', 'three'])
    await cluster.run(
      voter.api.catalog.change([replace(name, { description: 'word '.repeat(15_000) })], 'test'),
    )
  await cluster.runFor(10_000)
  other.start()
  await cluster.waitFor('it is back', () => other.incarnation !== null)
  await cluster.waitFor('it has caught up', () => other.api.catalog.version() === voter.api.catalog.version())
  expect(other.parts.metrics.value('catalog_pulls_total')).toBeGreaterThanOrEqual(3)
})
