// @module-tag isolated
// @module-tag slow

/**
 * Tests the simulator's checkers. Each mutant must violate a guarantee in its scenario, and the intact
 * product must not.
 */

import { afterEach, describe, expect, test, vi } from 'vitest'
import { seed } from '#test/harness/settings.ts'
import { bookMutants } from './book-mutants.ts'
import { bucketMutants } from './bucket-mutants.ts'
import { cartMutants } from './cart-mutants.ts'
import { catalogMutants } from './catalog-mutants.ts'
import { creditMutants } from './credit-mutants.ts'
import { historyMutants } from './history-mutants.ts'
import { imageMutants } from './image-mutants.ts'
import { latencyMutants } from './latency-mutants.ts'
import { logMutants } from './log-mutants.ts'
import { orderMutants } from './order-mutants.ts'
import { rescueMutants } from './rescue-mutants.ts'
import { securityMutants } from './security-mutants.ts'
import { runScenario } from './simulation.ts'
import { staffOrderMutants } from './staff-order-mutants.ts'
import { timelineMutants } from './timeline-mutants.ts'

const groups = {
  log: logMutants,
  orders: orderMutants,
  books: bookMutants,
  'staff orders': staffOrderMutants,
  credit: creditMutants,
  catalog: catalogMutants,
  carts: cartMutants,
  images: imageMutants,
  latency: latencyMutants,
  security: securityMutants,
  bucket: bucketMutants,
  timelines: timelineMutants,
  rescues: rescueMutants,
  histories: historyMutants,
}

afterEach(() => void vi.restoreAllMocks())

describe.each(Object.entries(groups))('mutants of %s', (_group, mutants) => {
  // test.each would shorten the names.
  for (const { name, scenario, violation, apply } of mutants)
    test(`catches: ${name}`, async () => {
      expect(await runScenario(scenario, seed), `the intact product, seed ${seed}`).toEqual([])
      apply()
      const [first = 'no violation'] = await runScenario(scenario, seed)
      expect(first, `the mutant, seed ${seed}`).toMatch(violation)
    })
})
