/** Clock, chance, passwords and log in production. The simulator has its own. */
import { randomBytes, randomInt, scrypt, timingSafeEqual } from 'node:crypto'
import { statfsSync } from 'node:fs'
import { promisify } from 'node:util'
import { destination, pino } from 'pino'
import type { DestinationStream } from 'pino'
import { Fault } from '../kit/faults.ts'
import type { CancelTimer, Clock, DiskSpace, PasswordHasher, Random } from '../kit/clock.ts'
import type { LogLevel, ProcessLog } from '../kit/log-level.ts'

/** Longer waits end together, because each time that an idle process wakes up costs more than what it does then. */
const wakeIntervalMs = 50
/** A wait may end this much too early. Otherwise one that is repeated would miss every second time. */
const earlyMsMax = 5

/** One timer of the system, for all waits that end at a moment. `dueMs` is monotonic. */
type Alarm = { readonly dueMs: number; readonly waits: Set<() => void>; readonly timeout: NodeJS.Timeout }

class Alarms {
  /** By the wall clock. All nodes share it, so messages between them arrive while they are awake. */
  readonly #byMoment = new Map<number, Alarm>()

  wait(delayMs: number, callback: () => void): CancelTimer {
    const nowMs = Date.now()
    const momentMs = Math.ceil((nowMs + delayMs - earlyMsMax) / wakeIntervalMs) * wakeIntervalMs
    const alarm = this.#alarmAt(momentMs, momentMs - nowMs)
    // The same callback may wait twice.
    const wait = (): void => callback()
    alarm.waits.add(wait)
    return () => {
      if (alarm.waits.delete(wait) && alarm.waits.size === 0) this.#remove(momentMs, alarm)
    }
  }

  #alarmAt(momentMs: number, delayMs: number): Alarm {
    const dueMs = performance.now() + delayMs
    const known = this.#byMoment.get(momentMs)
    // After a jump of the wall clock it is another moment.
    if (known !== undefined && Math.abs(known.dueMs - dueMs) <= 1) return known
    const ring = (): void => {
      this.#remove(momentMs, alarm)
      for (const wait of alarm.waits) wait()
    }
    const alarm: Alarm = { dueMs, waits: new Set(), timeout: setTimeout(ring, delayMs) }
    this.#byMoment.set(momentMs, alarm)
    return alarm
  }

  #remove(momentMs: number, alarm: Alarm): void {
    clearTimeout(alarm.timeout)
    if (this.#byMoment.get(momentMs) === alarm) this.#byMoment.delete(momentMs)
  }
}

export function systemClock(): Clock {
  const alarms = new Alarms()
  return {
    isStopped: false,
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
    timer: (delayMs, callback) => {
      if (delayMs >= wakeIntervalMs) return alarms.wait(delayMs, callback)
      const timeout = setTimeout(callback, delayMs)
      return () => clearTimeout(timeout)
    },
    defer: (callback) => {
      setImmediate(callback)
    },
  }
}

/** 2^48 - 1: the greatest range that `crypto.randomInt` draws from. */
const randomRange = 2 ** 48 - 1

/** Drawn at once, because each call to the system takes some microseconds, and most want a few bytes. */
const poolSizeBytes = 4_096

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

export function diskSpaceOf(directory: string): DiskSpace {
  // `bavail`, not `bfree`: the rest is for root.
  const { bavail, blocks, bsize } = statfsSync(directory)
  return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize }
}

// ---------------------------------------------------------------- passwords

/** OWASP's recommendation for scrypt with 32 MiB: N = 2^15, r = 8, p = 3 (Password Storage Cheat Sheet). */
const scryptCost = { N: 2 ** 15, r: 8, p: 3 } as const
const saltSizeBytes = 16
const hashSizeBytes = 32
/** scrypt needs 128 × N × r bytes; twice that leaves room for OpenSSL's own. */
const scryptMemoryBytesMax = 2 * 128 * scryptCost.N * scryptCost.r
/** Each takes 32 MiB and one of libuv's four threads, which DNS needs too. */
const hashesRunningMax = 2
/** Each takes up to half a second on a busy machine, so a longer queue would answer too late. */
const hashesWaitingMax = 16
const registrationsWaitingMax = 8

const scryptAsync = promisify<string, Uint8Array, number, object, Buffer>(scrypt)
const hashPattern = /^scrypt\$(\d{1,2})\$(\d{1,2})\$(\d{1,2})\$([A-Za-z0-9_-]{22})\$([A-Za-z0-9_-]{43})$/

/** Runs `runningMax` at once and keeps `waitingMax` waiting. Refuses the rest (`overloaded`). */
function bounded(runningMax: number, waitingMax: number): <T>(work: () => Promise<T>) => Promise<T> {
  let running = 0
  const waiting: (() => void)[] = []
  return async (work) => {
    if (running >= runningMax) {
      if (waiting.length >= waitingMax)
        throw new Fault(
          'overloaded',
          'too many people are logging on or registering',
          {},
          { retryAfterSeconds: 2 },
        )
      // The one that finishes hands its place over, so `running` stays as it is.
      await new Promise<void>((resolve) => waiting.push(resolve))
    } else {
      running += 1
    }
    try {
      return await work()
    } finally {
      const next = waiting.shift()
      if (next === undefined) running -= 1
      else next()
    }
  }
}

/**
 * scrypt in self-describing strings `scrypt$log2(N)$r$p$SALT$HASH` (base64url), so that the cost can be raised
 * later. Fault `overloaded` when too many run at once.
 */
export function systemPasswordHasher(): PasswordHasher {
  const places = bounded(hashesRunningMax, hashesWaitingMax)
  // Registrations use one place at a time, so that a flood of them leaves one for log-on.
  const strangers = bounded(1, registrationsWaitingMax)
  return {
    hash: (password, asker) => {
      const work = (): Promise<string> => places(() => hashed(password))
      return asker === 'stranger' ? strangers(work) : work()
    },
    verify: (password, hash) => places(() => verified(password, hash)),
  }
}

async function hashed(password: string): Promise<string> {
  const salt = randomBytes(saltSizeBytes)
  const { N, r, p } = scryptCost
  const options = { N, r, p, maxmem: scryptMemoryBytesMax }
  const hash = await scryptAsync(password.normalize('NFC'), salt, hashSizeBytes, options)
  return `scrypt$${Math.log2(N)}$${r}$${p}$${salt.toString('base64url')}$${hash.toString('base64url')}`
}

async function verified(password: string, hash: string | null): Promise<boolean> {
  if (hash === null) {
    await hashed(password)
    return false
  }
  const parts = hashPattern.exec(hash)
  if (parts === null) return false
  const [, log2N, r, p, salt, expected] = parts as unknown as string[]
  const options = { N: 2 ** Number(log2N), r: Number(r), p: Number(p), maxmem: scryptMemoryBytesMax }
  const wanted = Buffer.from(expected as string, 'base64url')
  const saltBytes = Buffer.from(salt as string, 'base64url')
  const given = await scryptAsync(password.normalize('NFC'), saltBytes, wanted.length, options)
  return timingSafeEqual(given, wanted)
}

// ---------------------------------------------------------------- log

/** Fields that are cut out of log lines, at the top or one level down: secrets and personal data. */
const secretNames = [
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

/** Lines that wait while the disk under the log is full. */
const waitingBytesMax = 1024 * 1024

/** Loses lines that can't be written (a full disk, a closed terminal). The shop goes on. */
function standardOutput(): DestinationStream {
  const lines = destination({ fd: 1, sync: true, maxLength: waitingBytesMax })
  lines.on('error', () => undefined)
  return lines
}

/**
 * JSON lines on standard output (or `to`), written at once: a line that explains a crash must not die with it.
 * `base` goes into every line.
 */
export function systemLogger(options: { level: LogLevel; base: object; to?: DestinationStream }): ProcessLog {
  const logger = pino(
    {
      level: options.level,
      base: options.base,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      redact: { paths: secretNames.flatMap((name) => [name, `*.${name}`]), censor: '[redacted]' },
    },
    options.to ?? standardOutput(),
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
