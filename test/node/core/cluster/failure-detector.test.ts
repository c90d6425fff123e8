import { expect, test } from 'vitest'
import { FailureDetector, type PlacementVersions } from '#node/core/cluster/failure-detector.ts'
import { MessageFields } from '#node/core/cluster/fields.ts'
import type { heartbeatTopic } from '#node/core/cluster/messages.ts'
import type { MessageOf } from '#node/core/network/messages.ts'
import type { PeerInfo } from '#node/core/network/port.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import { Emitter } from '#util/emitter.ts'
import type { MemberId } from '#util/ids.ts'

const other = 'other' as MemberId
const quiet = {
  draining: false,
  users: 0,
  loadPercent: 0,
  catalogVersion: 1,
  catalogDigest: '00',
  placedVersion: 0,
  handedOffVersion: 0,
}

/** One node's failure detector, with a peer that sends a heartbeat every second while it is alive. */
class View {
  readonly scheduler = new Scheduler()
  readonly gone: string[] = []
  readonly changes: ('alive' | 'dead')[] = []
  readonly failureDetector: FailureDetector
  readonly connected = new Emitter<[peer: PeerInfo]>()
  readonly disconnected = new Emitter<[peer: MemberId]>()
  judge: (message: MessageOf<typeof heartbeatTopic>, from: MemberId) => string = () => 'ignore'

  published = 0

  constructor(members = 1) {
    const record = { id: other, p2p: '127.0.0.1:1' }
    this.failureDetector = new FailureDetector({
      selfId: 'me',
      fields: new MessageFields([]),
      stores: { log: { incarnation: () => ({ starts: 1, id: 'life', age: 0 }) } },
      incarnations: { advanceAge: () => undefined, onHeartbeat: () => undefined },
      clock: new SimClock(this.scheduler),
      logger: { debug: () => undefined },
      transport: { connected: () => [], probe: async () => 'refused' },
      members: {
        selfIsMember: () => true,
        isRemoved: () => false,
        get: () => record,
        list: () => Array.from({ length: members }, () => record),
        version: () => 1,
      },
      rpc: {
        publish: () => (this.published += 1),
        connected: this.connected,
        disconnected: this.disconnected,
        subscribe: (_topic: string, handler: typeof this.judge) => (this.judge = handler),
      },
      raftDriver: { input: ({ member }: { member: string }) => this.gone.push(member) },
    } as unknown as ConstructorParameters<typeof FailureDetector>[0])
    this.failureDetector.changed.on((_, alive) => this.changes.push(alive ? 'alive' : 'dead'))
    this.failureDetector.start()
  }

  async life(starts: number, beats: number): Promise<void> {
    this.connected.emit({ id: other, hello: { starts } } as PeerInfo)
    for (let sequence = 1; sequence <= beats; sequence += 1) {
      await this.scheduler.runFor(1000)
      this.say({ starts, sequence })
    }
  }

  say(what: { starts: number; sequence: number } & Partial<PlacementVersions>): string {
    const message = {
      ...quiet,
      ...what,
      member: other,
      stopping: false,
    } as unknown as MessageOf<typeof heartbeatTopic>
    return this.judge(message, other)
  }
}

test('a restarted member’s heartbeats are accepted at once, though their numbering restarts', async () => {
  const view = new View()
  await view.life(1, 50)
  view.disconnected.emit(other)
  await view.scheduler.runFor(100)
  expect(view.changes).toEqual(['alive', 'dead'])
  await view.life(2, 10)
  expect(view.changes).toEqual(['alive', 'dead', 'alive'])
  expect(view.failureDetector.lastSeenMs(other)).toBe(0)
})

test('duplicate heartbeats, and heartbeats from before a member’s restart, are ignored', async () => {
  const view = new View()
  await view.life(1, 5)
  await view.life(2, 2)
  expect(view.gone).toEqual([other])
  expect(view.say({ starts: 1, sequence: 6 })).toBe('ignore')
  expect(view.say({ starts: 2, sequence: 2 })).toBe('ignore')
  expect(view.say({ starts: 2, sequence: 3 })).toBe('accept')
})

test('a member is dead after three missed heartbeats', async () => {
  const view = new View()
  await view.life(1, 2)
  await view.scheduler.runFor(3000)
  expect(view.failureDetector.alive(other)).toBe(true)
  await view.scheduler.runFor(2000)
  expect(view.failureDetector.alive(other)).toBe(false)
})

test('a member’s reported progress in moving users’ data is not reset when it restarts and reports 0', async () => {
  const view = new View()
  await view.life(1, 1)
  expect(view.failureDetector.get(other)).toMatchObject({ placedVersion: 0, handedOffVersion: 0 })
  view.say({ starts: 1, sequence: 2, placedVersion: 7, handedOffVersion: 5 })
  view.say({ starts: 2, sequence: 1, placedVersion: 0, handedOffVersion: 0 })
  expect(view.failureDetector.get(other)).toMatchObject({ placedVersion: 7, handedOffVersion: 5 })
})

test('a node’s heartbeat traffic is no higher with 20 members than with 10', async () => {
  // Every member receives every heartbeat, and all send at the same rate.
  const messagesAMinute = async (members: number): Promise<number> => {
    const view = new View(members)
    view.published = 0
    await view.scheduler.runFor(60_100)
    return view.published * members
  }
  expect(await messagesAMinute(10)).toBe(600)
  expect(await messagesAMinute(20)).toBe(600)
})
