/** The events that move money: payments, refunds, chargebacks, disputes, and their voids. */

import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { getExpectedLedger } from '#node/shop/orders/ledger/ledger.ts'
import { listTransfers } from '#node/shop/orders/ledger/references.ts'
import { bookShares, recordRefund } from './card-books.ts'
import { getDebt } from './consequences.ts'
import type { Transfer } from './model-order.ts'
import { pull, transition, withOne, type Events, type Plan, type Scene } from './scene.ts'
import { demand } from './violation.ts'

function getRefundDue({ order }: Scene): number {
  return -getExpectedLedger(order).balance
}

function planRefund(scene: Scene, isStoreCredit?: true): Plan | null {
  const amount = getRefundDue(scene)
  if (amount <= 0) return null
  return {
    command: transition(scene, { to: 'refunded', amount, ...(isStoreCredit && { isStoreCredit }) }),
    record: (findAdded) => recordRefund(scene, findAdded('refunded')!, amount, isStoreCredit),
  }
}

/** Plans that Stripe reports a dispute. `taken` is what the report takes from the shop. */
function planDispute(
  { order, model }: Scene,
  payment: Transfer,
  from: Transfer[],
  status: 'open' | 'lost' | 'won',
): Plan {
  const { key, amount } = payment
  const { disputed, lost } = model.transfers
  const disputes = [{ id: key, payment: key, amount, status, reason: '' }]
  const record = (): void => {
    const taken = status === 'lost' ? amount : from === lost ? -amount : 0
    model.held -= taken
    model.taken += taken
    model.addChargeback(taken)
    pull(from, payment)
    if (status === 'won') return void model.doubts.delete(key)
    model.doubts.add(key)
    ;(status === 'open' ? disputed : lost).push(payment)
  }
  return { command: { kind: 'payment.disputes', order: order.id, disputes }, isFact: true, record }
}

function planDecision(scene: Scene, status: 'lost' | 'won', others: Transfer[]): Plan | null {
  const { disputed } = scene.model.transfers
  const from = disputed.length > 0 ? disputed : others
  return withOne(scene, from, (payment) => planDispute(scene, payment, from, status))
}

export const moneyEvents = {
  pay(scene) {
    const { model, key, amount } = scene
    const record = (): void => {
      model.addPayment(amount)
      model.transfers.manual.push({ key, amount })
    }
    return { command: transition(scene, { to: 'paid', amount }), isFact: true, record }
  },

  payAtStripe({ order, model, key, amount }) {
    const ids = { gateway: 'stripe', provider: 'Stripe', id: key, payment: key }
    const session = { ...ids, amount, isLive: false, status: 'paid' } as const
    const record = (): void => {
      model.addPayment(amount)
      model.transfers.stripe.push({ key, amount })
    }
    return { command: { kind: 'payment.session', order: order.id, session }, isFact: true, record }
  },

  remitCash(scene) {
    const { model } = scene
    const [amount] = model.labels
    if (amount === undefined) return null
    const record = (): void => model.addPayment(model.labels.shift()!)
    return { command: transition(scene, { to: 'paid', amount }), isFact: true, record }
  },

  chargeBack: (scene) =>
    withOne(scene, scene.model.transfers.manual, (payment) => ({
      command: transition(scene, { to: 'charged-back', amount: payment.amount }),
      isFact: true,
      record() {
        const { model } = scene
        pull(model.transfers.manual, payment)
        model.held -= payment.amount
        model.taken += payment.amount
        model.addChargeback(payment.amount)
      },
    })),

  voidPayment: (scene) =>
    withOne(scene, scene.model.transfers.manual, (payment) => ({
      command: transition(scene, { to: 'payment-voided', reference: payment.key }),
      record() {
        pull(scene.model.transfers.manual, payment)
        scene.model.held -= payment.amount
      },
    })),

  refund: (scene) => planRefund(scene),
  giveStoreCredit: (scene) => planRefund(scene, true),

  voidRefund: (scene) =>
    withOne(scene, scene.model.transfers.refunds, (refund) => {
      const { stage, random, order, model } = scene
      const keepsCredit = random.chance(0.5)
      const { giftCards = [] } = listTransfers(order)
        .filter((event) => event.kind === 'refunded')
        .find(({ reference }) => reference === refund.key)!
      return {
        command: transition(scene, { to: 'refund-voided', reference: refund.key, keepsCredit }),
        record(findAdded) {
          demand('money', !(keepsCredit && findAdded('refund-voided')!.voids), 'the credit was to stay')
          pull(model.transfers.refunds, refund)
          model.held += refund.amount
          bookShares(stage.books, model, giftCards, -1)
        },
      }
    }),

  /** Staff withdraw the refund before it is made, so its money is due again. Gift cards keep their share. */
  refundAtStripe(scene) {
    const { order, model, key } = scene
    const amount = Math.min(getRefundDue(scene), model.transfers.stripe.at(-1)?.amount ?? 0)
    if (amount <= 0) return null
    return {
      command: { kind: 'payment.refund', order: order.id, reference: key, amount },
      record(findAdded) {
        // A refund that goes only to gift cards needs no provider.
        const refund = findAdded('refunded')
        if (refund?.reference === key) recordRefund(scene, refund, amount)
      },
      next: () => ({ command: { kind: 'payment.refund-withdraw', order: order.id, by: 'Zoë' } }),
    }
  },

  refundInDashboard: (scene) =>
    withOne(scene, scene.model.transfers.stripe, (payment) => {
      const { order, model, key } = scene
      const { amount } = payment
      const refunds = [{ id: key, token: null, amount, status: 'succeeded', failure: null } as const]
      const surplus = getRefundDue(scene) - model.writtenOff + model.chargedBack
      return {
        command: { kind: 'payment.refunds', order: order.id, payment: payment.key, refunds },
        isFact: true,
        record(findAdded) {
          pull(model.transfers.stripe, payment)
          model.held -= amount
          model.taken += amount
          const goodwill = surplus < 0 ? 0 : Math.max(0, amount - surplus)
          model.credit(findAdded('refunded')!.index, () => model.addGoodwill(goodwill))
        },
      }
    }),

  openDispute(scene) {
    const { stripe } = scene.model.transfers
    return withOne(scene, stripe, (payment) => planDispute(scene, payment, stripe, 'open'))
  },
  loseDispute: (scene) => planDecision(scene, 'lost', scene.model.transfers.stripe),
  winDispute: (scene) => planDecision(scene, 'won', scene.model.transfers.lost),

  endHold: (scene) =>
    withOne(scene, scene.order.holds ?? [], (hold) => {
      if (hold === 'restored' || hold === 'credited') return null
      const { doubts } = scene.model
      const record = (): void => {
        for (const doubt of doubts)
          if (hold === (doubt === 'overshipped' ? doubt : 'disputed')) doubts.delete(doubt)
      }
      return { command: { kind: 'order.release-hold', order: scene.order.id, hold }, isFact: true, record }
    }),

  writeOff(scene) {
    const { order, model } = scene
    const debt = getDebt(order, model)
    const record = (): void => model.noteDebt(getRevision(order), debt, debt - model.writtenOff)
    return { command: transition(scene, { to: 'written-off' }), record }
  },
} satisfies Events
