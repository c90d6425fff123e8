/** Mutants of the credit limit, with their scenarios. */

import assert from 'node:assert/strict'
import { DebtTable } from '#node/shop/orders/on-invoice/debts-table.ts'
import { allOrders } from '#test/sim/checkers/convergence.ts'
import type { Client } from '#test/sim/clients/client.ts'
import { Dealer } from '#test/sim/clients/dealer.ts'
import { mutate } from './mutations.ts'
import { variant, type Mutant, type Scenario, type ScriptedSimulation } from './simulation.ts'

const faultPhaseMs = 40_000
const checkIntervalMs = 500

/** Returns a dealer whose limit is the price of five units. */
async function createDealer(simulation: ScriptedSimulation, client: Client): Promise<Dealer> {
  const { cluster, shop } = simulation
  const dealer = new Dealer(cluster, client, cluster.random.fork('dealer'))
  await simulation.finish(dealer.join(5 * Math.max(...shop.prices.get(variant)!)))
  await simulation.settle()
  return dealer
}

function listOutcomes({ cluster }: ScriptedSimulation): string[] {
  const [voter] = cluster.incarnations().filter(({ host }) => host.parts.raftDriver.isPrimary())
  return Array.from(allOrders(voter!.incarnation).values(), ({ reason }) => reason ?? 'placed')
}

/** Two orders of four units arrive at two nodes. The primary dies with the first, as soon as it has stored it. */
const twoOrders: Scenario = {
  async run(simulation) {
    const { client, cluster, primary } = simulation
    const dealer = await createDealer(simulation, client)
    const one = simulation.otherThan(primary)
    client.target = one
    const first = dealer.order(variant, 4)
    await simulation.until('an order is stored', () => primary.stores.shop.orders.state().count > 0)
    primary.kill()
    await simulation.finish(first)
    client.target = simulation.otherThan(primary, one)
    await simulation.finish(dealer.order(variant, 4))
    primary.start()
    await cluster.runFor(10_000)
    await simulation.settle()
    dealer.check()
    assert.deepEqual(listOutcomes(simulation).sort(), ['credit-limit', 'placed'])
  },
}

/** Three devices order at any of four nodes, while primaries crash or are cut off. */
const busyDealer: Scenario = {
  cluster: { nodes: 4 },
  async run(simulation) {
    const { cluster, client } = simulation
    const random = cluster.random.fork('faults')
    const dealer = await createDealer(simulation, client)
    client.target = null
    const endMs = cluster.nowMs + faultPhaseMs
    const shouldContinue = (): boolean => cluster.nowMs < endMs
    const devices = [1, 2, 3].map(() => dealer.runDevice(variant, shouldContinue))
    const running = Promise.all([...devices, dealer.runPayments(shouldContinue)])
    const watch = async (durationMs: number): Promise<void> => {
      for (let leftMs = durationMs; leftMs > 0; leftMs -= checkIntervalMs) {
        await cluster.runFor(checkIntervalMs)
        dealer.check()
      }
    }
    while (shouldContinue()) {
      await watch(random.between(2_000, 5_000))
      const primary = await simulation.waitForPrimary()
      const isCrash = random.chance(0.5)
      if (isCrash) primary.kill()
      else simulation.isolate(primary)
      await watch(random.between(1_000, 4_000))
      if (isCrash) primary.start()
      else cluster.network.heal()
    }
    await simulation.finish(running)
    await simulation.settle()
    dealer.check()
    const outcomes = listOutcomes(simulation)
    assert(outcomes.includes('placed') && outcomes.includes('credit-limit'), 'the limit was never reached')
  },
}

/** Mutants that let a member owe more than the limit (P33). */
export const creditMutants: readonly Mutant[] = [
  {
    name: 'each node counts only the debts that it has recorded as the primary',
    scenario: twoOrders,
    violation: /P33: .* a member owes/,
    apply() {
      const recorders = new WeakSet<DebtTable>()
      mutate(DebtTable.prototype, 'setDebtor', function (setDebtor, ...values) {
        recorders.add(this)
        setDebtor(...values)
      })
      mutate(DebtTable.prototype, 'sum', function (sum, debtor) {
        return recorders.has(this) ? sum(debtor) : 0
      })
    },
  },
  {
    name: 'only half of what a member owes counts against the limit',
    scenario: busyDealer,
    violation: /P33: .* a member owes/,
    apply: () => mutate(DebtTable.prototype, 'sum', (sum, debtor) => sum(debtor) / 2),
  },
]
