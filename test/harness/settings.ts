/**
 * The tier and the seed of this test run, from `SOUK_TEST_TIER` and `SOUK_TEST_SEED`. A test file that imports this
 * module or fast-check counts as randomized (projects.ts).
 */

import { z } from 'zod'

const environment = z
  .object({
    SOUK_TEST_TIER: z.enum(['quick', 'rest', 'all', 'soak']).default('all'),
    SOUK_TEST_SEED: z.coerce
      .number()
      .int()
      .min(1)
      .max(2 ** 31 - 1)
      .default(1),
  })
  .parse(process.env)

/** `quick` is `npm test`. `rest` is what `quick` leaves out of `all`. `soak` runs the randomized tests only. */
export type Tier = typeof environment.SOUK_TEST_TIER

/** The tier of this test run. */
export const tier: Tier = environment.SOUK_TEST_TIER

/** The seed of every randomized test. It is 1 unless the soak tier or a replay sets it. */
export const seed: number = environment.SOUK_TEST_SEED

/** Returns how many random cases a test runs: `full`, or in the quick tier `quick`, which defaults to a tenth. */
export function cases(full: number, quick = Math.ceil(full / 10)): number {
  return tier === 'quick' ? quick : full
}
