/** Production implementations of the clock, randomness, password hashing and logging. */

import { randomBytes, randomInt, scrypt, timingSafeEqual } from 'node:crypto'
import { constants, fstatSync, openSync, statfsSync } from 'node:fs'
import { promisify } from 'node:util'
import { destination, pino, type DestinationStream, type Logger } from 'pino'
import type { CancelTimer, Clock, DiskSpace, PasswordHasher, Random } from '#util/clock.ts'
import { Semaphore } from '#util/concurrency.ts'
import type { LogLevel, ProcessLog } from '#util/log-level.ts'

/**
 * Timers of at least this length are coalesced to multiples of it, because wakeups dominate an idle node's
 * CPU use.
 */
const wakeIntervalMs = 50
/**
 * A timer may fire this much early. Timers are rounded up to multiples of `wakeIntervalMs`, so one that is
 * set just after such a wakeup would otherwise wait a whole extra interval.
 */
const earlyMsMax = 5

/** One system timer shared by all callbacks due at the same time. `dueMs` is monotonic. */
type TimerBucket = {
  readonly dueMs: number
  readonly waits: Set<() => void>
  readonly timeout: NodeJS.Timeout
}

class CoalescedTimers {
  /**
   * Shared timers by wall-clock due time. All nodes thus wake together, so their messages cause no extra
   * wakeups.
   */
  readonly #byMoment = new Map<number, TimerBucket>()

  wait(delayMs: number, callback: () => void): CancelTimer {
    const nowMs = Date.now()
    const momentMs = Math.ceil((nowMs + delayMs - earlyMsMax) / wakeIntervalMs) * wakeIntervalMs
    const bucket = this.#getBucket(momentMs, momentMs - nowMs)
    // Wrap the callback in a new function, so that the `Set` keeps both entries if it is scheduled twice.
    const wait = (): void => callback()
    bucket.waits.add(wait)
    return () => {
      if (bucket.waits.delete(wait) && bucket.waits.size === 0) this.#remove(momentMs, bucket)
    }
  }

  #getBucket(momentMs: number, delayMs: number): TimerBucket {
    const dueMs = performance.now() + delayMs
    const known = this.#byMoment.get(momentMs)
    // Reuse the timer for this wall-clock time unless the wall clock has jumped since the timer was set.
    if (known !== undefined && Math.abs(known.dueMs - dueMs) <= 1) return known
    const fire = (): void => {
      this.#remove(momentMs, bucket)
      for (const wait of bucket.waits) wait()
    }
    const bucket: TimerBucket = { dueMs, waits: new Set(), timeout: setTimeout(fire, delayMs) }
    this.#byMoment.set(momentMs, bucket)
    return bucket
  }

  #remove(momentMs: number, bucket: TimerBucket): void {
    clearTimeout(bucket.timeout)
    if (this.#byMoment.get(momentMs) === bucket) this.#byMoment.delete(momentMs)
  }
}

/** Returns the real clock, with timer coalescing. */
export function systemClock(): Clock {
  const timers = new CoalescedTimers()
  return {
    isStopped: false,
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
    timer: (delayMs, callback) => {
      if (delayMs >= wakeIntervalMs) return timers.wait(delayMs, callback)
      const timeout = setTimeout(callback, delayMs)
      return () => clearTimeout(timeout)
    },
    defer: (callback) => void setImmediate(callback),
  }
}

/** The largest range that `crypto.randomInt` supports. */
const randomRange = 2 ** 48 - 1

/**
 * Random bytes fetched at once into a pool, because each fetch costs microseconds and most callers need few.
 */
const poolSizeBytes = 4_096

/** Returns a cryptographically secure source of randomness. */
export function systemRandom(): Random {
  let pool = Buffer.alloc(0)
  return {
    next: () => randomInt(randomRange) / randomRange,
    bytes: (count) => {
      if (count > poolSizeBytes) return randomBytes(count)
      if (count > pool.byteLength) pool = randomBytes(poolSizeBytes)
      const drawn = Buffer.from(pool.subarray(0, count))
      pool = pool.subarray(count)
      return drawn
    },
  }
}

/** Returns the free and total bytes of the file system that holds `directory`. */
export function readDiskSpace(directory: string): DiskSpace {
  // `bavail` excludes the blocks reserved for root, unlike `bfree`.
  const { bavail, blocks, bsize } = statfsSync(directory)
  return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize }
}

type ScryptCost = { readonly N: number; readonly r: number; readonly p: number }

/** OWASP's recommendation for scrypt with 32 MiB: N = 2^15, r = 8, p = 3 (Password Storage Cheat Sheet). */
const scryptCost: ScryptCost = { N: 2 ** 15, r: 8, p: 3 }
const saltSizeBytes = 16
const hashSizeBytes = 32
/** scrypt needs 128 × N × r bytes. Doubled to allow for OpenSSL's overhead. */
const scryptMemoryBytesMax = 2 * 128 * scryptCost.N * scryptCost.r
/**
 * Most password hashes computed at once. Each takes 32 MiB and one of libuv's four threads, which DNS also
 * needs.
 */
const hashesRunningMax = 2
/**
 * Most password hashes queued. One takes up to 500 ms on a busy machine, so a longer queue would cause
 * timeouts.
 */
const hashesWaitingMax = 16
const registrationsWaitingMax = 8

const scryptAsync = promisify<string, Uint8Array, number, object, Buffer>(scrypt)
const hashPattern = /^scrypt\$(\d{1,2})\$(\d{1,2})\$(\d{1,2})\$([A-Za-z0-9_-]{22})\$([A-Za-z0-9_-]{43})$/

/**
 * Returns an scrypt hasher that throws `overloaded` under excess load. Hashes have the form
 * `scrypt$log2(N)$r$p$SALT$HASH` (base64url), so that the cost can be raised later.
 */
export function systemPasswordHasher(cost = scryptCost): PasswordHasher {
  const message = 'too many logins and registrations are in progress'
  const hashes = new Semaphore(hashesRunningMax, { waitingMax: hashesWaitingMax, message })
  // Registrations get at most one slot, so that a flood of them can't block logins.
  const registrations = new Semaphore(1, { waitingMax: registrationsWaitingMax, message })
  return {
    hash: (password, requester) => {
      const work = (): Promise<string> => hashes.run(() => hashPassword(password, cost))
      return requester === 'anonymous' ? registrations.run(work) : work()
    },
    verify: (password, hash) => hashes.run(() => verifyPassword(password, hash, cost)),
  }
}

async function hashPassword(password: string, { N, r, p }: ScryptCost): Promise<string> {
  const salt = randomBytes(saltSizeBytes)
  const options = { N, r, p, maxmem: scryptMemoryBytesMax }
  const hash = await scryptAsync(password.normalize('NFC'), salt, hashSizeBytes, options)
  return `scrypt$${Math.log2(N)}$${r}$${p}$${salt.toString('base64url')}$${hash.toString('base64url')}`
}

async function verifyPassword(password: string, hash: string | null, cost: ScryptCost): Promise<boolean> {
  if (hash === null) {
    await hashPassword(password, cost)
    return false
  }
  const parts = hashPattern.exec(hash)
  if (parts === null) return false
  const [, log2N, r, p, salt = '', expected = ''] = parts
  const options = { N: 2 ** Number(log2N), r: Number(r), p: Number(p), maxmem: scryptMemoryBytesMax }
  const wanted = Buffer.from(expected, 'base64url')
  const saltBytes = Buffer.from(salt, 'base64url')
  const given = await scryptAsync(password.normalize('NFC'), saltBytes, wanted.length, options)
  return timingSafeEqual(given, wanted)
}

/** Secrets and personal data that are redacted from log lines, at the top level and one level down. */
const redactedFields = [
  'password',
  'token',
  'secret',
  'authorization',
  'cookie',
  'email',
  'contact',
  'note',
  'privateKey',
  'proof',
  'signature',
]

/** Most bytes of log lines that are buffered while stdout is unwritable. */
const logBufferBytesMax = 1024 * 1024
/** How long after a failed write the buffered log lines are written again. */
const logRetryMs = 100
/** How long an exiting process waits for the reader of stdout to take the buffered log lines. */
const logExitWaitMs = 2_000

/** Returns a descriptor of stdout whose writes fail with `EAGAIN` instead of waiting for a slow reader. */
function openStandardOutput(): number {
  // Access `process.stdout` first. Creating that stream makes a pipe or a socket non-blocking, though not a
  // terminal.
  const { fd } = process.stdout
  try {
    // Reopen a terminal or a pipe. The new descriptor has its own flags, so another process that shares
    // stdout can't make it blocking. Use a regular file as it is: it has no reader to wait for, and must keep
    // its offset.
    return fstatSync(fd).isFile()
      ? fd
      : openSync('/dev/stdout', constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY)
  } catch {
    // Fall back to the original descriptor. A socket can't be reopened, and neither can another user's pipe
    // or terminal.
    return fd
  }
}

/**
 * Returns a stream that writes each line to stdout at once, so that a crash loses none. While stdout takes
 * nothing (a stalled reader, a full disk), the stream buffers lines, and drops those that don't fit.
 * `reportDropped` gets the number of dropped lines when stdout works again.
 */
function standardOutput(reportDropped: (count: number) => void): DestinationStream {
  let droppedCount = 0
  let waitUntilMs = 0
  const lines = destination({
    fd: openStandardOutput(),
    sync: true,
    maxLength: logBufferBytesMax,
    retryEAGAIN: () => performance.now() < waitUntilMs,
  })
  const flush = (): void => {
    // Write an empty string to flush the buffered lines, which works even if the buffer is full. It returns
    // true once the buffer has mostly drained, and only then are the dropped lines reported.
    if (!lines.write('') || droppedCount === 0) return
    reportDropped(droppedCount)
    droppedCount = 0
  }
  const retry = setTimeout(flush, logRetryMs).unref()
  lines.on('error', () => retry.refresh())
  lines.on('drop', () => (droppedCount += 1))
  process.on('exit', () => {
    // Give a slow reader some time, because the last line says why the process ends.
    waitUntilMs = performance.now() + logExitWaitMs
    flush()
  })
  return lines
}

/**
 * The stream of all loggers that write to stdout. They share one stream, because each stream keeps a
 * descriptor and an exit listener for the life of the process. The first logger reports the dropped lines.
 */
let sharedOutput: DestinationStream | undefined

/**
 * Returns a logger that writes JSON lines to `to`, or to stdout without waiting for its reader. The fields of
 * `base` are added to every line.
 */
export function systemLogger(options: { level: LogLevel; base: object; to?: DestinationStream }): ProcessLog {
  const logger: Logger = pino(
    {
      level: options.level,
      base: options.base,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      redact: { paths: redactedFields.flatMap((name) => [name, `*.${name}`]), censor: '[redacted]' },
    },
    options.to ??
      (sharedOutput ??= standardOutput((count) =>
        logger.warn({ count }, 'log lines were dropped, because stdout was not writable'),
      )),
  )
  let errorCount = 0
  return {
    get errorCount() {
      return errorCount
    },
    get level() {
      return logger.level as LogLevel
    },
    set level(level) {
      logger.level = level
    },
    debug: (data, message) => logger.debug(data, message),
    info: (data, message) => logger.info(data, message),
    warn: (data, message) => logger.warn(data, message),
    error: (data, message) => {
      errorCount += 1
      logger.error(data, message)
    },
  }
}

/** Replaces this process with a new run of its command. It uses `execve`, so no supervisor is needed. */
export function restartProcess(): never {
  const { execPath, execArgv, argv, env } = process
  return process.execve?.(execPath, [execPath, ...execArgv, ...argv.slice(1)], env) ?? process.exit(1)
}
