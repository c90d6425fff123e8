import { expect, test } from 'vitest'
import { AssignmentStore } from '#node/core/homes/assignments.ts'
import { slowDisk } from '#test/fixtures/slow-disk.ts'
import { user } from '#test/fixtures/stores.ts'
import type { ClusterTime } from '#util/clock.ts'
import type { MemberId } from '#util/ids.ts'

test('a home server assignment that arrives while the previous one is being written to disk is persisted too', async () => {
  const { scheduler, clock, local, commit } = slowDisk(100)
  const clusterTime = { nowMs: () => clock.wallMs() } as ClusterTime
  const sessions = new AssignmentStore(clusterTime, local, commit)
  const take = (epoch: number, persist: boolean): Promise<boolean> =>
    sessions.adopt(user, { epoch, home: 'n1' as MemberId }, { persist, isHome: false })

  const first = take(1, true)
  await scheduler.runFor(50)
  await scheduler.settle(Promise.all([first, take(2, false)]), 1_000)
  expect(local.assignments.get(user)?.assignment.epoch).toBe(2)
})
