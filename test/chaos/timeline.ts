/** Reconstructs from the history which nodes were available and connected at each moment. */

import type { History, NodeCondition } from './history.ts'

type Change<T> = { readonly atMs: number; readonly value: T }
type Pair = readonly [string, string]

/** The conditions in which a node serves catalog reads. */
const serving: ReadonlySet<NodeCondition> = new Set(['live', 'draining', 'full'])
/** The conditions in which a node can store carts and vote. */
const healthy: ReadonlySet<NodeCondition> = new Set(['live', 'draining'])

export class Timeline {
  readonly #conditions = new Map<string, Change<NodeCondition>[]>()
  readonly #cuts: readonly Change<readonly Pair[]>[]
  readonly #voters: readonly Change<readonly string[]>[]
  /** The times at which any node or link changed, in ascending order. */
  readonly changesMs: readonly number[]

  constructor(history: History) {
    for (const { node, condition, atMs } of history.nodes) {
      const changes = this.#conditions.get(node) ?? []
      changes.push({ atMs, value: condition })
      this.#conditions.set(node, changes)
    }
    this.#cuts = history.cuts.map(({ atMs, pairs }) => ({ atMs, value: pairs }))
    this.#voters = listVoterChanges(history)
    const all = [...history.nodes, ...history.cuts].map(({ atMs }) => atMs)
    this.changesMs = all.sort((a, b) => a - b)
  }

  nodesAt(atMs: number): string[] {
    return [...this.#conditions.keys()].filter((node) => {
      const condition = this.conditionAt(node, atMs)
      return condition !== null && condition !== 'removed'
    })
  }

  /** Returns a node's condition at a time, or null before the node existed. */
  conditionAt(node: string, atMs: number): NodeCondition | null {
    return at(this.#conditions.get(node) ?? [], atMs) ?? null
  }

  /** Returns every condition that a node was in from `fromMs` to `toMs`. */
  conditionsDuring(node: string, fromMs: number, toMs: number): NodeCondition[] {
    const changes = this.#conditions.get(node) ?? []
    const first = at(changes, fromMs)
    const later = changes.filter(({ atMs }) => atMs > fromMs && atMs <= toMs).map(({ value }) => value)
    return first === undefined ? later : [first, ...later]
  }

  /** Whether the node served reads throughout the interval. */
  isServing(node: string, fromMs: number, toMs: number): boolean {
    const conditions = this.conditionsDuring(node, fromMs, toMs)
    return this.conditionAt(node, fromMs) !== null && conditions.every((condition) => serving.has(condition))
  }

  /** Whether some node was slow during the interval, and still had time to step back. */
  hadSlowNode(fromMs: number, toMs: number): boolean {
    return this.#conditions.keys().some((node) => this.conditionsDuring(node, fromMs, toMs).includes('slow'))
  }

  cutsAt(atMs: number): readonly Pair[] {
    return at(this.#cuts, atMs) ?? []
  }

  /** Whether the node is healthy and has no cut links. */
  isAvailableAt(node: string, atMs: number): boolean {
    const condition = this.conditionAt(node, atMs)
    return (
      condition !== null &&
      healthy.has(condition) &&
      this.cutsAt(atMs).every(([from, to]) => from !== node && to !== node)
    )
  }

  /** Returns the start of the interval and every change within it. */
  #listMoments(fromMs: number, toMs: number): number[] {
    return [fromMs, ...this.changesMs.filter((atMs) => atMs > fromMs && atMs <= toMs)]
  }

  /** Whether at least `count` of `nodes` were available throughout the interval. */
  hasAvailable(nodes: readonly string[], count: number, fromMs: number, toMs: number): boolean {
    return this.#listMoments(fromMs, toMs).every(
      (atMs) => nodes.filter((node) => this.isAvailableAt(node, atMs)).length >= count,
    )
  }

  /** Whether at most `count` nodes were unavailable at any moment of the interval. */
  hasAtMostUnavailable(count: number, fromMs: number, toMs: number): boolean {
    return this.#listMoments(fromMs, toMs).every(
      (atMs) => this.nodesAt(atMs).filter((node) => !this.isAvailableAt(node, atMs)).length <= count,
    )
  }

  votersAt(atMs: number): readonly string[] {
    return at(this.#voters, atMs) ?? []
  }

  /** Whether a majority of the voters is healthy and connected in both directions. */
  hasMajorityAt(atMs: number): boolean {
    const voters = this.votersAt(atMs)
    const cut = new Set(this.cutsAt(atMs).flatMap(([one, other]) => [`${one} ${other}`, `${other} ${one}`]))
    const up = voters.filter((node) => {
      const condition = this.conditionAt(node, atMs)
      return condition !== null && healthy.has(condition)
    })
    const needed = Math.floor(voters.length / 2) + 1
    return voters.length > 0 && hasClique(up, needed, (one, other) => !cut.has(`${one} ${other}`))
  }

  /**
   * Returns since when a majority has existed with no change to nodes or links, or null if there is no
   * majority.
   */
  stableMajoritySince(atMs: number): number | null {
    if (!this.hasMajorityAt(atMs)) return null
    return this.changesMs.findLast((changeMs) => changeMs <= atMs) ?? 0
  }

  /**
   * Whether a running node was unresponsive during the interval: paused, slow, cut off, or with a failing
   * or full disk.
   */
  wasDisturbed(fromMs: number, toMs: number): boolean {
    const silent: ReadonlySet<NodeCondition> = new Set(['paused', 'failing', 'full', 'slow', 'avoided'])
    if (this.#listMoments(fromMs, toMs).some((atMs) => this.cutsAt(atMs).length > 0)) return true
    return [...this.#conditions.keys()].some((node) =>
      this.conditionsDuring(node, fromMs, toMs).some((condition) => silent.has(condition)),
    )
  }
}

/** Returns the value of the latest change at or before `atMs`. */
function at<T>(changes: readonly Change<T>[], atMs: number): T | undefined {
  let low = 0
  let high = changes.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((changes[middle] as Change<T>).atMs <= atMs) low = middle + 1
    else high = middle
  }
  return changes[low - 1]?.value
}

/** Returns the voter set over time, as reported in the latest term. */
function listVoterChanges({ views }: History): Change<readonly string[]>[] {
  const found: Change<readonly string[]>[] = []
  let newestTerm = 0
  for (const { atMs, term, primary, voters } of views) {
    if (term < newestTerm || primary === null || voters.length === 0) continue
    newestTerm = term
    if (found.at(-1)?.value.join() !== voters.join()) found.push({ atMs, value: voters })
  }
  return found
}

/** Whether some group of the given size is fully connected. Brute force is cheap for at most five voters. */
function hasClique(
  nodes: readonly string[],
  size: number,
  inTouch: (one: string, other: string) => boolean,
): boolean {
  if (size === 0) return true
  return nodes.some((node, index) =>
    hasClique(
      nodes.slice(index + 1).filter((other) => inTouch(node, other)),
      size - 1,
      inTouch,
    ),
  )
}
