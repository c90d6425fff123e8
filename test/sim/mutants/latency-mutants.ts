/** Mutants that let shoppers wait for a slow host, with their scenarios. */

import { DiskWaits } from '#node/core/cluster/latency/disk-waits.ts'
import { RoundTrips } from '#node/core/cluster/latency/round-trips.ts'
import { Homes } from '#node/core/homes/homes.ts'
import { RaftDriver } from '#node/core/log/driver.ts'
import { BlackHoleDetector } from '#node/core/network/black-holes.ts'
import { checkSlowHost } from '#test/sim/checkers/slow-host.ts'
import type { SlowHostKind } from '#test/sim/faults/slow-hosts.ts'
import { mutate } from './mutations.ts'
import { variant, type Mutant, type Scenario } from './simulation.ts'

function slowDown(role: 'primary' | 'secondary', kind: SlowHostKind): Scenario {
  return {
    async run(simulation) {
      const { cluster, primary } = simulation
      await checkSlowHost(
        cluster,
        role === 'primary' ? primary : simulation.otherThan(primary),
        kind,
        variant,
      )
    },
  }
}

/** Mutants that keep a slow host in the shoppers' way (P31). */
export const latencyMutants: readonly Mutant[] = [
  {
    name: 'fsyncs are not timed',
    scenario: slowDown('secondary', 'throttled disk'),
    violation: /P31: .*shopper/,
    apply: () => mutate(DiskWaits.prototype, 'sample', () => 0),
  },
  {
    name: 'round trips are not timed',
    scenario: slowDown('secondary', 'lossy links'),
    violation: /P31/,
    apply: () => mutate(RoundTrips.prototype, 'sample', () => new Map()),
  },
  {
    name: 'a slow primary keeps its role',
    scenario: slowDown('primary', 'throttled disk'),
    violation: /P31: .*shopper/,
    apply: () => mutate(RaftDriver.prototype, 'transfer', async () => false),
  },
  {
    name: 'a slow node waits for its disk before it forwards',
    scenario: slowDown('secondary', 'throttled disk'),
    violation: /P31: .*shopper/,
    apply: () =>
      mutate(Homes.prototype, 'follow', async function (_original, user, assignment) {
        await this.adopt(user, assignment)
      }),
  },
  {
    name: 'a connection is used without an echo of a full-size packet',
    scenario: slowDown('secondary', 'black hole'),
    violation: /P31/,
    apply: () => mutate(BlackHoleDetector.prototype, 'onClosed', () => undefined),
  },
]
