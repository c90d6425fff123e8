import { expect, test } from 'vitest'
import { Announcer } from '#node/core/cluster/announcements.ts'
import { MessageFields } from '#node/core/cluster/fields.ts'
import { PrimaryTracker } from '#node/core/cluster/primary-tracker.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import { Emitter } from '#util/emitter.ts'

type Validator = (message: unknown, from: string) => string

/** Creates a node that receives the announcements of primary `a`. */
function listener(scheduler: Scheduler) {
  let judge: Validator = () => 'ignore'
  const announcer = new Announcer({
    selfId: 'me',
    clock: new SimClock(scheduler),
    members: { changed: new Emitter() },
    raftDriver: { changed: new Emitter(), raft: { term: 0 } },
    rpc: { subscribe: (_topic: string, handler: Validator) => (judge = handler) },
  } as unknown as ConstructorParameters<typeof Announcer>[0])
  const receive = (term: number, configIndex: number, voters: string[]): string =>
    judge({ term, primary: 'a', voters, learners: [], configIndex }, 'a')
  return { announcer, receive }
}

test('a new primary sends its announcement without waiting for the next interval, even if its lease starts just after the election', async () => {
  const scheduler = new Scheduler()
  let isPrimary = false
  const published: string[] = []
  const announcer = new Announcer({
    selfId: 'me',
    clock: new SimClock(scheduler),
    shop: {
      versions: { current: () => ({ version: 1, digest: '' }) },
      applied: () => ({ index: 1, config: { voters: [], learners: [] } }),
    },
    fields: new MessageFields([]),
    members: { selfIsMember: () => true, version: () => 1, changed: new Emitter() },
    clusterTime: { advance: () => 1, calendar: () => ({ offsetMs: 0, isDoubted: false }) },
    raftDriver: { changed: new Emitter(), isPrimary: () => isPrimary, raft: { term: 2 } },
    rpc: { subscribe: () => undefined, publish: ({ name }: { name: string }) => published.push(name) },
  } as unknown as ConstructorParameters<typeof Announcer>[0])
  announcer.announceSoon()
  await scheduler.runFor(5)
  isPrimary = true
  await scheduler.runFor(100)
  expect(published).toEqual(['announcement'])
})

test('when the primary’s announcement expires, a node forgets the primary but keeps the announced list of voters', async () => {
  const scheduler = new Scheduler()
  const { announcer, receive } = listener(scheduler)
  expect(receive(3, 7, ['a', 'b', 'c'])).toBe('accept')
  const primaryTracker = new PrimaryTracker({
    selfId: 'me',
    stores: { shop: { replicationMode: () => 'broadcast', replaced: new Emitter() } },
    raftDriver: { raft: { primary: null, term: 0 }, stateWanted: new Emitter(), changed: new Emitter() },
    announcer,
    clock: new SimClock(scheduler),
  } as unknown as ConstructorParameters<typeof PrimaryTracker>[0])
  expect(primaryTracker.primary()).toEqual({ id: 'a', term: 3 })
  expect(primaryTracker.voters()).toEqual(['a', 'b', 'c'])
  await scheduler.runFor(60_000)
  expect(primaryTracker.primary()).toBeNull()
  expect(primaryTracker.voters()).toEqual(['a', 'b', 'c'])
  expect(primaryTracker.newestTerm()).toBe(3)
})

test('a delayed announcement does not override a newer one from the same primary', () => {
  const received: number[] = []
  const { announcer, receive } = listener(new Scheduler())
  announcer.received.on(({ configIndex }) => received.push(configIndex))
  expect(receive(3, 9, ['a', 'b', 'c'])).toBe('accept')
  expect(receive(3, 8, ['a'])).toBe('ignore')
  expect(announcer.lastReceived()?.voters).toEqual(['a', 'b', 'c'])
  expect(receive(3, 9, ['a', 'b', 'c'])).toBe('accept')
  expect(receive(4, 8, ['a', 'b'])).toBe('accept')
  expect(announcer.lastReceived()?.voters).toEqual(['a', 'b'])
  expect(received).toEqual([9, 9, 8])
  // Accepting one absurd term would make every later announcement look stale.
  expect(receive(2 ** 53 - 1, 9, ['b'])).toBe('reject')
  expect(receive(5, 9, ['a'])).toBe('accept')
})
