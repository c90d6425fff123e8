import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { systemClock, systemLogger, systemPasswordHasher, systemRandom } from '#server/runtime/system.ts'
import { isSoukError } from '#util/errors.ts'

const lowCost = { N: 2 ** 8, r: 8, p: 1 }

describe('passwords', () => {
  test('a hash uses the recommended scrypt cost, and a hasher with another cost can still verify it', async () => {
    const hash = await systemPasswordHasher().hash('päss word 1', 'owner')
    expect(hash).toMatch(/^scrypt\$15\$8\$3\$/)
    expect(await systemPasswordHasher(lowCost).verify('päss word 1', hash)).toBe(true)
  })

  test('a hash states its cost parameters, and verifies only its own password', async () => {
    const hasher = systemPasswordHasher(lowCost)
    const hash = await hasher.hash('päss word 1', 'owner')
    expect(hash).toMatch(/^scrypt\$8\$8\$1\$/)
    expect(await hasher.verify('päss word 1', hash)).toBe(true)
    expect(await hasher.verify('pa\u0308ss word 1', hash)).toBe(true)
    expect(await hasher.verify('pass word 1', hash)).toBe(false)
    expect(await hasher.verify('päss word 1', 'plain')).toBe(false)
    expect(await hasher.verify('päss word 1', null)).toBe(false)
  })

  test('hashing beyond the queue limit fails with overloaded', async () => {
    const hasher = systemPasswordHasher(lowCost)
    const results = await Promise.allSettled(
      Array.from({ length: 20 }, () => hasher.hash('12345678', 'owner')),
    )
    const refused = results.filter((result) => result.status === 'rejected')
    expect(refused).toHaveLength(2)
    for (const { reason } of refused) expect(isSoukError(reason) && reason.code).toBe('overloaded')
    expect(await hasher.hash('12345678', 'owner')).toMatch(/^scrypt/)
  })
})

test('a flood of registrations does not block logins', async () => {
  // A hash must take much longer than a busy machine delays a thread.
  const hasher = systemPasswordHasher({ ...lowCost, N: 2 ** 15 })
  const hash = await hasher.hash('correct horse', 'owner')
  let registered = 0
  const flood = Promise.allSettled(
    Array.from({ length: 40 }, async () => {
      await hasher.hash('12345678', 'anonymous')
      registered += 1
    }),
  )
  expect(await hasher.verify('correct horse', hash)).toBe(true)
  // At most one registration was ahead of the login in each slot.
  expect(registered).toBeLessThanOrEqual(2)
  expect((await flood).filter(({ status }) => status === 'fulfilled')).toHaveLength(9)
})

describe('coalesced timers', () => {
  beforeEach(() => void vi.useFakeTimers({ now: 1_000_000 }))
  afterEach(() => void vi.useRealTimers())

  test('share one system timer if they are due at about the same time, and each can be canceled until it fires', () => {
    const clock = systemClock()
    const twice = vi.fn<() => void>()
    const never = vi.fn<() => void>()
    clock.timer(180, twice)
    clock.timer(190, () => cancel())
    const cancel = clock.timer(200, never)
    clock.timer(200, twice)
    clock.timer(5_000, never)()
    expect(vi.getTimerCount()).toBe(1)
    vi.advanceTimersByTime(200)
    expect(twice).toHaveBeenCalledTimes(2)
    expect(never).not.toHaveBeenCalled()
  })

  test('keep their delays when the wall clock jumps', () => {
    const clock = systemClock()
    const ended: string[] = []
    clock.timer(1_000, () => ended.push('short'))
    vi.setSystemTime(Date.now() - 9_000)
    clock.timer(10_000, () => ended.push('long'))
    vi.advanceTimersByTime(9_900)
    expect(ended).toEqual(['short'])
    vi.advanceTimersByTime(100)
    expect(ended).toEqual(['short', 'long'])
  })
})

describe('clock, randomness and logger', () => {
  test('a canceled timer never fires, and deferred work runs in order', async () => {
    const clock = systemClock()
    const seen: string[] = []
    await new Promise<void>((resolve) => {
      clock.timer(1, () => seen.push('cancelled'))()
      clock.defer(() => seen.push('first'))
      clock.defer(() => seen.push('second'))
      // Deferred too: on a busy machine a timer that starts here may fire before the deferred work runs.
      clock.defer(() => void clock.timer(5, resolve))
    })
    expect(seen).toEqual(['first', 'second'])
  })

  test('random numbers are in [0, 1), and random bytes have the requested length', () => {
    const random = systemRandom()
    for (let draw = 0; draw < 1000; draw += 1) {
      const value = random.next()
      expect(value >= 0 && value < 1).toBe(true)
    }
    expect(random.bytes(24)).toHaveLength(24)
  })

  test('secrets are redacted from log lines', () => {
    const lines: string[] = []
    const to = { write: (line: string) => void lines.push(line) }
    const logger = systemLogger({ level: 'info', base: { node: 'n1' }, to })
    logger.info({ token: 'abc', body: { email: 'a@b.c' }, node: 'n2' }, 'hello')
    logger.debug({}, 'not shown')
    expect(lines).toHaveLength(1)
    expect(lines[0]).not.toMatch(/abc|a@b\.c/)
    expect(JSON.parse(lines[0] as string)).toMatchObject({ level: 'info', msg: 'hello' })
    logger.level = 'debug'
    logger.debug({}, 'shown now')
    expect(lines).toHaveLength(2)
  })
})

test('a second logger to stdout adds no exit listener', () => {
  systemLogger({ level: 'error', base: {} })
  const listeners = process.listenerCount('exit')
  systemLogger({ level: 'error', base: {} })
  expect(process.listenerCount('exit')).toBe(listeners)
})
