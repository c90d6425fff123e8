import { expect, test } from 'vitest'
import { frameSizeBytesMax } from '../../../../node/core/network/frames.ts'
import type { CartContext } from '../../../../node/shop/carts/carts-table.ts'
import type { CartTransfer } from '../../../../node/shop/carts/messages.ts'
import { CartReplicator } from '../../../../node/shop/carts/replication/replicator.ts'
import type { CartStore } from '../../../../node/shop/carts/store.ts'
import type { UserId } from '../../../../node/util/ids.ts'
import { Scheduler, SimClock } from '../../../sim/machines/scheduler.ts'

test('many large concurrent edits are split into messages that fit a frame', async () => {
  const scheduler = new Scheduler()
  const messages: (readonly CartTransfer[])[] = []
  const request = async (
    member: string,
    _rpc: unknown,
    { items }: { items: readonly CartTransfer[] },
  ): Promise<unknown> => {
    messages.push(items)
    const acks = items.map(({ user }) => ({ user, member, needFull: false }))
    return await Promise.resolve({ acks, records: [], membersVersion: 1 })
  }
  const context = {
    selfId: 'me',
    clock: new SimClock(scheduler),
    members: { get: () => null, version: () => 1, learn: async () => undefined },
    rpc: { handle: () => undefined, request },
    homes: { serverSet: () => ['me', 'other'], record: () => null, lookup: { isKnownDead: () => false } },
  } as unknown as CartContext
  const store = {
    get: () => ({ delivered: { other: 'before' } }),
    recordAck: () => undefined,
  } as unknown as CartStore
  const replicator = new CartReplicator(context, store)

  const change = { before: 'before', after: 'after', delta: new Uint8Array(100_000) }
  const users = Array.from({ length: 150 }, (_, number) => `user ${number}` as UserId)
  const pushes = Promise.all(users.map((user) => replicator.push(user, change, 2)))
  expect(await scheduler.settle(pushes, 1_000)).toEqual(users.map(() => 2))
  expect(messages.flat().map(({ user }) => user)).toEqual(users)
  for (const items of messages) expect(JSON.stringify(items).length).toBeLessThan(frameSizeBytesMax)
})
