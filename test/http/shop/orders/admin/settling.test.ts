/** From every state of an order, the buttons on its page lead to a settled one. */

import { expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { listRelated } from '#node/shop/orders/ledger/exchanges.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { recordDisputes } from '#node/shop/payments/commands.ts'
import type { TestNode } from '#test/fixtures/shop.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { mailingShop, order as placeOrder } from '#test/http/shop/mail/mailbox.ts'
import { drawEdit, drawExchange } from '#test/sim/clients/drafts.ts'
import { drawTransition } from '#test/sim/clients/transitions.ts'
import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { OrderId, Sku } from '#util/ids.ts'
import { settleOrders } from './buttons.ts'

/** Does something to an order that staff, its shopper or a bank may do. Returns the order to go on with. */
async function disturb(
  { node, host }: TestNode,
  random: SeededRandom,
  order: OrderRecord,
  key: string,
): Promise<OrderId> {
  const { id, history, total } = order
  const range = {
    variants: ['LAMP', 'SHIRT-S'].map((sku) => node.catalog.variantsBySku(sku as Sku, 1)[0]!.id),
    codes: [],
  }
  const change = (given: OrderChange) => node.orders.change(id, { reference: key, ...given })
  const { reference } = random.pick(listEntries(order))
  const amount = 1 + random.below(total + 1)
  const dispute = {
    id: key,
    payment: 'pi',
    amount,
    status: random.pick(['open', 'lost'] as const),
    reason: '',
  }
  const edit = { order: id, revision: history.length }
  const events = [
    () => change(drawTransition(random, order)),
    () => change(drawTransition(random, order)),
    () =>
      change({
        to: random.pick(['paid', 'shipped', 'cancelled', 'reopened', 'written-off', 'charged-back']),
      }),
    () => change({ to: random.pick(['payment-voided', 'refund-voided']), reference }),
    () => change({ to: 'voided', entry: random.below(history.length) }),
    () => change({ to: 'shipped', hasLeft: true }),
    () => node.orders.pack([order]).then(() => node.orders.cancel(order.user, id)),
    () => host.parts.log.submit(recordDisputes, { order: id, disputes: [dispute] }).then(() => order),
    () => node.staffOrders.edit({ ...drawEdit(random, range, order), edit, ignorePacking: true }, 'Zoë'),
    () => node.staffOrders.create(drawExchange(random, range, order), key, 'Zoë'),
  ]
  return (await random.pick(events)().catch(ignoreExpected))?.id ?? id
}

test.for(['insists', 'givesUp'] as const)(
  'after any random sequence of events, the buttons on the order page lead to a settled order (merchant’s strategy: %s)',
  async (habit) => {
    const app = await mailingShop()
    const admin = await AdminClient.at(app)
    const random = seededRandom(seed)
    const read = (id: OrderId): OrderRecord => app.host.stores.shop.orders.get(id)!
    for (let run = 0; run < cases(100, 6); run += 1) {
      let { id } = await placeOrder(app, { paymentMethod: random.pick(['bank-transfer', 'on-delivery']) })
      for (let step = random.below(12); step >= 0; step -= 1)
        id = await disturb(app, random, read(id), `k${run}_${step}`)
      const related = listRelated(read, read(id)).map((order) => order.id)
      expect(await settleOrders(app, admin, related, habit)).toBeNull()
    }
  },
)
