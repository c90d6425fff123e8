/** Anonymous event streams cannot use up the slots of accounts and staff. */

import { expect, test } from 'vitest'
import {
  streamsMax,
  StreamRegistry,
  type EventStream,
  type StreamKind,
} from '#http/core/routes/event-streams.ts'
import { computeIpLimits } from '#http/core/server/rate-limits/ip-limits.ts'
import { isSoukError } from '#util/errors.ts'

const limits = computeIpLimits(1_000)
const nothing = (): void => undefined
let number = 0

function open(
  streams: StreamRegistry,
  kind: StreamKind,
  address: string,
  subject = `u${(number += 1)}`,
): EventStream {
  return streams.open({ kind, address, subject, isAuthorized: () => true }, nothing)
}

/** Opens streams from many IP addresses until one is rejected, and returns how many were opened. */
function flood(streams: StreamRegistry, kind: StreamKind): number {
  for (let count = 0; ; count += 1) {
    try {
      open(streams, kind, `address ${count}`)
    } catch (error) {
      if (isSoukError(error) && error.code === 'overloaded') return count
      throw error
    }
  }
}

test('each kind of client has its own limit of open event streams', () => {
  const streams = new StreamRegistry(limits)
  expect(flood(streams, 'visitor')).toEqual(streamsMax.visitor)
  expect(flood(streams, 'guest')).toEqual(streamsMax.guest)
  open(streams, 'account', 'another')
  open(streams, 'administrator', 'another')
  expect(streams.size).toBe(streamsMax.visitor + streamsMax.guest + 2)
  streams.stop()
  expect(streams.size).toBe(0)
})

test.each([
  ['visitor', limits.visitorStreams],
  ['guest', limits.streams],
] as const)('the number of %s event streams per IP address is limited', (kind, max) => {
  const streams = new StreamRegistry(limits)
  const opened = Array.from({ length: max }, () => open(streams, kind, 'one'))
  const refused = (): void => void open(streams, kind, 'one')
  expect(refused).toThrow(expect.objectContaining({ code: 'too-many-requests' }))
  open(streams, kind, 'another')
  opened[0]?.close()
  open(streams, kind, 'one')
  expect(refused).toThrow('too many event streams from this IP address')
  streams.stop()
})
