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
    name: 'fsync latency is not measured, so shoppers keep waiting for a node with a slow disk',
    scenario: slowDown('secondary', 'throttled disk'),
    violation: /P31: .*shopper/,
    apply: () => mutate(DiskWaits.prototype, 'sample', () => 0),
  },
  {
    name: 'round-trip times are not measured, so shoppers keep waiting for a node with lossy links',
    scenario: slowDown('secondary', 'lossy links'),
    violation: /P31/,
    apply: () => mutate(RoundTrips.prototype, 'sample', () => new Map()),
  },
  {
    name: 'a primary with a slow disk does not hand its role to another voter',
    scenario: slowDown('primary', 'throttled disk'),
    violation: /P31: .*shopper/,
    apply: () => mutate(RaftDriver.prototype, 'transfer', async () => false),
  },
  {
    name: 'a node with a slow disk waits for a disk write before it forwards a request to the home server',
    scenario: slowDown('secondary', 'throttled disk'),
    violation: /P31: .*shopper/,
    apply: () =>
      mutate(Homes.prototype, 'follow', async function (_original, user, assignment) {
        await this.adopt(user, assignment)
      }),
  },
  {
    name: 'a link that silently drops full-size packets is not detected',
    scenario: slowDown('secondary', 'black hole'),
    violation: /P31/,
    apply: () => mutate(BlackHoleDetector.prototype, 'onClosed', () => undefined),
  },
]
