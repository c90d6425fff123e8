/** What a scenario declares, and how it runs against two trees. */

import { Cluster, type ClusterOptions, type Variables } from './cluster.ts'
import { putLamp } from './shop.ts'

/** One value for the tree that `--against` names (`base`), and one for this tree (`head`). */
export type Pair<T> = { readonly base: T; readonly head: T }
/** A pair, and a value for this tree's sources if they are measured beside its bundle. */
export type Sides<T> = Pair<T> & { readonly checkout?: T }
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
  /** Replaces `ratio` if the base is `fixedBase` in `trees.ts`. */
  readonly ratioToFixedBase?: Bound
  /** Whether the table shows head / base although it has no aim. */
  readonly showsRatio?: boolean
  /** The aim for head's own value: a ratio to a reference in the same run, a count, or a protocol timeout. */
  readonly value?: Bound
  /** Whether the rounds are added up. Otherwise their median counts. */
  readonly isCount?: boolean
}

/** The ratios that noise alone can cause. Latencies and the cost of idling vary the most. */
export const noise = { throughput: { min: 0.8 }, cost: { max: 1.25 }, latency: { max: 1.5 } } as const

/** The figure of a scenario whose load must move nothing. */
export const needlessMoves: Figure = {
  name: 'drains, and moves of the primary',
  unit: '',
  value: { max: 0 },
  isCount: true,
}

/** Runs a round, and adds the value of `needlessMoves` to its sample. */
export async function withMoves<T>(
  cluster: Cluster,
  round: () => Promise<T>,
): Promise<T & { moves: number }> {
  const before = await cluster.countMoves()
  return { ...(await round()), moves: (await cluster.countMoves()) - before }
}

/** A scenario's running clusters. */
export type Run = {
  readonly clusters: Pair<Cluster>
  /** The clusters of all sides that are measured. */
  readonly all: readonly Cluster[]
  /** Returns the rounds of each side. A side that is not measured has none. */
  readonly bySide: <T>(getRounds: (cluster: Cluster) => T[]) => Sides<T[]>
  /** Returns a count or a duration unchanged, or a small part of it with `--quick`. */
  readonly scale: (amount: number) => number
  /** Gives the clusters `count` rounds each, in turn, so that a drift in the machine's speed affects both. */
  readonly alternate: <T>(
    count: number,
    round: (cluster: Cluster, number: number) => Promise<T>,
  ) => Promise<Sides<T[]>>
}

/** The generated parts of a document: the sections between its markers by name, and whole files by path. */
export type Appendix = {
  readonly document: string
  readonly sections: { readonly [name: string]: string }
  readonly files: { readonly [path: string]: string }
}

/** A workload and its figures. bench/README.md describes each in a section of the same name. */
export type Scenario<Key extends string = string> = {
  readonly cluster: ClusterOptions
  /**
   * Names what the scenario compares with instead of the base tree. `clusters.base` is then the head's, and
   * gets no rounds.
   */
  readonly ownBase?: string
  /** Whether the table also has rows for this tree's sources. */
  readonly measuresCheckout?: boolean
  readonly figures: { readonly [key in Key]: Figure }
  /** Renders a further document from the first round, which may hold more values than the figures. */
  readonly renderAppendix?: (samples: Pair<Sample>, names: Pair<string>, caption: string) => Appendix
  readonly run: (run: Run) => Promise<Sides<readonly Sample<NoInfer<Key>>[]>>
}

const quickShare = 1 / 25

/** Checks at compile time that a scenario measures each of its figures. */
export function defineScenario<Key extends string>(scenario: Scenario<Key>): Scenario {
  return scenario
}

/** Runs `task` for all items at once. It waits for all even if one fails, so that cleanup races with none. */
export async function mapAll<T, R>(items: readonly T[], task: (item: T) => Promise<R>): Promise<R[]> {
  const tasks = items.map((item) => task(item))
  await Promise.allSettled(tasks)
  return await Promise.all(tasks)
}

/** Like `mapAll`, for both sides. */
export async function mapBoth<T, R>(pair: Pair<T>, task: (side: T) => Promise<R>): Promise<Pair<R>> {
  const [base, head] = (await mapAll([pair.base, pair.head], task)) as [R, R]
  return { base, head }
}

/**
 * Starts a new cluster for each side, runs the scenario, and removes the clusters. A bundle is null to
 * measure the sources.
 */
export async function runScenario(
  scenario: Scenario,
  roots: Pair<string>,
  bundles: Pair<Variables | null>,
  isQuick: boolean,
): Promise<Sides<readonly Sample[]>> {
  const { nodes, hasSample = false } = scenario.cluster
  const hasCheckout = scenario.measuresCheckout === true && bundles.head !== null
  await using base =
    scenario.ownBase === undefined
      ? await Cluster.prepare(roots.base, scenario.cluster, bundles.base ?? {})
      : null
  await using head = await Cluster.prepare(roots.head, scenario.cluster, bundles.head ?? {})
  await using checkout = hasCheckout ? await Cluster.prepare(roots.head, scenario.cluster) : null
  const all = [base, head, checkout].filter((cluster) => cluster !== null)
  await mapAll(all, async (cluster) => {
    await cluster.launch('up', String(nodes), ...(hasSample ? [] : ['--no-sample']))
    cluster.checkRuntime()
    if (!hasSample) await putLamp(cluster)
  })
  const bySide: Run['bySide'] = (getRounds) => ({
    base: base === null ? [] : getRounds(base),
    head: getRounds(head),
    checkout: checkout === null ? [] : getRounds(checkout),
  })
  return await scenario.run({
    clusters: { base: base ?? head, head },
    all,
    bySide,
    scale: (amount) => (isQuick ? Math.ceil(amount * quickShare) : amount),
    async alternate<T>(count: number, round: (cluster: Cluster, number: number) => Promise<T>) {
      const results = new Map(all.map((cluster) => [cluster, [] as T[]]))
      for (let number = 0; number < (isQuick ? 1 : count); number += 1)
        for (const [cluster, rounds] of results) rounds.push(await round(cluster, number))
      return bySide((cluster) => results.get(cluster) ?? [])
    },
  })
}
