/** Time, chance and log lines, as everything takes them from outside: types only. */

/** Cancels a timer; calling it twice, or after the timer fired, does nothing. */
export type CancelTimer = () => void

export interface Clock {
  /** The node that this clock belongs to has stopped: none of its timers fires, and whatever is under way has no effect. */
  readonly isStopped: boolean
  /** Milliseconds that never go back, also while the wall clock jumps; fractions allowed. */
  monotonicMs(): number
  /** Milliseconds since 1970: for stamps and expiry, never for safety. */
  wallMs(): number
  /** Runs `callback` once after `delayMs`. An exception in it is a bug and ends the node. */
  timer(delayMs: number, callback: () => void): CancelTimer
  /** Runs `callback` after the input that is at hand now: one turn of the event loop (setImmediate). */
  defer(callback: () => void): void
}

export interface Random {
  /** Uniform in [0, 1). */
  next(): number
  bytes(count: number): Uint8Array
}

/** Structured log; levels as usual. Never given a secret, a token or personal data. */
export interface Logger {
  debug(data: object, message: string): void
  info(data: object, message: string): void
  warn(data: object, message: string): void
  error(data: object, message: string): void
}

/** scrypt, off the event loop (node:crypto); the simulator has a quick stand-in. */
export interface PasswordHasher {
  /** Strangers register as often as they like; they leave room for those who have an account. */
  hash(password: string, asker: 'stranger' | 'owner'): Promise<string>
  /** `hash` null: nobody has this account. It takes the same time, and is false. */
  verify(password: string, hash: string | null): Promise<boolean>
}

export type DiskSpace = { readonly freeBytes: number; readonly sizeBytes: number }

/** The time for everything that expires. The same at all members, within seconds. */
export type LogTime = {
  /** Milliseconds since 1970. Never goes back. Stands still at a node that hears of no primary. */
  nowMs(): number
  /** As this node has it on disk, or 0. By this, things are deleted: a node that lost its rows has only its wall clock. */
  keptMs(): number
}
