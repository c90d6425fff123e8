import { describe, expect, test } from 'vitest'
import { prepareStores } from '#node/core/cluster/joining/crash-recovery.ts'
import type { ShopStores } from '#node/modules.ts'
import {
  TestStateMachine,
  clusterId,
  memberJoin,
  memoryStores,
  memoryBackend,
} from '#test/fixtures/stores.ts'

describe('the initial Raft configuration', () => {
  test('is copied to shop.db after bootstrap, so that the applied state names the first voter', () => {
    const stores = memoryBackend().open()
    stores.log.bootstrap(clusterId)
    // A single write creates the cluster. The next start completes whatever a crash interrupted.
    prepareStores(stores)
    expect(stores.shop.clusterId()).toEqual(clusterId)
    expect(stores.local.clusterId()).toEqual(clusterId)
    expect(stores.shop.replicationMode()).toBe('log')
    const self = stores.log.identity().memberId
    expect(stores.shop.applied()).toEqual({ index: 0, term: 0, config: { voters: [self], learners: [] } })
  })

  test('is copied to shop.db again at startup if shop.db lacks it', () => {
    const stores = memoryBackend().open()
    stores.log.bootstrap(clusterId)
    prepareStores(stores)
    const { config } = stores.shop.applied()
    stores.shop.setApplied({ index: 5, term: 1, config: { voters: [], learners: [] } })
    prepareStores(stores)
    expect(stores.shop.applied()).toEqual({ index: 5, term: 1, config })
  })
})

describe('after a crash between installing a snapshot and resetting the log', () => {
  const config = { voters: [], learners: [] }

  test.each([
    ['a short log', 'log', 2],
    ['a long log of an earlier term, which was never committed', 'log', 7],
    ['a node that has gone back to the broadcast meanwhile', 'broadcast', 2],
  ] as const)('the next start resets the log to the snapshot: %s', (_title, feed, length) => {
    const stores = memoryStores()
    const append = Array.from(
      { length },
      (_, at) => ({ index: at + 1, term: 1, kind: 'noop', data: '' }) as const,
    )
    stores.log.persist({ hardState: { term: 1, vote: null }, truncateFrom: null, append })
    stores.shop.setApplied({ index: 5, term: 2, config })
    stores.shop.setReplicationMode(feed)
    prepareStores(stores)
    expect(stores.log.lastIndex()).toBe(5)
    expect(stores.log.termAt(5)).toBe(2)
    expect(stores.shop.replicationMode()).toEqual(feed)
  })
})

describe('switching a node from the catalog broadcast to the Raft log', () => {
  const member = { ...memberJoin('n7'), draining: false, joinedIndex: 30 }
  const gossip = (stores: ShopStores): void =>
    stores.shop.transaction((tables) => {
      tables.currency.set({ code: 'USD', digits: 2 })
      tables.members.put(member)
      tables.members.setVersion(30)
    })

  test('empties the tables, so that the node replays the log from its first entry like every other voter', () => {
    const stores = memoryStores()
    gossip(stores)
    stores.shop.startFromLog()
    const { shop } = stores
    expect(shop.members.all()).toEqual([])
    expect(shop.members.version()).toBe(0)
    expect(shop.currency.code()).toBeNull()
    expect(stores.shop.replicationMode()).toBe('log')
    expect(stores.shop.applied().index).toBe(0)
    const begun = new TestStateMachine(stores.shop).begin()
    expect(shop.members.version()).toBe(1)
    expect(begun.index).toBe(1)
  })

  test('resets the revision of the settings that the node had fetched as a non-voter', () => {
    const { shop } = memoryStores()
    shop.settings.put('brand', {}, 20)
    expect(shop.settings.newestIndex()).toBe(20)
    shop.startFromLog()
    expect(shop.settings.newestIndex()).toBe(0)
  })

  test('does not happen at startup for a former voter, even though its log still has entries', () => {
    const stores = memoryStores()
    stores.shop.setApplied({ index: 5, term: 1, config: { voters: [], learners: [] } })
    stores.log.persist({
      hardState: { term: 1, vote: null },
      truncateFrom: null,
      append: [{ index: 1, term: 1, kind: 'noop', data: '' }],
    })
    gossip(stores)
    prepareStores(stores)
    expect(stores.shop.replicationMode()).toBe('broadcast')
    expect(stores.shop.members.all()).toEqual([member])
  })
})
