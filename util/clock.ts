/** Cancels a timer. Calling it twice, or after the timer has fired, does nothing. */
export type CancelTimer = () => void

/** A node's source of time and timers. It is injected so that the simulator can control it. */
export interface Clock {
  /** True once the node has stopped. No timer fires afterward, and work in progress must have no effect. */
  readonly isStopped: boolean
  /** Returns monotonic time in milliseconds, which may be fractional. */
  monotonicMs(): number
  /** Returns Unix time in milliseconds. Use it for timestamps and expiry, never for safety. */
  wallMs(): number
  /** Runs `callback` once after `delayMs`. An exception in the callback terminates the node. */
  timer(delayMs: number, callback: () => void): CancelTimer
  /** Runs `callback` on the next event loop iteration, after pending I/O (`setImmediate`). */
  defer(callback: () => void): void
}

/** A source of randomness. It is injected so that the simulator can seed it. */
export interface Random {
  /** Returns a uniformly distributed number in [0, 1). */
  next(): number
  bytes(count: number): Uint8Array
}

/** A structured logger. Never pass it secrets, tokens or personal data. */
export interface Logger {
  debug(data: object, message: string): void
  info(data: object, message: string): void
  warn(data: object, message: string): void
  error(data: object, message: string): void
}

/** Hashes and verifies passwords with scrypt, off the event loop. The simulator uses a fast fake. */
export interface PasswordHasher {
  /**
   * Hashes a password. `anonymous` callers get less hashing capacity, so sign-ups cannot starve account
   * owners.
   */
  hash(password: string, caller: 'anonymous' | 'owner'): Promise<string>
  /** Checks a password. With a null `hash` (no such account) it takes equally long and returns false. */
  verify(password: string, hash: string | null): Promise<boolean>
}

/** The free and total space of a file system. */
export type DiskSpace = { readonly freeBytes: number; readonly sizeBytes: number }

/**
 * The replicated clock that measures durations, such as the lifetime of a cart. Members agree on it to within
 * seconds.
 */
export type ClusterTime = {
  /**
   * Returns Unix time in milliseconds. It is monotonic, and stops while the node has no contact with a
   * primary.
   */
  nowMs(): number
  /**
   * Returns the persisted cluster time, or 0. Use it to decide which expired data to delete, because `nowMs`
   * falls back to the possibly wrong wall clock on a node that lost its state.
   */
  persistedMs(): number
  /**
   * Returns the calendar's Unix time in milliseconds. Unlike `nowMs`, it counts downtime. Use it for dates
   * that a person sees.
   */
  calendarMs(): number
}

/** Returns a rejection handler that logs the error, for work whose result nobody awaits. */
export function logFailure(logger: Logger, level: keyof Logger, message: string): (error: unknown) => void {
  return (error) => logger[level]({ reason: String(error) }, message)
}
