/** Draws the events of a shop, applies each to the state machine and to the model, and compares the two. */

import type { Changeset } from '#node/core/sqlite/changesets.ts'
import { listEvents } from '#node/shop/orders/ledger/events.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { getExpectedLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { application } from '#server/modules.ts'
import { orderId, type CommandBody } from '#test/fixtures/stores.ts'
import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'
import type { OrderId } from '#util/ids.ts'
import { formatMessage } from '#util/message.ts'
import { cardEvents } from './card-events.ts'
import { follow } from './consequences.ts'
import { creditEvents } from './credit-events.ts'
import { checkCardBooks, checkFamily, checkOrder, checkStock } from './invariants.ts'
import type { ModelOrder } from './model-order.ts'
import { ModelShop } from './model-shop.ts'
import { moneyEvents } from './money-events.ts'
import { Past } from './past.ts'
import { drawItems, planOrder } from './placing.ts'
import { gift, goods } from './price-list.ts'
import { requestEvents } from './request-events.ts'
import type { FindAdded, Plan } from './scene.ts'
import { shipmentEvents } from './shipment-events.ts'
import { shopEvents } from './shop-events.ts'
import { Stage } from './stage.ts'
import { stockEvents } from './stock-events.ts'
import { demand, demandEqual, Violation } from './violation.ts'

const events = {
  ...moneyEvents,
  ...cardEvents,
  ...shipmentEvents,
  ...creditEvents,
  ...requestEvents,
  ...shopEvents,
  ...stockEvents,
}

/** The name of something that can happen. */
export type EventName = keyof typeof events
/** An event that was drawn. Its plan is null if it can't happen to the order that was drawn with it. */
type Event = { readonly name: EventName; readonly order: OrderId; readonly plan: Plan | null }

type Options = {
  /** The units in stock of each of the goods. */
  readonly supplied?: number
  /** The units in stock of a gift that shoppers get. By default, they get none. */
  readonly gifts?: number
  /** Sells at a rate of 4.40, with prices that end in .99. */
  readonly isInZloty?: boolean
  /** Begins at the previous feature level, as during an upgrade. */
  readonly isUpgrading?: boolean
}

/** The tables in which even a refused command stores its time and its result. */
const logTables = ['meta', 'command_results', 'idempotency_results']

/** A shop with net or gross prices and one kind of discount, and all that happens in it. */
export class Story extends Stage {
  readonly past = new Past()
  readonly #seed: number
  readonly #random: SeededRandom
  /** The commands that took effect, and the names of the events without a command. */
  readonly #applied: string[] = []
  #count = 0

  /** Opens the shop, and places a parcel of goods as its first order. */
  constructor(seed: number, { supplied = 500, gifts, isInZloty, isUpgrading }: Options = {}) {
    const random = seededRandom(seed)
    const books = new ModelShop({
      isNet: random.chance(0.5),
      taxPercent: 19,
      zlotyRate: isInZloty ? 4_400 : null,
    })
    for (const name of goods) books.supplied.set(name, supplied)
    if (gifts !== undefined) books.supplied.set(gift, gifts)
    super(books, random.pick(['plain', 'limited', 'home', 'pairs']))
    this.#seed = seed
    this.#random = random
    const { shop } = this.shop.voter
    const level = application.commands.featureLevel - 1
    if (isUpgrading) shop.setClusterLevel({ ...shop.clusterLevel()!, level })
    const plan = planOrder(this, {
      items: drawItems(random),
      isByShopper: gifts !== undefined || ['home', 'pairs'].includes(this.offer),
      hasCode: random.chance(0.5),
      isPickup: false,
      paymentMethod: seed % 2 === 0 ? 'on-delivery' : undefined,
    })
    this.apply({ name: 'place', order: orderId(0), plan })
  }

  /** Draws one of these events. It is mostly about one of the latest orders, so that orders get far. */
  draw(names: readonly EventName[]): Event {
    const random = this.#random
    const name = random.pick(names)
    const model = random.pick([...this.books.orders.values()].slice(random.chance(0.7) ? -2 : 0))
    const order = this.seen.get(model.id)!
    const { balance } = getExpectedLedger(order)
    const amount = balance > 0 && random.chance(0.7) ? balance : 1 + random.below(5_000)
    const scene = { stage: this, random, order, model, key: `k${(this.#count += 1)}`, amount }
    return { name, order: model.id, plan: events[name](scene) }
  }

  /**
   * Applies an event, and checks the invariants after each of its commands. Returns whether it took effect.
   * @throws An error that names the broken invariant, the seed, and the commands that led there.
   */
  apply({ name, order, plan }: Event): boolean {
    if (plan === null) return false
    if (!this.explain(() => this.#run(name, order, plan))) return false
    const next = plan.next?.()
    return !next || this.apply({ name, order, plan: next })
  }

  /** Runs `check`, and adds the story so far to any error. */
  explain<Result>(check: () => Result): Result {
    try {
      return check()
    } catch (error) {
      const story = this.#applied.join('\n').replaceAll(/o0{20,}/g, 'o')
      throw new Error(`${String(error)}\nThe story with the seed ${this.#seed}:\n${story}`, { cause: error })
    }
  }

  #run(name: EventName, id: OrderId, { command, isFact = false, record }: Plan): boolean {
    this.#applied.push(command ? JSON.stringify(command) : name)
    const changeset = command && this.#submit(command, isFact)
    if (changeset === null) {
      this.#applied.pop()
      return false
    }
    const findAdded = (...kinds: string[]) =>
      this.#listAdded(this.shop.get(id)).find(({ kind }) => kinds.includes(kind))
    record?.(findAdded as FindAdded)
    this.#compare(this.#listAffected(name, id, changeset))
    if (changeset?.some(({ table }) => table.startsWith('gift_card') || table === 'orders'))
      checkCardBooks(this)
    checkStock(this)
    return true
  }

  /** Runs a command. Returns the rows that it has written, or null if it was refused. */
  #submit(command: CommandBody, isFact: boolean): Changeset | null {
    const { voter } = this.shop
    let result
    try {
      result = voter.run(command).result
    } catch (error) {
      throw new Violation(isFact ? 'facts' : 'refusals', `the command has thrown ${(error as Error).stack}`)
    }
    if (result.ok) return voter.lastChangeset
    demand('facts', !isFact, `refused: ${formatMessage(result.message)}`)
    const tables = voter.lastChangeset.map(({ table }) => table).filter((table) => !logTables.includes(table))
    demandEqual('refusals', 'the tables that a refused command has written', tables, [])
    return null
  }

  #listAdded(order: OrderRecord) {
    const before = this.seen.get(order.id)
    return listEvents(order).slice(before ? getRevision(before) : 0)
  }

  /** Returns the orders that an event may have changed, in the product or in the model. */
  #listAffected(name: EventName, id: OrderId, changeset: Changeset = []): ModelOrder[] {
    const all = [...this.books.orders.values()]
    if (name in shopEvents && name !== 'place') return all
    const rows = changeset.find(({ table }) => table === 'orders')?.put ?? []
    return all.filter(({ family }) =>
      family.some((one) => one.id === id || rows.some((row) => row.includes(one.id))),
    )
  }

  #compare(models: readonly ModelOrder[]): void {
    for (const model of models) {
      const order = this.shop.get(model.id)
      follow(this, order, model, this.#listAdded(order))
      this.seen.set(model.id, order)
    }
    for (const model of models) {
      checkOrder(this, this.seen.get(model.id)!, model)
      this.past.advance(this.seen.get(model.id)!)
      if (model === model.family[0]) checkFamily(this, model.family)
    }
  }
}
