/** The checkers find nothing wrong in an empty history, so a run must also show that it tested something. */

import type { AbilityName } from './harness/abilities.ts'
import { cartChangeKinds, type History, type Kind } from './history.ts'

/** A shorter run on a busy machine may have no order and no catalog read by chance. */
const longRunMinutesMin = 1
/** The length of the release's run. */
const fullRunMinutes = 10
/** The minimums for a full run, scaled for other lengths. */
const faultsPerFullRunMin = 200
/** Paced clients make about twice as many on two slow cores. */
const operationsPerFullRunMin = 2_500
/** The counts of `countShopFaults` that depend on an ability of the machine. */
const neededAbilities: { readonly [what: string]: AbilityName } = {
  'failed fsyncs': 'failing fsync',
  'power cuts': 'power cuts',
  blackouts: 'power cuts',
  'restores with open orders': 'clock jumps',
  downtimes: 'clock jumps',
}

function* findProviderShortfalls(history: History, isLong: boolean): Generator<string> {
  for (const { record } of history.final('payments')) {
    for (const gateway of ['stripe', 'paypal']) {
      if (record.payments.every((one) => one.gateway !== gateway)) yield `no payment was made at ${gateway}`
      if (record.refunds.every((one) => one.gateway !== gateway)) yield `no refund was made at ${gateway}`
    }
    if (isLong && record.disputes.length === 0) yield 'no payment was disputed'
    for (const what of ['dropped', 'doubled', 'delayed', 'reordered', 'accepted'] as const)
      if (isLong && record.webhooks[what] === 0) yield `no webhook of a provider was ${what}`
  }
  for (const { record } of history.final('mail')) {
    if (record.confirmations.length === 0) yield 'no order was confirmed'
    if (isLong && record.failures === 0) yield 'the SMTP server never failed'
  }
}

/** Counts the faults around the core that a run has reached. A full run of ten minutes must reach each. */
export function countShopFaults(history: History): { readonly [what: string]: number } {
  const countFaults = (kind: string): number =>
    history.faults.filter((line) => line.kind === kind && line.phase === 'end').length
  const countScenarios = (kind: string): number =>
    history.final('scenario').filter(({ record }) => record.kind === kind).length
  return {
    'deferred emails': history.final('mail')[0]?.record.deferrals ?? 0,
    'hung backup directories': countFaults('hung backup directory'),
    'failed fsyncs': countFaults('failing fsync'),
    'power cuts': countFaults('power cut'),
    blackouts: countFaults('blackout'),
    'restores with open orders': countScenarios('restore with open orders'),
    downtimes: countScenarios('downtime'),
  }
}

/** Returns what a run did too rarely for its length. A missing ability excuses only what needs it. */
export function findVolumeShortfalls(history: History): string[] {
  const { minutes, only = null, lacks = [] } = history.run
  const share = (minutes ?? 0) / fullRunMinutes
  const faults = history.faults.filter(({ phase }) => phase === 'begin').length
  const found: string[] = []
  if (only === null && faults < faultsPerFullRunMin * share) found.push('the run had too few faults')
  if (history.operations.length < operationsPerFullRunMin * share)
    found.push('the run had too few operations')
  if (share < 1 || only !== null) return found
  for (const [what, count] of Object.entries(countShopFaults(history)))
    if (count === 0 && !lacks.some((name) => name === neededAbilities[what]))
      found.push(`the run had no ${what}`)
  return found
}

/** Returns the reasons why a history does not count as a test. Empty if it counts. */
export function findShortfalls(history: History): string[] {
  const hasSucceeded = (...kinds: readonly Kind[]): boolean =>
    history.operations.some(({ kind, outcome }) => outcome === 'ok' && kinds.includes(kind))
  const isLong = (history.run.minutes ?? 0) >= longRunMinutesMin
  const found: string[] = []
  // The event consumers' state is recorded last.
  if (history.final('program').length === 0) found.push('the run did not reach its end')
  for (const part of ['orders', 'products', 'cart', 'stock', 'payments', 'mail'] as const)
    if (history.final(part).length === 0) found.push(`no final state of "${part}" was recorded`)
  if (history.faults.length === 0) found.push('no fault happened')
  if (isLong && !hasSucceeded('catalog.read', 'catalog.list')) found.push('no catalog read succeeded')
  const firstFaultMs = history.faults[0]?.atMs ?? Infinity
  const hasSoldUnderFaults = history.attempts.some(
    ({ kind, status, calledMs }) => kind === 'order.place' && status === 201 && calledMs > firstFaultMs,
  )
  if (history.run.minutes === null && !hasSoldUnderFaults) found.push('no order was confirmed under faults')
  if (!hasSucceeded(...cartChangeKinds)) found.push('no cart change succeeded')
  if (isLong && !hasSucceeded('order.place')) found.push('no order succeeded')
  if (isLong && history.final('stock').every(({ sold }) => sold === 0))
    found.push('no tracked unit is sold at the end')
  return [...found, ...findProviderShortfalls(history, isLong)]
}
