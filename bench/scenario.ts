/** What a scenario declares, and how it runs against this tree and perhaps another. */

import type { Build, ClusterOptions } from './cluster.ts'
import { openShop, prepareShop, type Shop } from './setup.ts'

/** One value for what the scenario compares with (`base`), and one for this tree (`head`). */
export type Pair<T> = { readonly base: T; readonly head: T }
/** The values that one round measured, by the keys of their figures. */
export type Sample<Key extends string = string> = { readonly [key in Key]: number }
/** An inclusive limit. */
export type Bound = { readonly min: number } | { readonly max: number }

/** A row of the report. It has at most one of `ratio` and `value`. */
export type Figure = {
  readonly name: string
  readonly unit: string
  /** The aim for head / base. It applies only to a run with `--against`. */
  readonly ratio?: Bound
  /** Whether the table shows head / base although it has no aim. */
  readonly showsRatio?: boolean
  /** The aim for head's own value: a ratio to a reference in the same run, a count, or a protocol timeout. */
  readonly value?: Bound
  /** Whether the rounds are added up. Otherwise their median counts. */
  readonly isCount?: boolean
}

/** The ratios that noise alone can cause. Latencies vary the most. */
export const noise = { throughput: { min: 0.8 }, cost: { max: 1.25 }, latency: { max: 1.5 } } as const

/** What a scenario works with. A list of sides has the base first, if there is one, and this tree last. */
export type Run = {
  readonly builds: readonly Build[]
  /** Whatever is added here is stopped and deleted when the scenario ends. */
  readonly cleanup: AsyncDisposableStack
  /** Starts and sets up a shop for each side. */
  readonly openShops: (nodes: number, options?: ClusterOptions) => Promise<Shop[]>
  /** Returns a count or a duration unchanged, or a small part of it with `--quick`. */
  readonly scale: (amount: number) => number
  /** Gives the sides `count` rounds each, in turn, so that a drift in the machine's speed affects both. */
  readonly alternate: <Side, T>(
    sides: readonly Side[],
    count: number,
    round: (side: Side, number: number) => Promise<T>,
  ) => Promise<Pair<T[]>>
}

/** A workload and its figures. bench/README.md has a table for each. */
export type Scenario<Key extends string = string> = {
  /** Names what the scenario compares with instead of another tree. `builds` then has only this tree. */
  readonly ownBase?: string
  readonly figures: { readonly [key in Key]: Figure }
  readonly run: (run: Run) => Promise<Pair<readonly Sample<NoInfer<Key>>[]>>
}

const quickShare = 1 / 25

/** Checks at compile time that a scenario measures each of its figures. */
export function defineScenario<Key extends string>(scenario: Scenario<Key>): Scenario {
  return scenario
}

/** Runs a scenario, and removes its clusters. Without a base, the result has no rounds for `base`. */
export async function runScenario(
  scenario: Scenario,
  builds: readonly Build[],
  isQuick: boolean,
): Promise<Pair<readonly Sample[]>> {
  await using cleanup = new AsyncDisposableStack()
  return await scenario.run({
    builds,
    cleanup,
    async openShops(nodes, options = {}) {
      const shops: Shop[] = []
      for (const build of builds)
        shops.push(await openShop(await prepareShop(build, options, cleanup), nodes))
      return shops
    },
    scale: (amount) => (isQuick ? Math.ceil(amount * quickShare) : amount),
    async alternate(sides, count, round) {
      const results = sides.map((): Awaited<ReturnType<typeof round>>[] => [])
      for (let number = 0; number < (isQuick ? 1 : count); number += 1)
        for (const [at, side] of sides.entries()) results[at]!.push(await round(side, number))
      return { base: results.at(-2) ?? [], head: results.at(-1) ?? [] }
    },
  })
}
