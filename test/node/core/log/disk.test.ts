// @module-tag quick

/**
 * The Raft driver on a slow, full or failing disk. Except for a primary's appends, no message is sent before
 * it is durable, and no acknowledged entry is lost.
 */

import { describe, expect, test } from 'vitest'
import { StorageError } from '#util/errors.ts'
import { DriverCluster, toCommand, type DriverNode } from './drivers.ts'

const seeds = [1, 2, 3, 4, 5]

/** Asserts that no two nodes hold different entries at one index (Log Matching). */
function expectOneHistory(nodes: readonly DriverNode[]): void {
  const [first, ...others] = nodes
  for (const other of others) expect(other.entries()).toEqual(first?.entries())
}

describe('until an fsync of the log has ended', () => {
  const flushMs = 100

  /** Checks that the acknowledgment follows the write only after `flushMs`. */
  async function expectWait(
    cluster: DriverCluster,
    isWritten: () => boolean,
    isAcknowledged: () => boolean,
  ): Promise<void> {
    await cluster.until('it is written', isWritten)
    await cluster.scheduler.runFor(flushMs - 10)
    expect(isAcknowledged()).toBe(false)
    await cluster.until('it is acknowledged', isAcknowledged, flushMs)
  }

  /** Returns a primary, and the one follower that completes its majority. */
  async function createMajority() {
    const cluster = new DriverCluster(3)
    const primary = await cluster.elected()
    await cluster.scheduler.runFor(500)
    const [follower, other] = cluster.nodes.filter((node) => node !== primary) as [DriverNode, DriverNode]
    other.isCut = true
    return { cluster, primary, follower, index: primary.stores.log.lastIndex() + 1 }
  }

  test('a follower does not acknowledge the entry', async () => {
    const { cluster, primary, follower, index } = await createMajority()
    follower.flushMs = flushMs
    await cluster.propose(primary, 'c')
    await expectWait(
      cluster,
      () => follower.stores.log.lastIndex() === index,
      () =>
        follower.sent.some(({ message }) => message.kind === 'append-reply' && message.matchIndex === index),
    )
  })

  test('the primary does not count its own copy toward the majority', async () => {
    const { cluster, primary, index } = await createMajority()
    primary.flushMs = flushMs
    void primary.raftDriver.propose(toCommand('c'))
    await expectWait(
      cluster,
      () => primary.stores.log.lastIndex() === index,
      () => primary.raftDriver.raft.commitIndex === index,
    )
  })

  test.each([
    ['a candidate does not ask for votes', 'vote'],
    ['a voter does not grant its vote', 'vote-reply'],
  ])('%s', async (_, kind) => {
    const cluster = new DriverCluster(3)
    for (const node of cluster.nodes) node.flushMs = flushMs
    const hasVoted = ({ id, stores }: DriverNode): boolean => {
      const { vote } = stores.log.hardState()
      return vote !== null && (vote === id) === (kind === 'vote')
    }
    // Two candidates may refuse each other meanwhile. A refusal promises nothing, so it needs no fsync.
    const isSent = ({ message }: DriverNode['sent'][number]): boolean =>
      message.kind === kind && !('granted' in message && !message.granted)
    await expectWait(
      cluster,
      () => cluster.nodes.some(hasVoted),
      () => cluster.nodes.some(({ sent }) => sent.some(isSent)),
    )
  })
})

describe('when the disk of the primary’s log is full', () => {
  test.each(seeds)(
    'another voter takes over, a command that was already sent has an unknown outcome, and a rejected one never commits (seed %i)',
    async (seed) => {
      const cluster = new DriverCluster(3, seed)
      const first = await cluster.elected()
      expect(await cluster.propose(first, 'before')).toMatch(/^\d+ \d+$/)
      first.log = 'full'
      const sentBefore = first.sent.length
      const fullAtMs = cluster.scheduler.nowMs
      // The followers received the entry before the primary's own write failed (dissertation 10.2.1).
      expect(await cluster.propose(first, 'sent')).toBe('outcome-unknown')
      // The failover does not wait for an election timeout.
      const second = await cluster.elected(400, first)
      expect(cluster.scheduler.nowMs - fullAtMs).toBeLessThan(400)
      expect(first.raftDriver.leaseRemainingMs()).toBe(0)
      expect(await cluster.propose(first, 'refused')).toBe('disk-full')
      expect(await cluster.propose(second, 'after')).toMatch(/^\d+ \d+$/)
      await cluster.scheduler.runFor(10_000)
      // The full node did not vote, acknowledge or campaign, and sent no command that it rejected.
      const lastIndex = first.stores.log.lastIndex()
      const sent = first.sent.slice(sentBefore).map(({ message }) => message)
      const kinds = new Set(sent.map(({ kind }) => kind))
      expect([...kinds].filter((kind) => /vote|append-reply/.test(kind))).toEqual([])
      expect(JSON.stringify(sent)).not.toContain('refused')
      const claimed = sent.flatMap((message) =>
        message.kind === 'heartbeat-reply' ? [message.lastIndex] : [],
      )
      expect(Math.max(0, ...claimed)).toBeLessThanOrEqual(lastIndex)
      expect(cluster.primary()).toBe(second)
      expect(second.raftDriver.raft.term).toBe(first.raftDriver.raft.term + 1)
      // The disk is probed repeatedly, with backoff.
      expect(first.refusals).toBeGreaterThan(2)
      expect(first.refusals).toBeLessThan(12)
      first.log = 'fine'
      await cluster.until('the log caught up', () => first.commands().length === 3)
      expectOneHistory(cluster.nodes)
      expect(first.commands()).toEqual(['before', 'sent', 'after'])
      expect(first.failure).toBeNull()
    },
  )

  test('its pending reads, transfers and commands all end with an error instead of hanging', async () => {
    const cluster = new DriverCluster(3)
    const first = await cluster.elected()
    first.log = 'full'
    const read = first.raftDriver.readIndex().then(
      () => 'read',
      (error: { code: string }) => error.code,
    )
    const proposals = ['a', 'b', 'c'].map((id) => cluster.propose(first, id))
    expect(await Promise.all(proposals)).toEqual(Array(3).fill('outcome-unknown'))
    expect(await cluster.scheduler.settle(read, 2_000)).toBe('no-primary')
    expect(await cluster.scheduler.settle(first.raftDriver.transfer(null), 2_000)).toBe(false)
  })

  test('a command that was not yet sent is rejected and never commits', async () => {
    const cluster = new DriverCluster(3)
    const first = await cluster.elected()
    for (const { id } of cluster.nodes.filter((node) => node !== first))
      first.raftDriver.input({ kind: 'peer-disconnected', member: id })
    first.log = 'full'
    expect(await cluster.propose(first, 'refused')).toBe('disk-full')
    expect(JSON.stringify(first.sent)).not.toContain('refused')
    await cluster.elected(5_000, first)
    first.log = 'fine'
    await cluster.scheduler.runFor(10_000)
    expectOneHistory(cluster.nodes)
    expect(first.commands()).toEqual([])
  })

  test('the node recovers when space returns, even if it was removed as a voter meanwhile', async () => {
    const cluster = new DriverCluster(3)
    const first = await cluster.elected()
    first.log = 'full'
    await cluster.propose(first, 'sent')
    await cluster.until('it knows', () => first.raftDriver.isFull)
    first.stores.shop.setReplicationMode('broadcast')
    // A former voter receives no messages.
    first.isCut = true
    first.log = 'fine'
    await cluster.until('it writes again', () => !first.raftDriver.isFull)
    expect(first.raftDriver.diskFull).toBeNull()
  })

  test('a sole voter rejects commands, and resumes when space returns', async () => {
    const cluster = new DriverCluster(1)
    const [only] = cluster.nodes as [DriverNode]
    await cluster.elected()
    await cluster.propose(only, 'before')
    only.log = 'full'
    for (const id of ['x', 'y']) expect(await cluster.propose(only, id)).toBe('disk-full')
    await cluster.scheduler.runFor(20_000)
    expect(only.isPrimary).toBe(false)
    expect(only.raftDriver.diskFull?.code).toBe('disk-full')
    only.log = 'fine'
    await cluster.elected(7_000)
    expect(await cluster.propose(only, 'after')).toMatch(/^\d+ \d+$/)
    await cluster.until('all is applied', () => only.raftDriver.appliedIndex === only.stores.log.lastIndex())
    expect(only.commands()).toEqual(['before', 'after'])
    expect(only.metrics.value('log_disk_full_total')).toBe(1)
  })
})

describe('when the disk of a follower’s log is full', () => {
  test.each(seeds)(
    'the follower acknowledges no entries, and does not disrupt the cluster (seed %i)',
    async (seed) => {
      const cluster = new DriverCluster(3, seed)
      const primary = await cluster.elected()
      const { term } = primary.raftDriver.raft
      const follower = cluster.nodes.find((node) => node !== primary) as DriverNode
      follower.log = 'full'
      const lastIndex = follower.stores.log.lastIndex()
      const sentBefore = follower.sent.length
      for (let n = 0; n < 30; n += 1) {
        expect(await cluster.propose(primary, `c${n}`)).toMatch(/^\d+ \d+$/)
        await cluster.scheduler.runFor(300)
      }
      const kinds = new Set(follower.sent.slice(sentBefore).map(({ message }) => message.kind))
      // It still acknowledges heartbeats, which confirm the lease and reads.
      expect([...kinds].sort()).toEqual(['heartbeat-reply'])
      expect(follower.stores.log.lastIndex()).toBe(lastIndex)
      expect(cluster.primary()).toEqual(primary)
      expect(primary.raftDriver.raft.term).toEqual(term)
      follower.log = 'fine'
      await cluster.until('the log caught up', () => follower.commands().length === 30)
      expect(primary.raftDriver.raft.term).toBe(term)
      expectOneHistory(cluster.nodes)
    },
  )

  test('commits stop but reads work if both followers are affected, until one has space again', async () => {
    const cluster = new DriverCluster(3)
    const primary = await cluster.elected()
    const [one, two] = cluster.nodes.filter((node) => node !== primary) as [DriverNode, DriverNode]
    one.log = 'full'
    two.log = 'full'
    const committed = primary.raftDriver.raft.commitIndex
    expect(await cluster.propose(primary, 'waits')).toMatch(/^\d+ \d+$/)
    await cluster.scheduler.runFor(5_000)
    expect(primary.isPrimary).toBe(true)
    expect(primary.raftDriver.raft.commitIndex).toEqual(committed)
    expect(await cluster.scheduler.settle(primary.raftDriver.readIndex(), 1_000)).toBe(committed)
    two.log = 'fine'
    await cluster.until('it is committed', () => primary.raftDriver.raft.commitIndex === committed + 1)
    expect(two.commands()).toEqual(['waits'])
  })

  test.each(seeds)(
    'the follower neither votes nor starts an election when the primary dies (seed %i)',
    async (seed) => {
      const cluster = new DriverCluster(3, seed)
      const primary = await cluster.elected()
      const [full, other] = cluster.nodes.filter((node) => node !== primary) as [DriverNode, DriverNode]
      full.log = 'full'
      await cluster.propose(primary, 'one')
      await cluster.scheduler.runFor(200)
      primary.isCut = true
      const before = full.raftDriver.raft.term
      await cluster.scheduler.runFor(8_000)
      expect(full.raftDriver.raft.term).toEqual(before)
      expect(full.stores.log.hardState().term).toEqual(before)
      expect(cluster.primary()).toBeNull()
      // Pre-vote keeps the others from raising their terms while they cannot win.
      expect(other.raftDriver.raft.term).toBe(before)
      full.log = 'fine'
      expect(await cluster.elected(8_000)).toBe(other)
      await cluster.until('the log caught up', () => full.commands().length === 1)
    },
  )
})

describe('the disk under the log is slow for a moment', () => {
  test.each(seeds)(
    'a follower does not start an election because of its own slow fsync (seed %i)',
    async (seed) => {
      const cluster = new DriverCluster(3, seed)
      const primary = await cluster.elected()
      const follower = cluster.nodes.find((node) => node !== primary) as DriverNode
      const before = follower.metrics.value('elections_started_total')
      follower.flushMs = 2_000
      await cluster.propose(primary, 'slow')
      await cluster.scheduler.runFor(1_000)
      follower.flushMs = 0
      await cluster.until(
        'it is written',
        () => follower.commands().length === 1 && follower.raftDriver.appliedIndex > 1,
      )
      await cluster.scheduler.runFor(2_000)
      expect(follower.metrics.value('elections_started_total')).toBe(before)
      expect(follower.raftDriver.raft.primary).toBe(primary.id)
    },
  )
})

describe('the disk under shop.db is full', () => {
  test('committed entries are applied exactly once when space returns', async () => {
    const cluster = new DriverCluster(1)
    const [only] = cluster.nodes as [DriverNode]
    await cluster.elected()
    only.shop = 'full'
    for (const id of ['a', 'b']) expect(await cluster.propose(only, id)).toMatch(/^\d+ \d+$/)
    await cluster.scheduler.runFor(3_000)
    expect(only.raftDriver.appliedIndex).toBeLessThan(only.raftDriver.raft.commitIndex)
    expect(only.isPrimary).toBe(true)
    // Attempts are throttled, because each applies and rolls back a batch.
    expect(only.refusals).toBeGreaterThan(4)
    expect(only.refusals).toBeLessThan(9)
    only.shop = 'fine'
    await cluster.until('all is applied', () => only.raftDriver.appliedIndex === only.stores.log.lastIndex())
    expect(only.metrics.value('commands_applied_total')).toBe(only.stores.log.lastIndex())
    expect(only.failure).toBeNull()
  })
})

describe('an I/O error on the log', () => {
  test.each(['primary', 'follower'])(
    'stops the %s, which sends no further votes or acknowledgments',
    async (which) => {
      const cluster = new DriverCluster(3)
      const primary = await cluster.elected()
      const node =
        which === 'primary' ? primary : (cluster.nodes.find((other) => other !== primary) as DriverNode)
      node.log = 'failing'
      const sentBefore = node.sent.length
      const outcome = await cluster.propose(primary, 'c')
      await cluster.until('it said so', () => node.failure !== null)
      expect(node.failure).toBeInstanceOf(StorageError)
      // Heartbeats continued until the failure, and a primary sends appends before its own write.
      const harmless = ['heartbeat', 'heartbeat-reply', ...(which === 'primary' ? ['append'] : [])]
      const kinds = node.sent.slice(sentBefore).map(({ message }) => message.kind)
      expect(kinds.filter((kind) => !harmless.includes(kind))).toEqual([])
      const sentUntilThen = node.sent.length
      // If the primary failed, the outcome is unknown. If a follower failed, the others commit the entry.
      expect(outcome).toMatch(which === 'primary' ? /^outcome-unknown$/ : /^\d+ \d+$/)
      await cluster.scheduler.runFor(5_000)
      expect(node.sent.length).toBe(sentUntilThen)
      expect(node.raftDriver.leaseRemainingMs()).toBe(0)
    },
  )
})
