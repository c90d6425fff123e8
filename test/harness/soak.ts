/**
 * `npm run test:soak`: the randomized tests, 2,000 simulations and ten minutes of chaos, all from a new seed, or from
 * `SOUK_TEST_SEED`. Every step runs even if an earlier one failed. Exits with 1 if any step failed.
 */

import { spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'

/** Lower seeds are reserved for the other tiers. */
const seedMin = 100_000
const seedMax = 2 ** 30

const seed = process.env['SOUK_TEST_SEED'] ?? randomInt(seedMin, seedMax)
const steps = [
  `SOUK_TEST_TIER=soak SOUK_TEST_SEED=${Number(seed)} npm run vitest`,
  `npm run sim -- --from ${Number(seed)} --seeds 2000 --quiet`,
  `npm run chaos -- --seed ${Number(seed)} --nodes 5 --minutes 10`,
]

const failed: string[] = []
for (const step of steps) {
  console.log(`soak: ${step}`)
  const { status, signal } = spawnSync(step, { shell: true, stdio: 'inherit' })
  if (status !== 0) failed.push(step)
  if (signal === 'SIGINT') break
}
for (const step of failed) console.error(`soak: FAILED. Replay: ${step}`)
if (failed.length === 0) console.log(`soak: passed with seed ${seed}`)
process.exitCode = failed.length === 0 ? 0 : 1
