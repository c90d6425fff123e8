/** Proposals that arrive while earlier entries are being replicated share one append. */

import { expect, test } from 'vitest'
import { holdMaxMs } from '#node/core/log/proposal-batcher.ts'
import { decodeEntry } from '#node/core/state/entry.ts'
import { DriverCluster, toCommand, type DriverNode } from './drivers.ts'

/** Returns a primary that has just appended a command, and the index of that command. */
async function replicatingPrimary(): Promise<{ cluster: DriverCluster; primary: DriverNode; index: number }> {
  const cluster = new DriverCluster(3)
  const primary = await cluster.elected()
  await cluster.scheduler.runFor(100)
  primary.sent.length = 0
  const index = primary.raftDriver.raft.lastIndex + 1
  void primary.raftDriver.propose(toCommand('first'))
  await cluster.until('the command is appended', () => primary.raftDriver.raft.lastIndex === index, 0.1)
  return { cluster, primary, index }
}

test('a proposal to an idle log is sent at once, and the proposals that arrive while it commits are sent together', async () => {
  const { cluster, primary, index } = await replicatingPrimary()
  for (const data of ['a', 'b', 'c']) {
    void primary.raftDriver.propose(toCommand(data))
    await cluster.scheduler.runFor(0.5)
  }
  const { raft } = primary.raftDriver
  await cluster.until('all are committed', () => raft.commitIndex === index + 3, holdMaxMs / 2)
  const appends = primary.sent.flatMap(({ message }) =>
    message.kind === 'append' ? [message.entries.map((entry) => decodeEntry(entry).id).join()] : [],
  )
  expect(appends).toEqual(['first', 'first', 'a,b,c', 'a,b,c'])
})

test('a proposal is appended after a short wait, even if the earlier entries do not commit', async () => {
  const { cluster, primary, index } = await replicatingPrimary()
  primary.isCut = true
  void primary.raftDriver.propose(toCommand('second'))
  const { raft } = primary.raftDriver
  await cluster.until('it is appended', () => raft.lastIndex === index + 1, holdMaxMs + 1)
  expect(raft.commitIndex).toBe(index - 1)
})

test('a proposal that is waiting for its batch fails when the node stops, and so does a later proposal', async () => {
  const { cluster, primary } = await replicatingPrimary()
  await cluster.scheduler.runFor(0.5)
  const held = primary.raftDriver.propose(toCommand('held'))
  primary.raftDriver.stop()
  await expect(held).rejects.toMatchObject({ code: 'no-primary' })
  await expect(primary.raftDriver.propose(toCommand('late'))).rejects.toMatchObject({ code: 'no-primary' })
})
