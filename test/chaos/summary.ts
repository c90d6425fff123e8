/** Summarizes a run and its effect on shoppers, as Markdown and JSON. */

import { cartChanges, lateOrders } from './checkers/availability.ts'
import { measureCountedTime, type CountedTime } from './checkers/counted-time.ts'
import { measureSales, type Sales } from './checkers/sales.ts'
import type { Violation } from './checkers/violation.ts'
import type { Abilities } from './harness/abilities.ts'
import { cartChangeKinds, type History, type Operation } from './history.ts'
import { countShopFaults, findShortfalls, findVolumeShortfalls } from './shortfalls.ts'
import { Timeline } from './timeline.ts'

/** A fault may still affect requests for this long after it began. */
const impactWindowMs = 3_000
const violationsShown = 40

type Spread = { readonly median: number; readonly p99: number; readonly most: number }
type Row = { readonly [what: string]: number | string }
export type Summary = {
  readonly command: string
  readonly seconds: number
  readonly abilities: { readonly [name: string]: string }
  readonly faults: number
  readonly operations: number
  readonly attempts: number
  readonly operationsByKind: readonly Row[]
  readonly faultsByKind: readonly Row[]
  readonly cartChanges: { readonly counted: number; readonly late: number }
  readonly lateOrders: number
  /** What the payment providers and the SMTP server saw, by name. */
  readonly providers: Row
  readonly shopFaults: Row
  /** How many processes the faults ended with SIGKILL. */
  readonly kills: number
  readonly sales: Sales
  /** How often orders and the till have paid with gift cards, and how often a card had too little. */
  readonly cards: { readonly payments: number; readonly refusals: number }
  readonly isShortRun: boolean
  readonly hadPriority: boolean
  /** Why the run tested too little, if it did. */
  readonly shortfalls: readonly string[]
  readonly latency: CountedTime
  readonly violations: readonly Violation[]
}

function computeSpread(values: readonly number[]): Spread {
  const sorted = values.toSorted((a, b) => a - b)
  const at = (share: number): number =>
    Math.round(sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0)
  return { median: at(0.5), p99: at(0.99), most: Math.round(sorted.at(-1) ?? 0) }
}

function byName([one]: readonly [string, unknown], [other]: readonly [string, unknown]): number {
  return one < other ? -1 : 1
}

function tookMs({ calledMs, returnedMs }: Operation): number {
  return returnedMs - calledMs
}

function kindRows(history: History): Row[] {
  const byKind = Map.groupBy(history.operations, ({ kind }) => kind)
  return [...byKind].toSorted(byName).map(([kind, operations]) => {
    const count = (outcome: string): number => operations.filter((one) => one.outcome === outcome).length
    const { median, p99, most } = computeSpread(operations.map(tookMs))
    const attempts = operations.reduce((sum, one) => sum + one.attempts.length, 0)
    const counts = { operations: operations.length, ok: count('ok'), refused: count('fail') }
    const times = { 'median ms': median, 'p99 ms': p99, 'max ms': most }
    return { kind, ...counts, unknown: count('unknown'), attempts, ...times }
  })
}

type Span = { readonly kind: string; readonly fromMs: number; readonly toMs: number }

function listFaultSpans(history: History): Span[] {
  const begun = history.faults.filter(({ phase }) => phase === 'begin')
  return begun.map(({ fault, kind, atMs }) => {
    const end = history.faults.find((line) => line.fault === fault && line.phase === 'end')
    return { kind, fromMs: atMs, toMs: end?.atMs ?? atMs }
  })
}

/** Returns, for each fault, the longest latency of the operations that it affected. */
function longest(spans: readonly Span[], operations: readonly Operation[]): number[] {
  return spans.map(({ fromMs, toMs }) => {
    const untilMs = Math.max(toMs, fromMs + impactWindowMs)
    const during = operations.filter(({ calledMs }) => calledMs >= fromMs - 500 && calledMs <= untilMs)
    return Math.max(0, ...during.map(tookMs))
  })
}

function faultRows(history: History): Row[] {
  const ofCarts = history.operations.filter(({ kind }) =>
    (cartChangeKinds as readonly string[]).includes(kind),
  )
  const ofOrders = history.operations.filter(({ kind }) => kind === 'order.place')
  const isRead = (kind: string): boolean => kind === 'catalog.read' || kind === 'catalog.list'
  const ofReads = history.operations.filter(({ kind, outcome }) => isRead(kind) && outcome === 'ok')
  const byKind = Map.groupBy(listFaultSpans(history), ({ kind }) => kind)
  return [...byKind].toSorted(byName).map(([kind, spans]) => {
    const lasted = computeSpread(spans.map(({ fromMs, toMs }) => toMs - fromMs))
    const row: { [what: string]: number | string } = {
      kind,
      faults: spans.length,
      'lasted ms': lasted.median,
    }
    for (const [name, operations] of [
      ['cart change', ofCarts],
      ['order', ofOrders],
      ['catalog read', ofReads],
    ] as const) {
      const { median, most } = computeSpread(longest(spans, operations))
      row[`slowest ${name} ms`] = `${median} (${most})`
    }
    return row
  })
}

function providerRow(history: History): Row {
  const paid = history.final('payments')[0]?.record
  const mail = history.final('mail')[0]?.record
  const webhooks = Object.entries(paid?.webhooks ?? {}).map(
    ([what, count]) => [`webhooks ${what}`, count] as const,
  )
  return {
    payments: paid?.payments.length ?? 0,
    refunds: paid?.refunds.length ?? 0,
    disputes: paid?.disputes.length ?? 0,
    chargebacks: paid?.disputes.filter(({ amount }) => amount > 0).length ?? 0,
    ...Object.fromEntries(webhooks),
    orders: mail?.orders.length ?? 0,
    confirmations: mail?.confirmations.length ?? 0,
    'SMTP failures': mail?.failures ?? 0,
  }
}

function countCardUses(history: History): Summary['cards'] {
  const movements = history.final('cards')[0]?.record.cards.flatMap((card) => card.movements) ?? []
  return {
    payments: movements.filter(({ reason }) => reason === 'spent').length,
    refusals: history.operations.filter(({ last }) => last.problem === 'gift-card-changed').length,
  }
}

/** Leaves out the kills after the first final record, which belong to the scenarios and the cleanup. */
function countKills({ exits, finals }: History): number {
  const endMs = finals[0]?.atMs ?? Infinity
  return exits.filter(({ signal, expected, atMs }) => signal === 'SIGKILL' && expected && atMs < endMs).length
}

/** Computes the figures of a run. `abilities` is null for a history that was read from a file. */
export function summarize(history: History, abilities: Abilities | null, violations: Violation[]): Summary {
  const timeline = new Timeline(history)
  const { counted, late } = cartChanges(history, timeline)
  const reported = Object.entries(abilities ?? {}).map(([name, { available, why }]): [string, string] => [
    name,
    available ? why : `not here: ${why}`,
  ])
  return {
    command: history.run.command,
    seconds: Math.round(Math.max(0, ...history.attempts.map(({ returnedMs }) => returnedMs)) / 1_000),
    abilities: Object.fromEntries(reported),
    faults: listFaultSpans(history).length,
    operations: history.operations.length,
    attempts: history.attempts.length,
    operationsByKind: kindRows(history),
    faultsByKind: faultRows(history),
    cartChanges: { counted, late: late.length },
    lateOrders: lateOrders(history, timeline).length,
    providers: providerRow(history),
    shopFaults: countShopFaults(history),
    kills: countKills(history),
    sales: measureSales(history, timeline),
    cards: countCardUses(history),
    isShortRun: history.run.minutes === null,
    hadPriority: history.run.lacks?.includes('priority') !== true,
    shortfalls: [...findShortfalls(history), ...findVolumeShortfalls(history)],
    latency: measureCountedTime(history),
    violations,
  }
}

function table(rows: readonly Row[]): string[] {
  const names = Object.keys(rows[0] ?? {})
  const line = (cells: readonly (string | number | undefined)[]): string => `| ${cells.join(' | ')} |`
  return [
    line(names),
    line(names.map(() => '---')),
    ...rows.map((row) => line(names.map((name) => row[name]))),
  ]
}

/** Renders the summary as Markdown. */
export function renderMarkdown(summary: Summary): string {
  const { command, seconds, faults, operations, attempts, violations } = summary
  const { counted, late } = summary.cartChanges
  const abilities = Object.entries(summary.abilities).map(([name, what]) => `- ${name}: ${what}`)
  const found = violations
    .slice(0, violationsShown)
    .map(({ guarantee, text, atMs }) => `- **${guarantee}** at ${(atMs / 1_000).toFixed(1)} s: ${text}`)
  const more = violations.length - found.length
  return [
    '# Chaos run',
    '',
    `\`${command}\``,
    '',
    `${faults} faults, ${operations} operations (${attempts} requests) in ${seconds} s.`,
    `${late} of ${counted} covered cart changes missed their deadline, and ${summary.lateOrders} orders.`,
    '',
    '## What this machine allowed',
    '',
    ...abilities,
    '',
    '## Faults, and the slowest request that fell into one: median over the faults (most)',
    '',
    ...table(summary.faultsByKind),
    '',
    '## Faults around the core',
    '',
    ...table([summary.shopFaults]),
    '',
    '## Operations',
    '',
    ...table(summary.operationsByKind),
    '',
    '## Payments and email',
    '',
    ...table([summary.providers]),
    '',
    ...(found.length === 0 ? [] : ['## Violations', '', ...found]),
    ...(more > 0 ? [`- and ${more} more`] : []),
  ].join('\n')
}
