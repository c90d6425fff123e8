/**
 * Draws the events of one order and its exchanges, and applies each to the state machine and to the model.
 */

import assert from 'node:assert/strict'
import type { Draft } from '#features/staff-orders/node/draft.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { listEvents } from '#node/shop/orders/ledger/events.ts'
import { getExpectedLedger, isOpenStatus, isSale } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { getAmountToCollect } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { listAwaitedReturns } from '#node/shop/orders/shipments/returns.ts'
import { listAllShipments } from '#node/shop/orders/shipments/shipments.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { exportingSettings } from '#test/fixtures/invoices.ts'
import { LedgerShop, toLines, type Items } from '#test/fixtures/ledger-shop.ts'
import { orderId, variantId, type CommandBody } from '#test/fixtures/stores.ts'
import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { formatMessage } from '#util/message.ts'
import { ModelOrder, type Convert } from './ledger-model.ts'

/** The units of each variant in stock at first. */
export const supplied = 500
/** Events whose amount is fixed, so that they are independent of those in `goodsEvents`. */
export const moneyEvents = ['pay', 'payAtStripe', 'chargeBack', 'loseDispute', 'voidPayment'] as const
/** Events that change what is owed or has shipped. */
export const goodsEvents = ['ship', 'edit', 'exchange', 'credit', 'reduce', 'giveGoodwill', 'cancel'] as const
/** Events that depend on the balance, or undo another. */
export const otherEvents = [
  'refund',
  'refundAtStripe',
  'refundInDashboard',
  'winDispute',
  'endHold',
  'reopen',
  'recordParcel',
  'writeOff',
  'slip',
  'undoExchange',
  'settleReturn',
  'remitCash',
] as const
type Name = (typeof moneyEvents | typeof goodsEvents | typeof otherEvents)[number]

/** Commands, with what they mean for the model if they succeed. A fact must succeed. */
type Plan = {
  readonly commands: readonly CommandBody[]
  readonly isFact?: boolean
  readonly record?: () => void
}
type Event = Plan & { readonly name: Name }
type Scene = {
  readonly order: OrderRecord
  readonly model: ModelOrder
  readonly key: string
  readonly amount: number
}
type Payment = { readonly order: OrderId; readonly key: string; readonly amount: number }

const impossible: Plan = { commands: [] }

function transition({ order, key }: Scene, change: OrderChange): CommandBody[] {
  return [{ kind: 'order.transition', order: order.id, reference: key, ...change }]
}

/** Returns the index of the line that has the units of a variant. */
function findLine(order: OrderRecord, name: string): number {
  const { quantities } = getRemainder(order)
  return Math.max(
    0,
    order.lines.findIndex(({ variant }, line) => variant === name && quantities[line]! > 0),
  )
}

/**
 * An order with net or gross prices, with a code, a promotion, both or neither, and all that happens to it.
 */
export class Story {
  readonly names = ['vase', 'book', 'mug', 'S', 'M']
  readonly shop: LedgerShop
  readonly models = new Map<OrderId, ModelOrder>()
  readonly applied: CommandBody[] = []
  readonly #random: SeededRandom
  readonly #isNet: boolean
  readonly #convert: Convert
  readonly #paymentMethod: Draft['paymentMethod']
  readonly #payments = { manual: [] as Payment[], stripe: [] as Payment[], lost: [] as Payment[] }
  #count = 0

  /**
   * @param prepare Changes the shop before the first order, which a shopper then places.
   * @param isInZloty Places the order at a rate of 4.40, with prices that end in .99.
   */
  constructor(seed: number, prepare?: (shop: LedgerShop) => void, isInZloty = false) {
    const random = (this.#random = seededRandom(seed))
    this.#isNet = random.chance(0.5)
    this.#paymentMethod = seed % 2 === 0 ? 'on-delivery' : undefined
    const taxRates = exportingSettings.taxRates.map((rate) => ({ ...rate, shipping: 'taxed' as const }))
    this.shop = new LedgerShop({ pricesIncludeTax: !this.#isNet, taxRates })
    const changes = this.names.map((name) => ({ variant: variantId(name), quantity: supplied }))
    this.shop.run({ kind: 'stock.update', changes })
    this.#convert = isInZloty ? (cents) => Math.floor((cents * 44) / 1_000) * 100 + 99 : (cents) => cents
    if (isInZloty) this.shop.sellIn(zloty)
    const items = this.#drawItems()
    const hasCode = random.chance(0.4)
    const isLimited = Object.keys(items).some((name) => name !== 'book') && random.chance(0.5)
    prepare?.(this.shop)
    if (seed % 3 === 1 || prepare) {
      this.#placePromoted(items, hasCode)
      return
    }
    const model = new ModelOrder(this.#isNet, this.#convert, (name) =>
      hasCode && !(isLimited && name === 'book') ? 0.75 : 1,
    )
    if (isLimited) this.#limitCode(['vase', 'mug', 'shirt'])
    model.add(items)
    model.shipping = model.toGross(this.#convert(490))
    const draft = { discountCode: hasCode ? 'QUARTER' : undefined, paymentMethod: this.#paymentMethod }
    this.models.set(this.shop.create(items, draft), model)
  }

  /**
   * Places the order as a shopper. It gets "2 for 1" on everything, or else 40% off vases and mugs, and the
   * code on its other items.
   */
  #placePromoted(items: Items, wantsCode: boolean): void {
    const { shop } = this
    const names = Object.keys(items)
    const promoted = wantsCode ? names.filter((name) => ['vase', 'mug'].includes(name)) : names
    const share = promoted.length < names.length ? 0.75 : 1
    const model = new ModelOrder(this.#isNet, this.#convert, () => share)
    model.add(items)
    model.shipping = model.toGross(this.#convert(490))
    shop.collect('home', { products: ['vase', 'mug'] })
    if (wantsCode) {
      const value = { type: 'percent', percent: '40' } as const
      shop.putDiscount('HOME', { value, isAutomatic: true, subtotalMin: 1, collections: ['home'] })
      for (const name of promoted) model.lines.get(name)!.value *= 0.6 / share
    } else {
      shop.putDiscount('PAIRS', { value: { type: 'multi-buy', buy: 2, pay: 1 }, isAutomatic: true })
      model.makeEverySecondFree()
    }
    const terms = omitUndefined({
      discountCode: wantsCode ? 'QUARTER' : undefined,
      paymentMethod: this.#paymentMethod,
    })
    this.models.set(shop.checkOut(items, terms).id, model)
  }

  #limitCode(products: string[]): void {
    this.shop.collect('some', { products })
    const fields = { ...this.shop.voter.shop.discounts.get('QUARTER')!, collections: ['some'] }
    this.shop.run({ kind: 'discount.put', fields })
  }

  #drawItems(): Items {
    const random = this.#random
    return Object.fromEntries([1, 2].map(() => [random.pick(this.names), 1 + random.below(3)]))
  }

  draw(names: readonly Name[]): Event {
    const random = this.#random
    const name = this.#random.pick(names)
    const [id, model] = random.pick([...this.models])
    const order = this.shop.get(id)
    const { balance } = getExpectedLedger(order)
    const amount = balance > 0 && random.chance(0.6) ? balance : 1 + random.below(5_000)
    const scene = { order, model, key: `k${(this.#count += 1)}`, amount }
    return {
      name,
      ...(this.#planMoney(name, scene) ?? this.#planStripe(name, scene) ?? this.#planGoods(name, scene)),
    }
  }

  /** Returns whether the event took effect. One that is refused must change nothing. */
  apply({ commands, isFact = false, record }: Event): boolean {
    const read = () => [...this.models.keys()].map((id) => this.shop.get(id))
    const before = read()
    for (const command of commands) {
      const { result } = this.shop.voter.run(command)
      this.applied.push(command)
      if (result.ok) continue
      // A command that throws also fails with `conflict`, but its error has no status.
      assert.ok(!isFact && 'status' in result.data, formatMessage(result.message))
      assert.deepEqual(read(), before)
      this.applied.pop()
      return false
    }
    record?.()
    return commands.length > 0
  }

  #planMoney(name: Name, scene: Scene): Plan | undefined {
    const { order, model, key, amount } = scene
    const { manual } = this.#payments
    if (name === 'pay') {
      const record = (): void => {
        model.held += amount
        model.addChargeback(-amount)
        manual.push({ order: order.id, key, amount })
      }
      return { commands: transition(scene, { to: 'paid', amount }), isFact: true, record }
    }
    if (name === 'chargeBack' || name === 'voidPayment') {
      const payment = manual.find((one) => one.order === order.id)
      if (payment === undefined) return impossible
      const record = (): void => {
        manual.splice(manual.indexOf(payment), 1)
        model.held -= payment.amount
        if (name === 'voidPayment') return
        model.taken += payment.amount
        model.addChargeback(payment.amount)
      }
      if (name === 'voidPayment')
        return { commands: transition(scene, { to: 'payment-voided', reference: payment.key }), record }
      return {
        commands: transition(scene, { to: 'charged-back', amount: payment.amount }),
        isFact: true,
        record,
      }
    }
    if (name === 'remitCash') {
      const [cash] = model.labels
      if (cash === undefined) return impossible
      const record = (): void => {
        model.labels.shift()
        model.held += cash
        model.addChargeback(-cash)
      }
      return { commands: transition(scene, { to: 'paid', amount: cash }), isFact: true, record }
    }
    if (name === 'slip') return this.#planSlip(scene)
    if (name === 'writeOff') return { commands: transition(scene, { to: 'written-off' }) }
    if (name !== 'refund') return undefined
    const due = -getExpectedLedger(order).balance
    if (due <= 0) return impossible
    return {
      commands: transition(scene, { to: 'refunded', amount: due }),
      record: () => void (model.held -= due),
    }
  }

  /** Plans a credit of an amount or of a unit that is voided at once, and so changes nothing. */
  #planSlip(scene: Scene): Plan {
    const { order, amount } = scene
    // The offset that a credit moves would be a later change.
    if (this.models.size > 1 || !isSale(order.status)) return impossible
    const line = this.#random.below(order.lines.length)
    if (countPlaces(order).overshipped[line]! > 0) return impossible
    const lines = [{ line, quantity: 1 }]
    const credit = this.#random.pick([{ amount }, { lines, restock: true }])
    const voiding = {
      kind: 'order.transition',
      order: order.id,
      to: 'voided',
      ignoreLimits: true,
      entry: order.history.length,
    } as const
    return { commands: [...transition(scene, { to: 'credited', ...credit }), voiding] }
  }

  #planStripe(name: Name, { order: before, model, key, amount }: Scene): Plan | undefined {
    const { id: order } = before
    const { stripe, lost } = this.#payments
    if (name === 'payAtStripe') {
      const session = {
        gateway: 'stripe',
        provider: 'Stripe',
        id: key,
        amount,
        isLive: false,
        status: 'paid',
        payment: key,
      } as const
      const record = (): void => {
        model.held += amount
        model.addChargeback(-amount)
        stripe.push({ order, key, amount })
      }
      return { commands: [{ kind: 'payment.session', order, session }], isFact: true, record }
    }
    if (name === 'endHold') {
      const holds = (['disputed', 'overshipped'] as const).filter((hold) => before.holds?.includes(hold))
      return { commands: holds.map((hold) => ({ kind: 'order.release-hold', order, hold })), isFact: true }
    }
    if (!['loseDispute', 'winDispute', 'refundAtStripe', 'refundInDashboard'].includes(name)) return undefined
    const list = name === 'winDispute' ? lost : stripe
    const found = list.findLast((one) => one.order === order)
    if (found === undefined) return impossible
    const payment = found.key
    const move = (taken: number): void => {
      list.splice(list.indexOf(found), 1)
      model.held -= taken
      model.taken += taken
    }
    const { balance, writtenOff } = getExpectedLedger(before)
    const due = -balance - writtenOff
    if (name === 'refundAtStripe') {
      // The refund is not made, so the money is due again.
      if (due <= 0) return impossible
      const request = {
        kind: 'payment.refund',
        order,
        reference: key,
        amount: Math.min(due, found.amount),
      } as const
      return { commands: [request, { kind: 'payment.refund-withdraw', order, by: 'Zoë' }] }
    }
    if (name === 'refundInDashboard') {
      const refund = {
        id: key,
        token: null,
        amount: found.amount,
        status: 'succeeded',
        failure: null,
      } as const
      const record = (): void => {
        move(found.amount)
        const surplus = due + model.chargedBack
        if (surplus >= 0) model.addGoodwill(Math.max(0, found.amount - surplus))
      }
      return {
        commands: [{ kind: 'payment.refunds', order, payment, refunds: [refund] }],
        isFact: true,
        record,
      }
    }
    const status = name === 'winDispute' ? 'won' : 'lost'
    const disputes = [{ id: payment, payment, amount: found.amount, status, reason: '' } as const]
    const record = (): void => {
      const taken = status === 'won' ? -found.amount : found.amount
      move(taken)
      model.addChargeback(taken)
      if (status === 'lost') lost.push(found)
    }
    return { commands: [{ kind: 'payment.disputes', order, disputes }], isFact: true, record }
  }

  #planGoods(name: Name, scene: Scene): Plan {
    const { order, model, key, amount } = scene
    const random = this.#random
    const change = (given: OrderChange, record: () => void): Plan => ({
      commands: transition(scene, given),
      record,
    })
    if (name === 'cancel') return change({ to: 'cancelled' }, () => void (model.isCancelled = true))
    if (name === 'reopen') return change({ to: 'reopened' }, () => void (model.isCancelled = false))
    if (name === 'recordParcel') return this.#planParcel(scene)
    if (name === 'settleReturn') return this.#planReturn(scene)
    if (name === 'giveGoodwill') return change({ to: 'credited', amount }, () => model.addGoodwill(amount))
    if (model.lines.size === 0) return impossible
    const [variant, kept] = random.pick([...model.lines])
    const line = findLine(order, variant)
    const lines = [{ line, quantity: 1 }]
    if (name === 'ship')
      return change({ to: 'shipped', lines, ignoreHolds: true }, () => {
        kept.shipped += 1
        this.#readLabel(scene)
      })
    const isBack = random.chance(0.3)
    if (name === 'credit') return this.#planCredit(scene, variant, isBack)
    if (name === 'reduce') {
      const off = 1 + random.below(700)
      return change({ to: 'credited', lines: [{ line, quantity: 0, amount: off }] }, () =>
        model.reduce(variant, off),
      )
    }
    if (name === 'edit') {
      const stay = [...model.lines].map(
        ([one, { units, shipped }]) => [one, random.pick([units, units, shipped])] as const,
      )
      // Units at another price would get a second line for their variant, which the model has no place for.
      const come = Object.entries(this.#drawItems())
        .slice(0, 1)
        .filter(([one, units]) => model.isOneLine(one, units))
      const items = Object.fromEntries([...stay, ...come].filter(([, units]) => units > 0))
      const draft = { lines: toLines(items), edit: { order: order.id } }
      return { commands: [{ kind: 'order.edit', hash: key, draft }], record: () => model.edit(items) }
    }
    return this.#planExchange(name, scene, variant, isBack)
  }

  /**
   * Plans the credit of a unit. Unless a shipped unit `isBack`, it is awaited, or the customer may keep it.
   */
  #planCredit(scene: Scene, variant: string, isBack: boolean): Plan {
    const { order, model } = scene
    const lines = [{ line: findLine(order, variant), quantity: 1 }]
    const [choice, list] = isBack
      ? [{ restock: true }, model.returned]
      : this.#random.chance(0.7)
        ? [{ awaitsReturn: true }, model.awaited]
        : [{}, model.waived]
    const record = (): void => {
      const { shipped, units } = model.lines.get(variant)!
      if (shipped === units) list.push(variant)
      model.remove(variant, 1)
      model.addGoodwill(0)
    }
    return { commands: transition(scene, { to: 'credited', lines, ...choice }), record }
  }

  /** Plans the exchange of a unit, which the customer still has unless it `isBack`. */
  #planExchange(name: Name, { order, model, key }: Scene, variant: string, isBack: boolean): Plan {
    const lines = [{ line: findLine(order, variant), quantity: 1 }]
    const id = orderId(1_000 + this.#count)
    const item = this.#random.pick(['S', 'M', variant, 'mug'])
    const draft: Draft = {
      lines: toLines({ [item]: 1 }),
      exchange: { order: order.id, lines, ...(isBack && { restock: true }) },
      paymentMethod: this.#paymentMethod,
    }
    const create = { kind: 'order.create', id, hash: key, draft } as const
    const record = (): void => {
      this.models.set(id, model.exchange(variant, item))
      model[isBack ? 'returned' : 'awaited'].push(variant)
    }
    if (name === 'exchange') return { commands: [create], record }
    return {
      commands: [create, { kind: 'order.transition', order: id, to: 'cancelled', voidsReturn: true }],
      record: () => void this.models.set(id, model.exchangeAndUndo(variant, item)),
    }
  }

  /** Plans that an awaited unit arrives, arrives damaged, or never arrives. */
  #planReturn(scene: Scene): Plan {
    const { order, model } = scene
    const awaited = listAwaitedReturns(order).at(-1)
    if (awaited === undefined) return impossible
    const { line } = awaited.lines[0]!
    const { variant } = order.lines[line]!
    const [change, list] = this.#random.pick<[OrderChange, string[]]>([
      [{ to: 'return-received', restock: true }, []],
      [{ to: 'return-received', restock: false }, model.damaged],
      [{ to: 'return-waived' }, model.waived],
    ])
    return {
      commands: transition(scene, { ...change, entry: awaited.entry, lines: [{ line, quantity: 1 }] }),
      isFact: true,
      record: () => {
        list.push(...model.awaited.splice(model.awaited.indexOf(variant), 1))
        if (change.to === 'return-received') model.returned.push(variant)
      },
    }
  }

  /** Notes the cash that the carrier is told to collect with the parcel that has just left. */
  #readLabel({ order, model }: Scene): void {
    const after = this.shop.get(order.id)
    const cash = getAmountToCollect(after, listAllShipments(after).length)
    if (cash > 0) model.labels.push(cash)
  }

  /** Plans a parcel with one unit of any line, whatever has become of it. */
  #planParcel(scene: Scene): Plan {
    const { order, model } = scene
    const line = this.#random.below(order.lines.length)
    const { variant } = order.lines[line]!
    const record = (): void => {
      const after = this.shop.get(order.id)
      // An order of which everything was credited and refunded stays ended.
      const isReopened = listEvents(after)
        .slice(order.history.length)
        .some(({ kind }) => kind === 'reopened')
      if (isReopened) model.isCancelled = false
      const kept = model.lines.get(variant)
      const isOpen = isOpenStatus(order.status) || isReopened
      const isOwed =
        isOpen && kept !== undefined && kept.shipped < kept.units && findLine(after, variant) === line
      this.#readLabel(scene)
      if (isOwed) kept.shipped += 1
      else model.overshipped.set(variant, (model.overshipped.get(variant) ?? 0) + 1)
    }
    return {
      commands: transition(scene, { to: 'shipped', hasLeft: true, lines: [{ line, quantity: 1 }] }),
      isFact: true,
      record,
    }
  }
}
