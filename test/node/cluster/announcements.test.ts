import { Signal } from '../../../node/kit/signal.ts'
import { expect, test } from 'vitest'
import { Announcer } from '../../../node/cluster/announcements.ts'
import type { AnnouncerOptions } from '../../../node/cluster/announcements.ts'
import { Voting } from '../../../node/cluster/primary.ts'
import type { VotingOptions } from '../../../node/cluster/primary.ts'
import { Scheduler, SimClock } from '../../sim/machines/scheduler.ts'

type Judge = (message: unknown, from: string) => string

/** A node that hears what member `a` announces as primary. */
function listener(scheduler: Scheduler) {
  let judge: Judge = () => 'ignore'
  const announcer = new Announcer({
    selfId: 'me',
    clock: new SimClock(scheduler),
    members: { changed: new Signal() },
    consensus: { changed: new Signal(), raft: { term: 0 } },
    peers: { hear: (_topic: string, handler: Judge) => (judge = handler) },
  } as unknown as AnnouncerOptions)
  const receive = (term: number, configIndex: number, voters: string[]): string =>
    judge({ term, primary: 'a', voters, learners: [], configIndex }, 'a')
  return { announcer, receive }
}

test('a primary whose lease comes a moment after its election is announced at once, not with the next interval', async () => {
  const scheduler = new Scheduler()
  let isPrimary = false
  const published: string[] = []
  const announcer = new Announcer({
    selfId: 'me',
    clock: new SimClock(scheduler),
    transport: { publish: (topic: string) => published.push(topic) },
    shop: {
      versions: { current: () => ({ version: 1, digest: '' }) },
      applied: () => ({ index: 1, config: { voters: [], learners: [] } }),
      orders: { newestIndex: () => 0 },
      preferences: { newestIndex: () => 0 },
      accounts: { newestIndex: () => 0 },
    },
    members: { selfIsMember: () => true, version: () => 1, changed: new Signal() },
    logTime: { advance: () => 1 },
    consensus: { changed: new Signal(), isPrimary: () => isPrimary, raft: { term: 2 } },
    peers: { hear: () => undefined },
  } as unknown as AnnouncerOptions)
  announcer.soon()
  await scheduler.runFor(5)
  isPrimary = true
  await scheduler.runFor(100)
  expect(published).toEqual(['lease'])
})

test('a primary that fell silent is unknown after a while; who votes is known until others are announced', async () => {
  const scheduler = new Scheduler()
  const { announcer, receive } = listener(scheduler)
  expect(receive(3, 7, ['a', 'b', 'c'])).toBe('accept')
  const voting = new Voting({
    selfId: 'me',
    stores: { shop: { feed: () => 'broadcast', replaced: new Signal() } },
    consensus: { raft: { primary: null, term: 0 }, stateWanted: new Signal(), changed: new Signal() },
    announcer,
    clock: new SimClock(scheduler),
  } as unknown as VotingOptions)
  expect([voting.primary(), voting.voters()]).toEqual([{ id: 'a', term: 3 }, ['a', 'b', 'c']])
  await scheduler.runFor(60_000)
  expect([voting.primary(), voting.voters(), voting.newestTerm()]).toEqual([null, ['a', 'b', 'c'], 3])
})

test('a word that gossip brings late does not undo the latest one of the same primary', () => {
  const heard: number[] = []
  const { announcer, receive } = listener(new Scheduler())
  announcer.heard.on(({ configIndex }) => heard.push(configIndex))
  expect(receive(3, 9, ['a', 'b', 'c'])).toBe('accept')
  expect(receive(3, 8, ['a'])).toBe('ignore')
  expect(announcer.lastHeard()?.voters).toEqual(['a', 'b', 'c'])
  expect([receive(3, 9, ['a', 'b', 'c']), receive(4, 8, ['a', 'b'])]).toEqual(['accept', 'accept'])
  expect(announcer.lastHeard()?.voters).toEqual(['a', 'b'])
  expect(heard).toEqual([9, 9, 8])
  // One mistake would make every later announcement an old one.
  expect([receive(2 ** 53 - 1, 9, ['b']), receive(5, 9, ['a'])]).toEqual(['reject', 'accept'])
})
