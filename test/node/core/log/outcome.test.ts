import { expect, test } from 'vitest'
import { formatInstant } from '../../../../node/core/log/outcome.ts'

test('a timestamp is formatted the same way, whichever one was formatted before', () => {
  const startMs = Date.UTC(2026, 11, 31, 23, 59, 59)
  const times = [0, 7, -1, ...[0, 0.9, 42, 999, 1_000, 999, 61_000, 5].map((offsetMs) => startMs + offsetMs)]
  expect(times.map(formatInstant)).toEqual(times.map((atMs) => new Date(atMs).toISOString()))
  expect(formatInstant(Number.MAX_SAFE_INTEGER)).toBe('9999-12-31T23:59:59.999Z')
})
