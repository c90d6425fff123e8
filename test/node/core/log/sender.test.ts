/** Messages are sent at once, except for commit heartbeats that the next append may make redundant. */

import { expect, test } from 'vitest'
import { RaftSender } from '#node/core/log/sender.ts'
import type { Transport } from '#node/core/network/port.ts'
import type { RaftMessage } from '#node/core/raft/types.ts'
import type { MemberId } from '#util/ids.ts'

const [one, other] = ['one', 'other'] as unknown as [MemberId, MemberId]

function heartbeat(round: number, commitIndex: number, term = 3): RaftMessage {
  return { kind: 'heartbeat', term, commitIndex, round }
}

function append(round: number, commitIndex: number, term = 3): RaftMessage {
  return { kind: 'append', term, previousIndex: 9, previousTerm: 3, entries: [], commitIndex, round }
}

function watched(): { sender: RaftSender; log: unknown[] } {
  const log: unknown[] = []
  const transport = {
    send: (to: MemberId, message: RaftMessage) => log.push([to, message]),
    flush: (to: MemberId) => log.push(`flush ${to}`),
  } as unknown as Transport
  return { sender: new RaftSender(transport), log }
}

test('ordinary messages are sent at once, with one flush per receiver', () => {
  const { sender, log } = watched()
  sender.send(
    [
      { to: one, message: append(1, 5) },
      { to: other, message: append(1, 5) },
      { to: one, message: heartbeat(1, 5) },
    ],
    false,
  )
  expect(log).toEqual([
    [one, append(1, 5)],
    [other, append(1, 5)],
    [one, heartbeat(1, 5)],
    'flush one',
    'flush other',
  ])
  expect(sender.hasDeferred).toBe(false)
})

test('a heartbeat that only announces a new commit index is held back until the next cycle', () => {
  const { sender, log } = watched()
  sender.send([{ to: one, message: heartbeat(2, 6) }], true)
  expect(log).toEqual([])
  expect(sender.hasDeferred).toBe(true)
  sender.sendDeferred([])
  expect(log).toEqual([[one, heartbeat(2, 6)]])
  expect(sender.hasDeferred).toBe(false)
})

test('a held-back heartbeat is dropped if the next cycle sends an append to the same member', () => {
  const { sender, log } = watched()
  sender.send(
    [
      { to: one, message: heartbeat(2, 6) },
      { to: other, message: heartbeat(2, 6) },
    ],
    true,
  )
  sender.sendDeferred([{ to: one, message: append(3, 6) }])
  expect(log).toEqual([[other, heartbeat(2, 6)]])
})

test.each([
  ['an older round', append(1, 6)],
  ['less that is committed', append(3, 5)],
  ['another term', append(3, 6, 4)],
  ['no append', heartbeat(3, 6)],
])(
  'a held-back heartbeat is still sent if the next cycle’s message to that member has %s',
  (_what, message) => {
    const { sender, log } = watched()
    sender.send([{ to: one, message: heartbeat(2, 6) }], true)
    sender.sendDeferred([{ to: one, message }])
    expect(log).toEqual([[one, heartbeat(2, 6)]])
  },
)

test('appends are sent at once, even in a step whose heartbeats are held back', () => {
  const { sender, log } = watched()
  sender.send(
    [
      { to: one, message: append(2, 6) },
      { to: other, message: heartbeat(2, 6) },
    ],
    true,
  )
  expect(log).toEqual([[one, append(2, 6)], 'flush one'])
  expect(sender.hasDeferred).toBe(true)
})
