// @module-tag slow

/**
 * Messages must not grow with the cluster. bench/scaling.md has the counts for 100 nodes, which take too long
 * for a test.
 */

import { expect, test } from 'vitest'
import { countTraffic } from './traffic.ts'

test('twice the nodes cause about as many messages per idle node and per visit', async () => {
  const small = await countTraffic(12)
  const large = await countTraffic(25)
  expect(large.idlePerNode.all / small.idlePerNode.all).toBeLessThan(1.15)
  expect(large.perVisit.all / small.perVisit.all).toBeLessThan(1.25)
})
