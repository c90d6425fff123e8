/** Heartbeats while the Raft driver waits for a slow disk. */

import { expect, test } from 'vitest'
import { keepAliveMessages } from '../../../../node/core/log/keep-alive.ts'
import type { RaftInput } from '../../../../node/core/raft/types.ts'
import { DriverCluster, toCommand, type DriverNode } from './drivers.ts'

test.for(['primary', 'followers', 'all'])(
  'an fsync of 1 s on %s costs no lease and no election',
  async (slow) => {
    const cluster = new DriverCluster(3)
    const primary = await cluster.elected()
    const { term } = primary.raftDriver.raft
    for (const node of cluster.nodes)
      if (slow === 'all' || (node === primary) === (slow === 'primary')) node.flushMs = 1_000
    let lapses = 0
    for (let count = 0; count < 5; count += 1) {
      const index = primary.raftDriver.raft.lastIndex + 1
      primary.raftDriver.propose(toCommand(`c${primary.raftDriver.raft.lastIndex}`)).catch(() => undefined)
      await cluster.until('the entry commits', () => {
        if (!primary.isPrimary) lapses += 1
        return primary.raftDriver.raft.commitIndex >= index
      })
    }
    expect(lapses).toBe(0)
    expect(cluster.nodes.map(({ raftDriver }) => raftDriver.raft.term)).toEqual([term, term, term])
  },
)

test('a primary whose disk hangs is replaced', async () => {
  const cluster = new DriverCluster(3)
  const primary = await cluster.elected()
  primary.flushMs = 60_000
  primary.raftDriver.propose(toCommand(`c${primary.raftDriver.raft.lastIndex}`)).catch(() => undefined)
  await cluster.elected(10_000, primary)
  expect(primary.isPrimary).toBe(false)
})

test('a follower does not answer a heartbeat that waits behind a vote request', async () => {
  const cluster = new DriverCluster(3)
  const primary = await cluster.elected()
  const [follower, rival] = cluster.nodes.filter((node) => node !== primary) as [DriverNode, DriverNode]
  const { raft } = follower.raftDriver
  await cluster.until('it follows', () => raft.primary === primary.id)
  const { term, lastIndex, lastTerm } = raft
  const heartbeat: RaftInput = {
    kind: 'message',
    from: primary.id,
    message: { kind: 'heartbeat', term, commitIndex: 0, round: 9 },
  }
  const vote: RaftInput = {
    kind: 'message',
    from: rival.id,
    message: { kind: 'vote', term: term + 1, lastIndex, lastTerm, transfer: false },
  }
  expect(keepAliveMessages(raft, [heartbeat], 0)).toHaveLength(1)
  expect(keepAliveMessages(raft, [vote, heartbeat], 0)).toEqual([])
})
