import { EventEmitter } from 'node:events'
import { BlockList, type Socket } from 'node:net'
import { expect, test, vi } from 'vitest'
import { defaultTimeouts } from '#http/core/limits.ts'
import { ClientIpResolver } from '#http/core/server/client-ip.ts'
import { ConnectionLimiter } from '#http/core/server/connection-limiter.ts'

test('a client that never reads is disconnected only after the write timeout, even if its first response is one large write', () => {
  const quiet = (): void => undefined
  const logger = { debug: quiet, info: quiet, warn: quiet, error: quiet }
  const clientIps = new ClientIpResolver(
    { trustedProxies: new BlockList(), isPublicUrlSecure: false },
    logger,
  )
  const connections = new ConnectionLimiter({ clientIps, logger }, 1, defaultTimeouts, () =>
    performance.now(),
  )
  const destroy = vi.fn<() => void>()
  const waiting = { remoteAddress: '192.0.2.1', bytesWritten: 1_000, writableLength: 1_000, destroy }
  const clock = vi.spyOn(performance, 'now').mockReturnValue(3_600_000)
  try {
    connections.add(Object.assign(new EventEmitter(), waiting) as unknown as Socket)
    connections.sweep()
    expect(destroy).not.toHaveBeenCalled()
    clock.mockReturnValue(3_600_000 + 2 * defaultTimeouts.responseMs)
    connections.sweep()
    expect(destroy).toHaveBeenCalledOnce()
  } finally {
    clock.mockRestore()
  }
})
