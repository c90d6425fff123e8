/** Runs each of the simulator's stories about snapshots and clones of hosts once (P29). */

import { expect, test } from 'vitest'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { seed } from '#test/harness/settings.ts'
import { CopiedShop } from '#test/sim/faults/copied-shop.ts'
import { copyFaults, runHostCopies, type CopyFault } from '#test/sim/faults/host-copies.ts'

test.for(Object.keys(copyFaults) as CopyFault[])(
  'no order is lost and no order number is used twice after this fault: %s',
  async (fault) => {
    expect((await runHostCopies(seed, { chosen: [fault] })).violations).toEqual([])
  },
)

test('a shop notices a clone whose record appears just as the shop has applied its own log again', async () => {
  // With this seed, the shop checks the bucket before it has applied its log, and next after the clone has written.
  const chosen = ['clone without a machine id, just after a power failure'] as const
  expect((await runHostCopies(5, { chosen })).violations).toEqual([])
})

test('a recovery adds the shop’s own history, although a power cut has left shop.db older than a clone’s fork', async () => {
  // With this seed, the log is not compacted, so it continues the older `shop.db`, as after a real power cut.
  const { violations } = await new CopiedShop(1, { nodes: 3 }).run(async (shop) => {
    const host = shop.live.hosts[0]!
    const beforeFork = host.image().shop
    await copyFaults['clone without a machine id'](shop)
    await shop.check()
    host.kill()
    const disk = { ...host.image(), shop: beforeFork }
    await shop.sell()
    await shop.waitForCopy()
    for (const other of shop.live.up) other.kill()
    await recoverHost(shop.live, host, { disk, bucket: shop.bucket, withoutBackup: true })
    await shop.rejoinAround(host)
    await shop.check()
  })
  expect(violations).toEqual([])
})
