/** Mutants of the orders that staff create, edit and exchange. */

import assert from 'node:assert/strict'
import * as plans from '#features/staff-orders/node/plan.ts'
import * as stateMachine from '#node/shop/orders/ledger/state-machine.ts'
import * as checkout from '#node/shop/orders/placing/checkout.ts'
import * as payments from '#node/shop/payments/reports.ts'
import { checkShopBooks } from '#test/sim/checkers/book-checks.ts'
import { mutate } from './mutations.ts'
import { variant, type Mutant, type Scenario } from './simulation.ts'

/**
 * An order of three units is paid and edited to two. It ships, and one unit is exchanged. Each request is a
 * double click, and the edit is sent again at the end.
 */
const telephoneOrder: Scenario = {
  async run(simulation) {
    const { cashier, clerk, cluster, manager } = simulation
    const units = (quantity: number) => ({ lines: [{ variant, quantity }] })
    assert(await simulation.finish(manager.configure()))
    assert(await simulation.finish(manager.track(variant, 20)))
    const { id: order } = (await simulation.finish(clerk.send({ ...units(3), contact: { country: 'DE' } })))!
    assert(await simulation.finish(cashier.send(order, { to: 'paid' })))
    assert(await simulation.finish(clerk.send({ ...units(2), edit: { order, revision: 3 } })))
    assert(await simulation.finish(cashier.send(order, { to: 'shipped' })))
    const exchange = { order, lines: [{ line: 0, quantity: 1 }], restock: true }
    assert(await simulation.finish(clerk.send({ ...units(1), exchange })))
    await simulation.finish(clerk.resend(2))
    await simulation.settle()
    clerk.check()
    checkShopBooks(cluster, manager, [])
  },
}

/** An order is paid and disputed again and again. */
const disputedOrder: Scenario = {
  async run(simulation) {
    const { cashier, clerk, manager } = simulation
    assert(await simulation.finish(manager.configure()))
    const draft = { lines: [{ variant, quantity: 1 }], contact: { country: 'DE' } }
    const order = (await simulation.finish(clerk.send(draft)))!
    for (let count = 0; count < 20; count += 1) await simulation.finish(cashier.dispute(order))
    await simulation.settle()
    cashier.check()
  },
}

/** Mutants that repeat an order of staff, or lose units or money in a change (P4, P17, P19, P21). */
export const staffOrderMutants: readonly Mutant[] = [
  {
    name: 'a chargeback is recorded with too small an amount',
    scenario: disputedOrder,
    violation: /P21: dp_\d+ of \d+ was .*"lost":"done".*, and has taken/,
    apply: () =>
      mutate(payments, 'appendReport', (append, tables, order, entry, ...rest) =>
        append(tables, order, 'amount' in entry ? { ...entry, amount: entry.amount! - 1 } : entry, ...rest),
      ),
  },
  {
    name: 'a repeated request by staff creates a second order',
    scenario: telephoneOrder,
    violation: /P4: clerk 1 was done and done, and has applied 2 times/,
    apply: () => {
      let attempts = 0
      mutate(checkout, 'computeOrderId', (compute, user, key) => compute(user, `${key} ${(attempts += 1)}`))
    },
  },
  {
    name: 'an order edit does not store its request’s reference, so a retry of the edit is refused',
    scenario: telephoneOrder,
    violation: /P4: clerk 2 was done, and a retry is refused/,
    apply: () =>
      mutate(stateMachine, 'withEntry', (withEntry, order, ...entries) =>
        withEntry(
          order,
          ...entries.map((entry) => (entry.kind === 'edited' ? { ...entry, reference: undefined } : entry)),
        ),
      ),
  },
  {
    name: 'an edit that removes units from an order does not return them to stock',
    scenario: telephoneOrder,
    violation: /P17: variant-0 has 17 in stock and 2 sold, but 20 were supplied/,
    apply: () =>
      mutate(plans, 'planDraft', (planDraft, ...values) => {
        const plan = planDraft(...values)
        return { ...plan, units: plan.units.filter(({ units }) => units > 0) }
      }),
  },
  {
    name: 'money that is transferred to an exchange order is not deducted from the original order',
    scenario: telephoneOrder,
    violation: /P19: the exchange \S+ has the transfers \d+, and its first order $/,
    apply: () =>
      mutate(stateMachine, 'withEntry', (withEntry, order, ...entries) =>
        withEntry(
          order,
          ...entries.map((entry) => (entry.kind === 'exchanged' ? { ...entry, amount: undefined } : entry)),
        ),
      ),
  },
]
