/** All benchmarks in the order in which they run, shortest first. */

import { cartMemory } from './cart-memory.ts'
import { carts } from './carts.ts'
import { broadcast } from './catalog/broadcast.ts'
import { importing } from './catalog/import.ts'
import { catalog } from './catalog/reads.ts'
import { search } from './catalog/search.ts'
import { failoverAfter } from './failover.ts'
import { feed } from './feed.ts'
import type { Benchmark } from './harness.ts'
import { idle } from './idle.ts'
import { fullLoad } from './load.ts'
import { log } from './log.ts'
import { orders } from './orders.ts'
import { overload } from './overload.ts'
import type { Result } from './report.ts'
import { scaling } from './scaling.ts'
import { snapshot } from './snapshot.ts'
import { soak } from './soak.ts'
import { streams } from './streams.ts'
import { takeoverAfter } from './takeover.ts'

export const plan: { readonly [name: string]: Benchmark } = {
  streams,
  log,
  broadcast,
  catalog,
  search,
  carts,
  orders,
  feed,
  'cart-memory': cartMemory,
  failover: failoverAfter('SIGKILL'),
  'failover-silent': failoverAfter('SIGSTOP'),
  takeover: takeoverAfter('SIGKILL'),
  'takeover-silent': takeoverAfter('SIGSTOP'),
  import: importing,
  snapshot,
  overload,
  rest: idle,
  scaling,
  load: fullLoad,
  soak,
}

/** Replaces the results of `bench` with `found`, keeping the order of the plan. */
export function mergeResults(results: readonly Result[], bench: string, found: readonly Result[]): Result[] {
  const names = Object.keys(plan)
  const others = results.filter((result) => result.bench !== bench)
  return [...others, ...found].sort((a, b) => names.indexOf(a.bench) - names.indexOf(b.bench))
}
