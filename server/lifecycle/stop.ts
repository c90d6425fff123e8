/** The two ways in which a node process ends: a graceful shutdown, or an exit after a failure. */

import { setTimeout as sleep } from 'node:timers/promises'
import { getErrorMessage } from '#util/errors.ts'
import type { ProcessLog } from '#util/log-level.ts'
import { exitProcess } from '#util/thread.ts'
import type { ProcessParts } from './context.ts'

const exitFailed = 1
/**
 * Time limit for a graceful shutdown, counted after `--stop-delay`. It is below Kubernetes' 30 s grace
 * period.
 */
const stopTimeoutMs = 20_000

/** Stops the parts of a node process in order. */
export class Shutdown {
  readonly #parts: ProcessParts
  readonly #skipStopDelay = Promise.withResolvers<void>()
  #hasBegun = false

  constructor(parts: ProcessParts) {
    this.#parts = parts
  }

  get hasBegun(): boolean {
    return this.#hasBegun
  }

  /**
   * Shuts down gracefully, without failing requests. A second signal skips the wait for the load balancer.
   */
  async begin(signal: string): Promise<void> {
    if (this.#hasBegun) return this.#skipStopDelay.resolve()
    this.#hasBegun = true
    const { flags, node, httpApp, stores, storageGuard, watchdog, logger } = this.#parts
    const { stopDelayMs } = flags
    logger.info({ signal, stopDelayMs }, 'stopping')
    if (!storageGuard.beforeStop()) return
    const timer = setTimeout(
      () => failUnlessFenced(this.#parts, new Error('graceful shutdown timed out'), 'forcing exit'),
      stopDelayMs + stopTimeoutMs,
    )
    try {
      httpApp.leave()
      await Promise.all([node.drain(), Promise.race([sleep(stopDelayMs), this.#skipStopDelay.promise])])
      await httpApp.close()
      watchdog.relax()
      await node.stop()
      if (!storageGuard.beforeStop()) return
      stores.close()
      clearTimeout(timer)
      logger.info({}, 'stopped')
      exitProcess(0)
    } catch (error) {
      failUnlessFenced(this.#parts, error, 'stopping failed')
    }
  }
}

/** Logs the error and exits. A node that violated an invariant or lost its disk must stop serving. */
export function fail(logger: ProcessLog, error: unknown, what: string): never {
  logger.error(
    { reason: getErrorMessage(error), stack: error instanceof Error ? error.stack : undefined },
    what,
  )
  exitProcess(exitFailed)
}

/**
 * Exits on an unexpected error, unless the node has already stopped serving after a storage failure. Work in
 * progress is expected to fail then.
 */
export function failUnlessFenced({ storageGuard, logger }: ProcessParts, error: unknown, what: string): void {
  if (!storageGuard.isFenced) fail(logger, error, what)
}
