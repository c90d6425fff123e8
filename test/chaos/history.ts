/**
 * The history of a run as JSON Lines, as in Jepsen: every request with its call and return time, the faults,
 * the nodes' states and the final state. It is the checkers' only input.
 */

import type { CardBooks } from '#test/sim/checkers/cards.ts'
import type { TimelineRecord } from '#test/sim/checkers/timelines.ts'
import type { AbilityName } from './harness/abilities.ts'
import type { MailRecord, PaymentRecord } from './provider-records.ts'

/** What a scripted fault has observed. The values are JSON. */
export type ScenarioRecord = {
  readonly kind: 'downtime' | 'restore with open orders'
  readonly observations: readonly {
    readonly what: string
    readonly actual: unknown
    readonly expected: unknown
  }[]
}

/**
 * `fail` means that the request had no effect (such as a 503), `unknown` that it may have had one (such as a
 * 504).
 */
export type Outcome = 'ok' | 'fail' | 'unknown'

export const cartChangeKinds = ['cart.add', 'cart.set', 'cart.remove', 'cart.clear'] as const
type CartChangeKind = (typeof cartChangeKinds)[number]
export type Kind =
  | CartChangeKind
  | 'cart.view'
  | 'cart.quote'
  | 'order.place'
  | 'order.read'
  | 'order.list'
  | 'order.cancel'
  | 'order.status'
  /** The way to a provider's page, or back from it. */
  | 'order.pay'
  /** A refund of an order that was paid at a gateway. Its `key` is its reference. */
  | 'order.refund'
  /** A change of rates or stock. */
  | 'store.change'
  /** The sale or the debit of a gift card at a till. */
  | 'card.change'
  | 'guest'
  | 'register'
  | 'login'
  | 'logout'
  | 'session'
  | 'catalog.list'
  | 'catalog.read'
  | 'product.read'
  | 'product.put'
  | 'product.patch'
  | 'product.delete'

export type Line = { readonly sku: string; readonly quantity: number; readonly unitPrice: number }
export type CartSeen = {
  readonly user: string
  readonly home: string
  readonly complete: boolean
  readonly hash: string
  readonly items: readonly Line[]
  /** The estimate with shipping and tax, to which `hash` agrees. */
  readonly total: number
}
export type OrderSeen = {
  readonly id: string
  readonly number: string | null
  readonly user: string
  readonly status: string
  readonly reason: string | null
  readonly lines: readonly Line[]
  readonly total: number
}
/**
 * `version` is the catalog version of the product's last change. `amount` is its price, unique to that
 * change.
 */
export type ProductSeen = { readonly handle: string; readonly version: number; readonly amount: number }

/** The parts of a request that the checkers need. */
export type RecordedRequest = {
  /** The user of the session. */
  readonly user?: string
  readonly key?: string
  readonly sku?: string
  readonly quantity?: number
  /** For an order: the hash that the shopper agreed to, with the lines and the total that it stands for. */
  readonly hash?: string
  readonly seen?: readonly Line[]
  readonly total?: number
  readonly order?: string
  readonly status?: string
  /** For a login: the guest whose cart is merged. */
  readonly guest?: string
  readonly handle?: string
  readonly amount?: number
  readonly ifMatch?: number
  /** The request's Souk-Catalog-Version header. */
  readonly seenVersion?: number
  /** Describes a request whose fields no checker needs. */
  readonly what?: string
}

/** The parts of a response that the checkers need. */
export type RecordedResponse = {
  /** The response's Souk-Catalog-Version header. */
  readonly version?: number
  readonly acks?: number
  readonly cart?: CartSeen
  readonly order?: OrderSeen
  readonly orders?: readonly OrderSeen[]
  readonly products?: readonly ProductSeen[]
  readonly user?: string
  readonly serverSet?: readonly string[]
  readonly stale?: boolean
  /** The `detail` of an error response. */
  readonly detail?: string
}

export type Attempt = {
  readonly type: 'attempt'
  /** A client with one identity, whose operations are sequential. */
  readonly process: string
  /** The operation's number, shared by its retries. */
  readonly operation: number
  readonly kind: Kind
  /** The node that received the request. It may have forwarded it to the home server. */
  readonly node: string
  readonly calledMs: number
  readonly returnedMs: number
  readonly outcome: Outcome
  readonly status: number | null
  readonly problem: string | null
  readonly input: RecordedRequest
  readonly output: RecordedResponse
}

/**
 * A `live` node is fully available. A `draining` or `full` node serves reads, but server sets cannot rely on
 * it. A `slow` node may delay any request. Once it must have stepped back, it is `avoided`: clients no
 * longer enter there, as behind a load balancer.
 */
export type NodeCondition =
  | 'live'
  | 'draining'
  | 'full'
  | 'starting'
  | 'failing'
  | 'paused'
  | 'slow'
  | 'avoided'
  | 'stopping'
  | 'dead'
  | 'wiped'
  | 'removed'

type FaultLine = {
  readonly type: 'fault'
  readonly fault: number
  readonly kind: string
  readonly nodes: readonly string[]
  readonly phase: 'begin' | 'end'
  readonly atMs: number
  readonly detail?: string
}
export type NodeLine = {
  readonly type: 'node'
  readonly node: string
  readonly condition: NodeCondition
  readonly atMs: number
}
/** The complete set of cuts from this time on. */
type CutLine = {
  readonly type: 'cut'
  readonly pairs: readonly (readonly [from: string, to: string])[]
  readonly atMs: number
}
/** A change of a node's wall clock offset. */
type ClockLine = {
  readonly type: 'clock'
  readonly node: string
  readonly offsetMs: number
  readonly atMs: number
}
export type View = {
  readonly node: string
  readonly term: number
  readonly primary: string | null
  readonly catalog: { readonly version: number; readonly digest: string }
  readonly orders: { readonly count: number; readonly digest: string } | null
  readonly settled: boolean
  readonly halted: string | null
  readonly members: readonly string[]
  readonly voters: readonly string[]
  /** The age of the oldest change that is not fully replicated. */
  readonly oldestMs: number
}
export type ViewLine = { readonly type: 'view'; readonly calledMs: number; readonly atMs: number } & View
/** A process exit. `expected` is true if the nemesis caused it. */
type ExitLine = {
  readonly type: 'exit'
  readonly node: string
  readonly code: number | null
  readonly signal: string | null
  readonly expected: boolean
  readonly atMs: number
}
/**
 * A period of CPU starvation that ended at this time, in the test process or in the most delayed node. Slow
 * responses during it are not counted against the cluster.
 */
type StallLine = {
  readonly type: 'stall'
  readonly who: 'clients' | 'nodes'
  readonly atMs: number
  readonly lastedMs: number
}
type RunLine = {
  readonly type: 'run'
  readonly seed: number
  readonly nodes: number
  /** How long the faults last, or null for the short run, which lasts until each of its faults is over. */
  readonly minutes: number | null
  readonly command: string
  /** The multiplier for latency limits: 1 on an idle machine. */
  readonly patience: number
  /** The kinds of faults to which the run was restricted. */
  readonly only?: readonly string[] | null
  /** The abilities that the machine lacked, or that were turned off. */
  readonly lacks?: readonly AbilityName[]
  readonly atMs: number
}
/** An event that the feed reader or the webhook receiver got. */
export type ReceivedEvent = { readonly id: number; readonly order: string; readonly status: string }
/** The state after everything has healed. */
type FinalLine =
  | { readonly type: 'final'; readonly of: 'views'; readonly views: readonly View[]; readonly atMs: number }
  | {
      readonly type: 'final'
      readonly of: 'orders'
      readonly node: string
      readonly orders: readonly OrderSeen[]
      readonly atMs: number
    }
  | {
      readonly type: 'final'
      readonly of: 'products'
      readonly node: string
      readonly products: readonly ProductSeen[]
      readonly atMs: number
    }
  | {
      readonly type: 'final'
      readonly of: 'cart'
      readonly process: string
      readonly user: string
      readonly cart: CartSeen
      readonly atMs: number
    }
  | {
      readonly type: 'final'
      readonly of: 'replicas'
      readonly user: string
      /** The cart's contents on each node that has a replica. */
      readonly copies: { readonly [node: string]: string }
      readonly atMs: number
    }
  | {
      readonly type: 'final'
      readonly of: 'program'
      readonly program: 'reader' | 'webhook'
      readonly received: readonly ReceivedEvent[]
      readonly atMs: number
    }
  /** The acknowledged images that a node does not serve, and how many were acknowledged. */
  | {
      readonly type: 'final'
      readonly of: 'images'
      readonly node: string
      readonly count: number
      readonly unreadable: readonly string[]
      readonly atMs: number
    }
  | {
      readonly type: 'final'
      readonly of: 'timelines'
      readonly record: TimelineRecord
      readonly atMs: number
    }
  /** The units of a tracked SKU. */
  | {
      readonly type: 'final'
      readonly of: 'stock'
      readonly sku: string
      readonly supplied: number
      readonly sold: number
      readonly left: number
      /** The units that the shop calls committed, and those that the open orders have. */
      readonly committed: number
      readonly open: number
      /** The lowest quantity in any stock. The other numbers are those of all stocks together. */
      readonly lowest: number
      readonly atMs: number
    }
  | { readonly type: 'final'; readonly of: 'payments'; readonly record: PaymentRecord; readonly atMs: number }
  | { readonly type: 'final'; readonly of: 'cards'; readonly record: CardBooks; readonly atMs: number }
  | { readonly type: 'final'; readonly of: 'mail'; readonly record: MailRecord; readonly atMs: number }
  | {
      readonly type: 'final'
      readonly of: 'scenario'
      readonly record: ScenarioRecord
      readonly atMs: number
    }
  /** A step that failed or timed out. */
  | {
      readonly type: 'final'
      readonly of: 'stuck'
      readonly why: string
      readonly isTimeout?: boolean
      readonly stack?: string
      readonly atMs: number
    }

export type HistoryLine =
  | RunLine
  | Attempt
  | FaultLine
  | NodeLine
  | CutLine
  | ClockLine
  | ViewLine
  | ExitLine
  | StallLine
  | FinalLine

/** One operation with all its attempts. */
export type Operation = {
  readonly process: string
  readonly number: number
  readonly kind: Kind
  readonly calledMs: number
  readonly returnedMs: number
  readonly outcome: Outcome
  readonly input: RecordedRequest
  /** The response of the successful attempt, or else of the last one. */
  readonly output: RecordedResponse
  readonly last: Attempt
  readonly attempts: readonly Attempt[]
}

/** Combines the outcomes of attempts: `ok` if any succeeded, `fail` if all failed, else `unknown`. */
export function combineOutcomes(attempts: readonly Attempt[]): Outcome {
  if (attempts.some(({ outcome }) => outcome === 'ok')) return 'ok'
  return attempts.every(({ outcome }) => outcome === 'fail') ? 'fail' : 'unknown'
}

function toOperation(attempts: readonly Attempt[]): Operation {
  const [first] = attempts
  const last = attempts.findLast(({ outcome }) => outcome === 'ok') ?? attempts.at(-1)
  if (first === undefined || last === undefined) throw new Error('an operation has attempts')
  return {
    process: first.process,
    number: first.operation,
    kind: first.kind,
    calledMs: first.calledMs,
    returnedMs: last.returnedMs,
    outcome: combineOutcomes(attempts),
    input: first.input,
    output: last.output,
    last,
    attempts,
  }
}

function ofType<T extends HistoryLine['type']>(
  lines: readonly HistoryLine[],
  type: T,
): Extract<HistoryLine, { type: T }>[] {
  return lines.filter((line): line is Extract<HistoryLine, { type: T }> => line.type === type)
}

/** The lines of a run grouped by type, with operations in call order. */
export class History {
  readonly lines: readonly HistoryLine[]
  readonly run: RunLine
  readonly attempts: readonly Attempt[]
  readonly operations: readonly Operation[]
  readonly faults: readonly FaultLine[]
  readonly nodes: readonly NodeLine[]
  readonly cuts: readonly CutLine[]
  readonly views: readonly ViewLine[]
  readonly exits: readonly ExitLine[]
  readonly stalls: readonly StallLine[]
  readonly finals: readonly FinalLine[]

  constructor(lines: readonly HistoryLine[]) {
    this.lines = lines
    const [run] = ofType(lines, 'run')
    if (run === undefined) throw new Error('the history has no run line')
    this.run = run
    this.attempts = ofType(lines, 'attempt')
    this.faults = ofType(lines, 'fault')
    this.nodes = ofType(lines, 'node')
    this.cuts = ofType(lines, 'cut')
    this.views = ofType(lines, 'view')
    this.exits = ofType(lines, 'exit')
    this.stalls = ofType(lines, 'stall')
    this.finals = ofType(lines, 'final')
    const byNumber = Map.groupBy(this.attempts, ({ operation }) => operation)
    this.operations = [...byNumber.values()].map(toOperation).sort((a, b) => a.calledMs - b.calledMs)
  }

  final<Of extends FinalLine['of']>(of: Of): Extract<FinalLine, { of: Of }>[] {
    return this.finals.filter((line): line is Extract<FinalLine, { of: Of }> => line.of === of)
  }
}

/** Parses a recorded history. Ignores a truncated last line, which an interrupted run leaves. */
export function parseHistory(text: string): History {
  const raw = text.split('\n').filter((line) => line !== '')
  const isCut = text !== '' && !text.endsWith('\n')
  const whole = isCut ? raw.slice(0, -1) : raw
  return new History(whole.map((line) => JSON.parse(line) as HistoryLine))
}
