/** Mutants that trust a non-member or a revoked session, with their scenarios. */

import assert from 'node:assert/strict'
import { TrustedSources } from '#node/core/cluster/joining/trusted-sources.ts'
import { RevocationTable } from '#node/shop/accounts/revocations-table.ts'
import { checkSessions } from '#test/sim/checkers/client-checks.ts'
import { AccountOwner } from '#test/sim/clients/account-owner.ts'
import { Intruder } from '#test/sim/faults/intruder.ts'
import { mutate } from './mutations.ts'
import { stepLimitMs, type Mutant, type Scenario } from './simulation.ts'

/** Long enough for every node to fetch a member list and act on it. */
const intrusionMs = 5_000

/**
 * A non-member with the cluster secret connects to all nodes and announces a member list that removes them.
 */
const intrusion: Scenario = {
  async run(simulation) {
    const { cluster } = simulation
    const intruder = new Intruder(cluster, 1)
    await simulation.finish(intruder.connect())
    await simulation.until('the intruder is connected', () => intruder.rpc > 0)
    intruder.attack()
    await cluster.runFor(intrusionMs)
    intruder.disconnect()
    await simulation.settle()
  },
}

/** The owner of an account logs out on all devices. */
const logOutEverywhere: Scenario = {
  async run(simulation) {
    const { cluster, client } = simulation
    const owner = new AccountOwner(cluster, client, cluster.random.fork('owner'))
    const user = await simulation.finish(owner.register())
    assert(user !== null, 'the account was not created')
    await simulation.finish(owner.logOutEverywhere(user))
    await checkSessions(cluster, owner, stepLimitMs)
  },
}

/** Mutants that let an intruder stop the cluster, or accept a revoked session (P9, P10). */
export const securityMutants: readonly Mutant[] = [
  {
    name: 'a node accepts a member list from a non-member that knows the cluster secret',
    scenario: intrusion,
    violation: /P9: n\d logged: this node was removed from the cluster/,
    apply: () => mutate(TrustedSources.prototype, 'choose', (_choose, peer) => peer),
  },
  {
    name: 'a node does not store that all sessions of an account are revoked',
    scenario: logOutEverywhere,
    violation: /P10: n\d accepts session-1, which is revoked/,
    apply: () => mutate(RevocationTable.prototype, 'revokeBefore', () => undefined),
  },
]
