// @module-tag quick

/** Each kind of slow host, as the primary n1 and as the secondary n2, delays shoppers only briefly (P31). */

import { expect, test } from 'vitest'
import { seed } from '#test/harness/settings.ts'
import { checkSlowHost } from '#test/sim/checkers/slow-host.ts'
import { slowHostKinds } from '#test/sim/faults/slow-hosts.ts'
import type { Handle } from '#util/ids.ts'
import { startWithPrimary } from './cluster.ts'

test.for(slowHostKinds.flatMap((kind) => ['n1', 'n2'].map((name) => [kind, name] as const)))(
  'shoppers are not kept waiting by a host that is slow because of %s (host %s)',
  async ([kind, name]) => {
    const { cluster, n1 } = await startWithPrimary(seed)
    await checkSlowHost(
      cluster,
      cluster.host(name),
      kind,
      n1.api.catalog.product('lamp' as Handle)!.variants[0]!.id,
    )
    expect(cluster.violations).toEqual([])
  },
)
