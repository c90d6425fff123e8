/** The notifications themselves. `npm run test:production` shows what systemd does with them. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock, systemLogger } from '#server/runtime/system.ts'
import { Watchdog } from '#server/runtime/watchdog.ts'

const alive = 'WATCHDOG=1'
const relaxed = 'WATCHDOG_USEC=3600000000'

test.each([
  ['without systemd', {}, []],
  ['without a watchdog', { NOTIFY_SOCKET: '@a' }, ['READY=1']],
  [
    'with a watchdog',
    { NOTIFY_SOCKET: '@a', WATCHDOG_USEC: '8000000' },
    ['READY=1', 'WATCHDOG_USEC=8000000', alive, alive, relaxed],
  ],
])(
  'the watchdog sends the notifications that systemd expects when the node runs %s',
  (_, environment, expected) => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const sent: string[] = []
    const watchdog = new Watchdog()
    watchdog.start(
      systemClock(),
      systemLogger({ level: 'warn', base: {} }),
      environment,
      () => (state) => void sent.push(state),
    )
    vi.advanceTimersByTime(2_500)
    watchdog.relax()
    expect(sent).toEqual(expected)
  },
)
