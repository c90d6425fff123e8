/** What a scenario declares, and how it runs against two trees. */

import { Cluster, type ClusterOptions } from './cluster.ts'
import { putLamp } from './shop.ts'

/** One value for the tree that `--against` names (`base`), and one for this tree (`head`). */
export type Pair<T> = { readonly base: T; readonly head: T }
/** The values that one round measured, by the keys of their figures. */
export type Sample<Key extends string = string> = { readonly [key in Key]: number }
/** An inclusive limit. */
export type Bound = { readonly min: number } | { readonly max: number }

/** A row of the report. It has at most one of `ratio` and `value`. */
export type Figure = {
  readonly name: string
  readonly unit: string
  /** The aim for head / base. */
  readonly ratio?: Bound
  /** Replaces `ratio` if the base is `fixedBase` in `report.ts`. */
  readonly ratioToFixedBase?: Bound
  /** The aim for head's own value: a ratio to a reference in the same run, a count, or a protocol timeout. */
  readonly value?: Bound
  /** Whether the rounds are added up. Otherwise their median counts. */
  readonly isCount?: boolean
}

/** The ratios that noise alone can cause. Latencies and the cost of idling vary the most. */
export const noise = { throughput: { min: 0.8 }, cost: { max: 1.25 }, latency: { max: 1.5 } } as const

/** A scenario's two running clusters, whose catalogs hold one lamp. */
export type Run = {
  readonly clusters: Pair<Cluster>
  /** Returns a count or a duration unchanged, or a small part of it with `--quick`. */
  readonly scale: (amount: number) => number
  /** Gives the clusters `count` rounds each, in turn, so that a drift in the machine's speed affects both. */
  readonly alternate: <T>(
    count: number,
    round: (cluster: Cluster, number: number) => Promise<T>,
  ) => Promise<Pair<T[]>>
}

/** The generated parts of a document: the sections between its markers by name, and whole files by path. */
export type Appendix = {
  readonly document: string
  readonly sections: { readonly [name: string]: string }
  readonly files: { readonly [path: string]: string }
}

/** A workload and its figures. docs/measurements.md describes each in a section of the same name. */
export type Scenario<Key extends string = string> = {
  readonly cluster: ClusterOptions
  /** Whether the scenario also runs without `--against`. `clusters.base` is then the head's, and gets no rounds. */
  readonly isBaseOptional?: boolean
  readonly figures: { readonly [key in Key]: Figure }
  /** Renders a further document from the first round, which may hold more values than the figures. */
  readonly renderAppendix?: (samples: Pair<Sample>, names: Pair<string>, caption: string) => Appendix
  readonly run: (run: Run) => Promise<Pair<readonly Sample<NoInfer<Key>>[]>>
}

const quickShare = 1 / 25

/** Checks at compile time that a scenario measures each of its figures. */
export function defineScenario<Key extends string>(scenario: Scenario<Key>): Scenario {
  return scenario
}

/** Runs `task` for both sides at once. It waits for both even if one fails, so that cleanup races with neither. */
export async function mapBoth<T, R>(pair: Pair<T>, task: (side: T) => Promise<R>): Promise<Pair<R>> {
  const [base, head] = [task(pair.base), task(pair.head)]
  await Promise.allSettled([base, head])
  return { base: await base, head: await head }
}

/** Starts a new cluster from each root directory, runs the scenario, and removes the clusters. */
export async function runScenario(
  scenario: Scenario,
  roots: { readonly base: string | null; readonly head: string },
  isQuick: boolean,
): Promise<Pair<readonly Sample[]>> {
  await using base = roots.base === null ? null : await Cluster.prepare(roots.base, scenario.cluster)
  await using head = await Cluster.prepare(roots.head, scenario.cluster)
  await mapBoth({ base, head }, async (cluster) => {
    if (cluster === null) return
    await cluster.launch('up', String(scenario.cluster.nodes), '--no-sample')
    await putLamp(cluster)
  })
  return await scenario.run({
    clusters: { base: base ?? head, head },
    scale: (amount) => (isQuick ? Math.ceil(amount * quickShare) : amount),
    async alternate<T>(count: number, round: (cluster: Cluster, number: number) => Promise<T>) {
      const results = { base: [] as T[], head: [] as T[] }
      for (let number = 0; number < (isQuick ? 1 : count); number += 1) {
        if (base !== null) results.base.push(await round(base, number))
        results.head.push(await round(head, number))
      }
      return results
    },
  })
}
