import { describe, expect, test } from 'vitest'
import { prepareStores } from '../../../../node/cluster/joining/start-up.ts'
import type { Stores } from '../../../../node/state/databases.ts'
import { Applying, clusterId, memberJoin, memoryStores, memoryWorld } from '../../../worlds/store-world.ts'

describe('the configuration that a cluster begins with', () => {
  test('counts as applied: the only voter announces itself, snapshots and a shortened log name it', () => {
    const stores = memoryWorld().open()
    stores.log.begin(clusterId)
    // One write begins a cluster: whatever a crash leaves out after it, the next start adds.
    prepareStores(stores)
    expect([stores.shop.clusterId(), stores.local.clusterId()]).toEqual([clusterId, clusterId])
    expect(stores.shop.feed()).toBe('log')
    const self = stores.log.identity().memberId
    expect(stores.shop.applied()).toEqual({ index: 0, term: 0, config: { voters: [self], learners: [] } })
  })

  test('comes back with a shop.db that was lost or written without it', () => {
    const stores = memoryWorld().open()
    stores.log.begin(clusterId)
    prepareStores(stores)
    const { config } = stores.shop.applied()
    stores.shop.setApplied({ index: 5, term: 1, config: { voters: [], learners: [] } })
    prepareStores(stores)
    expect(stores.shop.applied()).toEqual({ index: 5, term: 1, config })
  })
})

describe('a snapshot that was installed, while the log has not begun behind it', () => {
  const config = { voters: [], learners: [] }

  test.each([
    ['a short log', 'log', 2],
    ['a long log of an earlier term, which was never committed', 'log', 7],
    ['a node that has gone back to the broadcast meanwhile', 'broadcast', 2],
  ] as const)('%s: the next start does it', (_title, feed, length) => {
    const stores = memoryStores()
    const append = Array.from(
      { length },
      (_, at) => ({ index: at + 1, term: 1, kind: 'noop', data: '' }) as const,
    )
    stores.log.persist({ hardState: { term: 1, vote: null }, truncateFrom: null, append })
    stores.shop.setApplied({ index: 5, term: 2, config })
    stores.shop.setFeed(feed)
    prepareStores(stores)
    expect([stores.log.lastIndex(), stores.log.termAt(5), stores.shop.feed()]).toEqual([5, 2, feed])
  })
})

describe('a shop.db that follows the log again', () => {
  const member = { ...memberJoin('n7'), draining: false, joinedIndex: 30 }
  const gossip = (stores: Stores): void =>
    stores.shop.transaction((tables) => {
      tables.members.setCurrency('USD')
      tables.members.put(member)
      tables.members.setVersion(30)
    })

  test('from the first entry: begins with no rows, as every other voter did', () => {
    const stores = memoryStores()
    gossip(stores)
    stores.shop.startFromLog()
    const { shop } = stores
    expect([shop.members.all(), shop.members.version(), shop.members.currency()]).toEqual([[], 0, null])
    expect([stores.shop.feed(), stores.shop.applied().index]).toEqual(['log', 0])
    const begun = new Applying(stores.shop).begin()
    expect([shop.members.version(), begun.index]).toEqual([1, 1])
  })

  test('a former voter that lives on the broadcast stays there, whatever its log holds', () => {
    const stores = memoryStores()
    stores.shop.setApplied({ index: 5, term: 1, config: { voters: [], learners: [] } })
    stores.log.persist({
      hardState: { term: 1, vote: null },
      truncateFrom: null,
      append: [{ index: 1, term: 1, kind: 'noop', data: '' }],
    })
    gossip(stores)
    prepareStores(stores)
    expect([stores.shop.feed(), stores.shop.members.all()]).toEqual(['broadcast', [member]])
  })
})
