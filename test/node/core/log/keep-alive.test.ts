/** Heartbeats while the Raft driver waits for a slow disk. */

import { expect, test } from 'vitest'
import { keepAliveMessages } from '#node/core/log/keep-alive.ts'
import type { RaftInput } from '#node/core/raft/types.ts'
import { changeCatalog, stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { Sku } from '#util/ids.ts'
import { DriverCluster, toCommand, type DriverNode } from './drivers.ts'

test.for(['primary', 'followers', 'all'])(
  'an fsync of 1 s on %s neither ends the primary’s lease nor causes an election',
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

/** Proposes a command, and waits until it commits or `primary` has lost its lease. Returns its index. */
async function commit(cluster: DriverCluster, primary: DriverNode): Promise<number> {
  const { raftDriver } = primary
  const index = raftDriver.raft.lastIndex + 1
  raftDriver.propose(toCommand(`c${index}`)).catch(() => undefined)
  await cluster.until('the entry commits', () => raftDriver.raft.commitIndex >= index || !primary.isPrimary)
  return index
}

test('the primary does not resend an entry while the followers are still writing it to their slow disks', async () => {
  const cluster = new DriverCluster(3)
  const primary = await cluster.elected()
  for (const node of cluster.nodes) if (node !== primary) node.flushMs = 1_000
  const index = await commit(cluster, primary)
  const appends = primary.sent.filter(
    ({ message }) => message.kind === 'append' && message.entries.some((entry) => entry.index === index),
  )
  expect(appends).toHaveLength(2)
})

test('a primary whose disk hangs is replaced', async () => {
  const cluster = new DriverCluster(3)
  const primary = await cluster.elected()
  primary.flushMs = 60_000
  primary.raftDriver.propose(toCommand(`c${primary.raftDriver.raft.lastIndex}`)).catch(() => undefined)
  await cluster.elected(10_000, primary)
  expect(primary.isPrimary).toBe(false)
})

test('a follower that is waiting for its disk does not acknowledge a heartbeat if a vote request is queued before it', async () => {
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
  const preVote = {
    kind: 'message',
    message: { kind: 'pre-vote', term: term + 1, lastIndex, lastTerm },
  } as const
  expect(keepAliveMessages(raft, [heartbeat], 0)).toHaveLength(1)
  expect(keepAliveMessages(raft, [{ ...preVote, from: rival.id }, heartbeat], 0)).toHaveLength(1)
  expect(keepAliveMessages(raft, [{ ...preVote, from: primary.id }, heartbeat], 0)).toEqual([])
  expect(keepAliveMessages(raft, [vote, heartbeat], 0)).toEqual([])
})

test.for(['log', 'local'] as const)('a node is not ready while an fsync of %s.db hangs', async (name) => {
  const cluster = await stockedCluster(1)
  cluster.mayLog = /Orders are waiting/
  const [host] = cluster.hosts as [Host]
  const fsync = Promise.withResolvers<void>()
  host.stores.connections[name].flushed = () => fsync.promise
  void Promise.allSettled([
    changeCatalog(host),
    host.api.carts.change(cluster.guest(), { kind: 'add', sku: 'LAMP' as Sku, quantity: 1 }),
  ])
  await cluster.waitFor('it is not ready', () => !host.api.cluster.ready().ready)
  expect(host.api.cluster.ready().reason).toBe(`the disk hangs: an fsync of ${name}.db has taken over 5 s`)
  fsync.resolve()
  await cluster.waitFor('it is ready', () => host.api.cluster.ready().ready)
})
