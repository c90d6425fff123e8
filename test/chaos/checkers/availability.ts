/**
 * Checks availability during faults. Catalog reads at a live node never fail. Cart changes succeed within two
 * seconds while two members of the server set are live. Orders are accepted within two seconds of a quorum
 * being connected. A slow node has 30 seconds to step back, and then counts as one that is down.
 */

import { cartChangeKinds, type Attempt, type History, type Operation } from '#test/chaos/history.ts'
import type { Timeline } from '#test/chaos/timeline.ts'
import type { Checker, Violation } from './violation.ts'

const limits = {
  cartChangeMs: 2_000,
  cartChangeShare: 0.999,
  orderMs: 2_000,
} as const

/** A timed-out read is excused if the machine stalled for this long during it. */
const stalledReadMs = 1_000

/** A 404 counts as available, because products get deleted. */
const successStatuses: ReadonlySet<number> = new Set([200, 304, 404])

/** Returns the time in an interval during which the clients or a node were starved of CPU. */
export function stalledMs({ stalls }: History, fromMs: number, toMs: number): number {
  return stalls
    .filter(({ atMs, lastedMs }) => atMs - lastedMs < toMs && atMs > fromMs)
    .reduce((sum, { lastedMs }) => sum + lastedMs, 0)
}

function checkCatalogReads(history: History, timeline: Timeline): Violation[] {
  const isFailure = (attempt: Attempt): boolean => {
    const { kind, node, status, problem, input, calledMs, returnedMs } = attempt
    if (kind !== 'catalog.list' && kind !== 'catalog.read') return false
    if (status !== null && successStatuses.has(status)) return false
    // `behind` is correct if the client demanded a version that the node does not have yet.
    if (problem === 'behind' && input.seenVersion !== undefined) return false
    if (stalledMs(history, calledMs, returnedMs) > stalledReadMs) return false
    return timeline.isServing(node, calledMs, returnedMs)
  }
  return history.attempts.filter(isFailure).map((attempt) => ({
    guarantee: 'latency',
    text:
      `a read of the catalog at live ${attempt.node} returned ${attempt.status} ` +
      `${attempt.problem ?? attempt.output.detail ?? ''}`,
    atMs: attempt.returnedMs,
  }))
}

type ReportedSet = { readonly atMs: number; readonly set: readonly string[] }

/**
 * Returns a lookup of a user's last reported server set before a time. It returns null if membership may have
 * changed since.
 */
function serverSets(history: History): (user: string, atMs: number) => readonly string[] | null {
  const reported = new Map<string, ReportedSet[]>()
  for (const { output, returnedMs } of history.attempts) {
    if (output.user === undefined || output.serverSet === undefined) continue
    const sets = reported.get(output.user) ?? []
    sets.push({ atMs: returnedMs, set: output.serverSet })
    reported.set(output.user, sets)
  }
  const came = new Map<string, number>()
  for (const { node, atMs } of history.nodes) came.set(node, Math.min(came.get(node) ?? atMs, atMs))
  const lost = history.nodes.filter(({ condition }) => condition === 'wiped' || condition === 'removed')
  const membersChangedMs = [...came.values(), ...lost.map(({ atMs }) => atMs)]
  return (user, atMs) => {
    const newest = reported.get(user)?.findLast((one) => one.atMs <= atMs)
    if (newest === undefined || membersChangedMs.some((ms) => ms > newest.atMs && ms <= atMs)) return null
    return newest.set
  }
}

type CartChanges = {
  /** The number of changes whose server set had two live members throughout. */
  readonly counted: number
  readonly late: readonly Operation[]
}

/** Returns the cart changes that missed their deadline, among those that the guarantee covers. */
export function cartChanges(history: History, timeline: Timeline): CartChanges {
  const limitMs = limits.cartChangeMs * history.run.patience
  const findServerSet = serverSets(history)
  const changes = history.operations.filter(({ kind }) =>
    (cartChangeKinds as readonly string[]).includes(kind),
  )
  const counted = changes.filter(({ input, calledMs, returnedMs }) => {
    const untilMs = Math.min(returnedMs, calledMs + limitMs)
    if (timeline.hadSlowNode(calledMs, untilMs)) return false
    if (timeline.hasAtMostUnavailable(1, calledMs, untilMs)) return true
    const set = findServerSet(input.user ?? '', untilMs)
    return set !== null && timeline.hasAvailable(set, 2, calledMs, untilMs)
  })
  const late = counted.filter((operation) => isLate(history, operation, operation.calledMs, limitMs))
  return { counted: counted.length, late }
}

/** A timely rejection counts as available, because products go off sale. */
function isLate(
  history: History,
  { returnedMs }: Pick<Operation, 'returnedMs'>,
  sinceMs: number,
  limitMs: number,
): boolean {
  return returnedMs - sinceMs - stalledMs(history, sinceMs, returnedMs) > limitMs
}

function checkCartLatency(history: History, timeline: Timeline): Violation[] {
  const { counted, late } = cartChanges(history, timeline)
  // Always allow one late change, because a small sample cannot show a rate of one in a thousand.
  const allowed = Math.max(1, Math.floor(counted * (1 - limits.cartChangeShare)))
  if (late.length <= allowed) return []
  const worst = late.toSorted((a, b) => b.returnedMs - b.calledMs - (a.returnedMs - a.calledMs)).slice(0, 10)
  const reported = worst.map(
    ({ number, calledMs, returnedMs }) => `${number} (${Math.round(returnedMs - calledMs)} ms)`,
  )
  const text =
    `${late.length} of ${counted} cart changes took too long, ${allowed} allowed: ` +
    `operations ${reported.join(', ')}`
  return [{ guarantee: 'latency', text, atMs: late[0]?.returnedMs ?? 0 }]
}

/** The refusals that require a complete cart. */
const cartRefusals: ReadonlySet<string | null> = new Set(['cart-changed', 'empty-cart', 'price-changed'])

/**
 * Returns when the order got its response. If it was finally refused because of the cart, an earlier response
 * that the cart is incomplete counts, because no valid order was delayed.
 */
function respondedAtMs({ last, attempts, returnedMs }: Operation): number {
  if (!cartRefusals.has(last.problem)) return returnedMs
  const reported = attempts.find(({ output }) => output.detail?.startsWith('not all of the cart is known'))
  return reported?.returnedMs ?? returnedMs
}

/** Returns the time spent waiting on unavailable nodes, which depends only on the client's timeout. */
function timeOnDownNodesMs(timeline: Timeline, { attempts }: Operation, sinceMs: number): number {
  return attempts
    .filter(({ node, calledMs, returnedMs }) => !timeline.isServing(node, calledMs, returnedMs))
    .reduce((sum, { calledMs, returnedMs }) => sum + Math.max(0, returnedMs - Math.max(calledMs, sinceMs)), 0)
}

/** Returns the orders that missed their deadline, each with its latency since a quorum was available. */
export function lateOrders(history: History, timeline: Timeline): { operation: Operation; tookMs: number }[] {
  const limitMs = limits.orderMs * history.run.patience
  return history.operations.flatMap((operation) => {
    const { kind, calledMs } = operation
    const returnedMs = respondedAtMs(operation)
    if (kind !== 'order.place' || timeline.hadSlowNode(calledMs, returnedMs)) return []
    const stableMs = timeline.stableMajoritySince(returnedMs)
    // The home server is needed too, so at most one node may be down.
    if (stableMs === null || !timeline.hasAtMostUnavailable(1, Math.max(calledMs, stableMs), returnedMs))
      return []
    const beganMs = Math.max(calledMs, stableMs)
    const sinceMs = beganMs + timeOnDownNodesMs(timeline, operation, beganMs)
    if (!isLate(history, { returnedMs }, sinceMs, limitMs)) return []
    return [{ operation, tookMs: returnedMs - sinceMs }]
  })
}

function checkOrderLatency(history: History, timeline: Timeline): Violation[] {
  return lateOrders(history, timeline).map(({ operation, tookMs }) => ({
    guarantee: 'latency',
    text:
      `order (operation ${operation.number} of ${operation.process}) ` +
      `was not accepted for ${Math.round(tookMs)} ms although a quorum was connected: ` +
      `${operation.last.status} ${operation.last.problem ?? ''}`,
    atMs: operation.returnedMs,
  }))
}

export const availability: Checker = {
  name: 'availability',
  check: (history, timeline) => [
    ...checkCatalogReads(history, timeline),
    ...checkCartLatency(history, timeline),
    ...checkOrderLatency(history, timeline),
  ],
}
