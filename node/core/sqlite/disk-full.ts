import type { Logger } from '#util/clock.ts'
import { hasErrorCode, type SoukError } from '#util/errors.ts'

/**
 * Runs a non-essential write. If the disk is full, logs `consequence` and returns false instead of throwing.
 */
export function ignoreDiskFull(logger: Logger, consequence: string, work: () => void): boolean {
  try {
    work()
    return true
  } catch (error) {
    if (!isDiskFull(error)) throw error
    logger.warn({ consequence }, 'the disk is full')
    return false
  }
}

/** Returns whether `error` has the code `disk-full`. */
export function isDiskFull(error: unknown): error is SoukError {
  return hasErrorCode(error, 'disk-full')
}
