/** The tier and the seed of this test run, from `SOUK_TEST_TIER` and `SOUK_TEST_SEED`. */

import { z } from 'zod'

/** `quick` is `npm test`, `gate` is what `.ci/run` adds to it, and `all` runs every test. */
export const tiers = ['quick', 'gate', 'all'] as const

/** One of {@link tiers}. */
export type Tier = (typeof tiers)[number]

const environment = z
  .object({
    SOUK_TEST_TIER: z.enum(tiers).default('all'),
    SOUK_TEST_SEED: z.coerce
      .number()
      .int()
      .min(1)
      .max(2 ** 31 - 1)
      .default(1),
  })
  .parse(process.env)

/** The tier of this test run. */
export const tier: Tier = environment.SOUK_TEST_TIER

/** The seed of every randomized test. It is 1 unless `npm run test:all` or a replay sets it. */
export const seed: number = environment.SOUK_TEST_SEED

/** Returns how many random cases a test runs: `full` in the tier `all`, else `few`, by default a tenth. */
export function cases(full: number, few = Math.ceil(full / 10)): number {
  return tier === 'all' ? full : few
}
