/** Reports to systemd that the node has started and that its event loop runs (sd_notify(3)). */

import type { Clock, Logger } from '#util/clock.ts'
import { every } from '#util/timing.ts'

/**
 * How many notifications are sent per watchdog timeout. With frequent ones, a stall may last nearly the whole
 * timeout. Each costs only one datagram.
 */
const notificationsPerTimeout = 8
/** The timeout after `relax`: one hour. */
const relaxedTimeoutUs = 3_600_000_000

type Notify = (state: string) => void

/**
 * Returns `sd_notify`. Node.js has no Unix datagram sockets, and `systemd-notify` would cost a process each
 * time.
 */
function loadNotify(): Notify {
  const { functions } = process.getBuiltinModule('node:ffi').dlopen('libsystemd.so.0', {
    sd_notify: { arguments: ['i32', 'string'], return: 'i32' },
  })
  return (state) => void functions.sd_notify(0, state)
}

/** systemd's watchdog. It does nothing unless systemd expects notifications. */
export class Watchdog {
  #notify: Notify | null = null

  /**
   * Reports that the node has started. From then on, systemd kills it if its event loop stalls for
   * `WatchdogSec`.
   */
  start(clock: Clock, logger: Logger, environment = process.env, load = loadNotify): void {
    if (environment['NOTIFY_SOCKET'] === undefined) return
    let notify: Notify
    try {
      notify = load()
    } catch (error) {
      return logger.warn(
        { reason: String(error) },
        'systemd can’t be notified without node:ffi and libsystemd',
      )
    }
    notify('READY=1')
    const timeoutUs = Number(environment['WATCHDOG_USEC'])
    if (!(timeoutUs > 0)) return
    this.#notify = notify
    // Reset the watchdog's timeout. A process that has restarted itself with `execve` would otherwise still
    // have the long timeout from `relax`.
    notify(`WATCHDOG_USEC=${timeoutUs}`)
    every(clock, timeoutUs / 1_000 / notificationsPerTimeout, () => notify('WATCHDOG=1'))
  }

  /**
   * Allows long stalls from now on: a node that no longer serves may be closing, rescuing or rebuilding its
   * databases.
   */
  relax(): void {
    this.#notify?.(`WATCHDOG_USEC=${relaxedTimeoutUs}`)
  }
}
