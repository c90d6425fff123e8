// @module-tag slow

/**
 * Tests that the number of messages per node does not grow with the size of the cluster. bench/scaling.md
 * says how to count those of 100 nodes, which take too long for a test.
 */

import { expect, test } from 'vitest'
import { countTraffic } from './traffic.ts'

test('doubling the number of nodes barely increases the messages per idle node and per shopper’s visit', async () => {
  const small = await countTraffic(12)
  const large = await countTraffic(25)
  expect(large.idlePerNode.all / small.idlePerNode.all).toBeLessThan(1.15)
  expect(large.perVisit.all / small.perVisit.all).toBeLessThan(1.25)
})
