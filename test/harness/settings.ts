/** The settings of this test run, from the variables `SOUK_TEST_*`. See test/README.md. */

import { z } from 'zod'
import { shardCount, tiers, type Tier } from './tiers.ts'

const environment = z
  .object({
    SOUK_TEST_TIER: z.enum([...tiers.map(({ name }) => name), 'all']).default('all'),
    SOUK_TEST_SHARD: z.coerce.number().int().min(1).max(shardCount).optional(),
    SOUK_TEST_CASES: z.enum(['few', 'full']).default('few'),
    SOUK_TEST_RESUME: z.stringbool().default(false),
    SOUK_TEST_SEED: z.coerce
      .number()
      .int()
      .min(1)
      .max(2 ** 31 - 1)
      .default(1),
  })
  .parse(process.env)

/** The tier of this test run. */
export const tier: Tier | 'all' = environment.SOUK_TEST_TIER

/** The shard of the extended tier that was asked for, or null. */
export const shard: number | null = environment.SOUK_TEST_SHARD ?? null

/** The seed of every randomized test. It is 1 unless `npm run soak` or a replay sets it. */
export const seed: number = environment.SOUK_TEST_SEED

/** Whether tests run all their random cases, at full size and without shortcuts, as in `npm run soak`. */
export const hasFullCases: boolean = environment.SOUK_TEST_CASES === 'full'

/** Whether the run skips the files that have already passed, as `npm run test:all` does. */
export const isResumable: boolean = environment.SOUK_TEST_RESUME

/** Returns how many random cases a test runs: `full` with {@link hasFullCases}, and otherwise `few`. */
export function cases(full: number, few = Math.ceil(full / 10)): number {
  return hasFullCases ? full : few
}
