/** Lists the payments, refunds and disputes that staff should know about. */

import { sumBy } from 'es-toolkit/math'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { getCashLedger, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { awaitsDispute, listOpenFailures, sumFailedRefunds } from './failed-refunds.ts'
import { isPending, listedMax, type Backlog, type PaymentRecord, type Session } from './payment.ts'
import type { PaymentRows } from './payments-table.ts'

type Matter = Pick<Session, 'payment' | 'amount' | 'turn' | 'reason'>
/**
 * Returns the payment, amount and reason to show for an order in one of the lists that staff see, such as
 * open disputes. Returns undefined if the order does not belong in that list.
 */
type Finder = (record: PaymentRecord, order: OrderRecord) => Matter | undefined

const findPendingRefund: Finder = ({ refunds }, order) => {
  const amount = getLedger(order).refunding
  return amount > 0 ? { ...refunds.findLast(isPending)!, amount } : undefined
}

const findFailedRefund: Finder = (record, order) => {
  const [refund] = listOpenFailures(record, order)
  if (refund === undefined || awaitsDispute(refund, record, order)) return undefined
  return { payment: refund.payment, amount: sumFailedRefunds(order) }
}

const findOpenDispute: Finder = ({ disputes }) => {
  const open = disputes.filter(({ status }) => status === 'open')
  const first = open.find(({ turn = 'merchant' }) => turn === 'merchant') ?? open[0]
  return first && { ...first, amount: sumBy(open, ({ amount }) => amount) }
}

const findUnclear: Finder = ({ disputes }, order) =>
  hasHold(order, 'disputed') ? disputes.find((dispute) => dispute.status === 'unclear') : undefined

const findWaiting: Finder = ({ sessions }) =>
  sessions.find(({ status, turn }) => status === 'processing' && turn === 'merchant')

const findTestPayment: Finder = ({ sessions }, order) => {
  const paid = sessions.filter(({ status, isLive }) => status === 'paid' && !isLive)
  const amount = sumBy(paid, ({ amount }) => amount) - getCashLedger(order).refunded
  return amount > 0 ? { ...paid[0]!, amount } : undefined
}

/**
 * Returns the backlog: the payments, refunds and disputes that are pending or need attention. Each list has
 * at most `listedMax` orders.
 */
export function readBacklog({ payments, orders, unmatched }: PaymentRows): Backlog {
  const list = (ids: readonly OrderId[], find: Finder): Backlog['openDisputes'] =>
    ids.flatMap((id) => {
      const record = payments.get(id)
      const order = orders.get(id)!
      const matter = find(record, order)
      const session = record.sessions.findLast(({ payment }) => payment === matter?.payment)
      if (matter === undefined || session === undefined) return []
      const { gateway, provider } = session
      const { amount, turn, reason } = matter
      return {
        gateway,
        provider,
        order: id,
        number: order.number!,
        amount,
        ...omitUndefined({ currency: order.conversion?.code, turn, reason }),
      }
    })
  const pendingRefunds = list(payments.listByRefund('pending', listedMax), findPendingRefund)
  const disputed = payments.listDisputed(listedMax).map(({ order }) => order)
  return {
    openOrders: payments.countOpen(),
    pendingRefunds,
    refundedSoon: pendingRefunds.filter(
      ({ order, amount }) => getLedger(orders.get(order)!).balance === -amount,
    ).length,
    failedRefunds: list(payments.listByRefund('failed', listedMax), findFailedRefund),
    openDisputes: list(disputed, findOpenDispute),
    unclearPayments: list(disputed, findUnclear),
    waitingPayments: list(payments.listAwaitingMerchant(listedMax), findWaiting),
    testPayments: list(payments.listInTestMode(listedMax), findTestPayment),
    unmatchedPayments: unmatched.list(listedMax),
  }
}
