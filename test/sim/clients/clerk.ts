import type { Draft } from '#features/staff-orders/node/draft.ts'
import { publishHistory, type PublishedEntry } from '#node/shop/orders/ledger/published.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { allOrders, voters } from '#test/sim/checkers/convergence.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { OrderId } from '#util/ids.ts'
import type { Cashier } from './cashier.ts'
import type { Client, Outcome } from './client.ts'
import { drawDraft, drawEdit, drawExchange, type Range } from './drafts.ts'
import type { Merchant } from './merchant.ts'
import { toUnedited, wasPlaced } from './order-book.ts'
import type { SimShopper } from './shopper.ts'
import type { StoreManager } from './store-manager.ts'
import { drawTransition } from './transitions.ts'

type ClerkOptions = {
  readonly cluster: Cluster
  readonly client: Client
  readonly random: SeededRandom
  readonly cashier: Cashier
  readonly manager: StoreManager
  readonly shop: Merchant
  readonly shoppers: readonly SimShopper[]
}

/**
 * A request with all its attempts. It is sent under its `name`, by which the orders' histories show what it
 * has done.
 */
type Sent = { readonly name: string; readonly draft: Draft; readonly outcomes: Outcome<OrderRecord>[] }

/** The errors by which the state machine refuses a draft. */
const decisions = ['conflict', 'key-reused', 'precondition-failed', 'total-changed']

/**
 * Returns whether a request was acknowledged with a change. An edit that changes nothing succeeds without an
 * entry.
 */
function hasApplied({ draft, outcomes }: Sent): boolean {
  return outcomes.some((one) => one.kind === 'done' && one.value.history.length !== draft.edit?.revision)
}

/**
 * Creates, edits and exchanges orders, and checks that each request applies once, however often it is sent
 * (P4).
 */
export class Clerk {
  readonly #options: ClerkOptions
  readonly #sent: Sent[] = []

  constructor(options: ClerkOptions) {
    this.#options = options
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    const { cluster, random } = this.#options
    while (shouldContinue()) {
      await cluster.sleep(random.between(1_000, 4_000))
      let order = await this.#findOrCreate()
      for (let left = 2 + random.below(3); left > 0 && order !== null && shouldContinue(); left -= 1)
        order = await this.#change(order)
      if (this.#sent.length > 0 && shouldContinue()) await this.resend(1 + random.below(this.#sent.length))
    }
  }

  get #range(): Range {
    const { shop, manager } = this.#options
    return { variants: shop.variants, codes: manager.codes.map(({ code }) => code) }
  }

  async #findOrCreate(): Promise<OrderRecord | null> {
    const { random, shoppers } = this.#options
    const placed = shoppers.flatMap(({ orders }) =>
      orders.all.flatMap(({ record }) => (record !== null && wasPlaced(record) ? [record.id] : [])),
    )
    if (placed.length > 0 && random.chance(0.4)) return await this.#read(random.pick(placed))
    const contact = { email: `caller-${this.#sent.length}@sim.test`, country: 'DE' }
    return await this.send({ ...drawDraft(random, this.#range), contact })
  }

  /** Edits, changes or exchanges an order. Returns the order to go on with. */
  async #change(order: OrderRecord): Promise<OrderRecord | null> {
    const { random, cashier } = this.#options
    const { id, history, status, exchangeFor } = order
    const draw = random.next()
    if (status !== 'shipped' && draw < 0.4) {
      const edit = { order: id, revision: history.length }
      await this.send({ ...drawEdit(random, this.#range, order), edit })
    } else if (status !== 'shipped' && draw < 0.5) {
      const shipmentNumber = publishHistory(order).filter(({ lines }) => lines !== undefined).length + 1
      await cashier.send(id, { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
      await cashier.send(id, { to: 'shipment-cancelled', shipmentNumber })
    } else if (draw < 0.65) {
      const isCanceled = exchangeFor !== undefined && random.chance(0.5)
      await cashier.send(id, isCanceled ? { to: 'cancelled' } : drawTransition(random, order))
    } else {
      if (status === 'placed' && random.chance(0.8)) await cashier.send(id, { to: 'paid' })
      if (status !== 'shipped') await cashier.send(id, { to: 'shipped' })
      return (await this.send(drawExchange(random, this.#range, order))) ?? (await this.#read(id))
    }
    return await this.#read(id)
  }

  async #read(id: OrderId): Promise<OrderRecord | null> {
    const { outcome } = await this.#options.client.callAnyNode((api) => api.orders.get(id))
    return outcome.kind === 'done' ? outcome.value.order : null
  }

  /** Sends a draft twice at once, as by a double click. Returns its order if that was acknowledged. */
  async send(draft: Draft): Promise<OrderRecord | null> {
    const sent: Sent = { name: `clerk ${this.#sent.length + 1}`, draft, outcomes: [] }
    this.#sent.push(sent)
    await Promise.all([this.#attempt(sent), this.#attempt(sent)])
    return sent.outcomes.find((outcome) => outcome.kind === 'done')?.value ?? null
  }

  /**
   * Sends the request with this number, counted from 1, once more. If it has applied, the shop must not judge
   * it anew.
   */
  async resend(number: number): Promise<void> {
    const { cluster, client } = this.#options
    const sent = this.#sent[number - 1]!
    const wasDone = hasApplied(sent)
    const outcome = await this.#attempt(sent)
    client.count('staff orders sent again')
    const isDecision = outcome.kind === 'refused' && decisions.includes(outcome.fault.code)
    if (wasDone && isDecision) cluster.violation(`P4: ${sent.name} was done, and a retry is refused`)
  }

  async #attempt({ name, draft, outcomes }: Sent): Promise<Outcome<OrderRecord>> {
    const { cluster, client } = this.#options
    const { edit, exchange } = draft
    const { outcome } = await client.callAnyNode(({ staffOrders }) =>
      edit === undefined
        ? staffOrders.create(draft, 'key', name)
        : staffOrders.edit({ ...draft, edit: { order: edit.order, revision: edit.revision! } }, name),
    )
    outcomes.push(outcome)
    client.count(`${edit ? 'edits' : exchange ? 'exchanges' : 'staff orders'} ${outcome.kind}`)
    cluster.note(`${name} ${JSON.stringify(draft)}: ${outcome.kind}`)
    return outcome
  }

  /**
   * Checks after healing that an acknowledged request has applied once and as it was sent, and a refused one
   * never.
   */
  check(): void {
    const { cluster } = this.#options
    const [first] = voters(cluster.incarnations())
    const results = Map.groupBy(
      [...(first === undefined ? [] : allOrders(first.incarnation).values())].flatMap(listResults),
      ({ name }) => name,
    )
    for (const sent of this.#sent) {
      const problem = findProblem(sent, results.get(sent.name) ?? [])
      if (problem !== null) cluster.violation(`P4: ${sent.name} ${problem}`)
      results.delete(sent.name)
    }
    for (const name of results.keys()) cluster.violation(`P4: ${name} has no request`)
  }
}

/** `credits` is set if an edit has kept the order's lines, and has the units that are credited of them. */
type Items = Pick<OrderRecord, 'id' | 'lines'> & {
  readonly credits?: readonly { readonly line: number; readonly quantity: number }[] | undefined
}
type Result = Items & { readonly name: string | undefined }

/** Returns the credited units of an order as of its latest edit, if that has kept its lines. */
function listCredited(history: readonly PublishedEntry[]): Items['credits'] {
  const last = history.findLastIndex(({ status }) => status === 'edited')
  return history[last]?.keepsLines && history.slice(0, last + 1).flatMap(({ credit }) => credit?.lines ?? [])
}

/** Returns the items in the response to an edit. One that changed nothing has kept all credits. */
function toEdited(order: OrderRecord, revision: number | undefined): Items {
  const history = publishHistory(order)
  if (history.length !== revision) return { ...order, credits: listCredited(history) }
  const credits = history.flatMap(({ credit }) => credit?.lines ?? [])
  // An order with a credit or a shipment keeps its lines in their sequence, even if the shipment was canceled.
  const keepsLines = credits.length > 0 || history.some(({ status }) => status.endsWith('shipped'))
  return { ...order, credits: keepsLines ? credits : listCredited(history) }
}

/** Returns the lines that an order got from its creation by staff, and from each edit. */
function listResults(order: OrderRecord): Result[] {
  const { id } = order
  const history = publishHistory(order)
  return history.flatMap(({ status, by, name }, index) => {
    if (by !== 'admin' || (index > 0 && status !== 'edited')) return []
    const { lines } = history.slice(index + 1).find(({ previous }) => previous)?.previous ?? order
    return { id, name, lines, credits: listCredited(history.slice(0, index + 1)) }
  })
}

/** Returns whether the units that are not credited are those of a draft. */
function hasSameUnits({ lines, credits = [] }: Items, draft: Draft): boolean {
  const counts = [
    ...lines,
    ...credits.map(({ line, quantity }) => ({ variant: lines[line]!.variant, quantity: -quantity })),
    ...draft.lines.map(({ variant, quantity }) => ({ variant, quantity: -quantity })),
  ]
  return Map.groupBy(counts, ({ variant }) => variant)
    .values()
    .every((same) => same.reduce((units, { quantity }) => units + quantity, 0) === 0)
}

function findProblem(request: Sent, results: readonly Result[]): string | null {
  const { draft, outcomes } = request
  const done = outcomes.flatMap((outcome) => (outcome.kind === 'done' ? outcome.value : []))
  const min = Number(hasApplied(request))
  const max = Number(outcomes.some(({ kind }) => kind !== 'refused'))
  if (results.length < min || results.length > max)
    return `was ${outcomes.map(({ kind }) => kind).join(' and ')}, and has applied ${results.length} times`
  // A line that continues several of the order's is divided like them. The further parts come last.
  const isSpread = (variant: string): boolean =>
    (draft.edit ?? draft.exchange) !== undefined && draft.lines.some((sent) => sent.variant === variant)
  const hasSameLines = ({ lines }: Items): boolean =>
    lines.length >= draft.lines.length &&
    lines.every(({ variant, quantity, unitPrice }, index) => {
      const sent = draft.lines[index]
      if (sent === undefined) return isSpread(variant)
      const isCounted = quantity === sent.quantity || isSpread(variant)
      return variant === sent.variant && isCounted && unitPrice === (sent.unitPrice ?? unitPrice)
    })
  const isAsSent = (items: Items): boolean =>
    items.id === (results[0]?.id ?? items.id) &&
    hasSameUnits(items, draft) &&
    (items.credits !== undefined || hasSameLines(items))
  const { edit } = draft
  const versions = done.map((order) =>
    edit === undefined ? toUnedited(order) : toEdited(order, edit.revision),
  )
  return [...results, ...versions].every(isAsSent) ? null : `is recorded as ${JSON.stringify(results)}`
}
